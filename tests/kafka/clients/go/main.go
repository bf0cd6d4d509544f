// Command clients is the program of ClientProgramsTest for sarama and franz-go.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"
)

const (
	topicCount  = 20
	recordCount = 50
)

type program interface {
	produce(topics []string)
	consume(group string, topics []string, count int, readCommitted bool)
	transact(topics []string)
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: clients franz-go|sarama[-KAFKA-VERSION] ADDRESS")
	}
	var client program
	if name, version, _ := strings.Cut(os.Args[1], "-"); name == "sarama" {
		client = saramaProgram{brokers: os.Args[2:], version: version}
	} else if os.Args[1] == "franz-go" {
		client = franzProgram{address: os.Args[2]}
	} else {
		log.Fatalf("unknown client %q", os.Args[1])
	}
	var many []string
	for index := range topicCount {
		many = append(many, fmt.Sprint("many-", index))
	}
	pair := []string{"left", "right"}
	client.produce(many)
	client.consume("readers", many, topicCount*recordCount, false)
	client.transact(pair)
	client.consume("auditors", pair, 4, true)
}
