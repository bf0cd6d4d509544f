// Callbacks appends from several goroutines, and receives the offsets and the store's events in
// callbacks.
//
//	go run -race ./callbacks data
package main

// #cgo pkg-config: oncelog-c
// #include <oncelog/c.h>
// #include <stdlib.h>
// void onAppend(void*, oncelog_error*, oncelog_append_result*);
// void onEvent(void*, int32_t, char*, int32_t, char*);
import "C"

import (
	"errors"
	"fmt"
	"log"
	"os"
	"runtime/cgo"
	"sort"
	"sync/atomic"
	"unsafe"
)

// newContext stores a handle to value in C memory. The handle itself is an integer, which Go
// forbids converting to a pointer, and C must not keep a pointer to Go memory after a call.
func newContext(value any) unsafe.Pointer {
	context := C.malloc(C.sizeof_uintptr_t)
	*(*cgo.Handle)(context) = cgo.NewHandle(value)
	return context
}

func contextValue(context unsafe.Pointer) any {
	return (*(*cgo.Handle)(context)).Value()
}

func freeContext(context unsafe.Pointer) {
	(*(*cgo.Handle)(context)).Delete()
	C.free(context)
}

func message(err *C.oncelog_error) error {
	return errors.New(C.GoString(C.oncelog_error_message(err)))
}

func check(err *C.oncelog_error) {
	if err != nil {
		log.Fatal(message(err))
	}
}

// text lends a string to C for the duration of one call.
func text(s string) *C.char {
	return (*C.char)(unsafe.Pointer(&append([]byte(s), 0)[0]))
}

type outcome struct {
	offset int64
	err    error
}

// onAppend runs exactly once per accepted call, on a thread of the store. It must not block, so
// the channel has a buffer. Its arguments are valid only until it returns.
//
//export onAppend
func onAppend(context unsafe.Pointer, err *C.oncelog_error, result *C.oncelog_append_result) {
	done := contextValue(context).(chan outcome)
	freeContext(context)
	if err != nil {
		done <- outcome{err: message(err)}
	} else {
		done <- outcome{offset: int64(result.first_offset)}
	}
}

//export onEvent
func onEvent(context unsafe.Pointer, kind C.int32_t, topic *C.char, partition C.int32_t, line *C.char) {
	if kind == C.ONCELOG_EVENT_RECOVERED {
		contextValue(context).(*atomic.Int64).Add(1)
	}
}

func batchOf(value string) (batch *C.oncelog_buffer) {
	var builder *C.oncelog_builder
	check(C.oncelog_builder_new(nil, &builder))
	defer C.oncelog_builder_free(builder)
	record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
	record.value = C.oncelog_bytes{data: C.CBytes([]byte(value)), size: C.size_t(len(value))}
	defer C.free(record.value.data)
	check(C.oncelog_builder_add(builder, &record))
	check(C.oncelog_builder_finish(builder, &batch))
	return batch
}

// appendValue parks the goroutine until the record is durable, without occupying a thread.
func appendValue(orders *C.oncelog_log, value string) outcome {
	done := make(chan outcome, 1)
	context := newContext(done)
	callback := C.oncelog_append_callback(C.onAppend)
	if err := C.oncelog_log_append_async(orders, batchOf(value), nil, callback, context); err != nil {
		defer C.oncelog_error_free(err)
		freeContext(context) // the callback does not run after an error
		return outcome{err: message(err)}
	}
	return <-done
}

func appendConcurrently(orders *C.oncelog_log, count int) (offsets []int) {
	outcomes := make(chan outcome)
	for i := 0; i < count; i++ {
		go func(i int) { outcomes <- appendValue(orders, fmt.Sprint("order ", i)) }(i)
	}
	for len(offsets) < count {
		appended := <-outcomes
		if appended.err != nil {
			log.Fatal(appended.err)
		}
		offsets = append(offsets, int(appended.offset))
	}
	sort.Ints(offsets)
	return offsets
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: callbacks DIR")
	}
	var config *C.oncelog_config
	var store *C.oncelog_store
	var orders *C.oncelog_log
	var recoveries atomic.Int64
	listener := newContext(&recoveries)
	check(C.oncelog_config_new(&config))
	check(C.oncelog_config_set(config, text("log.dirs"), text(os.Args[1])))
	check(C.oncelog_store_open(config, C.oncelog_listener(C.onEvent), listener, &store))
	C.oncelog_config_free(config)
	check(C.oncelog_store_open_log(store, text("orders"), 0, nil, &orders))

	for _, offset := range appendConcurrently(orders, 100) {
		fmt.Println("offset", offset)
	}

	check(C.oncelog_store_close(store))
	C.oncelog_log_free(orders)
	C.oncelog_store_free(store)
	freeContext(listener) // the listener can run until the store's last handle is freed
	fmt.Println("logs recovered:", recoveries.Load())
}
