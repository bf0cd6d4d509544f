// A job queue with a tailing worker: `job_queue COUNT` runs the jobs 0 to COUNT - 1, then prints all
// results. Kill it at any time and start it again: each job gets exactly one result.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"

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
	if len(os.Args) != 2 {
		log.Fatal("usage: job_queue COUNT")
	}
	count := must(strconv.ParseInt(os.Args[1], 10, 64))
	ctx := context.Background()

	backend := must(oncelog.OpenBackendAt("data", []oncelog.Topic{{Name: "jobs"}, {Name: "results"}}))
	jobs := must(backend.Store.FindLog("jobs", 0))
	w := worker{tried: map[int64]bool{}}
	w.producer = must(backend.OpenProducer(oncelog.Settings{"transactional.id": "worker"}))
	settings := oncelog.Settings{"group.id": "workers", "max.poll.records": "4"}
	w.consumer = must(backend.Subscribe([]string{"jobs"}, settings))

	submitted := make(chan struct{})
	go func() {
		defer close(submitted)
		submit(ctx, jobs, count)
	}()
	w.run(ctx, count)
	<-submitted
	printResults(backend)
	check(backend.Close())
}

// A job's number is its offset, so a restart continues at the end of the log.
func submit(ctx context.Context, jobs *oncelog.Log, count int64) {
	for number := must(jobs.Watermarks()).LogEnd; number < count; number++ {
		job := oncelog.Record{Value: []byte(fmt.Sprint("job ", number))}
		must(jobs.AppendContext(ctx, oncelog.Batch{Records: []oncelog.Record{job}}))
		fmt.Println("queued", number)
	}
}

type worker struct {
	consumer *oncelog.Consumer
	producer *oncelog.Producer
	tried    map[int64]bool
}

func (w *worker) run(ctx context.Context, count int64) {
	for must(w.consumer.Position("jobs", 0)) < count {
		if err := w.runNextJobs(ctx); err != nil {
			fmt.Println("retrying:", err)
			check(w.producer.AbortContext(ctx)) // the next poll returns the same jobs
		}
	}
}

// runNextJobs commits the results and the consumer's position together, unless a job fails.
func (w *worker) runNextJobs(ctx context.Context) error {
	jobs := must(w.consumer.Poll(ctx))
	check(w.producer.BeginWithContext(ctx, w.consumer))
	for _, job := range jobs {
		result, err := w.execute(job.Record)
		if err != nil {
			return err
		}
		check(w.producer.SendToContext(ctx, "results", oncelog.Record{Value: []byte(result)}))
	}
	check(w.producer.CommitContext(ctx))
	for _, job := range jobs {
		fmt.Println("finished", job.Offset)
	}
	return nil
}

// execute stands for the real work. Every seventh job fails at its first attempt.
func (w *worker) execute(job oncelog.Record) (string, error) {
	if job.Offset%7 == 6 && !w.tried[job.Offset] {
		w.tried[job.Offset] = true
		return "", errors.New(string(job.Value) + " failed")
	}
	return "result of " + string(job.Value), nil
}

func printResults(backend *oncelog.Backend) {
	reader := must(backend.Subscribe([]string{"results"}, nil))
	for results := must(reader.TryPoll()); len(results) > 0; results = must(reader.TryPoll()) {
		for _, result := range results {
			fmt.Println(string(result.Value))
		}
	}
}
