package main

import (
	"context"
	"fmt"
	"log"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	senderTopic   = "numbers"
	senderRecords = 300
	senderBackoff = 10 * time.Millisecond
)

// sender is the program of LostResponsesTest, which Sender.java describes.
type sender struct {
	address        string
	codec          string
	firstTimestamp int64 // 0 leaves the timestamps to the client
}

func send(client string, arguments []string) {
	s := sender{arguments[0], arguments[1], must(strconv.ParseInt(arguments[2], 10, 64))}
	switch variant := strings.Join(append([]string{client}, arguments[3:]...), " "); variant {
	case "franz-go-sender":
		s.withFranz()
	case "sarama-sender":
		s.withSarama(false)
	case "sarama-sender concurrent":
		s.withSarama(true)
	default:
		log.Fatalf("unknown sender %q", variant)
	}
}

func (s sender) record(number int) *kgo.Record {
	digits := strconv.Itoa(number)
	record := &kgo.Record{
		Topic: senderTopic, Partition: int32(number % 2),
		Value:   []byte(digits + strings.Repeat("x", 200)),
		Headers: []kgo.RecordHeader{{Key: "number", Value: []byte(digits)}},
	}
	if number%3 != 0 {
		record.Key = []byte(digits)
	}
	if s.firstTimestamp != 0 {
		record.Timestamp = time.UnixMilli(s.firstTimestamp + int64(number))
	}
	return record
}

func report(number int, partition int32, offset int64, err error) {
	if err != nil {
		fmt.Printf("failed %d %q\n", number, err) // Some errors have several lines.
	} else {
		fmt.Println("acknowledged", number, partition, offset)
	}
}

func (s sender) withFranz() {
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	client := must(kgo.NewClient(
		kgo.SeedBrokers(s.address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(codecs[s.codec]), kgo.ProducerBatchMaxBytes(1200),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(senderBackoff),
		kgo.RetryBackoffFn(func(int) time.Duration { return senderBackoff })))
	defer client.Close()
	ctx := context.Background()
	for number := range senderRecords {
		client.Produce(ctx, s.record(number), func(record *kgo.Record, err error) {
			report(number, record.Partition, record.Offset, err)
		})
		time.Sleep(time.Millisecond)
	}
	check(client.Flush(ctx))
}

func (s sender) saramaMessage(number int) *sarama.ProducerMessage {
	record := s.record(number)
	header := record.Headers[0]
	return &sarama.ProducerMessage{
		Topic: record.Topic, Partition: record.Partition, Timestamp: record.Timestamp,
		Key: sarama.ByteEncoder(record.Key), Value: sarama.ByteEncoder(record.Value),
		Headers: []sarama.RecordHeader{{Key: []byte(header.Key), Value: header.Value}},
	}
}

// A SyncProducer wraps an AsyncProducer, so concurrent calls share batches as its records do.
func (s sender) withSarama(isConcurrent bool) {
	program := saramaProgram{brokers: []string{s.address}}
	config := program.config()
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = 100, senderBackoff
	check(config.Producer.Compression.UnmarshalText([]byte(s.codec)))
	producer := must(sarama.NewSyncProducer(program.brokers, config))
	var calls sync.WaitGroup
	inFlight := make(chan struct{}, 1)
	if isConcurrent {
		inFlight = make(chan struct{}, 10)
	}
	for number := range senderRecords {
		inFlight <- struct{}{}
		calls.Go(func() {
			partition, offset, err := producer.SendMessage(s.saramaMessage(number))
			report(number, partition, offset, err)
			<-inFlight
		})
		time.Sleep(time.Millisecond)
	}
	calls.Wait()
	check(producer.Close())
}
