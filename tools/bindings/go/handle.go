//go:build cgo

package oncelog

import (
	"maps"
	"runtime"
	"slices"
	"sync"
)

// resource is the lifetime of a C handle.
type resource struct {
	// release runs once no call uses the handle, and frees it.
	release func()
	// stop, if set, closes the C object before its store closes.
	stop    func() error
	closing chan struct{} // closed when later uses are rejected
	once    sync.Once
	mutex   sync.Mutex // orders additions to users before the end of closing
	users   sync.WaitGroup
}

func errClosed() error { return newError(ErrNotOpen, "the handle is closed") }

func (r *resource) acquire() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	select {
	case <-r.closing:
		return false
	default:
		r.users.Add(1)
		return true
	}
}

// close rejects later uses, runs the optional call, waits for running uses and frees the handle.
// Further calls wait for the first and succeed.
func (r *resource) close(call func() error) (err error) {
	r.once.Do(func() {
		r.mutex.Lock()
		close(r.closing)
		r.mutex.Unlock()
		if call != nil {
			err = call()
		}
		r.users.Wait()
		r.release()
	})
	return err
}

// handle owns a C handle, and closes it when it is unreachable. A family refers only to the
// resource, so it does not keep the handle reachable.
type handle[P any] struct {
	*resource
	raw    P
	family *family // nil for a fetch buffer
	parent any     // the handle that this one came from, which must not be finalized earlier
}

func own[P any](raw P, free func(P), stop func() error) *handle[P] {
	r := &resource{release: func() { free(raw) }, stop: stop, closing: make(chan struct{})}
	h := &handle[P]{resource: r, raw: raw}
	// Closing waits for I/O, which must not delay other finalizers. Unlike cleanups, finalizers run
	// for a child before its parent.
	runtime.SetFinalizer(h, func(*handle[P]) { go r.close(stop) })
	return h
}

// ownChild is own for a handle that came from parent. Call it inside parent.use, so that the
// store's Close cannot miss the handle.
func ownChild[P, Q any](parent *handle[Q], raw P, free func(P), stop func() error) *handle[P] {
	h := own(raw, free, stop)
	h.family, h.parent = parent.family, parent
	h.family.add(h.resource)
	return h
}

// use keeps the handle alive during call.
func (h *handle[P]) use(call func(P) error) error {
	if h == nil || !h.acquire() {
		return errClosed()
	}
	defer runtime.KeepAlive(h)
	defer h.users.Done()
	return call(h.raw)
}

func (h *handle[P]) close() error {
	if h == nil {
		return nil
	}
	defer runtime.KeepAlive(h)
	return h.resource.close(h.stop)
}

// family is the state that a store shares with the handles that came from it.
type family struct {
	queue *queue
	// Each kind of call has its own threads. On a full disk, producers can wait for minutes, while
	// the program must still read and delete records.
	readers, writers, others slots
	// The requests of a broker in flight, and those that are being started. A request continues after its
	// context has ended, so retries would otherwise pile up while the disk is stalled.
	requests, starters slots

	mutex    sync.Mutex
	children map[*resource]struct{}
}

func newFamily(queue *queue) *family {
	return &family{
		queue:    queue,
		readers:  make(slots, 8),
		writers:  make(slots, 32),
		others:   make(slots, 8),
		requests: make(slots, 1024),
		starters: make(slots, 8),
		children: map[*resource]struct{}{},
	}
}

func (f *family) add(child *resource) {
	release := child.release
	child.release = func() {
		release()
		f.mutex.Lock()
		defer f.mutex.Unlock()
		delete(f.children, child)
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.children[child] = struct{}{}
}

func (f *family) list() []*resource {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return slices.Collect(maps.Keys(f.children))
}

// stopChildren closes the children that must be closed before the store, and returns the first error.
func (f *family) stopChildren() (first error) {
	for _, child := range f.list() {
		if child.stop == nil {
			continue
		}
		if err := child.close(child.stop); first == nil {
			first = err
		}
	}
	return first
}

// releaseChildren repeats, because a child can open another until it is closed.
func (f *family) releaseChildren() {
	for children := f.list(); len(children) > 0; children = f.list() {
		for _, child := range children {
			_ = child.close(nil) // fails only with a call
		}
	}
}
