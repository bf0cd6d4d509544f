package oncelog

/*
#include <oncelog/c.h>
#include <stdlib.h>

void oncelogGoDone(uintptr_t, oncelog_error*);

static void on_any(void* context, const oncelog_error* error, int64_t outcome) {
  oncelogGoDone((uintptr_t)context, (oncelog_error*)error);
}
static oncelog_error* wait_any(oncelog_store* store, oncelog_wait_position* positions, size_t count,
                               int32_t isolation, uintptr_t context, uint64_t* id) {
  const oncelog_wait_request request = {sizeof request, positions, count, isolation, -1};
  return oncelog_store_wait_any_async(store, &request, on_any, (void*)context, id);
}
static oncelog_error* adopt(void* data, size_t size, oncelog_buffer** buffer) {
  return oncelog_buffer_adopt(data, size, free, data, buffer);
}
*/
import "C"

import (
	"context"
	"io"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

// ReceivedBatch is a batch in memory that the log can keep, so appending it copies nothing. It can be
// appended only once, even if that fails.
type ReceivedBatch struct {
	buffer atomic.Value // *C.oncelog_buffer; nil once it is appended
}

// ReadBatch reads a batch of size bytes, as from the connection of a Produce request. Limit size
// first, because it is allocated at once. The append validates the batch.
func ReadBatch(from io.Reader, size int) (*ReceivedBatch, error) {
	if size < 0 || size > math.MaxInt32 {
		return nil, newError(ErrInvalidArgument, "a batch cannot have %d bytes", size)
	}
	memory := C.calloc(1, C.size_t(size)+1)
	if memory == nil {
		return nil, newError(ErrNoMemory, "cannot allocate %d bytes for a batch", size)
	}
	var raw *C.oncelog_buffer
	_, err := io.ReadFull(from, unsafe.Slice((*byte)(memory), size))
	if err == nil {
		err = check(C.adopt(memory, C.size_t(size), &raw))
	}
	if err != nil {
		C.free(memory)
		return nil, err
	}
	batch := &ReceivedBatch{}
	batch.buffer.Store(raw)
	runtime.SetFinalizer(batch, (*ReceivedBatch).Discard)
	return batch, nil
}

// Discard frees a batch that is not appended, without waiting for the garbage collector.
func (b *ReceivedBatch) Discard() { C.oncelog_buffer_free(b.take()) }

func (b *ReceivedBatch) take() *C.oncelog_buffer {
	raw, _ := b.buffer.Swap((*C.oncelog_buffer)(nil)).(*C.oncelog_buffer)
	return raw
}

func (b *ReceivedBatch) clone() Appendable { return b }

func (b *ReceivedBatch) encode(buffer **C.oncelog_buffer) error {
	if *buffer = b.take(); *buffer == nil {
		return newError(ErrInvalidArgument, "the batch was already appended or discarded")
	}
	return nil
}

// BatchRequest is one partition of a Fetch request.
type BatchRequest struct {
	Offset     int64 // the first batch may start before it
	BytesMax   int64 // whole batches up to this many bytes; 0 is no default, but a limit like any other
	StrictSize bool  // omits even the first batch if it exceeds BytesMax, as for a response that has batches
	Isolation  Isolation
}

// AbortedTransaction makes consumers skip the producer's batches from FirstOffset to its abort marker.
type AbortedTransaction struct {
	ProducerID  int64
	FirstOffset int64
}

// BatchPage is one partition of a Fetch response.
type BatchPage struct {
	// Batches are in Kafka's format, and include aborted batches and transaction markers. They are
	// not copies: use them only until their FetchBuffer is reused or closed.
	Batches       [][]byte
	Aborted       []AbortedTransaction // with ReadCommitted, those that overlap the batches
	NextOffset    int64                // can advance on an empty page
	LogStart      int64
	LastStable    int64
	HighWatermark int64
}

// FetchBuffer is memory that fetches reuse. Its zero value is ready to use. The garbage collector
// does not see the pages that refer to it, so only Close frees it.
type FetchBuffer struct {
	mutex sync.Mutex
	raw   *C.oncelog_page
}

// Close frees the memory, and invalidates the batches of the last page.
func (b *FetchBuffer) Close() error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	C.oncelog_page_free(b.raw)
	b.raw = nil
	return nil
}

// FetchBatches reads batches as they are stored, and verifies their CRCs. It does not wait for new ones.
func (l *Log) FetchBatches(request BatchRequest, buffer *FetchBuffer) (BatchPage, error) {
	return l.fetchBatches(request, nil, buffer)
}

// FetchBatchesUntil is FetchBatches, but ends before the first batch that starts at or after endOffset.
func (l *Log) FetchBatchesUntil(request BatchRequest, endOffset int64, buffer *FetchBuffer) (BatchPage, error) {
	return l.fetchBatches(request, &endOffset, buffer)
}

func (l *Log) fetchBatches(request BatchRequest, endOffset *int64, buffer *FetchBuffer) (BatchPage, error) {
	buffer.mutex.Lock()
	defer buffer.mutex.Unlock()
	if buffer.raw == nil {
		var raw *C.oncelog_page
		if err := check(C.oncelog_page_new(&raw)); err != nil {
			return BatchPage{}, err
		}
		buffer.raw = raw
	}
	wanted := FetchRequest{request.Offset, request.BytesMax, request.Isolation}.raw(endOffset)
	if request.BytesMax == 0 {
		wanted.bytes_max = 1 // in C, 0 selects the default
	}
	if request.StrictSize {
		wanted.flags |= C.ONCELOG_FETCH_STRICT_SIZE
	}
	result := C.oncelog_fetch_result{struct_size: C.sizeof_oncelog_fetch_result}
	if err := l.handle.use(func(log *C.oncelog_log) error {
		return check(C.oncelog_log_fetch(log, &wanted, buffer.raw, &result))
	}); err != nil {
		return BatchPage{}, err
	}
	return batchPageFrom(buffer.raw, &result)
}

func batchPageFrom(raw *C.oncelog_page, result *C.oncelog_fetch_result) (BatchPage, error) {
	page := BatchPage{
		NextOffset:    int64(result.next_offset),
		LogStart:      int64(result.log_start),
		LastStable:    int64(result.last_stable),
		HighWatermark: int64(result.high_watermark),
	}
	batch := C.oncelog_batch{struct_size: C.sizeof_oncelog_batch}
	for i := C.size_t(0); i < result.batch_count; i++ {
		if err := check(C.oncelog_page_batch(raw, i, &batch)); err != nil {
			return BatchPage{}, err
		}
		page.Batches = append(page.Batches, unsafe.Slice((*byte)(batch.bytes.data), batch.bytes.size))
	}
	var producer, offset C.int64_t
	for i := C.size_t(0); i < result.aborted_count; i++ {
		if err := check(C.oncelog_page_aborted(raw, i, &producer, &offset)); err != nil {
			return BatchPage{}, err
		}
		page.Aborted = append(page.Aborted, AbortedTransaction{int64(producer), int64(offset)})
	}
	return page, nil
}

// TimestampOffset is the result of OffsetForTimestamp.
type TimestampOffset struct {
	Offset      int64 // -1 if no record matches
	TimestampMs int64 // of the record, or -1
}

// OffsetForTimestamp finds the first record at or after timestampMs. As in ListOffsets, -1 selects
// the latest offset, -2 the earliest, and -3 the record with the largest timestamp.
func (l *Log) OffsetForTimestamp(ctx context.Context, timestampMs int64, isolation Isolation) (TimestampOffset, error) {
	return get(ctx, l.handle, readers, func(log *C.oncelog_log) (TimestampOffset, error) {
		var offset, found C.int64_t
		err := check(C.oncelog_log_offset_for_timestamp(log, C.int64_t(timestampMs), isolation.raw(), &offset, &found))
		return TimestampOffset{int64(offset), int64(found)}, err
	})
}

// WaitPosition is one partition of a Fetch request.
type WaitPosition struct {
	Log    *Log
	Offset int64
}

// WaitAny is the long poll of a Fetch request. It returns nil once one of the offsets is readable, and
// an error once ctx ends, or a log is closed or ends below its offset. Whatever the outcome, fetch
// from all the logs afterwards. The list must not be empty. It occupies no thread.
func (s *Store) WaitAny(ctx context.Context, positions []WaitPosition, isolation Isolation) error {
	return s.handle.use(func(store *C.oncelog_store) error {
		var id C.uint64_t
		err := await(ctx, startAsync(func(pending C.uintptr_t) error {
			raw := make([]C.oncelog_wait_position, len(positions))
			for i, position := range positions {
				if position.Log == nil || position.Log.handle == nil || !position.Log.handle.acquire() {
					return errClosed()
				}
				defer position.Log.handle.users.Done()
				raw[i].struct_size = C.sizeof_oncelog_wait_position
				raw[i].log, raw[i].offset = position.Log.handle.raw, C.int64_t(position.Offset)
			}
			return check(C.wait_any(store, first(raw), C.size_t(len(raw)), isolation.raw(), pending, &id))
		}))
		if id != 0 && ctx.Err() != nil {
			// This fails only if the log is closed, which has ended the wait.
			_ = positions[0].Log.handle.use(func(log *C.oncelog_log) error {
				return check(C.oncelog_log_cancel_wait(log, id))
			})
		}
		return err
	})
}
