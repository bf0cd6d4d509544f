package oncelog

// #include <oncelog/c.h>
// #include <stdlib.h>
import "C"

import (
	"context"
	"sync"
	"unsafe"
)

// OffsetStore has the committed offsets of a store's consumer groups.
type OffsetStore struct {
	handle *handle[*C.oncelog_offsets]
}

// OpenOffsets opens or creates __consumer_offsets.
func (s *Store) OpenOffsets(settings Settings) (*OffsetStore, error) {
	var raw *C.oncelog_offsets
	err := useWithSettings(s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) error {
		return check(C.oncelog_offsets_open(store, config, &raw))
	})
	if err != nil {
		return nil, err
	}
	return &OffsetStore{own(raw, func(raw *C.oncelog_offsets) { C.oncelog_offsets_free(raw) })}, nil
}

func (o *OffsetStore) useOptional(call func(*C.oncelog_offsets) error) error {
	if o == nil {
		return call(nil)
	}
	return o.handle.use(call)
}

// Close releases the offset store. Producers and consumers that use it continue.
func (o *OffsetStore) Close() error { return o.handle.close(nil) }

// Consumer reads explicitly assigned partitions, by default with read_committed. Its calls run one
// at a time, so all but Close wait for a running Poll.
type Consumer struct {
	handle *handle[*C.oncelog_consumer]
	store  *Store // keeps its listener from being finalized
	mutex  sync.Mutex
}

// ConsumedRecord is a record with its origin.
type ConsumedRecord struct {
	TopicPartition
	Record
}

// OpenConsumer assigns open logs to a new consumer. With the setting group.id it starts at the
// group's offsets; otherwise offsets can be nil.
func (s *Store) OpenConsumer(offsets *OffsetStore, logs []TopicPartition, settings Settings) (*Consumer, error) {
	names := make([]C.oncelog_partition, len(logs)+1) // never empty, so that it has an address
	for i, name := range logs {
		if err := checkText(name.Topic); err != nil {
			return nil, err
		}
		topic := C.CString(name.Topic)
		defer C.free(unsafe.Pointer(topic))
		names[i] = C.oncelog_partition{topic: topic, partition: C.int64_t(name.Partition)}
	}
	var raw *C.oncelog_consumer
	err := useWithSettings(s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) error {
		return offsets.useOptional(func(offsets *C.oncelog_offsets) error {
			return check(C.oncelog_consumer_open(store, offsets, &names[0], C.size_t(len(logs)), config, &raw))
		})
	})
	if err != nil {
		return nil, err
	}
	free := func(raw *C.oncelog_consumer) { C.oncelog_consumer_free(raw) }
	return &Consumer{handle: own(raw, free), store: s}, nil
}

func (c *Consumer) use(call func(*C.oncelog_consumer) error) error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.handle.use(call)
}

func wakeUp(raw *C.oncelog_consumer) error { return check(C.oncelog_consumer_wake_up(raw)) }

// Poll waits for the next records and advances past them. It fails when ctx ends.
//
// With fail.on.data.loss=true, a deletion or truncation fails each poll until SeekTo. The error's
// Path is then "topic-partition", and its Offset the offset at which to resume.
func (c *Consumer) Poll(ctx context.Context) (records []ConsumedRecord, err error) {
	// Locking first ensures that no other Poll takes the wake-up for this one.
	c.mutex.Lock()
	defer c.mutex.Unlock()
	returned := make(chan struct{})
	defer close(returned)
	go func() {
		select {
		case <-ctx.Done():
			_ = c.handle.use(wakeUp) // fails only after Close, which also wakes
		case <-returned:
		}
	}()
	for len(records) == 0 && err == nil {
		if err = ctx.Err(); err == nil {
			records, err = c.poll(-1)
		}
	}
	return records, err
}

// TryPoll is Poll without the wait, so it can return no records.
func (c *Consumer) TryPoll() ([]ConsumedRecord, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.poll(0)
}

func (c *Consumer) poll(timeoutMs C.int64_t) (records []ConsumedRecord, err error) {
	err = c.handle.use(func(raw *C.oncelog_consumer) error {
		var count C.size_t
		if err := check(C.oncelog_consumer_poll(raw, timeoutMs, &count)); err != nil {
			return err
		}
		record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
		var name C.oncelog_partition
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
	if err := checkText(topic); err != nil {
		return 0, err
	}
	var offset C.int64_t
	err := c.use(func(raw *C.oncelog_consumer) error {
		return check(C.oncelog_consumer_position(raw, cText(topic), C.int32_t(partition), &offset))
	})
	return int64(offset), err
}

// Positions for SeekTo.
const (
	Earliest int64 = C.ONCELOG_SEEK_EARLIEST
	Latest   int64 = C.ONCELOG_SEEK_LATEST
)

// SeekTo sets a partition's position to an offset, Earliest or Latest.
func (c *Consumer) SeekTo(topic string, partition int32, offset int64) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return c.use(func(raw *C.oncelog_consumer) error {
		return check(C.oncelog_consumer_seek(raw, cText(topic), C.int32_t(partition), C.int64_t(offset)))
	})
}

// Commit durably commits the positions for the group.
func (c *Consumer) Commit() error {
	return c.use(func(raw *C.oncelog_consumer) error { return check(C.oncelog_consumer_commit(raw)) })
}

// Close ends a running Poll and releases the consumer. It does not commit.
func (c *Consumer) Close() error { return c.handle.close(wakeUp) }
