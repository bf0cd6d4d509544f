// Billing appends an order, and writes exactly one invoice for each order that has none yet.
package main

import (
	"context"
	"fmt"
	"log"

	"oncelog"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	topics := []oncelog.Topic{{Name: "orders"}, {Name: "invoices"}}
	backend := must(oncelog.OpenBackend([]string{"data"}, topics, nil))
	orders := must(backend.Store.FindLog("orders", 0))
	invoices := must(backend.Store.FindLog("invoices", 0))
	must(orders.Append(oncelog.Batch{Records: []oncelog.Record{{Value: []byte("tea")}}}))

	// Open the producer first: that aborts any transaction left by an earlier run.
	producer := must(backend.OpenProducer(oncelog.Settings{"transactional.id": "billing"}))
	input := []oncelog.TopicPartition{{Topic: "orders"}}
	consumer := must(backend.OpenConsumer(input, oncelog.Settings{"group.id": "billing"}))

	check(producer.BeginWith(consumer))
	for _, order := range must(consumer.Poll(context.Background())) {
		invoice := fmt.Sprint("invoice for order ", order.Offset)
		check(producer.Send(invoices, oncelog.Record{Value: []byte(invoice)}))
		fmt.Println(invoice)
	}
	check(producer.Commit()) // the invoices and the consumer's position, or neither
	check(backend.Close())
}
