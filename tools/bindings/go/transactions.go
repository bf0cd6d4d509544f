package oncelog

/*
#include <oncelog/c.h>

void oncelogGoDone(uintptr_t, oncelog_error*);
void oncelogGoIdentity(uintptr_t, oncelog_error*, oncelog_identity*);
void oncelogGoProduced(uintptr_t, oncelog_error*, oncelog_append_result*);

static void on_added(void* context, const oncelog_error* error) {
  oncelogGoDone((uintptr_t)context, (oncelog_error*)error);
}
static void on_identity(void* context, const oncelog_error* error, const oncelog_identity* identity) {
  oncelogGoIdentity((uintptr_t)context, (oncelog_error*)error, (oncelog_identity*)identity);
}
static oncelog_error* init_producer(oncelog_coordinator* coordinator, char* id, int32_t timeout_ms,
                                    oncelog_identity* current, uintptr_t context) {
  return oncelog_coordinator_init_producer_async(coordinator, id, timeout_ms, current, on_identity, (void*)context);
}
static oncelog_error* add_partitions(oncelog_coordinator* coordinator, char* id, oncelog_identity* identity,
                                     oncelog_partition* names, size_t count, uintptr_t context) {
  return oncelog_coordinator_add_partitions_async(coordinator, id, identity, names, count, on_added, (void*)context);
}
static oncelog_error* add_offsets(oncelog_coordinator* coordinator, char* id, oncelog_identity* identity,
                                  char* group, uintptr_t context) {
  return oncelog_coordinator_add_offsets_async(coordinator, id, identity, group, on_added, (void*)context);
}
static oncelog_error* end_transaction(oncelog_coordinator* coordinator, char* id, oncelog_identity* identity,
                                      int32_t outcome, uintptr_t context) {
  return oncelog_coordinator_end_async(coordinator, id, identity, outcome, on_identity, (void*)context);
}

static void on_produced(void* context, const oncelog_error* error, const oncelog_append_result* result) {
  oncelogGoProduced((uintptr_t)context, (oncelog_error*)error, (oncelog_append_result*)result);
}
static oncelog_error* produce_async(oncelog_coordinator* coordinator, oncelog_log* log, oncelog_buffer* batch,
                                    oncelog_produce_options* options, uintptr_t context) {
  return oncelog_coordinator_produce_async(coordinator, log, batch, options, on_produced, (void*)context);
}
*/
import "C"

import (
	"context"
	"runtime"
	"runtime/cgo"
	"slices"
)

// ProducerIdentity is a producer id with its epoch. A new producer has -1 for both.
type ProducerIdentity struct {
	ID    int64
	Epoch int16
}

func (p ProducerIdentity) raw(version TransactionVersion) *C.oncelog_identity {
	return &C.oncelog_identity{
		struct_size:         C.sizeof_oncelog_identity,
		producer_id:         C.int64_t(p.ID),
		producer_epoch:      C.int32_t(p.Epoch),
		transaction_version: C.int32_t(version),
	}
}

func identityFrom(raw *C.oncelog_identity) ProducerIdentity {
	return ProducerIdentity{int64(raw.producer_id), int16(raw.producer_epoch)}
}

// TransactionVersion is the protocol of a transaction, which follows from the version of each request.
type TransactionVersion int32

const (
	TransactionV1 TransactionVersion = 1 // the producer keeps its epoch; always meant by AddPartitionsToTxn and AddOffsetsToTxn
	TransactionV2 TransactionVersion = 2 // each transaction has a new epoch
)

// TransactionVersionOf returns the protocol for a version of EndTxn or TxnOffsetCommit.
func TransactionVersionOf(apiVersion int16) TransactionVersion {
	if apiVersion >= 5 {
		return TransactionV2
	}
	return TransactionV1
}

// TransactionalProducer is the producer that sent a request.
type TransactionalProducer struct {
	TransactionalID string
	Identity        ProducerIdentity
	Version         TransactionVersion // must be set
}

func (a *arena) producer(p TransactionalProducer) (*C.char, *C.oncelog_identity) {
	if a.err == nil && p.Version != TransactionV1 && p.Version != TransactionV2 {
		a.err = newError(ErrInvalidArgument, "the transaction version must be 1 or 2, got %d", p.Version)
	}
	return a.text(p.TransactionalID), p.Identity.raw(p.Version)
}

// awaitIdentity calls an asynchronous C function, whose callback passes its context to
// oncelogGoIdentity. With an error, it returns current.
func awaitIdentity(current ProducerIdentity, start func(pending C.uintptr_t) error) (ProducerIdentity, error) {
	done := make(chan outcome[ProducerIdentity], 1)
	pending := cgo.NewHandle(done)
	if err := start(C.uintptr_t(pending)); err != nil {
		pending.Delete()
		return current, err
	}
	ended := <-done
	if ended.err != nil {
		return current, ended.err
	}
	return ended.value, nil
}

// InitProducer handles InitProducerId: it assigns an identity, and fences the earlier producers of the
// transactional id. If that is empty, the producer is only idempotent. current is the identity in the
// request.
func (c *Coordinator) InitProducer(ctx context.Context, transactionalID string, timeoutMs int32,
	current ProducerIdentity) (ProducerIdentity, error) {
	return get(ctx, c.handle, requests, func(raw *C.oncelog_coordinator) (ProducerIdentity, error) {
		var a arena
		defer a.free()
		id := a.optionalText(transactionalID)
		if a.err != nil {
			return current, a.err
		}
		return awaitIdentity(current, func(pending C.uintptr_t) error {
			return c.handle.family.start(func() *C.oncelog_error {
				return C.init_producer(raw, id, C.int32_t(timeoutMs), current.raw(TransactionV1), pending)
			})
		})
	})
}

// AddPartitions handles AddPartitionsToTxn. If one partition does not exist, none is added.
func (c *Coordinator) AddPartitions(ctx context.Context, producer TransactionalProducer, partitions []TopicPartition) error {
	partitions = slices.Clone(partitions)
	return do(ctx, c.handle, requests, func(raw *C.oncelog_coordinator) error {
		var a arena
		defer a.free()
		id, identity := a.producer(producer)
		names := make([]C.oncelog_partition, len(partitions))
		for i, name := range partitions {
			names[i] = a.name(name)
		}
		if a.err != nil {
			return a.err
		}
		return <-startAsync(func(pending C.uintptr_t) error {
			return c.handle.family.start(func() *C.oncelog_error {
				return C.add_partitions(raw, id, identity, first(names), C.size_t(len(names)), pending)
			})
		})
	})
}

// AddOffsets handles AddOffsetsToTxn.
func (c *Coordinator) AddOffsets(ctx context.Context, producer TransactionalProducer, group string) error {
	return do(ctx, c.handle, requests, func(raw *C.oncelog_coordinator) error {
		var a arena
		defer a.free()
		id, identity := a.producer(producer)
		name := a.text(group)
		if a.err != nil {
			return a.err
		}
		return <-startAsync(func(pending C.uintptr_t) error {
			return c.handle.family.start(func() *C.oncelog_error {
				return C.add_offsets(raw, id, identity, name, pending)
			})
		})
	})
}

// End handles EndTxn: it commits or aborts, and returns the identity for the next transaction. The
// decision is then durable, and the markers follow.
func (c *Coordinator) End(ctx context.Context, producer TransactionalProducer, commit bool) (ProducerIdentity, error) {
	return get(ctx, c.handle, requests, func(raw *C.oncelog_coordinator) (ProducerIdentity, error) {
		var a arena
		defer a.free()
		id, identity := a.producer(producer)
		decision := C.int32_t(C.ONCELOG_ABORT)
		if commit {
			decision = C.ONCELOG_COMMIT
		}
		if a.err != nil {
			return producer.Identity, a.err
		}
		return awaitIdentity(producer.Identity, func(pending C.uintptr_t) error {
			return c.handle.family.start(func() *C.oncelog_error {
				return C.end_transaction(raw, id, identity, decision, pending)
			})
		})
	})
}

// ProduceOptions has the fields of a Produce request that apply to all its batches.
type ProduceOptions struct {
	APIVersion      int16  // of the request
	TransactionalID string // required for a transactional batch
	Durable         bool   // waits for a sync even if the log has durability=written
}

func (a *arena) produceOptions(options ProduceOptions) C.oncelog_produce_options {
	raw := C.oncelog_produce_options{
		struct_size:      C.sizeof_oncelog_produce_options,
		transactional_id: a.optionalText(options.TransactionalID),
		api_version:      C.int32_t(options.APIVersion),
	}
	if options.Durable {
		raw.flags = C.ONCELOG_APPEND_DURABLE
	}
	return raw
}

// Produced is one partition of a Produce response.
type Produced struct {
	Appended
	LogStart        int64
	LogAppendTimeMs int64 // -1 unless the log uses LogAppendTime
}

func producedFrom(raw *C.oncelog_append_result) Produced {
	return Produced{appendedFrom(raw), int64(raw.log_start), int64(raw.log_append_time_ms)}
}

// Produce handles one partition of a Produce request: it verifies a transactional batch, and appends
// any batch. It refuses the internal topics, and [KafkaCode] of its errors is what Kafka returns to that
// version. It occupies no thread while it waits. The batch may still be stored after ctx has ended.
func (c *Coordinator) Produce(ctx context.Context, log *Log, batch Appendable, options ProduceOptions) (Produced, error) {
	if err := ctx.Err(); err != nil {
		return Produced{}, err
	}
	defer runtime.KeepAlive(c)
	done := make(chan outcome[Produced], 1)
	pending := cgo.NewHandle(done)
	if err := c.startProduce(log, batch, options, pending); err != nil {
		pending.Delete()
		return Produced{}, err
	}
	select {
	case ended := <-done:
		return ended.value, ended.err
	case <-ctx.Done():
		return Produced{}, ctx.Err()
	}
}

func (c *Coordinator) startProduce(log *Log, batch Appendable, options ProduceOptions, pending cgo.Handle) error {
	var a arena
	defer a.free()
	raw := a.produceOptions(options)
	if a.err != nil {
		return a.err
	}
	return c.handle.use(func(coordinator *C.oncelog_coordinator) error {
		return log.handle.use(func(log *C.oncelog_log) error {
			var buffer *C.oncelog_buffer
			if err := batch.encode(&buffer); err != nil {
				return err
			}
			return check(C.produce_async(coordinator, log, buffer, &raw, C.uintptr_t(pending)))
		})
	})
}
