// Billing appends an order, and writes exactly one invoice for each order that has none yet.
package main

import (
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
	backend := must(oncelog.OpenBackendAt("data", []oncelog.Topic{{Name: "orders"}, {Name: "invoices"}}))
	check(must(backend.OpenProducer(nil)).SendTo("orders", oncelog.Record{Value: []byte("tea")}))

	producer := must(backend.OpenProducer(oncelog.Settings{"transactional.id": "billing"}))
	consumer := must(backend.Subscribe([]string{"orders"}, oncelog.Settings{"group.id": "billing"}))

	for orders := must(consumer.TryPoll()); len(orders) > 0; orders = must(consumer.TryPoll()) {
		check(producer.BeginWith(consumer))
		for _, order := range orders { // up to 500
			invoice := fmt.Sprint("invoice for order ", order.Offset)
			check(producer.SendTo("invoices", oncelog.Record{Value: []byte(invoice)}))
			fmt.Println(invoice)
		}
		check(producer.Commit()) // the invoices and the consumer's position, or neither
	}
	check(backend.Close())
}
