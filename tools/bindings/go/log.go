package oncelog

/*
#include <oncelog/c.h>

void oncelogGoAppended(uintptr_t, oncelog_error*, oncelog_append_result*);

static void on_append(void* context, const oncelog_error* error, const oncelog_append_result* result) {
  oncelogGoAppended((uintptr_t)context, (oncelog_error*)error, (oncelog_append_result*)result);
}
static oncelog_error* append_async(oncelog_log* log, oncelog_buffer* batch, oncelog_append_options options,
                                   uintptr_t context) {
  options.flags |= ONCELOG_APPEND_VALIDATE_IN_BACKGROUND;
  return oncelog_log_append_async(log, batch, &options, on_append, (void*)context);
}
*/
import "C"

import (
	"context"
	"errors"
	"runtime"
	"runtime/cgo"
	"slices"
	"unsafe"
)

// Log is the log of one partition. Concurrent appends share their syncs.
type Log struct {
	handle *handle[*C.oncelog_log]
}

// Appended is the acknowledgement of an append.
type Appended struct {
	FirstOffset int64
	LastOffset  int64
	Duplicate   bool // a retry: the offsets are those of the original
	Durable     bool // synced before the acknowledgement
}

func appendedFrom(raw *C.oncelog_append_result) Appended {
	return Appended{int64(raw.first_offset), int64(raw.last_offset), raw.duplicate != 0, raw.durable != 0}
}

func appendOptions(expectedOffset *int64) C.oncelog_append_options {
	options := C.oncelog_append_options{struct_size: C.sizeof_oncelog_append_options}
	options.expected_offset = optional(expectedOffset, &options.flags, C.ONCELOG_APPEND_CHECK_OFFSET)
	return options
}

// Append appends a [Record], [Records] or a batch, and waits until it has the log's durability. It
// occupies an operating system thread meanwhile, so use AppendContext for thousands of concurrent appends.
func (l *Log) Append(batch Appendable) (Appended, error) { return l.append(batch, appendOptions(nil)) }

// AppendAt appends only if the log ends at expectedOffset, which the first record then gets. The end
// counts transaction markers, aborted records and unacknowledged appends, so it is not a count of events.
// A duplicate succeeds whatever the end is.
//
// A mismatch fails with [ErrOffsetConflict], and an undecided transaction in the log with [ErrBusy].
func (l *Log) AppendAt(expectedOffset int64, batch Appendable) (Appended, error) {
	return l.append(batch, appendOptions(&expectedOffset))
}

func (l *Log) append(batch Appendable, options C.oncelog_append_options) (Appended, error) {
	result := C.oncelog_append_result{struct_size: C.sizeof_oncelog_append_result}
	err := l.handle.use(func(log *C.oncelog_log) error {
		var buffer *C.oncelog_buffer
		if err := batch.encode(&buffer); err != nil {
			return err
		}
		return check(C.oncelog_log_append(log, buffer, &options, &result))
	})
	return appendedFrom(&result), err
}

// AppendContext is Append with a context. It occupies no thread, unless it has to wait for room in
// the queue. The batch may still be stored after ctx has ended.
func (l *Log) AppendContext(ctx context.Context, batch Appendable) (Appended, error) {
	return l.appendContext(ctx, batch, appendOptions(nil))
}

// AppendAtContext is [Log.AppendAt] with a context, as in AppendContext.
func (l *Log) AppendAtContext(ctx context.Context, expectedOffset int64, batch Appendable) (Appended, error) {
	return l.appendContext(ctx, batch, appendOptions(&expectedOffset))
}

func (l *Log) appendContext(ctx context.Context, batch Appendable, options C.oncelog_append_options) (Appended, error) {
	if err := ctx.Err(); err != nil {
		return Appended{}, err
	}
	select {
	case outcome := <-l.appendAsync(batch, options):
		if _, isConsumed := batch.(*ReceivedBatch); isConsumed || !errors.Is(outcome.Err, ErrBusy) {
			return outcome.Appended, outcome.Err
		}
	case <-ctx.Done():
		return Appended{}, ctx.Err()
	}
	// Only the blocking form waits for room.
	batch = batch.clone()
	return get(ctx, l.handle, writers, func(*C.oncelog_log) (Appended, error) { return l.append(batch, options) })
}

// AppendOutcome is the result of AppendAsync.
type AppendOutcome struct {
	Appended
	Err error
}

type pendingAppend struct {
	done chan AppendOutcome
	log  *Log // keeps the store from being finalized
}

func finishAppend(context cgo.Handle, outcome AppendOutcome) {
	context.Value().(pendingAppend).done <- outcome
	context.Delete()
}

// AppendAsync starts an append and returns a buffered channel that receives one outcome. Appends
// are stored in call order. A full queue fails with ErrBusy.
func (l *Log) AppendAsync(batch Appendable) <-chan AppendOutcome {
	return l.appendAsync(batch, appendOptions(nil))
}

// AppendAtAsync starts [Log.AppendAt] as AppendAsync does. Only a log's sole writer may pipeline such
// appends: if the first fails, another writer's records can make the second match.
func (l *Log) AppendAtAsync(expectedOffset int64, batch Appendable) <-chan AppendOutcome {
	return l.appendAsync(batch, appendOptions(&expectedOffset))
}

func (l *Log) appendAsync(batch Appendable, options C.oncelog_append_options) <-chan AppendOutcome {
	done := make(chan AppendOutcome, 1)
	context := cgo.NewHandle(pendingAppend{done, l})
	err := l.handle.use(func(log *C.oncelog_log) error {
		var buffer *C.oncelog_buffer
		if err := batch.encode(&buffer); err != nil {
			return err
		}
		return check(C.append_async(log, buffer, options, C.uintptr_t(context)))
	})
	if err != nil {
		finishAppend(context, AppendOutcome{Err: err})
	}
	return done
}

// Flush makes all accepted appends durable.
func (l *Log) Flush() error { return l.FlushContext(blocking) }

// FlushContext is Flush with a context.
func (l *Log) FlushContext(ctx context.Context) error {
	return do(ctx, l.handle, writers, func(log *C.oncelog_log) error { return check(C.oncelog_log_flush(log)) })
}

// Watermarks is a consistent snapshot of a log's offsets.
type Watermarks struct {
	LogStart      int64
	LastStable    int64 // the end for ReadCommitted
	HighWatermark int64 // the end for ReadUncommitted
	DurableEnd    int64
	LogEnd        int64
	LocalStart    int64 // the records below it are only in the bucket
	RemoteEnd     int64 // the end of the uploaded records; -1 without tiered storage
}

// Watermarks returns the current offsets.
func (l *Log) Watermarks() (Watermarks, error) {
	raw := C.oncelog_watermarks{struct_size: C.sizeof_oncelog_watermarks}
	err := l.handle.use(func(log *C.oncelog_log) error {
		return check(C.oncelog_log_watermarks(log, &raw))
	})
	return Watermarks{
		int64(raw.log_start), int64(raw.last_stable), int64(raw.high_watermark),
		int64(raw.durable_end), int64(raw.log_end), int64(raw.local_start), int64(raw.remote_end),
	}, err
}

// Configure durably changes the given settings and keeps the others.
func (l *Log) Configure(settings Settings) error { return l.ConfigureContext(blocking, settings) }

// ConfigureContext is Configure with a context.
func (l *Log) ConfigureContext(ctx context.Context, settings Settings) error {
	_, err := getWithSettings(ctx, l.handle, settings, func(log *C.oncelog_log, config *C.oncelog_config) (any, error) {
		return nil, check(C.oncelog_log_configure(log, config))
	})
	return err
}

// SetUserData durably replaces the setting user.data: up to 4,096 bytes of any value, which are stored
// with the log and not interpreted.
func (l *Log) SetUserData(data []byte) error { return l.SetUserDataContext(blocking, data) }

// SetUserDataContext is SetUserData with a context.
func (l *Log) SetUserDataContext(ctx context.Context, data []byte) error {
	data = slices.Clone(data)
	_, err := getWithSettings(ctx, l.handle, nil, func(log *C.oncelog_log, config *C.oncelog_config) (any, error) {
		if err := check(C.oncelog_config_set_user_data(config, unsafe.Pointer(first(data)), C.size_t(len(data)))); err != nil {
			return nil, err
		}
		return nil, check(C.oncelog_log_configure(log, config))
	})
	return err
}

// UserData returns the bytes of SetUserData.
func (l *Log) UserData() ([]byte, error) {
	return copyBuffer(l.handle, func(log *C.oncelog_log, data **C.oncelog_buffer) *C.oncelog_error {
		return C.oncelog_log_user_data(log, data)
	})
}

// Directory returns the log's directory, as an [Error] names it.
func (l *Log) Directory() (string, error) {
	path, err := copyBuffer(l.handle, func(log *C.oncelog_log, path **C.oncelog_buffer) *C.oncelog_error {
		return C.oncelog_log_directory(log, path)
	})
	return string(path), err
}

// DeleteRecords durably deletes the records below offset, or below the high watermark if it is -1.
func (l *Log) DeleteRecords(offset int64) error { return l.DeleteRecordsContext(blocking, offset) }

// DeleteRecordsContext is DeleteRecords with a context.
func (l *Log) DeleteRecordsContext(ctx context.Context, offset int64) error {
	return do(ctx, l.handle, others, func(log *C.oncelog_log) error {
		return check(C.oncelog_log_delete_records(log, C.int64_t(offset), nil))
	})
}

// Truncate durably removes the batch that contains offset and all later ones.
func (l *Log) Truncate(offset int64) error { return l.TruncateContext(blocking, offset) }

// TruncateContext is Truncate with a context.
func (l *Log) TruncateContext(ctx context.Context, offset int64) error {
	return do(ctx, l.handle, others, func(log *C.oncelog_log) error {
		return check(C.oncelog_log_truncate(log, C.int64_t(offset)))
	})
}

// Raw lends the oncelog_log* to call, for C functions that this package does not wrap. Close
// waits for call.
func (l *Log) Raw(call func(log unsafe.Pointer) error) error {
	return l.handle.use(func(log *C.oncelog_log) error { return call(unsafe.Pointer(log)) })
}

// Close closes the log for all its users, so that it can be reopened, as after an I/O error.
// Closing the store also closes it.
func (l *Log) Close() error {
	if l.handle == nil {
		return nil
	}
	defer runtime.KeepAlive(l)
	return l.handle.resource.close(func() error { return check(C.oncelog_log_close(l.handle.raw)) })
}
