package oncelog_test

// Needs slow_flushes.c, and the helpers of the module's tests. flushes.rs makes the same calls in Rust.

import (
	"fmt"
	"os"
	"testing"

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
