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
	store := must(oncelog.OpenPaths([]string{"data"}, nil))
	orders := must(store.OpenLog("orders", 0, nil))
	invoices := must(store.OpenLog("invoices", 0, nil))
	offsets := must(store.OpenOffsets(nil))
	coordinator := must(store.OpenCoordinator(nil))
	must(orders.Append(oncelog.Batch{Records: []oncelog.Record{{Value: []byte("tea")}}}))

	// Open the producer first: that aborts any transaction left by an earlier run.
	producer := must(coordinator.OpenProducer(offsets, oncelog.Settings{"transactional.id": "billing"}))
	input := []oncelog.TopicPartition{{Topic: "orders"}}
	consumer := must(store.OpenConsumer(offsets, input, oncelog.Settings{"group.id": "billing"}))

	check(producer.Begin())
	err := bill(consumer, producer, invoices)
	if err != nil {
		check(producer.Abort())
		check(consumer.Rewind()) // a further attempt then reads the same orders
	}
	check(store.Close())
	check(err)
}

func bill(consumer *oncelog.Consumer, producer *oncelog.Producer, invoices *oncelog.Log) error {
	for _, order := range must(consumer.Poll(context.Background())) {
		invoice := fmt.Sprint("invoice for order ", order.Offset)
		if err := producer.Send(invoices, oncelog.Record{Value: []byte(invoice)}); err != nil {
			return err
		}
		fmt.Println(invoice)
	}
	if err := producer.SendPositions(consumer); err != nil {
		return err
	}
	return producer.Commit() // invoices and offsets, or neither
}
