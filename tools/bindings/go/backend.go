package oncelog

/*
#include <oncelog/c.h>
#include <stdlib.h>

void oncelogGoEvent(uintptr_t, char*);

static void on_backend_event(void* context, int32_t kind, const char* topic, int32_t number, const char* line) {
  oncelogGoEvent((uintptr_t)context, (char*)line);
}
// cgo allows neither topics nor listener in a field of options.
static oncelog_error* open_backend(char* path, oncelog_config* config, oncelog_backend_options options,
                                   oncelog_topic* topics, uintptr_t listener, oncelog_store** store,
                                   oncelog_offsets** offsets, oncelog_coordinator** coordinator) {
  options.topics = topics;
  options.listener = listener ? on_backend_event : NULL;
  options.context = (void*)listener;
  if (path) return oncelog_backend_open_at(path, config, &options, store, offsets, coordinator);
  return oncelog_backend_open(config, &options, store, offsets, coordinator);
}
*/
import "C"

import (
	"context"
	"maps"
	"slices"
	"unsafe"
)

// Topic is a topic for OpenBackend.
type Topic struct {
	Name       string
	Partitions int32    // the minimum number; 0 means 1
	Settings   Settings // the stored settings to change in every partition
}

// BackendOptions has the arguments of OpenBackendContext.
type BackendOptions struct {
	Store       StoreOptions
	Topics      []Topic
	Offsets     Settings
	Coordinator Settings
}

// Backend is a store with its logs, offset store and coordinator.
type Backend struct {
	Store       *Store
	Offsets     *OffsetStore
	Coordinator *Coordinator
}

// OpenBackendAt opens the store in path, and creates the missing partitions of topics. Make the same
// call at every start. It uses the shared journal, and prints problems to standard error.
func OpenBackendAt(path string, topics []Topic) (*Backend, error) {
	return OpenBackendAtContext(blocking, path, BackendOptions{Topics: topics})
}

// OpenBackendAtContext is OpenBackendAt with a context and further options, which must name no
// other path. A listener takes the place of standard error.
func OpenBackendAtContext(ctx context.Context, path string, options BackendOptions) (*Backend, error) {
	if err := checkText(path); err != nil {
		return nil, err
	}
	return options.open(ctx, cText(path))
}

// OpenBackend opens the store in paths with settings, and creates the missing partitions of topics.
// Make the same call at every start. [Store.FindLog] returns a log.
func OpenBackend(paths []string, topics []Topic, settings Settings) (*Backend, error) {
	return OpenBackendContext(blocking, BackendOptions{Store: StoreOptions{Paths: paths, Settings: settings}, Topics: topics})
}

// OpenBackendContext is OpenBackend with a context and all options. The partitions that it created
// are kept if ctx ends.
func OpenBackendContext(ctx context.Context, options BackendOptions) (*Backend, error) {
	return options.open(ctx, nil)
}

// open has the defaults of OpenBackendAt if path is not nil.
func (options BackendOptions) open(ctx context.Context, path *C.char) (*Backend, error) {
	store, err := options.Store.checkedCopy(ctx)
	if err != nil {
		return nil, err
	}
	topics := slices.Clone(options.Topics)
	settings := []Settings{maps.Clone(options.Offsets), maps.Clone(options.Coordinator)}
	for _, topic := range topics {
		if err := checkText(topic.Name); err != nil {
			return nil, err
		}
		settings = append(settings, maps.Clone(topic.Settings))
	}
	return run(ctx, needs{}, func() (backend *Backend, err error) {
		err = useAll(settings, func(configs []*C.oncelog_config) (err error) {
			raw := C.oncelog_backend_options{offsets_config: configs[0], coordinator_config: configs[1]}
			backend, err = openBackend(path, store, raw, topics, configs[2:])
			return err
		})
		return backend, err
	})
}

// openBackend takes the settings of each topic from configs.
func openBackend(path *C.char, options StoreOptions, raw C.oncelog_backend_options, topics []Topic, configs []*C.oncelog_config) (*Backend, error) {
	rawTopics := make([]C.oncelog_topic, len(topics)+1) // never empty, so that it has an address
	for i, topic := range topics {
		name := C.CString(topic.Name)
		defer C.free(unsafe.Pointer(name))
		rawTopics[i] = C.oncelog_topic{
			struct_size: C.sizeof_oncelog_topic,
			name:        name,
			partitions:  C.int64_t(topic.Partitions),
			config:      configs[i],
		}
	}
	var offsets *C.oncelog_offsets
	var coordinator *C.oncelog_coordinator
	store, err := openStore(options, func(config *C.oncelog_config, listener C.uintptr_t, queue *C.oncelog_queue, store **C.oncelog_store) error {
		raw.struct_size, raw.topic_count, raw.queue = C.sizeof_oncelog_backend_options, C.size_t(len(topics)), queue
		return check(C.open_backend(path, config, raw, &rawTopics[0], listener, store, &offsets, &coordinator))
	})
	if err != nil {
		return nil, err
	}
	backend := &Backend{Store: store}
	var offsetsErr error
	backend.Offsets, offsetsErr = store.newOffsetStore(offsets)
	if backend.Coordinator, err = store.newCoordinator(coordinator); err == nil {
		err = offsetsErr
	}
	if err != nil {
		_ = store.Close() // the first error is the cause
		return nil, err
	}
	return backend, nil
}

// OpenProducer is [Coordinator.OpenProducer] on this backend.
func (b *Backend) OpenProducer(settings Settings) (*Producer, error) {
	return b.Coordinator.OpenProducer(b.Offsets, settings)
}

// OpenConsumer is [Store.OpenConsumer] on this backend.
func (b *Backend) OpenConsumer(logs []TopicPartition, settings Settings) (*Consumer, error) {
	return b.Store.OpenConsumer(b.Offsets, logs, settings)
}

// Subscribe opens a consumer of all partitions of topics, including later ones. By default,
// max.poll.records is 500.
func (b *Backend) Subscribe(topics []string, settings Settings) (*Consumer, error) {
	return b.SubscribeContext(blocking, topics, settings)
}

// SubscribeContext is Subscribe with a context.
func (b *Backend) SubscribeContext(ctx context.Context, topics []string, settings Settings) (*Consumer, error) {
	if err := checkText(topics...); err != nil {
		return nil, err
	}
	topics = slices.Clone(topics)
	return getWithSettings(ctx, b.Store.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) (*Consumer, error) {
		names := make([]*C.char, len(topics)+1) // never empty, so that it has an address
		for i, topic := range topics {
			name := C.CString(topic)
			defer C.free(unsafe.Pointer(name))
			names[i] = name
		}
		return b.Store.newConsumer(b.Offsets, func(offsets *C.oncelog_offsets, raw **C.oncelog_consumer) error {
			return check(C.oncelog_consumer_subscribe(store, offsets, &names[0], C.size_t(len(topics)), config, raw))
		})
	})
}

// DeleteConsumed deletes the records of topic that all groups have committed, and frees their
// space. It postpones small deletions, so call it after every commit.
func (b *Backend) DeleteConsumed(topic string, groups []string) error {
	return b.DeleteConsumedContext(blocking, topic, groups)
}

// DeleteConsumedContext is DeleteConsumed with a context.
func (b *Backend) DeleteConsumedContext(ctx context.Context, topic string, groups []string) error {
	groups = slices.Clone(groups)
	return do(ctx, b.Offsets.handle, others, func(raw *C.oncelog_offsets) error {
		var memory arena
		defer memory.free()
		name, names := memory.text(topic), make([]*C.char, len(groups))
		for i, group := range groups {
			names[i] = memory.text(group)
		}
		if memory.err != nil {
			return memory.err
		}
		return check(C.oncelog_offsets_delete_consumed(raw, name, first(names), C.size_t(len(names))))
	})
}

// Close closes the store and everything that came from it.
func (b *Backend) Close() error { return b.Store.Close() }
