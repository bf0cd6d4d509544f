// Command clients has the tests' programs for sarama and franz-go.
package main

import (
	"crypto/tls"
	"crypto/x509"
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

// saslSSL is nil for a plaintext listener.
type saslSSL struct {
	tls       *tls.Config
	mechanism string
	user      string
	password  string
}

func trusting(caFile string) *tls.Config {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(must(os.ReadFile(caFile))) {
		log.Fatalf("no certificate in %s", caFile)
	}
	return &tls.Config{RootCAs: roots}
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
	if len(os.Args) == 4 && os.Args[1] == "franz-go-copier" {
		copyForever(os.Args[2], os.Args[3])
	}
	if len(os.Args) >= 5 && strings.HasSuffix(os.Args[1], "-sender") {
		send(os.Args[1], os.Args[2:])
		return
	}
	var login *saslSSL
	if len(os.Args) == 7 {
		login = &saslSSL{trusting(os.Args[3]), os.Args[4], os.Args[5], os.Args[6]}
	} else if len(os.Args) != 3 {
		log.Fatal("usage: clients franz-go|sarama[-VERSION] ADDRESS [CA-FILE MECHANISM USER PASSWORD]")
	}
	var client program
	if name, version, _ := strings.Cut(os.Args[1], "-"); name == "sarama" {
		client = saramaProgram{brokers: os.Args[2:3], version: version, login: login}
	} else if os.Args[1] == "franz-go" {
		client = franzProgram{address: os.Args[2], login: login}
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
