package oncelog

/*
#include <oncelog/c.h>

void oncelogGoPartitionProduced(uintptr_t, size_t, oncelog_error*, oncelog_append_result*);
void oncelogGoRequestProduced(uintptr_t, oncelog_error*);

static void on_partition(void* context, size_t index, const oncelog_error* error, const oncelog_append_result* result) {
  oncelogGoPartitionProduced((uintptr_t)context, index, (oncelog_error*)error, (oncelog_append_result*)result);
}
static void on_request(void* context, const oncelog_error* error) {
  oncelogGoRequestProduced((uintptr_t)context, (oncelog_error*)error);
}
static oncelog_error* produce_all(oncelog_coordinator* coordinator, oncelog_partition_batch* batches, size_t count,
                                  oncelog_produce_options* options, uintptr_t context) {
  return oncelog_coordinator_produce_all_async(coordinator, batches, count, options, on_partition, on_request, (void*)context);
}
*/
import "C"

import (
	"context"
	"runtime/cgo"
)

// PartitionBatch is one partition of a Produce request.
type PartitionBatch struct {
	Log   *Log // if nil, the partition fails with ErrNotFound
	Batch Appendable
}

// ProduceOutcome is the result of one partition.
type ProduceOutcome struct {
	Produced
	Err error
}

type produceRequest struct {
	coordinator *Coordinator // must not be finalized meanwhile
	outcomes    []ProduceOutcome
	started     []*ProduceOutcome // of the batches that the library has received
	done        chan []ProduceOutcome
}

// ProduceAll handles a whole Produce request, and returns an outcome for each partition, as from
// [Coordinator.Produce]. The partitions share their flush, and a refused one fails no other. From
// version 12, they join the transaction in one step. If ctx ends first, each outcome has its error, and
// the batches may still be stored.
func (c *Coordinator) ProduceAll(ctx context.Context, batches []PartitionBatch, options ProduceOptions) []ProduceOutcome {
	if ctx.Err() == nil {
		select {
		case outcomes := <-c.ProduceAllAsync(batches, options):
			return outcomes
		case <-ctx.Done():
		}
	}
	return failedOutcomes(len(batches), ctx.Err())
}

// ProduceAllAsync validates the batches and starts [Coordinator.ProduceAll] at once. The channel receives
// one value. A producer's requests are stored in call order. A full queue fails with [ErrBusy].
func (c *Coordinator) ProduceAllAsync(batches []PartitionBatch, options ProduceOptions) <-chan []ProduceOutcome {
	request := &produceRequest{coordinator: c, outcomes: make([]ProduceOutcome, len(batches)), done: make(chan []ProduceOutcome, 1)}
	pending := cgo.NewHandle(request)
	err := c.handle.use(func(coordinator *C.oncelog_coordinator) error {
		var a arena
		defer a.free()
		rawOptions := a.produceOptions(options)
		if a.err != nil {
			return a.err
		}
		raw := make([]C.oncelog_partition_batch, 0, len(batches))
		for i, batch := range batches {
			ended := &request.outcomes[i]
			one := C.oncelog_partition_batch{struct_size: C.sizeof_oncelog_partition_batch}
			if batch.Log != nil {
				if batch.Log.handle == nil || !batch.Log.handle.acquire() {
					ended.Err = errClosed()
					continue
				}
				defer batch.Log.handle.users.Done()
				one.log = batch.Log.handle.raw
			}
			if batch.Batch == nil {
				ended.Err = newError(ErrInvalidArgument, "batch %d is nil", i)
			} else if ended.Err = batch.Batch.encode(&one.buffer); ended.Err == nil {
				raw, request.started = append(raw, one), append(request.started, ended)
			}
		}
		return check(C.produce_all(coordinator, first(raw), C.size_t(len(raw)), &rawOptions, C.uintptr_t(pending)))
	})
	if err != nil {
		finishProduce(pending, err)
	}
	return request.done
}

// finishProduce delivers the outcomes. err is a failure of the whole call.
func finishProduce(pending cgo.Handle, err error) {
	request := pending.Value().(*produceRequest)
	pending.Delete()
	if err != nil {
		request.outcomes = failedOutcomes(len(request.outcomes), err)
	}
	request.done <- request.outcomes
}

func failedOutcomes(count int, err error) []ProduceOutcome {
	outcomes := make([]ProduceOutcome, count)
	for i := range outcomes {
		outcomes[i].Err = err
	}
	return outcomes
}
