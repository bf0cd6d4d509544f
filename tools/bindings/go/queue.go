package oncelog

/*
#include <fcntl.h>
#include <oncelog/c.h>

static int duplicate(int fd) { return fcntl(fd, F_DUPFD_CLOEXEC, 0); }
*/
import "C"

import (
	"context"
	"os"
	"runtime/cgo"
	"syscall"
	"time"
)

// queue runs the callbacks of a store on a goroutine. They cannot run on the store's own threads,
// because Go holds back calls from C threads until every package is initialized.
type queue struct {
	raw     *C.oncelog_queue
	file    *os.File // a duplicate of its descriptor, which Go's network poller watches
	stopped chan struct{}
}

func startQueue() (*queue, error) {
	q := &queue{stopped: make(chan struct{})}
	if err := check(C.oncelog_queue_new(&q.raw)); err != nil {
		return nil, err
	}
	watched, err := q.watch()
	if err != nil {
		C.oncelog_queue_free(q.raw)
		return nil, err
	}
	go func() {
		defer close(q.stopped)
		_ = watched.Read(func(uintptr) (done bool) { q.poll(); return false }) // until the file is closed
		q.poll()
	}()
	return q, nil
}

func (q *queue) watch() (watched syscall.RawConn, err error) {
	var fd C.int
	if err := check(C.oncelog_queue_fd(q.raw, &fd)); err != nil {
		return nil, err
	}
	if fd, err = C.duplicate(fd); fd >= 0 {
		q.file = os.NewFile(uintptr(fd), "completion queue")
		// This fails unless the poller accepted the descriptor.
		if err = q.file.SetReadDeadline(time.Time{}); err == nil {
			return q.file.SyscallConn()
		}
		q.file.Close()
	}
	errno, _ := err.(syscall.Errno)
	message := "cannot watch a completion queue: " + err.Error()
	return nil, &Error{Code: ErrIO, Message: message, Errno: errno, Offset: -1, Position: -1}
}

func (q *queue) poll() {
	C.oncelog_error_free(C.oncelog_queue_poll(q.raw, 0, nil)) // fails only for invalid arguments
}

// stop runs the remaining callbacks. Call it when no more can be queued.
func (q *queue) stop() {
	q.file.Close()
	<-q.stopped
	C.oncelog_queue_free(q.raw)
}

// startAsync calls an asynchronous C function, whose callback passes its context to oncelogGoDone.
// The channel receives one outcome.
func startAsync(start func(context C.uintptr_t) error) <-chan error {
	done := make(chan error, 1)
	pending := cgo.NewHandle(done)
	if err := start(C.uintptr_t(pending)); err != nil {
		pending.Delete()
		done <- err
	}
	return done
}

func await(ctx context.Context, done <-chan error) error {
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
