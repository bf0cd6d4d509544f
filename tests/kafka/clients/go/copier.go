package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// copyForever is the program of ExactlyOnceTest. After an error it starts over, as a restart would.
func copyForever(address, transactionalID string) {
	for {
		session := must(kgo.NewGroupTransactSession(
			kgo.SeedBrokers(address), kgo.TransactionalID(transactionalID),
			kgo.ConsumerGroup("copiers"), kgo.ConsumeTopics("input"), kgo.ServerSideBalancer(),
			kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)),
			kgo.MetadataMaxAge(2*time.Second), // see docs/reference/broker.md#tested-clients
			kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMinAge(300*time.Millisecond)))
		log.Print(copyUntilError(context.Background(), session))
		session.Close()
	}
}

func copyUntilError(ctx context.Context, session *kgo.GroupTransactSession) error {
	// Aborts the previous run's transaction, whose offsets would block the consumer.
	if _, _, err := session.Client().ProducerID(ctx); err != nil {
		return err
	}
	for {
		var copies []*kgo.Record
		session.PollRecords(ctx, 10).EachRecord(func(record *kgo.Record) {
			copies = append(copies, &kgo.Record{Topic: "output", Value: record.Value})
		})
		if err := session.Begin(); err != nil {
			return err
		}
		failure := session.ProduceSync(ctx, copies...).FirstErr()
		time.Sleep(10 * time.Millisecond)
		committed, err := session.End(ctx, failure == nil)
		if err != nil {
			return err
		}
		if committed && len(copies) > 0 {
			fmt.Println("committed")
		}
	}
}
