package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"runtime/cgo"
	"unsafe"
)

// C calls these functions with an integer as the context. Go forbids converting an integer to a
// pointer, so the C wrappers next to each caller do that.

//export oncelogGoEvent
func oncelogGoEvent(context C.uintptr_t, line *C.char) {
	cgo.Handle(context).Value().(func(string))(C.GoString(line))
}

//export oncelogGoLog
func oncelogGoLog(context C.uintptr_t, topic *C.char, partition C.int32_t) {
	names := cgo.Handle(context).Value().(*[]TopicPartition)
	*names = append(*names, TopicPartition{C.GoString(topic), int32(partition)})
}

//export oncelogGoAppended
func oncelogGoAppended(context C.uintptr_t, err *C.oncelog_error, result *C.oncelog_append_result) {
	outcome := AppendOutcome{Err: copyError(err)}
	if result != nil {
		outcome.Appended = appendedFrom(result)
	}
	finishAppend(cgo.Handle(context), outcome)
}

//export oncelogGoAtomic
func oncelogGoAtomic(context C.uintptr_t, err *C.oncelog_error, results *C.oncelog_atomic_result) {
	finishAtomic(cgo.Handle(context), results, copyError(err))
}

//export oncelogGoPage
func oncelogGoPage(context C.uintptr_t, data unsafe.Pointer, size C.size_t) C.int32_t {
	if cgo.Handle(context).Value().(*reader).deliver(data, size) {
		return 1
	}
	return 0
}

//export oncelogGoDone
func oncelogGoDone(context C.uintptr_t, err *C.oncelog_error) {
	done := cgo.Handle(context)
	done.Value().(chan error) <- copyError(err)
	done.Delete()
}

//export oncelogGoIdentity
func oncelogGoIdentity(context C.uintptr_t, err *C.oncelog_error, identity *C.oncelog_identity) {
	ended := outcome[ProducerIdentity]{err: copyError(err)}
	if identity != nil {
		ended.value = identityFrom(identity)
	}
	done := cgo.Handle(context)
	done.Value().(chan outcome[ProducerIdentity]) <- ended
	done.Delete()
}

//export oncelogGoProduced
func oncelogGoProduced(context C.uintptr_t, err *C.oncelog_error, result *C.oncelog_append_result) {
	ended := outcome[Produced]{err: copyError(err)}
	if result != nil {
		ended.value = producedFrom(result)
	}
	done := cgo.Handle(context)
	done.Value().(chan outcome[Produced]) <- ended
	done.Delete()
}

//export oncelogGoPartitionProduced
func oncelogGoPartitionProduced(context C.uintptr_t, index C.size_t, err *C.oncelog_error, result *C.oncelog_append_result) {
	ended := cgo.Handle(context).Value().(*produceRequest).started[index]
	if ended.Err = copyError(err); result != nil {
		ended.Produced = producedFrom(result)
	}
}

//export oncelogGoRequestProduced
func oncelogGoRequestProduced(context C.uintptr_t, err *C.oncelog_error) {
	finishProduce(cgo.Handle(context), copyError(err))
}

//export oncelogGoOffset
func oncelogGoOffset(context C.uintptr_t, offset *C.oncelog_group_offset) {
	offsets := cgo.Handle(context).Value().(*[]GroupOffset)
	*offsets = append(*offsets, groupOffsetFrom(offset))
}

//export oncelogGoEntry
func oncelogGoEntry(context C.uintptr_t, key, value C.oncelog_bytes) {
	entries := cgo.Handle(context).Value().(*[]Entry)
	*entries = append(*entries, Entry{copyBytes(key), copyBytes(value)})
}
