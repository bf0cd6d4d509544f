package oncelog

/*
#include <oncelog/c.h>

void oncelogGoDone(uintptr_t, oncelog_error*);

static void on_wait(void* context, const oncelog_error* error, int64_t outcome) {
  oncelogGoDone((uintptr_t)context, (oncelog_error*)error);
}
static oncelog_error* wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                 uintptr_t context, uint64_t* id) {
  return oncelog_log_timed_wait_async(log, offset, isolation, -1, on_wait, (void*)context, id);
}
*/
import "C"

import (
	"context"
	"sync"
)

// Isolation selects the records that a fetch can see.
type Isolation int

const (
	ReadCommitted   Isolation = iota // no records of open or aborted transactions
	ReadUncommitted                  // all records below the high watermark
)

func (i Isolation) raw() C.int32_t {
	switch i {
	case ReadCommitted:
		return C.ONCELOG_READ_COMMITTED
	case ReadUncommitted:
		return C.ONCELOG_READ_UNCOMMITTED
	}
	return -1 // which the library rejects
}

// FetchRequest has the arguments of Fetch.
type FetchRequest struct {
	Offset    int64
	BytesMax  int64 // the first batch may exceed it; 0 selects 1 MiB
	Isolation Isolation
}

func (r FetchRequest) raw(endOffset *int64) C.oncelog_fetch_request {
	raw := C.oncelog_fetch_request{
		struct_size: C.sizeof_oncelog_fetch_request,
		offset:      C.int64_t(r.Offset),
		bytes_max:   C.int64_t(r.BytesMax),
		isolation:   r.Isolation.raw(),
	}
	raw.end_offset = optional(endOffset, &raw.flags, C.ONCELOG_FETCH_END_OFFSET)
	return raw
}

// Page is the result of Fetch.
type Page struct {
	Records    []Record // the visible ones from the requested offset, without transaction markers
	NextOffset int64    // can advance on an empty page
}

var fetchBuffers sync.Pool

// Fetch reads records and verifies their CRCs. It does not wait for new ones.
func (l *Log) Fetch(request FetchRequest) (page Page, err error) {
	return l.FetchContext(blocking, request)
}

// FetchContext is Fetch with a context.
func (l *Log) FetchContext(ctx context.Context, request FetchRequest) (Page, error) {
	return l.fetchPage(ctx, request.raw(nil))
}

// FetchUntil is Fetch, but ends before the first batch that starts at or after endOffset. The last batch
// may still have later records, which [Log.Read] would omit.
func (l *Log) FetchUntil(request FetchRequest, endOffset int64) (Page, error) {
	return l.FetchUntilContext(blocking, request, endOffset)
}

// FetchUntilContext is FetchUntil with a context.
func (l *Log) FetchUntilContext(ctx context.Context, request FetchRequest, endOffset int64) (Page, error) {
	return l.fetchPage(ctx, request.raw(&endOffset))
}

func (l *Log) fetchPage(ctx context.Context, wanted C.oncelog_fetch_request) (Page, error) {
	return get(ctx, l.handle, readers, func(log *C.oncelog_log) (Page, error) {
		buffer, found := fetchBuffers.Get().(*handle[*C.oncelog_page])
		if !found {
			var raw *C.oncelog_page
			if err := check(C.oncelog_page_new(&raw)); err != nil {
				return Page{}, err
			}
			buffer = own(raw, func(raw *C.oncelog_page) { C.oncelog_page_free(raw) }, nil)
		}
		defer fetchBuffers.Put(buffer) // also keeps it alive
		return fetch(log, wanted, buffer.raw)
	})
}

func fetch(log *C.oncelog_log, wanted C.oncelog_fetch_request, buffer *C.oncelog_page) (Page, error) {
	result := C.oncelog_fetch_result{struct_size: C.sizeof_oncelog_fetch_result}
	if err := check(C.oncelog_log_fetch(log, &wanted, buffer, &result)); err != nil {
		return Page{}, err
	}
	page := Page{NextOffset: int64(result.next_offset)}
	record := C.oncelog_record{struct_size: C.sizeof_oncelog_record}
	var found C.int32_t
	for {
		if err := check(C.oncelog_page_next_record(buffer, &record, &found)); err != nil {
			return Page{}, err
		}
		if found == 0 {
			return page, nil
		}
		page.Records = append(page.Records, copyRecord(&record))
	}
}

// Wait returns once offset is readable, the log is closed or ctx ends. It occupies no thread.
func (l *Log) Wait(ctx context.Context, offset int64, isolation Isolation) error {
	return l.handle.use(func(log *C.oncelog_log) error {
		var id C.uint64_t
		err := await(ctx, startAsync(func(pending C.uintptr_t) error {
			return check(C.wait_async(log, C.int64_t(offset), isolation.raw(), pending, &id))
		}))
		if id != 0 && ctx.Err() != nil {
			C.oncelog_error_free(C.oncelog_log_cancel_wait(log, id))
		}
		return err
	})
}
