// Job_rate NEW_DIRECTORY RECORDS runs the job of `oncelog bench compare --workload job`, with
// transactions of that many 100-byte records. It prints the records per second.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"oncelog"
)

const inputRecords = 72_500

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
	if len(os.Args) != 3 {
		log.Fatal("usage: job_rate NEW_DIRECTORY RECORDS")
	}
	check(os.Mkdir(os.Args[1], 0o777))
	topics := []oncelog.Topic{{Name: "input"}, {Name: "output"}}
	backend := must(oncelog.OpenBackend(os.Args[1:2], topics, oncelog.Settings{"commit": "shared-journal"}))
	input := must(backend.Store.FindLog("input", 0))
	output := must(backend.Store.FindLog("output", 0))
	producer := must(backend.OpenProducer(oncelog.Settings{"transactional.id": "job"}))
	check(producer.Begin())
	for range inputRecords {
		check(producer.Send(input, oncelog.Record{Value: bytes.Repeat([]byte("x"), 100)}))
	}
	check(producer.Commit())

	partitions := []oncelog.TopicPartition{{Topic: "input"}}
	settings := oncelog.Settings{"group.id": "job", "max.poll.records": os.Args[2]}
	consumer := must(backend.OpenConsumer(partitions, settings))
	copied := 0
	for _, phase := range []string{"warm-up", "measured"} {
		begin, before := time.Now(), copied
		for time.Since(begin) < time.Second {
			if copied%inputRecords == 0 {
				check(consumer.SeekTo("input", 0, 0))
			}
			check(producer.BeginWith(consumer))
			for _, one := range must(consumer.Poll(context.Background())) {
				check(producer.Send(output, oncelog.Record{Value: one.Value}))
				copied++
			}
			check(producer.Commit())
		}
		fmt.Printf("%s: %.0f records/s\n", phase, float64(copied-before)/time.Since(begin).Seconds())
	}
	check(backend.Close())
}
