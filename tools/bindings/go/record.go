package oncelog

// #include <oncelog/c.h>
// #include <stdlib.h>
import "C"

import (
	"runtime"
	"slices"
	"sync"
	"unsafe"
)

// Header is a record header. A nil value differs from an empty one.
type Header struct {
	Key   string
	Value []byte
}

// Record is a record to write, or one that was read. A nil key or value differs from an empty one.
type Record struct {
	Offset      int64 // ignored when writing
	TimestampMs int64 // since the Unix epoch, or -1; when writing, 0 selects the current time
	Key         []byte
	Value       []byte
	Headers     []Header
}

// scratch is C memory. Small ones are reused, because each call into C costs more than the copy.
type scratch struct{ memory unsafe.Pointer }

const scratchBytes = 4096

var scratches sync.Pool

// takeScratch returns size bytes, zeroed as Go's write barrier requires, or nil.
func takeScratch(size int) *scratch {
	if size <= scratchBytes {
		if reused, found := scratches.Get().(*scratch); found {
			clear(unsafe.Slice((*byte)(reused.memory), size))
			return reused
		}
		size = scratchBytes
	}
	s := &scratch{C.calloc(1, C.size_t(size))}
	if s.memory == nil {
		return nil
	}
	if size == scratchBytes {
		runtime.AddCleanup(s, func(memory unsafe.Pointer) { C.free(memory) }, s.memory)
	}
	return s
}

// release takes the size that was passed to takeScratch.
func (s *scratch) release(size int) {
	if size <= scratchBytes {
		scratches.Put(s)
	} else {
		C.free(s.memory)
	}
}

func (r *Record) use(call func(*C.oncelog_record) error) error {
	return useRecords(unsafe.Slice(r, 1), func(raw []C.oncelog_record) error { return call(&raw[0]) })
}

// useRecords copies the records into one C allocation, because cgo forbids unpinned Go pointers inside
// a struct, and a runtime.Pinner costs more than copying a few kilobytes.
func useRecords(records []Record, call func([]C.oncelog_record) error) error {
	headerCount, fieldBytes := 0, 1 // an empty last field needs an address
	for _, r := range records {
		headerCount += len(r.Headers)
		fieldBytes += len(r.Key) + len(r.Value)
		for _, header := range r.Headers {
			fieldBytes += len(header.Key) + len(header.Value)
		}
	}
	recordBytes := len(records) * C.sizeof_oncelog_record
	structBytes := recordBytes + headerCount*C.sizeof_oncelog_header
	size := structBytes + fieldBytes
	space := takeScratch(size)
	if space == nil {
		return newError(ErrNoMemory, "cannot allocate %d bytes for records", size)
	}
	defer space.release(size)
	raw := unsafe.Slice((*C.oncelog_record)(space.memory), len(records))
	headers := unsafe.Slice((*C.oncelog_header)(unsafe.Add(space.memory, recordBytes)), headerCount)
	rest := unsafe.Slice((*byte)(space.memory), size)[structBytes:]
	put := func(field []byte) (stored C.oncelog_bytes) {
		if field != nil {
			stored = C.oncelog_bytes{data: unsafe.Pointer(&rest[0]), size: C.size_t(len(field))}
			rest = rest[copy(rest, field):]
		}
		return stored
	}
	for i, r := range records {
		raw[i] = C.oncelog_record{
			struct_size:  C.sizeof_oncelog_record,
			timestamp_ms: C.int64_t(r.TimestampMs),
			key:          put(r.Key),
			value:        put(r.Value),
			headers:      first(headers),
			header_count: C.size_t(len(r.Headers)),
		}
		for j, header := range r.Headers {
			headers[j] = C.oncelog_header{key: put([]byte(header.Key)), value: put(header.Value)}
		}
		headers = headers[len(r.Headers):]
	}
	return call(raw)
}

// deepCopy is for a call that can outlive its arguments.
func (r Record) deepCopy() Record {
	r.Key, r.Value, r.Headers = slices.Clone(r.Key), slices.Clone(r.Value), slices.Clone(r.Headers)
	for i := range r.Headers {
		r.Headers[i].Value = slices.Clone(r.Headers[i].Value)
	}
	return r
}

func copyBytes(bytes C.oncelog_bytes) []byte {
	if bytes.data == nil {
		return nil
	}
	return C.GoBytes(bytes.data, C.int(bytes.size))
}

func copyRecord(raw *C.oncelog_record) Record {
	record := Record{
		Offset:      int64(raw.offset),
		TimestampMs: int64(raw.timestamp_ms),
		Key:         copyBytes(raw.key),
		Value:       copyBytes(raw.value),
	}
	for _, header := range unsafe.Slice(raw.headers, raw.header_count) {
		record.Headers = append(record.Headers, Header{string(copyBytes(header.key)), copyBytes(header.value)})
	}
	return record
}

// Codec is the compression of a batch.
type Codec int32

// The codecs of Kafka.
const (
	Uncompressed Codec = C.ONCELOG_CODEC_NONE
	Gzip         Codec = C.ONCELOG_CODEC_GZIP
	Snappy       Codec = C.ONCELOG_CODEC_SNAPPY
	LZ4          Codec = C.ONCELOG_CODEC_LZ4
	Zstd         Codec = C.ONCELOG_CODEC_ZSTD
)

// Sequence makes an append idempotent: a retry gets the original offsets, also after a crash.
// Other records with a used sequence fail with [ErrOutOfOrderSequence] while the log has the
// original, so take a new id or epoch before you start at 0 again.
type Sequence struct {
	ProducerID    int64
	ProducerEpoch int16
	Base          int32 // the number of records that the producer has appended to this log in this epoch
}

// Batch is one or more records that are appended atomically.
type Batch struct {
	Records  []Record
	Codec    Codec
	Sequence *Sequence // nil: retries are not detected
}

// EncodedBatch is a batch in Kafka's format, as in a Produce request. The append validates it.
type EncodedBatch []byte

// TransactionalBatch is a batch of a transaction, as a client sends it to [Coordinator.Produce].
type TransactionalBatch struct {
	Records  []Record
	Codec    Codec
	Sequence Sequence
}

func (b TransactionalBatch) plain() Batch { return Batch{b.Records, b.Codec, &b.Sequence} }

func (b TransactionalBatch) clone() Appendable {
	b.Records = b.plain().clone().(Batch).Records
	return b
}

func (b TransactionalBatch) encode(buffer **C.oncelog_buffer) error {
	return b.plain().encodeAs(C.ONCELOG_BATCH_TRANSACTIONAL, buffer)
}

// Records is a [Batch] without compression or a sequence.
type Records []Record

func (r Records) clone() Appendable { return Batch{Records: r}.clone() }

func (r Records) encode(buffer **C.oncelog_buffer) error { return Batch{Records: r}.encode(buffer) }

func (r Record) clone() Appendable { return r.deepCopy() }

func (r Record) encode(buffer **C.oncelog_buffer) error { return Records{r}.encode(buffer) }

// Appendable is a [Record], [Records], a [Batch], a [TransactionalBatch], an [EncodedBatch] or a [ReceivedBatch].
type Appendable interface {
	encode(buffer **C.oncelog_buffer) error
	clone() Appendable
}

func (b Batch) clone() Appendable {
	b.Records = slices.Clone(b.Records)
	for i, record := range b.Records {
		b.Records[i] = record.deepCopy()
	}
	if b.Sequence != nil {
		sequence := *b.Sequence
		b.Sequence = &sequence
	}
	return b
}

func (b EncodedBatch) clone() Appendable { return slices.Clone(b) }

func (b Batch) encode(buffer **C.oncelog_buffer) error {
	return b.encodeAs(C.ONCELOG_BATCH_IDEMPOTENT, buffer)
}

// encodeAs applies flags if there is a sequence.
func (b Batch) encodeAs(flags C.uint32_t, buffer **C.oncelog_buffer) error {
	options := C.oncelog_batch_options{struct_size: C.sizeof_oncelog_batch_options, codec: C.int32_t(b.Codec)}
	if b.Sequence != nil {
		options.flags = flags
		options.producer_id = C.int64_t(b.Sequence.ProducerID)
		options.producer_epoch = C.int32_t(b.Sequence.ProducerEpoch)
		options.base_sequence = C.int32_t(b.Sequence.Base)
	}
	var builder *C.oncelog_builder
	if err := check(C.oncelog_builder_new(&options, &builder)); err != nil {
		return err
	}
	defer C.oncelog_builder_free(builder)
	add := func(raw *C.oncelog_record) error { return check(C.oncelog_builder_add(builder, raw)) }
	for i := range b.Records {
		if err := b.Records[i].use(add); err != nil {
			return err
		}
	}
	return check(C.oncelog_builder_finish(builder, buffer))
}

func (b EncodedBatch) encode(buffer **C.oncelog_buffer) error {
	if len(b) == 0 {
		return check(C.oncelog_buffer_copy(nil, 0, buffer))
	}
	return check(C.oncelog_buffer_copy(unsafe.Pointer(&b[0]), C.size_t(len(b)), buffer))
}
