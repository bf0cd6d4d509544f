package oncelog

/*
#include <oncelog/c.h>

void oncelogGoAtomic(uintptr_t, oncelog_error*, oncelog_atomic_result*);

static void on_atomic(void* context, const oncelog_error* error, const oncelog_atomic_result* results) {
  oncelogGoAtomic((uintptr_t)context, (oncelog_error*)error, (oncelog_atomic_result*)results);
}
static oncelog_error* append_atomically(oncelog_coordinator* coordinator, oncelog_atomic_append* appends,
                                        size_t count, uintptr_t context) {
  return oncelog_coordinator_append_atomically_async(coordinator, appends, count, on_atomic, (void*)context);
}
*/
import "C"

import (
	"context"
	"runtime/cgo"
	"unsafe"
)

// AtomicAppend has the records for one log in [Backend.AppendAtomically]. They form one batch.
type AtomicAppend struct {
	Log     *Log
	Records []Record
	// ExpectedOffset, if set, fails the whole call unless the log ends there, as [Log.AppendAt] does. All
	// logs of the call must then be on one shard, as they are with one data directory and the default
	// settings.
	ExpectedOffset *int64
}

// AtomicAppended is the acknowledgement for one log of an atomic append.
type AtomicAppended struct {
	FirstOffset int64
	EndOffset   int64 // after the transaction's marker, and so the next expected offset
}

// AtomicOutcome is the result of AppendAtomicallyAsync.
type AtomicOutcome struct {
	Appended []AtomicAppended
	Err      error
}

// AppendAtomically durably appends to several logs, and commits all the records or none, also after a
// crash. The logs show them one after another. It returns one result for each log, in order. On disk it is a Kafka transaction,
// whose marker takes one more offset in each log.
//
// After [ErrOutcomeUnknown], the next open at the latest decides between all and none. After any other
// error it is none. The call occupies an operating system thread until it returns.
func (b *Backend) AppendAtomically(appends ...AtomicAppend) ([]AtomicAppended, error) {
	results := make([]C.oncelog_atomic_result, len(appends))
	err := b.useAppends(appends, func(coordinator *C.oncelog_coordinator, raw *C.oncelog_atomic_append) error {
		return check(C.oncelog_coordinator_append_atomically(coordinator, raw, C.size_t(len(appends)), first(results)))
	})
	if err != nil {
		return nil, err
	}
	return atomicAppendedFrom(results), nil
}

// AppendAtomicallyContext is AppendAtomically with a context, and occupies no thread. The records may
// still be stored after ctx has ended.
func (b *Backend) AppendAtomicallyContext(ctx context.Context, appends ...AtomicAppend) ([]AtomicAppended, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	select {
	case outcome := <-b.AppendAtomicallyAsync(appends...):
		return outcome.Appended, outcome.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// AppendAtomicallyAsync copies the records and starts [Backend.AppendAtomically] at once. It returns a
// buffered channel that receives one outcome.
func (b *Backend) AppendAtomicallyAsync(appends ...AtomicAppend) <-chan AtomicOutcome {
	done := make(chan AtomicOutcome, 1)
	pending := cgo.NewHandle(pendingAtomic{done, len(appends), b.Coordinator})
	err := b.useAppends(appends, func(coordinator *C.oncelog_coordinator, raw *C.oncelog_atomic_append) error {
		return check(C.append_atomically(coordinator, raw, C.size_t(len(appends)), C.uintptr_t(pending)))
	})
	if err != nil {
		finishAtomic(pending, nil, err)
	}
	return done
}

type pendingAtomic struct {
	done        chan AtomicOutcome
	count       int
	coordinator *Coordinator // must not be finalized meanwhile
}

func finishAtomic(context cgo.Handle, results *C.oncelog_atomic_result, err error) {
	pending := context.Value().(pendingAtomic)
	context.Delete()
	outcome := AtomicOutcome{Err: err}
	if err == nil {
		outcome.Appended = atomicAppendedFrom(unsafe.Slice(results, pending.count))
	}
	pending.done <- outcome
}

func atomicAppendedFrom(results []C.oncelog_atomic_result) []AtomicAppended {
	appended := make([]AtomicAppended, len(results))
	for i, result := range results {
		appended[i] = AtomicAppended{int64(result.first_offset), int64(result.end_offset)}
	}
	return appended
}

// useAppends lends call the coordinator and an array with one element for each of appends.
func (b *Backend) useAppends(appends []AtomicAppend, call func(*C.oncelog_coordinator, *C.oncelog_atomic_append) error) error {
	if b.Coordinator == nil {
		return newError(ErrInvalidArgument, "the backend has no coordinator")
	}
	raw := make([]C.oncelog_atomic_append, len(appends))
	var all []Record
	for i, each := range appends {
		if each.Log == nil {
			return newError(ErrInvalidArgument, "the log of append %d is nil", i)
		}
		if each.Log.handle == nil || !each.Log.handle.acquire() {
			return errClosed()
		}
		defer each.Log.handle.users.Done()
		raw[i].struct_size, raw[i].log = C.sizeof_oncelog_atomic_append, each.Log.handle.raw
		raw[i].expected_offset = optional(each.ExpectedOffset, &raw[i].flags, C.ONCELOG_APPEND_CHECK_OFFSET)
		all = append(all, each.Records...)
	}
	return useRecords(all, func(records []C.oncelog_record) error {
		for i, each := range appends {
			count := len(each.Records)
			raw[i].records, raw[i].record_count = first(records[:count]), C.size_t(count)
			records = records[count:]
		}
		return b.Coordinator.handle.use(func(coordinator *C.oncelog_coordinator) error {
			return call(coordinator, first(raw))
		})
	})
}
