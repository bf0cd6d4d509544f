//go:build cgo

package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"context"
	"io"
)

type noContext struct{ context.Context }

// blocking stands for the context of a method that takes none. Its call runs on the caller's thread.
var blocking context.Context = noContext{context.Background()}

// slots is a semaphore. With one slot, it is a mutex whose wait can end early.
type slots chan struct{}

func (s slots) acquire(ctx context.Context, closing <-chan struct{}) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select { // much cheaper than the select below
	case s <- struct{}{}:
		return nil
	default:
	}
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-closing:
		return errClosed()
	}
}

func (s slots) release() { <-s }

// handOver runs work on another goroutine, and returns its result unless ctx ends first. The
// optional discard then receives the result.
func handOver[T any](ctx context.Context, work func() T, discard func(T)) (result T, err error) {
	if ctx.Done() == nil {
		return work(), nil
	}
	results := make(chan T)
	go func() {
		result := work()
		select {
		case results <- result:
		case <-ctx.Done():
			if discard != nil {
				discard(result)
			}
		}
	}()
	select {
	case result = <-results:
		return result, nil
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

// needs is what a call holds while it runs.
type needs struct {
	turns   []slots // of a consumer and of a producer, in this order
	threads slots   // optional; not needed without a context
	closing <-chan struct{}
}

type outcome[T any] struct {
	value T
	err   error
}

// run calls work once it has what it needs. If ctx ends while work is running, that continues, so
// it must not refer to the caller's arguments. A result that has a Close method is then closed.
func run[T any](ctx context.Context, n needs, work func() (T, error)) (none T, err error) {
	if err := ctx.Err(); err != nil {
		return none, err
	}
	held := n.turns
	if n.threads != nil && ctx != blocking {
		held = append(held, n.threads)
	}
	for i, s := range held {
		if err := s.acquire(ctx, n.closing); err != nil {
			releaseAll(held[:i])
			return none, err
		}
	}
	// An opened object keeps the slots until its fate is known. An abandoned table would otherwise
	// exclude the one that the producer's next call opens.
	var opened io.Closer
	finish := func() outcome[T] {
		defer func() {
			if opened == nil {
				releaseAll(held)
			}
		}()
		value, err := work()
		if err == nil {
			opened, _ = any(value).(io.Closer)
		}
		return outcome[T]{value, err}
	}
	result, err := handOver(ctx, finish, func(outcome[T]) {
		if opened != nil {
			_ = opened.Close() // nobody is left to report an error to
			releaseAll(held)
		}
	})
	if err != nil {
		return none, err
	}
	if opened != nil {
		releaseAll(held)
	}
	return result.value, result.err
}

func releaseAll(held []slots) {
	for _, s := range held {
		s.release()
	}
}

// The kinds of threads in a family.
func readers(f *family) slots { return f.readers }
func writers(f *family) slots { return f.writers }
func others(f *family) slots  { return f.others }

// requests is for a call that waits for a callback, and meanwhile needs no thread.
func requests(f *family) slots { return f.requests }

// start runs a call of a C function that does not wait, such as an asynchronous one. That takes locks
// and encodes records, and Go adds a thread for each goroutine that is delayed in C.
func (f *family) start(call func() *C.oncelog_error) error {
	f.starters <- struct{}{}
	defer f.starters.release()
	return check(call())
}

// get is run for a call that uses h and has a result.
func get[P, T any](ctx context.Context, h *handle[P], threads func(*family) slots, call func(P) (T, error),
	turns ...slots) (none T, err error) {
	if h == nil {
		return none, errClosed()
	}
	return run(ctx, needs{turns, threads(h.family), h.closing}, func() (value T, err error) {
		err = h.use(func(raw P) (err error) {
			value, err = call(raw)
			return err
		})
		return value, err
	})
}

// do is get without a result.
func do[P any](ctx context.Context, h *handle[P], threads func(*family) slots, call func(P) error,
	turns ...slots) error {
	_, err := get(ctx, h, threads, func(raw P) (struct{}, error) { return struct{}{}, call(raw) }, turns...)
	return err
}
