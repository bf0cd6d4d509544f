package main

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/IBM/sarama"
)

type saramaProgram struct {
	brokers []string
	version string // empty for sarama's default
	login   *saslSSL
}

func (p saramaProgram) config() *sarama.Config {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true // required by SyncProducer
	if p.version != "" {
		config.Version = must(sarama.ParseKafkaVersion(p.version))
	}
	if login := p.login; login != nil {
		config.Net.TLS.Enable, config.Net.TLS.Config = true, login.tls
		config.Net.SASL.Enable, config.Net.SASL.Mechanism = true, sarama.SASLMechanism(login.mechanism)
		config.Net.SASL.User, config.Net.SASL.Password = login.user, login.password
	}
	return config
}

func message(topic, value string) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)}
}

func (p saramaProgram) produce(topics []string) {
	producer := must(sarama.NewSyncProducer(p.brokers, p.config()))
	var messages []*sarama.ProducerMessage
	for _, topic := range topics {
		for number := range recordCount {
			messages = append(messages, message(topic, fmt.Sprint(number)))
		}
	}
	if err := producer.SendMessages(messages); err != nil {
		check(err.(sarama.ProducerErrors)[0])
	}
	check(producer.Close())
}

// printer prints records and calls done after the last expected one.
type printer struct {
	remaining atomic.Int64
	done      context.CancelFunc
}

func (*printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (p *printer) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for record := range c.Messages() {
		fmt.Println(record.Topic, string(record.Value))
		s.MarkMessage(record, "")
		if p.remaining.Add(-1) == 0 {
			p.done()
		}
	}
	return nil
}

func (p saramaProgram) consume(group string, topics []string, count int, readCommitted bool) {
	config := p.config()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if readCommitted {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	member := must(sarama.NewConsumerGroup(p.brokers, group, config))
	ctx, cancel := context.WithCancel(context.Background())
	handler := &printer{done: cancel}
	handler.remaining.Store(int64(count))
	check(member.Consume(ctx, topics, handler))
	check(member.Close())
}

func (p saramaProgram) transact(topics []string) {
	config := p.config()
	// sarama requires all four settings for transactions.
	config.Producer.Transaction.ID = "copy"
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	producer := must(sarama.NewSyncProducer(p.brokers, config))
	for number := range int64(3) {
		check(producer.BeginTxn())
		for _, topic := range topics {
			_, _, err := producer.SendMessage(message(topic, fmt.Sprint("t", number)))
			check(err)
		}
		source := &sarama.ConsumerMessage{Topic: "many-0", Offset: number}
		check(producer.AddMessageToTxn(source, "copiers", nil))
		if number == 1 {
			check(producer.AbortTxn())
		} else {
			check(producer.CommitTxn())
		}
	}
	check(producer.Close())
}
