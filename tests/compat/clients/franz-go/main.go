// franz-go behind the commands of tests/compat/run.py. Idempotence is its default.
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

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const partitions = 3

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

func recordOf(topic, line string) *kgo.Record {
	field := strings.Split(line, "\t")
	partition, err := strconv.ParseInt(field[0], 10, 32)
	check(err)
	timestamp, err := strconv.ParseInt(field[1], 10, 64)
	check(err)
	record := &kgo.Record{Topic: topic, Partition: int32(partition), Timestamp: time.UnixMilli(timestamp),
		Key: decode(field[2]), Value: decode(field[3])}
	for _, pair := range strings.Split(field[4], ",") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: decode(value)})
		}
	}
	return record
}

func produce(ctx context.Context, bootstrap, topic, codec, path string) {
	codecs := map[string]kgo.CompressionCodec{"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	client, err := newClient(kgo.SeedBrokers(bootstrap), kgo.ProducerBatchCompression(codecs[codec]),
		kgo.ProducerLinger(20*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	defer client.Close()
	check(client.ProduceSync(ctx, recordsOf(topic, path)...).FirstErr())
}

func recordsOf(topic, path string) []*kgo.Record {
	file, err := os.Open(path)
	check(err)
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 16<<20)
	var records []*kgo.Record
	for lines.Scan() {
		records = append(records, recordOf(topic, lines.Text()))
	}
	check(lines.Err())
	return records
}

func commitInTransaction(ctx context.Context, client *kgo.Client, topic, group string, offset int) {
	id, epoch, err := client.ProducerID(ctx)
	check(err)
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Offset = int64(offset)
	topics := kmsg.NewTxnOffsetCommitRequestTopic()
	topics.Topic = topic
	topics.Partitions = append(topics.Partitions, partition)
	request := kmsg.NewPtrTxnOffsetCommitRequest()
	request.TransactionalID, request.Group = topic, group
	request.ProducerID, request.ProducerEpoch = id, epoch
	request.Topics = append(request.Topics, topics)
	answer, err := request.RequestWith(ctx, client)
	check(err)
	check(kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode))
}

func transact(ctx context.Context, bootstrap, topic, path, group string) {
	client, err := newClient(kgo.SeedBrokers(bootstrap), kgo.TransactionalID(topic),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	defer client.Close()
	records := recordsOf(topic, path)
	for begin := 0; begin < len(records); begin += 50 {
		end := min(begin+50, len(records))
		for _, how := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			check(client.BeginTransaction())
			check(client.ProduceSync(ctx, recordsOf(topic, path)[begin:end]...).FirstErr())
			commitInTransaction(ctx, client, topic, group, end)
			check(client.EndTransaction(ctx, how))
		}
	}
}

func assigned(topic string) kgo.Opt {
	offsets := make(map[int32]kgo.Offset)
	for i := int32(0); i < partitions; i++ {
		offsets[i] = kgo.NewOffset().At(0)
	}
	return kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets})
}

func consume(ctx context.Context, bootstrap, topic string, count int, group string) {
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if group == "" {
		options = append(options, assigned(topic))
	} else {
		options = append(options, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	}
	client, err := newClient(options...)
	check(err)
	defer client.Close()
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for count > 0 {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			var headers []string
			for _, header := range record.Headers {
				headers = append(headers, header.Key+"="+encode(header.Value))
			}
			fmt.Fprintf(out, "%d\t%d\t%d\t%s\t%s\t%s\n", record.Offset, record.Partition,
				record.Timestamp.UnixMilli(), encode(record.Key), encode(record.Value), strings.Join(headers, ","))
			count--
		})
	}
	if group != "" {
		check(client.CommitUncommittedOffsets(ctx))
	}
}

// member of a group, behind the lines of standard input that Members.java has.
type member struct {
	name, group, topic string
	client             *kgo.Client
	has                map[string]bool
	left               chan struct{}
	lock               sync.Mutex
}

func (m *member) change(partitions map[string][]int32, isMine bool) {
	m.lock.Lock()
	defer m.lock.Unlock()
	for topic, list := range partitions {
		for _, partition := range list {
			m.has[fmt.Sprintf("%s-%d", topic, partition)] = isMine
		}
	}
	line := m.name + " has"
	for name, isMine := range m.has {
		if isMine {
			line += " " + name
		}
	}
	fmt.Println(line)
}

func (m *member) read(ctx context.Context) {
	defer close(m.left)
	for {
		fetches := m.client.PollFetches(ctx)
		if fetches.IsClientClosed() {
			return
		}
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Printf("%s read %s-%d %d %s\n", m.name, record.Topic, record.Partition, record.Offset, record.Value)
		})
		if !fetches.Empty() {
			if err := m.client.CommitUncommittedOffsets(ctx); err != nil {
				fmt.Println(m.name, "failed", err)
			}
		}
		m.client.AllowRebalance()
	}
}

func (m *member) join(ctx context.Context, bootstrap, protocol, balancer string) {
	balancers := map[string]kgo.GroupBalancer{"range": kgo.RangeBalancer(), "roundrobin": kgo.RoundRobinBalancer(),
		"sticky": kgo.StickyBalancer(), "cooperative-sticky": kgo.CooperativeStickyBalancer()}
	changed := func(isMine bool) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) { m.change(partitions, isMine) }
	}
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.ConsumerGroup(m.group), kgo.ConsumeTopics(m.topic),
		kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.BlockRebalanceOnPoll(),
		kgo.HeartbeatInterval(300 * time.Millisecond), kgo.Balancers(balancers[balancer]),
		kgo.OnPartitionsAssigned(changed(true)), kgo.OnPartitionsRevoked(changed(false)), kgo.OnPartitionsLost(changed(false))}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	client, err := newClient(options...)
	check(err)
	m.client = client
	go m.read(ctx)
}

func (m *member) leave() {
	m.client.CloseAllowingRebalance()
	<-m.left
	fmt.Println(m.name, "left")
}

func members(ctx context.Context, bootstrap string) {
	running := make(map[string]*member)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		word := strings.Fields(lines.Text())
		if word[0] == "join" {
			m := &member{name: word[1], group: word[2], topic: word[4], has: make(map[string]bool), left: make(chan struct{})}
			running[m.name] = m
			m.join(ctx, bootstrap, word[3], strings.TrimPrefix(word[5], "balancer="))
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
		if module.Path == "github.com/twmb/franz-go" {
			fmt.Println("franz-go", module.Version)
		}
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	switch args := os.Args; args[1] {
	case "produce":
		produce(ctx, args[2], args[3], args[4], args[5])
	case "consume":
		count, err := strconv.Atoi(args[4])
		check(err)
		group := ""
		if len(args) > 5 {
			group = args[5]
		}
		consume(ctx, args[2], args[3], count, group)
	case "transact":
		transact(ctx, args[2], args[3], args[4], args[5])
	case "members":
		members(context.Background(), args[2])
	case "version":
		version()
	}
}
