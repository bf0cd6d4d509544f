package oncelog

/*
#include <oncelog/c.h>

void oncelogGoEvent(uintptr_t, char*);
void oncelogGoLog(uintptr_t, char*, int32_t);

static void on_event(void* context, int32_t kind, const char* topic, int32_t number, const char* line) {
  oncelogGoEvent((uintptr_t)context, (char*)line);
}
static oncelog_error* open_store(oncelog_config* config, uintptr_t listener, oncelog_queue* queue,
                                 oncelog_store** store) {
  return oncelog_store_open_on_queue(config, listener ? on_event : NULL, (void*)listener, queue, store);
}
static void on_log(void* context, const char* topic, int32_t partition) {
  oncelogGoLog((uintptr_t)context, (char*)topic, partition);
}
static oncelog_error* list_logs(oncelog_store* store, uintptr_t context) {
  return oncelog_store_list_logs(store, on_log, (void*)context);
}
*/
import "C"

import (
	"context"
	"maps"
	"runtime/cgo"
	"slices"
	"unsafe"
)

// TopicPartition names a log.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Store is a set of data directories. If a program exits without closing it, the next Open
// recovers it as after a crash.
type Store struct {
	handle *handle[*C.oncelog_store]
}

// StoreOptions has the arguments of OpenContext.
type StoreOptions struct {
	// Paths are the data directories, in place of the setting log.dirs. A comma or a space is part
	// of its path.
	Paths    []string
	Settings Settings
	// Listener, if set, receives each event as a logfmt line until Close returns. It must not block
	// or call this package. Without one, warnings and errors are printed to standard error.
	Listener func(line string)
}

// Open creates or locks the directories in the setting log.dirs. It opens no log.
func Open(settings Settings) (*Store, error) { return OpenWithListener(settings, nil) }

// OpenPaths is Open with [StoreOptions.Paths].
func OpenPaths(paths []string, settings Settings) (*Store, error) {
	return OpenContext(blocking, StoreOptions{Paths: paths, Settings: settings})
}

// OpenWithListener is Open with [StoreOptions.Listener].
func OpenWithListener(settings Settings, listener func(line string)) (*Store, error) {
	return OpenContext(blocking, StoreOptions{Settings: settings, Listener: listener})
}

// OpenContext is Open with a context and all options.
func OpenContext(ctx context.Context, options StoreOptions) (*Store, error) {
	options, err := options.checkedCopy(ctx)
	if err != nil {
		return nil, err
	}
	return run(ctx, needs{}, func() (*Store, error) {
		return openStore(options, func(config *C.oncelog_config, listener C.uintptr_t, queue *C.oncelog_queue, store **C.oncelog_store) error {
			return check(C.open_store(config, listener, queue, store))
		})
	})
}

// checkedCopy is for a call that can outlive its arguments.
func (o StoreOptions) checkedCopy(ctx context.Context) (StoreOptions, error) {
	if err := ctx.Err(); err != nil {
		return o, err
	}
	if o.Settings["driver"] == "caller" {
		return o, newError(ErrInvalidArgument, "driver=caller is only available in C and C++")
	}
	o.Paths, o.Settings = slices.Clone(o.Paths), maps.Clone(o.Settings)
	return o, checkText(o.Paths...)
}

// openStore calls open with the handle of the listener, or 0. Nothing fails after that.
func openStore(options StoreOptions, open func(*C.oncelog_config, C.uintptr_t, *C.oncelog_queue, **C.oncelog_store) error) (*Store, error) {
	queue, err := startQueue()
	if err != nil {
		return nil, err
	}
	var listener cgo.Handle
	if options.Listener != nil {
		listener = cgo.NewHandle(options.Listener)
	}
	stopCallbacks := func() {
		queue.stop()
		if listener != 0 {
			listener.Delete()
		}
	}
	var raw *C.oncelog_store
	err = options.Settings.use(func(config *C.oncelog_config) error {
		for _, path := range options.Paths {
			if err := check(C.oncelog_config_add_data_dir(config, cText(path))); err != nil {
				return err
			}
		}
		return open(config, C.uintptr_t(listener), queue.raw, &raw)
	})
	if err != nil {
		stopCallbacks()
		return nil, err
	}
	family := newFamily(queue)
	free := func(raw *C.oncelog_store) {
		family.releaseChildren()
		C.oncelog_store_free(raw)
		stopCallbacks()
	}
	h := own(raw, free, func() error {
		first := family.stopChildren()
		if err := check(C.oncelog_store_close(raw)); first == nil {
			first = err
		}
		return first
	})
	h.family = family
	return &Store{h}, nil
}

// OpenLog recovers or creates a log. It keeps the stored settings that settings does not name.
// A log that is known to have lost records or its directory fails with ErrDamaged until
// `oncelog recover --accept-loss`.
func (s *Store) OpenLog(topic string, partition int32, settings Settings) (*Log, error) {
	return s.OpenLogContext(blocking, topic, partition, settings)
}

// OpenLogContext is OpenLog with a context. A log that it created is kept, but closed, if ctx ends.
func (s *Store) OpenLogContext(ctx context.Context, topic string, partition int32, settings Settings) (*Log, error) {
	if err := checkText(topic); err != nil {
		return nil, err
	}
	return getWithSettings(ctx, s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) (*Log, error) {
		var raw *C.oncelog_log
		if err := check(C.oncelog_store_open_log(store, cText(topic), C.int32_t(partition), config, &raw)); err != nil {
			return nil, err
		}
		return s.newLog(raw)
	})
}

// FindLog returns a log that is open.
func (s *Store) FindLog(topic string, partition int32) (*Log, error) {
	if err := checkText(topic); err != nil {
		return nil, err
	}
	return get(blocking, s.handle, others, func(store *C.oncelog_store) (*Log, error) {
		var raw *C.oncelog_log
		if err := check(C.oncelog_store_find_log(store, cText(topic), C.int32_t(partition), &raw)); err != nil {
			return nil, err
		}
		return s.newLog(raw)
	})
}

// newLog replaces unbound with a handle whose callbacks run on the store's queue.
func (s *Store) newLog(unbound *C.oncelog_log) (*Log, error) {
	defer C.oncelog_log_free(unbound)
	var raw *C.oncelog_log
	if err := check(C.oncelog_log_on_queue(unbound, s.handle.family.queue.raw, &raw)); err != nil {
		return nil, err
	}
	return &Log{ownChild(s.handle, raw, func(raw *C.oncelog_log) { C.oncelog_log_free(raw) }, nil)}, nil
}

// Logs returns the names of all logs, open or not, in order.
func (s *Store) Logs() (names []TopicPartition, err error) {
	context := cgo.NewHandle(&names)
	defer context.Delete()
	err = s.handle.use(func(store *C.oncelog_store) error {
		return check(C.list_logs(store, C.uintptr_t(context)))
	})
	return names, err
}

// DeleteLog closes a log and deletes its directory.
func (s *Store) DeleteLog(topic string, partition int32) error {
	return s.DeleteLogContext(blocking, topic, partition)
}

// DeleteLogContext is DeleteLog with a context.
func (s *Store) DeleteLogContext(ctx context.Context, topic string, partition int32) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return do(ctx, s.handle, others, func(store *C.oncelog_store) error {
		return check(C.oncelog_store_delete_log(store, cText(topic), C.int32_t(partition)))
	})
}

// Metrics returns the metrics in the Prometheus text format.
func (s *Store) Metrics() (string, error) {
	text, err := copyBuffer(s.handle, func(store *C.oncelog_store, text **C.oncelog_buffer) *C.oncelog_error {
		return C.oncelog_store_metrics(store, text)
	})
	return string(text), err
}

// Raw lends the oncelog_store* to call, for C functions that this package does not wrap. Close
// waits for call.
func (s *Store) Raw(call func(store unsafe.Pointer) error) error {
	return s.handle.use(func(store *C.oncelog_store) error { return call(unsafe.Pointer(store)) })
}

// Close completes pending appends, unlocks the directories, and closes everything that came from
// the store: its logs, coordinator, offset store, producers and consumers. It does not flush those
// producers, and returns an error if one without a transactional.id has dropped records.
func (s *Store) Close() error { return s.handle.close() }
