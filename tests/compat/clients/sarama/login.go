package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// sarama leaves the messages of SCRAM to another library.
type conversation struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (c *conversation) Begin(user, password, identity string) error {
	client, err := c.hash.NewClient(user, password, identity)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

// login has a client log in over TLS, if the environment says how (tests/lib/secure.py).
func login(config *sarama.Config) {
	mechanism := os.Getenv("LOGIN_MECHANISM")
	if mechanism == "" {
		return
	}
	ca, err := os.ReadFile(os.Getenv("LOGIN_CA"))
	check(err)
	config.Net.TLS.Enable, config.Net.TLS.Config = true, &tls.Config{RootCAs: x509.NewCertPool()}
	config.Net.TLS.Config.RootCAs.AppendCertsFromPEM(ca)
	config.Net.SASL.Enable, config.Net.SASL.Mechanism = true, sarama.SASLMechanism(mechanism)
	config.Net.SASL.User, config.Net.SASL.Password = os.Getenv("LOGIN_USER"), os.Getenv("LOGIN_PASSWORD")
	hashes := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{hash: hashes[mechanism]} }
}
