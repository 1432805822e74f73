package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// newClient logs in over TLS, if the environment says how (tests/lib/secure.py).
func newClient(options ...kgo.Opt) (*kgo.Client, error) {
	user, password := os.Getenv("LOGIN_USER"), os.Getenv("LOGIN_PASSWORD")
	mechanism, wanted := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: user, Pass: password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: user, Pass: password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: user, Pass: password}.AsSha512Mechanism(),
	}[os.Getenv("LOGIN_MECHANISM")]
	if wanted {
		ca, err := os.ReadFile(os.Getenv("LOGIN_CA"))
		check(err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}), kgo.SASL(mechanism))
	}
	return kgo.NewClient(options...)
}
