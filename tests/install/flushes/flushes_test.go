package oncelog_test

// Needs slow_flushes.c, and the helpers of the module's tests. flushes.rs makes the same calls in Rust.

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"oncelog"
)

// With a pool of 32 threads, these requests would take at least 20 flushes.
const requests = 640

func expectFewFlushes(t *testing.T, name string, request func(i int)) {
	counter := os.Getenv("FLUSHES_FILE")
	check(os.WriteFile(counter, nil, 0o644))
	defer os.Remove(counter)
	calls := make([]func(), requests)
	for i := range calls {
		i := i
		calls[i] = func() { request(i) }
	}
	together(calls...)
	if flushes := len(must(os.ReadFile(counter))); flushes < 1 || flushes >= 20 {
		t.Errorf("%d concurrent %s requests took %d flushes", requests, name, flushes)
	}
}

func TestTheRequestsInFlightAreBounded(t *testing.T) {
	backend, _, _ := openBroker(t)
	counter := os.Getenv("FLUSHES_FILE")
	check(os.WriteFile(counter, nil, 0o644))
	defer os.Remove(counter)
	before := runtime.NumGoroutine()
	calls := make([]func(), 5000)
	var most atomic.Int64
	for i := range calls {
		calls[i] = func() {
			ctx, cancel := context.WithTimeout(forever, time.Minute)
			defer cancel()
			check(backend.Offsets.Commit(ctx, "g", groupAt(1, false)))
			// Each request in flight has a goroutine of its own, which would outlive its context.
			if count := int64(runtime.NumGoroutine() - before); count > most.Load() {
				most.Store(count)
			}
		}
	}
	together(calls...)
	if extra := most.Load() - int64(len(calls)); extra > 2000 {
		t.Errorf("%d requests were in flight", extra)
	}
}

func TestConcurrentRequestsShareTheirFlushes(t *testing.T) {
	backend, _, _ := openBroker(t)
	coordinator := backend.Coordinator
	producers := make([]oncelog.TransactionalProducer, requests)
	expectFewFlushes(t, "OffsetCommit", func(i int) {
		check(backend.Offsets.Commit(forever, fmt.Sprint(i), groupAt(1, false)))
	})
	expectFewFlushes(t, "InitProducerId", func(i int) {
		identity := must(coordinator.InitProducer(forever, fmt.Sprint(i), 600000, oncelog.ProducerIdentity{ID: -1, Epoch: -1}))
		producers[i] = oncelog.TransactionalProducer{TransactionalID: fmt.Sprint(i), Identity: identity, Version: oncelog.TransactionV1}
	})
	expectFewFlushes(t, "AddPartitionsToTxn", func(i int) { check(coordinator.AddPartitions(forever, producers[i], assigned)) })
	expectFewFlushes(t, "AddOffsetsToTxn", func(i int) { check(coordinator.AddOffsets(forever, producers[i], fmt.Sprint(i))) })
	expectFewFlushes(t, "TxnOffsetCommit", func(i int) {
		check(coordinator.CommitOffsets(forever, producers[i], backend.Offsets, fmt.Sprint(i), groupAt(2, false)))
	})
	expectFewFlushes(t, "EndTxn", func(i int) { must(coordinator.End(forever, producers[i], true)) })
}
