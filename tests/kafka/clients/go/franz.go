package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

type franzProgram struct {
	address string
	login   *saslSSL
}

func (p franzProgram) options(more ...kgo.Opt) []kgo.Opt {
	if login := p.login; login != nil {
		mechanisms := map[string]sasl.Mechanism{
			"PLAIN":         plain.Auth{User: login.user, Pass: login.password}.AsMechanism(),
			"SCRAM-SHA-256": scram.Auth{User: login.user, Pass: login.password}.AsSha256Mechanism(),
			"SCRAM-SHA-512": scram.Auth{User: login.user, Pass: login.password}.AsSha512Mechanism(),
		}
		more = append(more, kgo.DialTLSConfig(login.tls), kgo.SASL(mechanisms[login.mechanism]))
	}
	return append(more, kgo.SeedBrokers(p.address), kgo.AllowAutoTopicCreation())
}

func (p franzProgram) produce(topics []string) {
	client := must(kgo.NewClient(p.options()...))
	defer client.Close()
	check(client.Ping(context.Background())) // producing would retry a failed login without end
	var records []*kgo.Record
	for _, topic := range topics {
		for number := range recordCount {
			records = append(records, &kgo.Record{Topic: topic, Value: fmt.Append(nil, number)})
		}
	}
	check(client.ProduceSync(context.Background(), records...).FirstErr())
}

func (p franzProgram) consume(group string, topics []string, count int, readCommitted bool) {
	ctx := context.Background()
	options := p.options(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...))
	if readCommitted {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	client := must(kgo.NewClient(options...))
	defer client.Close()
	for count > 0 {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			fmt.Println(record.Topic, string(record.Value))
			count--
		}
	}
	check(client.CommitUncommittedOffsets(ctx))
}

// franz-go commits the offsets that a session has polled, and rewinds after an abort.
func (p franzProgram) transact(topics []string) {
	ctx := context.Background()
	session := must(kgo.NewGroupTransactSession(p.options(
		kgo.TransactionalID("copy"), kgo.ConsumerGroup("copiers"), kgo.ConsumeTopics("many-0"))...))
	defer session.Close()
	for number := range int64(3) {
		for polled := int64(-1); polled < number; {
			fetches := session.PollRecords(ctx, 1)
			check(fetches.Err())
			fetches.EachRecord(func(record *kgo.Record) { polled = record.Offset })
		}
		check(session.Begin())
		for _, topic := range topics {
			record := &kgo.Record{Topic: topic, Value: fmt.Append(nil, "t", number)}
			check(session.ProduceSync(ctx, record).FirstErr())
		}
		commit := number != 1
		if must(session.End(ctx, kgo.TransactionEndTry(commit))) != commit {
			check(fmt.Errorf("transaction %d was aborted", number))
		}
	}
}
