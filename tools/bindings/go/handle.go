package oncelog

import (
	"runtime"
	"sync"
)

// handle owns a C handle, and frees it when it is closed or unreachable and no call uses it.
type handle[P any] struct {
	raw    P
	free   func(P)
	mutex  sync.Mutex
	users  int
	closed bool
}

func own[P any](raw P, free func(P)) *handle[P] {
	h := &handle[P]{raw: raw, free: free}
	// Freeing a store's last handle waits for I/O, which must not delay other finalizers.
	runtime.SetFinalizer(h, func(h *handle[P]) { go h.close(nil) })
	return h
}

func (h *handle[P]) acquire(closing bool) bool {
	if h == nil {
		return false
	}
	h.mutex.Lock()
	defer h.mutex.Unlock()
	if h.closed {
		return false
	}
	h.users++
	h.closed = closing
	return true
}

func (h *handle[P]) release() {
	h.mutex.Lock()
	h.users--
	last := h.closed && h.users == 0
	h.mutex.Unlock()
	if last {
		runtime.SetFinalizer(h, nil)
		h.free(h.raw)
	}
}

// use keeps the handle alive during call.
func (h *handle[P]) use(call func(P) error) error {
	if !h.acquire(false) {
		return newError(ErrNotOpen, "the handle is closed")
	}
	defer h.release()
	return call(h.raw)
}

// close rejects later uses, and runs the optional call unless the handle was already closed.
func (h *handle[P]) close(call func(P) error) error {
	if !h.acquire(true) {
		return nil
	}
	defer h.release()
	if call == nil {
		return nil
	}
	return call(h.raw)
}
