package oncelog

/*
#include <oncelog/c.h>
#include <stdlib.h>

void oncelogGoDone(uintptr_t, oncelog_error*);

static void on_done(void* context, const oncelog_error* error) {
  oncelogGoDone((uintptr_t)context, (oncelog_error*)error);
}
static oncelog_error* wait_for_records(oncelog_consumer* consumer, uintptr_t context) {
  return oncelog_consumer_wait_async(consumer, on_done, (void*)context);
}
static oncelog_error* commit_async(oncelog_consumer* consumer, uintptr_t context) {
  return oncelog_consumer_commit_async(consumer, on_done, (void*)context);
}
static oncelog_error* commit_offset_async(oncelog_consumer* consumer, char* topic, int32_t partition,
                                          int64_t offset, uintptr_t context) {
  return oncelog_consumer_commit_offset_async(consumer, topic, partition, offset, on_done, (void*)context);
}
*/
import "C"

import (
	"context"
	"slices"
	"unsafe"
)

// OffsetStore has the committed offsets of a store's consumer groups.
type OffsetStore struct {
	handle *handle[*C.oncelog_offsets]
}

// OpenOffsets opens or creates __consumer_offsets.
func (s *Store) OpenOffsets(settings Settings) (*OffsetStore, error) {
	return s.OpenOffsetsContext(blocking, settings)
}

// OpenOffsetsContext is OpenOffsets with a context.
func (s *Store) OpenOffsetsContext(ctx context.Context, settings Settings) (*OffsetStore, error) {
	return getWithSettings(ctx, s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) (*OffsetStore, error) {
		var raw *C.oncelog_offsets
		if err := check(C.oncelog_offsets_open(store, config, &raw)); err != nil {
			return nil, err
		}
		return s.newOffsetStore(raw)
	})
}

// newOffsetStore replaces unbound with a handle whose callbacks run on the store's queue.
func (s *Store) newOffsetStore(unbound *C.oncelog_offsets) (*OffsetStore, error) {
	defer C.oncelog_offsets_free(unbound)
	var raw *C.oncelog_offsets
	if err := check(C.oncelog_offsets_on_queue(unbound, s.handle.family.queue.raw, &raw)); err != nil {
		return nil, err
	}
	free := func(raw *C.oncelog_offsets) { C.oncelog_offsets_free(raw) }
	return &OffsetStore{ownChild(s.handle, raw, free, nil)}, nil
}

func (o *OffsetStore) useOptional(call func(*C.oncelog_offsets) error) error {
	if o == nil {
		return call(nil)
	}
	return o.handle.use(call)
}

// Close releases the offset store. Producers and consumers that use it continue.
func (o *OffsetStore) Close() error { return o.handle.close() }

// Consumer reads topics or single partitions, by default with read_committed. Its calls run one
// at a time, so all but Close wait for a running Poll.
type Consumer struct {
	handle *handle[*C.oncelog_consumer]
	turn   slots
}

// ConsumedRecord is a record with its origin.
type ConsumedRecord struct {
	TopicPartition
	Record
}

// OpenConsumer assigns open logs to a new consumer. With the setting group.id it starts at the
// group's offsets; otherwise offsets can be nil.
func (s *Store) OpenConsumer(offsets *OffsetStore, logs []TopicPartition, settings Settings) (*Consumer, error) {
	return s.OpenConsumerContext(blocking, offsets, logs, settings)
}

// OpenConsumerContext is OpenConsumer with a context.
func (s *Store) OpenConsumerContext(ctx context.Context, offsets *OffsetStore, logs []TopicPartition,
	settings Settings) (*Consumer, error) {
	logs = slices.Clone(logs)
	return getWithSettings(ctx, s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) (*Consumer, error) {
		names := make([]C.oncelog_partition, len(logs)+1) // never empty, so that it has an address
		for i, name := range logs {
			if err := checkText(name.Topic); err != nil {
				return nil, err
			}
			topic := C.CString(name.Topic)
			defer C.free(unsafe.Pointer(topic))
			names[i] = C.oncelog_partition{topic: topic, partition: C.int64_t(name.Partition)}
		}
		return s.newConsumer(offsets, func(offsets *C.oncelog_offsets, raw **C.oncelog_consumer) error {
			return check(C.oncelog_consumer_open(store, offsets, &names[0], C.size_t(len(logs)), config, raw))
		})
	})
}

func (s *Store) newConsumer(offsets *OffsetStore, open func(*C.oncelog_offsets, **C.oncelog_consumer) error) (*Consumer, error) {
	var raw *C.oncelog_consumer
	if err := offsets.useOptional(func(offsets *C.oncelog_offsets) error { return open(offsets, &raw) }); err != nil {
		return nil, err
	}
	free := func(raw *C.oncelog_consumer) { C.oncelog_consumer_free(raw) }
	return &Consumer{ownChild(s.handle, raw, free, nil), make(slots, 1)}, nil
}

func (c *Consumer) takeTurn(ctx context.Context) error {
	if c.handle == nil {
		return errClosed()
	}
	return c.turn.acquire(ctx, c.handle.closing)
}

// Poll waits for the next records and advances past them. It occupies no thread while it waits.
// When ctx ends, it fails and leaves the records for the next poll.
//
// Unless fail.on.data.loss=false, a deletion or truncation fails each poll until SeekTo. The error's
// Path is then "topic-partition", and its Offset the offset at which to resume.
//
// If the consumer's positions were sent in a transaction that did not commit, each poll fails with
// ErrInvalidTxnState until Rewind, SeekTo or a commit of those positions.
func (c *Consumer) Poll(ctx context.Context) (records []ConsumedRecord, err error) {
	for len(records) == 0 && err == nil { // a truncation can remove prefetched records
		records, err = c.waitAndPoll(ctx)
	}
	return records, err
}

func (c *Consumer) waitAndPoll(ctx context.Context) ([]ConsumedRecord, error) {
	if err := c.takeTurn(ctx); err != nil {
		return nil, err
	}
	prefetch := func() error {
		return c.handle.use(func(raw *C.oncelog_consumer) error { return c.prefetch(ctx, raw) })
	}
	failure, err := handOver(ctx, prefetch, func(error) { c.turn.release() })
	if err != nil {
		return nil, err
	}
	defer c.turn.release()
	if failure != nil {
		return nil, failure
	}
	return c.poll()
}

// prefetch returns once the next poll has records. It does not advance the positions.
func (c *Consumer) prefetch(ctx context.Context, raw *C.oncelog_consumer) error {
	threads, closing := c.handle.family.readers, c.handle.closing
	var waited error // a log can get no more records; its last ones are returned first
	for {
		if err := threads.acquire(ctx, closing); err != nil {
			return err
		}
		var ready C.int32_t
		err := check(C.oncelog_consumer_prefetch(raw, &ready))
		threads.release()
		if err != nil || ready != 0 {
			return err
		}
		if waited != nil {
			return waited
		}
		select {
		case waited = <-startAsync(func(pending C.uintptr_t) error { return check(C.wait_for_records(raw, pending)) }):
		case <-ctx.Done():
			return ctx.Err()
		case <-closing:
			return errClosed()
		}
	}
}

// TryPoll is Poll without the wait, so it can return no records.
func (c *Consumer) TryPoll() ([]ConsumedRecord, error) {
	if err := c.takeTurn(blocking); err != nil {
		return nil, err
	}
	defer c.turn.release()
	return c.poll()
}

func (c *Consumer) poll() (records []ConsumedRecord, err error) {
	err = c.handle.use(func(raw *C.oncelog_consumer) error {
		var count C.size_t
		if err := check(C.oncelog_consumer_poll(raw, 0, &count)); err != nil {
			return err
		}
		record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
		var name C.oncelog_partition
		if count > 0 {
			records = make([]ConsumedRecord, 0, count)
		}
		for i := C.size_t(0); i < count; i++ {
			if err := check(C.oncelog_consumer_record(raw, i, &record, &name)); err != nil {
				return err
			}
			origin := TopicPartition{C.GoString(name.topic), int32(name.partition)}
			records = append(records, ConsumedRecord{origin, copyRecord(&record)})
		}
		return nil
	})
	return records, err
}

// Position returns the next offset to read in an assigned partition.
func (c *Consumer) Position(topic string, partition int32) (int64, error) {
	return c.PositionContext(blocking, topic, partition)
}

// PositionContext is Position with a context.
func (c *Consumer) PositionContext(ctx context.Context, topic string, partition int32) (int64, error) {
	if err := checkText(topic); err != nil {
		return 0, err
	}
	return get(ctx, c.handle, readers, func(raw *C.oncelog_consumer) (int64, error) {
		var offset C.int64_t
		err := check(C.oncelog_consumer_position(raw, cText(topic), C.int32_t(partition), &offset))
		return int64(offset), err
	}, c.turn)
}

// Positions for SeekTo.
const (
	Earliest int64 = C.ONCELOG_SEEK_EARLIEST
	Latest   int64 = C.ONCELOG_SEEK_LATEST
)

// SeekTo sets a partition's position to an offset, Earliest or Latest.
func (c *Consumer) SeekTo(topic string, partition int32, offset int64) error {
	return c.SeekToContext(blocking, topic, partition, offset)
}

// SeekToContext is SeekTo with a context.
func (c *Consumer) SeekToContext(ctx context.Context, topic string, partition int32, offset int64) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return do(ctx, c.handle, readers, func(raw *C.oncelog_consumer) error {
		return check(C.oncelog_consumer_seek(raw, cText(topic), C.int32_t(partition), C.int64_t(offset)))
	}, c.turn)
}

// Rewind moves all positions back to the group's committed offsets. Call it after aborting a
// transaction, to poll its input again.
func (c *Consumer) Rewind() error { return c.RewindContext(blocking) }

// RewindContext is Rewind with a context.
func (c *Consumer) RewindContext(ctx context.Context) error {
	rewind := func(raw *C.oncelog_consumer) error { return check(C.oncelog_consumer_rewind(raw)) }
	return do(ctx, c.handle, readers, rewind, c.turn)
}

// Commit durably commits the positions for the group.
func (c *Consumer) Commit() error { return c.CommitContext(blocking) }

// CommitContext is Commit with a context.
func (c *Consumer) CommitContext(ctx context.Context) error {
	return c.commit(ctx, func(raw *C.oncelog_consumer, pending C.uintptr_t) error {
		return check(C.commit_async(raw, pending))
	})
}

// CommitOffset durably commits offset, the next one to process, for one assigned partition. The
// position is kept.
func (c *Consumer) CommitOffset(topic string, partition int32, offset int64) error {
	return c.CommitOffsetContext(blocking, topic, partition, offset)
}

// CommitOffsetContext is CommitOffset with a context.
func (c *Consumer) CommitOffsetContext(ctx context.Context, topic string, partition int32, offset int64) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return c.commit(ctx, func(raw *C.oncelog_consumer, pending C.uintptr_t) error {
		return check(C.commit_offset_async(raw, cText(topic), C.int32_t(partition), C.int64_t(offset), pending))
	})
}

// commit keeps the turn until the commit is durable, so that a later Rewind finds it.
func (c *Consumer) commit(ctx context.Context, start func(*C.oncelog_consumer, C.uintptr_t) error) error {
	if err := c.takeTurn(ctx); err != nil {
		return err
	}
	failure, err := handOver(ctx, func() error {
		defer c.turn.release()
		return c.handle.use(func(raw *C.oncelog_consumer) error {
			return <-startAsync(func(pending C.uintptr_t) error { return start(raw, pending) })
		})
	}, nil)
	if err != nil {
		return err
	}
	return failure
}

// Close ends a running Poll and releases the consumer. It does not commit.
func (c *Consumer) Close() error { return c.handle.close() }
