package oncelog

/*
#include <oncelog/c.h>

void oncelogGoEvent(uintptr_t, char*);
void oncelogGoLog(uintptr_t, char*, int32_t);

static void on_event(void* id, int32_t kind, const char* topic, int32_t number, const char* line) {
  oncelogGoEvent((uintptr_t)id, (char*)line);
}
static oncelog_error* open_store(oncelog_config* config, uintptr_t id, oncelog_store** store) {
  return oncelog_store_open(config, id ? on_event : NULL, (void*)id, store);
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
	"runtime/cgo"
	"unsafe"
)

// TopicPartition names a log.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Store is a set of data directories. One that is not closed is recovered as after a crash.
type Store struct {
	handle *handle[*C.oncelog_store]
}

// Open creates or locks the directories in the setting log.dirs. It opens no log.
func Open(settings Settings) (*Store, error) { return OpenWithListener(settings, nil) }

// OpenWithListener also passes each event to listener as a logfmt line, on the store's thread,
// until the store is closed. The listener must not block or call this package.
func OpenWithListener(settings Settings, listener func(line string)) (*Store, error) {
	if settings["driver"] == "caller" {
		return nil, newError(ErrInvalidArgument, "driver=caller is only available in C and C++")
	}
	var id uintptr
	if listener != nil {
		id = lastListenerID.Add(1)
		listeners.Store(id, listener)
	}
	var raw *C.oncelog_store
	err := settings.use(func(config *C.oncelog_config) error {
		return check(C.open_store(config, C.uintptr_t(id), &raw))
	})
	if err != nil {
		listeners.Delete(id)
		return nil, err
	}
	return &Store{own(raw, func(raw *C.oncelog_store) {
		C.oncelog_store_free(raw)
		listeners.Delete(id)
	})}, nil
}

// OpenLog recovers or creates a log. It keeps the stored settings that settings does not name.
func (s *Store) OpenLog(topic string, partition int32, settings Settings) (*Log, error) {
	if err := checkText(topic); err != nil {
		return nil, err
	}
	var raw *C.oncelog_log
	err := useWithSettings(s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) error {
		return check(C.oncelog_store_open_log(store, cText(topic), C.int32_t(partition), config, &raw))
	})
	return s.newLog(raw, err)
}

// FindLog returns a log that is open.
func (s *Store) FindLog(topic string, partition int32) (*Log, error) {
	if err := checkText(topic); err != nil {
		return nil, err
	}
	var raw *C.oncelog_log
	err := s.handle.use(func(store *C.oncelog_store) error {
		return check(C.oncelog_store_find_log(store, cText(topic), C.int32_t(partition), &raw))
	})
	return s.newLog(raw, err)
}

func (s *Store) newLog(raw *C.oncelog_log, err error) (*Log, error) {
	if err != nil {
		return nil, err
	}
	return &Log{own(raw, func(raw *C.oncelog_log) { C.oncelog_log_free(raw) }), s}, nil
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
	if err := checkText(topic); err != nil {
		return err
	}
	return s.handle.use(func(store *C.oncelog_store) error {
		return check(C.oncelog_store_delete_log(store, cText(topic), C.int32_t(partition)))
	})
}

// Metrics returns the metrics in the Prometheus text format.
func (s *Store) Metrics() (string, error) {
	var buffer *C.oncelog_buffer
	err := s.handle.use(func(store *C.oncelog_store) error {
		return check(C.oncelog_store_metrics(store, &buffer))
	})
	if err != nil {
		return "", err
	}
	defer C.oncelog_buffer_free(buffer)
	var text C.oncelog_bytes
	err = check(C.oncelog_buffer_bytes(buffer, &text))
	return string(copyBytes(text)), err
}

// Raw lends the oncelog_store* to call, for C functions that this package does not wrap.
func (s *Store) Raw(call func(store unsafe.Pointer) error) error {
	return s.handle.use(func(store *C.oncelog_store) error { return call(unsafe.Pointer(store)) })
}

// Close completes pending calls, closes all logs and unlocks the directories. Close the
// coordinator first.
func (s *Store) Close() error {
	return s.handle.close(func(store *C.oncelog_store) error {
		return check(C.oncelog_store_close(store))
	})
}
