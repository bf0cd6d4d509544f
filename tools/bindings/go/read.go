package oncelog

/*
#include <oncelog/c.h>
#include <stdlib.h>
#include <string.h>

int32_t oncelogGoPage(uintptr_t, void*, size_t);

enum { PAGE_BYTES = 64 << 10 };

// Records that wait to be passed to Go, in the encoding that pageDecoder reads.
typedef struct {
  uintptr_t reader;
  char* data;
  size_t size, capacity;
  int32_t is_out_of_memory;
} record_page;

static void put(record_page* page, const void* data, size_t size) {
  if (size > 0) memcpy(page->data + page->size, data, size);
  page->size += size;
}
static void put_number(record_page* page, int64_t number) { put(page, &number, sizeof number); }
static void put_field(record_page* page, oncelog_bytes field) {
  put_number(page, field.data ? (int64_t)field.size : -1);
  put(page, field.data, field.size);
}
static int32_t add_to_page(void* context, const oncelog_record* record) {
  record_page* page = context;
  size_t size = page->size + 5 * sizeof(int64_t) + record->key.size + record->value.size;
  for (size_t i = 0; i < record->header_count; ++i)
    size += 2 * sizeof(int64_t) + record->headers[i].key.size + record->headers[i].value.size;
  if (size > page->capacity) {
    char* larger = realloc(page->data, 2 * size);
    page->is_out_of_memory = !larger;
    if (!larger) return 0;
    page->data = larger;
    page->capacity = 2 * size;
  }
  put_number(page, record->offset);
  put_number(page, record->timestamp_ms);
  put_field(page, record->key);
  put_field(page, record->value);
  put_number(page, (int64_t)record->header_count);
  for (size_t i = 0; i < record->header_count; ++i) {
    put_field(page, record->headers[i].key);
    put_field(page, record->headers[i].value);
  }
  if (size < PAGE_BYTES) return 1;
  page->size = 0;
  return oncelogGoPage(page->reader, page->data, size);
}
// The last records remain in the page, whose data the caller frees.
static oncelog_error* read_pages(oncelog_log* log, oncelog_read_options* options, int32_t isolation,
                                 record_page* page, int64_t* next) {
  return oncelog_log_read(log, options, isolation, add_to_page, page, next);
}
*/
import "C"

import (
	"bytes"
	"context"
	"encoding/binary"
	"runtime/cgo"
	"unsafe"
)

// ReadOptions selects the records for [Log.Read]. Its zero value selects all committed ones. From and
// End give a range of offsets, Last narrows that to its last records, and Count to the first of those.
type ReadOptions struct {
	From      *int64 // nil: the log start offset
	End       *int64 // exclusive; nil: the end for Isolation at the call
	Count     *int   // visits at most this many records
	Last      *int   // starts this many records before the end
	Isolation Isolation
}

func (o ReadOptions) raw() C.oncelog_read_options {
	raw := C.oncelog_read_options{struct_size: C.sizeof_oncelog_read_options}
	raw.from = optional(o.From, &raw.flags, C.ONCELOG_SELECT_FROM)
	raw.end = optional(o.End, &raw.flags, C.ONCELOG_SELECT_END)
	raw.count = optional(o.Count, &raw.flags, C.ONCELOG_SELECT_COUNT)
	raw.last = optional(o.Last, &raw.flags, C.ONCELOG_SELECT_LAST)
	return raw
}

// Read passes the selected records to visit in offset order, until that returns false, and returns the
// offset from which to continue. It skips transaction markers, and does not wait for new records. An
// error can follow some records.
//
//	next, err := log.Read(oncelog.ReadOptions{Last: new(10)}, func(record oncelog.Record) bool {
//		fmt.Println(string(record.Value))
//		return true
//	})
//
// visit runs on the calling goroutine, and can use this package. It can keep a record, but about 64 KiB
// of records share one allocation, so clone the bytes to keep a few of many.
func (l *Log) Read(options ReadOptions, visit func(Record) bool) (next int64, err error) {
	return l.ReadContext(blocking, options, visit)
}

// ReadContext is Read with a context, which it checks between pages of records. A read of several
// pages occupies a thread until it returns.
func (l *Log) ReadContext(ctx context.Context, options ReadOptions, visit func(Record) bool) (next int64, err error) {
	if visit == nil {
		return 0, newError(ErrInvalidArgument, "visit is nil")
	}
	if l.handle == nil {
		return 0, errClosed()
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	r := &reader{ctx: reading, log: l.handle, pages: make(chan []byte)}
	if ctx != blocking {
		r.threads = readers(l.handle.family)
	}
	go r.run(options.raw(), options.Isolation)
	for ctx.Err() == nil {
		select {
		case page, found := <-r.pages:
			if !found {
				return r.next, r.err
			}
			for decoder := (pageDecoder{rest: page}); len(decoder.rest) > 0; {
				if record := decoder.record(); !visit(record) {
					return record.Offset + 1, nil
				}
			}
		case <-ctx.Done():
		}
	}
	return 0, ctx.Err()
}

// reader is the C call of one read. It has its own goroutine, so that a visitor cannot panic through
// the library's frames, or wait in Close for its own read.
type reader struct {
	ctx       context.Context
	log       *handle[*C.oncelog_log]
	threads   slots // optional; held only during I/O, because a visitor may start other reads
	hasThread bool
	pages     chan []byte // closed once next and err are final
	next      int64
	err       error
}

func (r *reader) run(options C.oncelog_read_options, isolation Isolation) {
	defer close(r.pages)
	self := cgo.NewHandle(r)
	defer self.Delete()
	page := C.record_page{reader: C.uintptr_t(self)}
	if !r.takeThread() {
		return
	}
	var next C.int64_t
	err := r.log.use(func(log *C.oncelog_log) error {
		return check(C.read_pages(log, &options, isolation.raw(), &page, &next))
	})
	defer C.free(unsafe.Pointer(page.data))
	r.releaseThread()
	if page.is_out_of_memory != 0 {
		err = newError(ErrNoMemory, "cannot allocate memory for the record at offset %d", next-1)
	}
	if page.size > 0 {
		r.send(unsafe.Pointer(page.data), page.size, nil)
	}
	if r.err == nil {
		r.err = err
	}
	if r.err == nil {
		r.next = int64(next)
	}
}

// deliver passes on a full page from inside the C call, and returns whether to continue.
func (r *reader) deliver(data unsafe.Pointer, size C.size_t) bool {
	r.releaseThread()
	return r.send(data, size, r.log.closing) && r.takeThread()
}

func (r *reader) send(data unsafe.Pointer, size C.size_t, closing <-chan struct{}) bool {
	select {
	case r.pages <- bytes.Clone(unsafe.Slice((*byte)(data), size)):
	case <-r.ctx.Done():
		r.err = r.ctx.Err()
	case <-closing:
		r.err = errClosed()
	}
	return r.err == nil
}

func (r *reader) takeThread() bool {
	if r.threads != nil {
		r.err = r.threads.acquire(r.ctx, r.log.closing)
		r.hasThread = r.err == nil
	}
	return r.err == nil
}

func (r *reader) releaseThread() {
	if r.hasThread {
		r.hasThread = false
		r.threads.release()
	}
}

// pageDecoder returns records that point into a page, so that it allocates nothing for each.
type pageDecoder struct {
	rest    []byte
	headers []Header // not yet part of a record
}

func (d *pageDecoder) record() Record {
	record := Record{Offset: d.number(), TimestampMs: d.number(), Key: d.field(), Value: d.field()}
	count := int(d.number())
	if count == 0 {
		return record
	}
	if count > len(d.headers) {
		const headerBytesMin, headersAhead = 16, 256
		d.headers = make([]Header, max(count, min(len(d.rest)/headerBytesMin, headersAhead)))
	}
	record.Headers, d.headers = d.headers[:count:count], d.headers[count:]
	for i := range record.Headers {
		key := d.field() // no slice that the caller gets can modify these bytes
		record.Headers[i] = Header{unsafe.String(unsafe.SliceData(key), len(key)), d.field()}
	}
	return record
}

func (d *pageDecoder) number() int64 {
	number := binary.NativeEndian.Uint64(d.rest)
	d.rest = d.rest[8:]
	return int64(number)
}

func (d *pageDecoder) field() (field []byte) {
	if size := d.number(); size >= 0 {
		field, d.rest = d.rest[:size:size], d.rest[size:]
	}
	return field
}
