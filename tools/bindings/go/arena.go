package oncelog

// #include <oncelog/c.h>
// #include <stdlib.h>
import "C"

import "unsafe"

// arena has the C copies of one call's arguments, because cgo forbids unpinned Go pointers inside a struct.
type arena struct {
	blocks []unsafe.Pointer
	err    error // the first invalid argument; check it before the call
}

func (a *arena) bytes(data []byte) C.oncelog_bytes {
	if len(data) == 0 {
		return C.oncelog_bytes{}
	}
	block := C.CBytes(data)
	a.blocks = append(a.blocks, block)
	return C.oncelog_bytes{data: block, size: C.size_t(len(data))}
}

func (a *arena) text(text string) *C.char {
	if a.err == nil {
		a.err = checkText(text)
	}
	block := C.CString(text)
	a.blocks = append(a.blocks, unsafe.Pointer(block))
	return block
}

// optionalText returns nil for an empty string.
func (a *arena) optionalText(text string) *C.char {
	if text == "" {
		return nil
	}
	return a.text(text)
}

func (a *arena) name(name TopicPartition) C.oncelog_partition {
	return C.oncelog_partition{topic: a.text(name.Topic), partition: C.int64_t(name.Partition)}
}

func (a *arena) free() {
	for _, block := range a.blocks {
		C.free(block)
	}
}

// first returns the address of an array, or nil if it is empty.
func first[T any](items []T) *T {
	if len(items) == 0 {
		return nil
	}
	return &items[0]
}

// optional returns a C field that counts only with its flag, which it sets unless value is nil.
func optional[T int | int64, F ~uint32 | ~uint64](value *T, flags *F, flag F) C.int64_t {
	if value == nil {
		return 0
	}
	*flags |= flag
	return C.int64_t(*value)
}

// copyBuffer returns the content of the buffer that get makes from h.
func copyBuffer[P any](h *handle[P], get func(P, **C.oncelog_buffer) *C.oncelog_error) ([]byte, error) {
	var buffer *C.oncelog_buffer
	if err := h.use(func(raw P) error { return check(get(raw, &buffer)) }); err != nil {
		return nil, err
	}
	defer C.oncelog_buffer_free(buffer)
	var content C.oncelog_bytes
	err := check(C.oncelog_buffer_bytes(buffer, &content))
	return copyBytes(content), err
}
