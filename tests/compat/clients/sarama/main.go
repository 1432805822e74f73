// sarama behind the commands of tests/compat/run.py.
package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

const (
	partitions = 3
	wait       = time.Minute
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func decode(text string) []byte {
	if text == "-" {
		return nil
	}
	data, err := hex.DecodeString(text)
	check(err)
	return data
}

func encode(data []byte) string {
	if data == nil {
		return "-"
	}
	return hex.EncodeToString(data)
}

// bytesOf is a nil Encoder for nil: an Encoder that holds nil would be sent as empty.
func bytesOf(text string) sarama.Encoder {
	if data := decode(text); data != nil {
		return sarama.ByteEncoder(data)
	}
	return nil
}

func messageOf(topic, line string) *sarama.ProducerMessage {
	field := strings.Split(line, "\t")
	partition, err := strconv.ParseInt(field[0], 10, 32)
	check(err)
	timestamp, err := strconv.ParseInt(field[1], 10, 64)
	check(err)
	message := &sarama.ProducerMessage{Topic: topic, Partition: int32(partition),
		Timestamp: time.UnixMilli(timestamp), Key: bytesOf(field[2]), Value: bytesOf(field[3])}
	for _, pair := range strings.Split(field[4], ",") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(name), Value: decode(value)})
		}
	}
	return message
}

func configNew() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	login(config)
	return config
}

func produce(bootstrap, topic, codec, path string, idempotent bool) {
	config := configNew()
	codecs := map[string]sarama.CompressionCodec{"none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP,
		"snappy": sarama.CompressionSnappy, "lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD}
	config.Producer.Compression = codecs[codec]
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Flush.Frequency = 20 * time.Millisecond
	config.Producer.Idempotent = idempotent
	config.Net.MaxOpenRequests = 1 // what keeps the order, and what idempotence asks for
	producer, err := sarama.NewSyncProducer([]string{bootstrap}, config)
	check(err)
	check(producer.SendMessages(messagesOf(topic, path)))
	check(producer.Close())
}

func messagesOf(topic, path string) []*sarama.ProducerMessage {
	file, err := os.Open(path)
	check(err)
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 16<<20)
	var messages []*sarama.ProducerMessage
	for lines.Scan() {
		messages = append(messages, messageOf(topic, lines.Text()))
	}
	check(lines.Err())
	return messages
}

func transact(bootstrap, topic, path, group string) {
	config := configNew()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Idempotent = true
	config.Producer.Transaction.ID = topic
	config.Net.MaxOpenRequests = 1
	producer, err := sarama.NewSyncProducer([]string{bootstrap}, config)
	check(err)
	for begin, count := 0, len(messagesOf(topic, path)); begin < count; begin += 50 {
		end := min(begin+50, count)
		for _, finish := range []func() error{producer.AbortTxn, producer.CommitTxn} {
			check(producer.BeginTxn())
			check(producer.SendMessages(messagesOf(topic, path)[begin:end]))
			check(producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{
				topic: {{Partition: 0, Offset: int64(end), LeaderEpoch: -1}}}, group))
			check(finish())
		}
	}
	check(producer.Close())
}

func consume(bootstrap, topic string, count int) {
	consumer, err := sarama.NewConsumer([]string{bootstrap}, configNew())
	check(err)
	messages := make(chan *sarama.ConsumerMessage)
	for i := int32(0); i < partitions; i++ {
		one, err := consumer.ConsumePartition(topic, i, 0)
		check(err)
		go func() {
			for message := range one.Messages() {
				messages <- message
			}
		}()
	}
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	end := time.After(wait)
	for ; count > 0; count-- {
		select {
		case message := <-messages:
			var headers []string
			for _, header := range message.Headers {
				headers = append(headers, string(header.Key)+"="+encode(header.Value))
			}
			fmt.Fprintf(out, "%d\t%d\t%d\t%s\t%s\t%s\n", message.Offset, message.Partition,
				message.Timestamp.UnixMilli(), encode(message.Key), encode(message.Value), strings.Join(headers, ","))
		case <-end:
			check(fmt.Errorf("%d records missing", count))
		}
	}
}

// member of a group, behind the lines of standard input that Members.java has.
type member struct {
	name, group, topic string
	has                map[string]bool
	lock               sync.Mutex
	stop               context.CancelFunc
	left               chan struct{}
}

func (m *member) change(partition string, isMine bool) {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.has[partition] = isMine
	line := m.name + " has"
	for name, isMine := range m.has {
		if isMine {
			line += " " + name
		}
	}
	fmt.Println(line)
}

func (m *member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (m *member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// ConsumeClaim has one partition for as long as it is the member's.
func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	partition := fmt.Sprintf("%s-%d", claim.Topic(), claim.Partition())
	m.change(partition, true)
	defer m.change(partition, false)
	for message := range claim.Messages() {
		fmt.Printf("%s read %s %d %s\n", m.name, partition, message.Offset, message.Value)
		session.MarkMessage(message, "")
		if len(claim.Messages()) == 0 {
			session.Commit()
		}
	}
	return nil
}

func (m *member) join(bootstrap, balancer string) {
	strategies := map[string]sarama.BalanceStrategy{"range": sarama.NewBalanceStrategyRange(),
		"roundrobin": sarama.NewBalanceStrategyRoundRobin(), "sticky": sarama.NewBalanceStrategySticky(),
		"cooperative-sticky": sarama.NewBalanceStrategyCooperativeSticky()}
	config := configNew()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.MaxWaitTime = 200 * time.Millisecond
	config.Consumer.Group.Session.Timeout = 30 * time.Second
	config.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{strategies[balancer]}
	group, err := sarama.NewConsumerGroup([]string{bootstrap}, m.group, config)
	check(err)
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	go func() {
		defer close(m.left)
		for ctx.Err() == nil {
			if err := group.Consume(ctx, []string{m.topic}, m); err != nil {
				fmt.Println(m.name, "failed", err)
			}
		}
		check(group.Close())
	}()
}

func (m *member) leave() {
	m.stop()
	<-m.left
	fmt.Println(m.name, "left")
}

func members(bootstrap string) {
	running := make(map[string]*member)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		word := strings.Fields(lines.Text())
		if word[0] == "join" {
			m := &member{name: word[1], group: word[2], topic: word[4], has: make(map[string]bool), left: make(chan struct{})}
			running[m.name] = m
			m.join(bootstrap, strings.TrimPrefix(word[5], "balancer="))
		} else {
			running[word[1]].leave()
			delete(running, word[1])
		}
	}
	for _, m := range running {
		m.leave()
	}
}

func version() {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if module.Path == "github.com/IBM/sarama" {
			fmt.Println("sarama", module.Version)
		}
	}
}

func main() {
	switch args := os.Args; args[1] {
	case "produce":
		produce(args[2], args[3], args[4], args[5], len(args) > 6)
	case "consume":
		count, err := strconv.Atoi(args[4])
		check(err)
		consume(args[2], args[3], count)
	case "transact":
		transact(args[2], args[3], args[4], args[5])
	case "members":
		members(args[2])
	case "version":
		version()
	}
}
