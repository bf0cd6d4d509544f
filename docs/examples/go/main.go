// Recovery commits one transaction, is killed inside a second, recovers, and reads the committed
// records.
//
//	go run . data
package main

// #cgo pkg-config: oncelog-c
// #include <oncelog/c.h>
// #include <stdlib.h>
import "C"

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"syscall"
	"unsafe"
)

type engine struct {
	store       *C.oncelog_store
	log         *C.oncelog_log
	coordinator *C.oncelog_coordinator
	producer    *C.oncelog_producer
}

func check(err *C.oncelog_error) {
	if err != nil {
		message := C.GoString(C.oncelog_error_message(err))
		C.oncelog_error_free(err)
		log.Fatal(message)
	}
}

// text lends a string to C for the duration of one call.
func text(s string) *C.char {
	return (*C.char)(unsafe.Pointer(&append([]byte(s), 0)[0]))
}

func setting(name, value string) (config *C.oncelog_config) {
	check(C.oncelog_config_new(&config))
	check(C.oncelog_config_set(config, text(name), text(value)))
	return config
}

// open recovers the log and aborts the previous producer's transaction.
func open(directory string) (e engine) {
	store, producer := setting("log.dirs", directory), setting("transactional.id", "billing")
	defer C.oncelog_config_free(store)
	defer C.oncelog_config_free(producer)
	check(C.oncelog_store_open(store, nil, nil, &e.store))
	check(C.oncelog_store_open_log(e.store, text("orders"), 0, nil, &e.log))
	check(C.oncelog_coordinator_open(e.store, nil, &e.coordinator))
	check(C.oncelog_producer_open(e.coordinator, nil, producer, &e.producer))
	return e
}

func (e engine) close() {
	check(C.oncelog_coordinator_close(e.coordinator))
	check(C.oncelog_store_close(e.store))
	C.oncelog_producer_free(e.producer)
	C.oncelog_coordinator_free(e.coordinator)
	C.oncelog_log_free(e.log)
	C.oncelog_store_free(e.store)
}

func (e engine) beginAndSend(value string) {
	record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
	// cgo forbids unpinned Go pointers inside a struct.
	record.value = C.oncelog_bytes{data: C.CBytes([]byte(value)), size: C.size_t(len(value))}
	defer C.free(record.value.data)
	check(C.oncelog_producer_begin(e.producer))
	check(C.oncelog_producer_send(e.producer, e.log, &record))
	check(C.oncelog_producer_flush(e.producer))
}

// printCommitted prints the first page, which holds up to 1 MiB.
func (e engine) printCommitted() {
	var page *C.oncelog_page
	check(C.oncelog_page_new(&page))
	defer C.oncelog_page_free(page)
	request := C.oncelog_fetch_request{struct_size: C.sizeof_oncelog_fetch_request}
	request.isolation = C.ONCELOG_READ_COMMITTED
	check(C.oncelog_log_fetch(e.log, &request, page, nil))
	for {
		record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
		var found C.int32_t
		check(C.oncelog_page_next_record(page, &record, &found))
		if found == 0 {
			return
		}
		fmt.Printf("%d: %s\n", record.offset, C.GoBytes(record.value.data, C.int(record.value.size)))
	}
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: recovery DIR")
	}
	if len(os.Args) == 3 && os.Args[2] == "--crash" {
		writer := open(os.Args[1])
		writer.beginAndSend("paid")
		check(C.oncelog_producer_commit(writer.producer))
		writer.beginAndSend("never committed")
		log.Fatal(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	child := exec.Command(os.Args[0], os.Args[1], "--crash")
	child.Stderr = os.Stderr
	if err := child.Run(); child.ProcessState == nil || child.ProcessState.Exited() {
		log.Fatal("the writer was not killed: ", err)
	}

	e := open(os.Args[1])
	defer e.close()
	e.beginAndSend("shipped")
	check(C.oncelog_producer_commit(e.producer))
	e.printCommitted()
}
