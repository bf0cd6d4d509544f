package oncelog_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"oncelog"
)

var group = oncelog.Settings{"group.id": "g"}

func text(records []oncelog.ConsumedRecord, err error) (all string) {
	for _, record := range must(records, err) {
		all += string(record.Value)
	}
	return all
}

// briefly returns a context that ends after the given number of microseconds.
func briefly(t *testing.T, microseconds int) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(microseconds)*time.Microsecond)
	t.Cleanup(cancel)
	return ctx
}

// awaitCallers returns once the stacks of all goroutines name a function that many times.
func awaitCallers(function string, count int) {
	stacks := make([]byte, 8<<20)
	for bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte(function)) != count {
		time.Sleep(10 * time.Millisecond)
	}
}

// startPoll returns when the poll has the consumer's turn. The channel receives its error.
func startPoll(consumer *oncelog.Consumer) <-chan error {
	ended := make(chan error, 1)
	go func() { ended <- errorOf(consumer.Poll(context.Background())) }()
	awaitCallers("(*Consumer).prefetch(", 1)
	return ended
}

func TestWaitingCallsShareAFewThreads(t *testing.T) {
	store, log := open(t, t.TempDir())
	offsets, ctx := must(store.OpenOffsets(nil)), context.Background()
	var calls []func()
	for range 400 {
		consumer := must(store.OpenConsumer(offsets, assigned, group))
		calls = append(calls, func() {
			equal(t, text(consumer.Poll(ctx))[0], 'a')
			check(consumer.CommitContext(ctx))
			must(log.AppendContext(ctx, batch("b")))
		})
	}
	together(append(calls, func() {
		awaitCallers("(*Consumer).prefetch(", 400)
		must(log.Append(batch("a")))
	})...)

	// Go never ends a thread, so this is the maximum.
	if threads := countEntries("task"); threads >= 200 {
		t.Errorf("400 consumers took %d threads", threads)
	}
}

func TestCallsBehindAPollFollowTheirContexts(t *testing.T) {
	store, log := open(t, t.TempDir())
	offsets := must(store.OpenOffsets(nil))
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(offsets, nil))
	consumer := must(store.OpenConsumer(offsets, assigned, group))
	ended := startPoll(consumer)

	for _, err := range []error{
		errorOf(consumer.Poll(briefly(t, 1000))),
		consumer.SeekToContext(briefly(t, 1000), "t", 0, 5),
		consumer.RewindContext(briefly(t, 1000)),
		consumer.CommitContext(briefly(t, 1000)),
		producer.SendPositionsContext(briefly(t, 1000), consumer),
	} {
		fails(t, err, context.DeadlineExceeded)
	}
	check(producer.Send(log, record("a")))
	check(<-ended)
	equal(t, must(consumer.Position("t", 0)), 1)
	fails(t, errorOf(consumer.PositionContext(briefly(t, 0), "t", 0)), context.DeadlineExceeded)
}

func TestAPollThatTimesOutLosesNoRecord(t *testing.T) {
	store, log := open(t, t.TempDir())
	consumer := must(store.OpenConsumer(nil, assigned, nil))
	for next := range 100 {
		must(log.Append(batch("a")))
		records, err := consumer.Poll(briefly(t, 2*next))
		if err != nil {
			fails(t, err, context.DeadlineExceeded)
			equal(t, must(consumer.Position("t", 0)), int64(next))
			records, err = consumer.TryPoll()
		}
		equal(t, text(records, err), "a")
	}
}

func TestATruncationEndsAWaitingPoll(t *testing.T) {
	store, log := open(t, t.TempDir())
	consumer := must(store.OpenConsumer(nil, assigned, nil))
	must(log.Append(batch("a")))
	must(consumer.TryPoll())
	ended := startPoll(consumer)

	check(log.TruncateContext(context.Background(), 0))

	fails(t, <-ended, oncelog.ErrOffsetOutOfRange)
}

func TestASendThatTimesOutDoesNotRetainItsRecord(t *testing.T) {
	store, log := open(t, t.TempDir())
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(nil, nil))
	for i := range 50 {
		sent := record("a")
		_ = producer.SendContext(briefly(t, 10*i), log, sent)
		sent.Value[0] = 'x'
	}
	check(producer.Send(log, record("z")))

	equal(t, strings.TrimLeft(values(log, oncelog.ReadCommitted), "a"), "z")
}

// waitCounter counts the calls of Done, which every wait and every other goroutine of a call needs.
type waitCounter struct {
	context.Context
	waits atomic.Int64
}

func (c *waitCounter) Done() <-chan struct{} {
	c.waits.Add(1)
	return c.Context.Done()
}

func TestASendThatOnlyJoinsABatchDoesNotWait(t *testing.T) {
	store, log := open(t, t.TempDir())
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(nil, oncelog.Settings{"transactional.id": "p"}))
	ctx := &waitCounter{Context: t.Context()}
	fails(t, producer.SendToContext(t.Context(), "t", record("x")), oncelog.ErrInvalidTxnState)
	check(producer.Begin())

	for range 100 {
		check(producer.SendContext(ctx, log, record("a")))
		check(producer.SendToContext(ctx, "t", record("b")))
	}

	equal(t, ctx.waits.Load(), 0)
	fails(t, producer.SendContext(briefly(t, 0), log, record("x")), context.DeadlineExceeded)
	fails(t, producer.SendToContext(briefly(t, 0), "t", record("x")), context.DeadlineExceeded)
	check(producer.Commit())
	equal(t, values(log, oncelog.ReadCommitted), strings.Repeat("ab", 100))
}

func TestAShortSendDoesNotOvertakeOneThatTimedOut(t *testing.T) {
	store, log := open(t, t.TempDir())
	settings := oncelog.Settings{"transactional.id": "p", "batch.size": "200"}
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(nil, settings))
	long := strings.Repeat("x", 200)
	for i := range 50 {
		check(producer.Begin()) // the first batch of a transaction waits for its log
		_ = producer.SendToContext(briefly(t, 10*i), "t", record(long))
		check(producer.SendContext(t.Context(), log, record("a")))
		check(producer.Send(log, record(".")))
		check(producer.Commit())
	}

	equal(t, strings.ReplaceAll(values(log, oncelog.ReadCommitted), long+"a", "a"), strings.Repeat("a.", 50))
}

func TestAnOpenThatTimesOutIsUndone(t *testing.T) {
	options := oncelog.StoreOptions{Paths: []string{t.TempDir()}}
	for _, microseconds := range []int{0, 100, 1000} {
		store, err := oncelog.OpenContext(briefly(t, microseconds), options)
		if errors.Is(err, context.DeadlineExceeded) {
			awaitCallers("oncelog.handOver", 0)
			store, err = oncelog.OpenPaths(options.Paths, nil)
		}
		check(must(store, err).Close())
	}
}

func TestAppendContextWaitsForRoom(t *testing.T) {
	_, log := open(t, t.TempDir())
	check(log.Configure(oncelog.Settings{"queue.bytes.max": "4096"}))
	calls := make([]func(), 100)
	for i := range calls {
		calls[i] = func() { must(log.AppendContext(context.Background(), batch(strings.Repeat("a", 3000)))) }
	}
	together(calls...)

	equal(t, must(log.Watermarks()).LogEnd, 100)
	fails(t, errorOf(log.AppendContext(briefly(t, 0), batch("a"))), context.DeadlineExceeded)
}

func TestARewindReturnsToTheLastCommitOfAnyKind(t *testing.T) {
	store, log := open(t, t.TempDir())
	offsets := must(store.OpenOffsets(nil))
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(offsets, oncelog.Settings{"transactional.id": "p"}))
	consumer := must(store.OpenConsumer(offsets, assigned, oncelog.Settings{"group.id": "g", "max.poll.records": "2"}))
	must(log.Append(oncelog.Batch{Records: []oncelog.Record{record("a"), record("b"), record("c"), record("d")}}))
	equal(t, text(consumer.TryPoll()), "ab")

	check(consumer.CommitOffset("t", 0, 1))
	check(producer.Begin())
	check(producer.SendPositions(consumer))
	check(producer.Abort())
	fails(t, errorOf(consumer.Poll(context.Background())), oncelog.ErrInvalidTxnState)
	check(consumer.Rewind())
	equal(t, text(consumer.TryPoll()), "bc")

	check(producer.Begin())
	check(producer.SendPositionAt(consumer, "t", 0, 2))
	check(producer.Commit())
	check(consumer.Rewind())
	equal(t, text(consumer.TryPoll()), "cd")
	fails(t, consumer.CommitOffset("u", 0, 0), oncelog.ErrNotFound)
}

func countEntries(folder string) int { return len(must(os.ReadDir("/proc/self/" + folder))) }
