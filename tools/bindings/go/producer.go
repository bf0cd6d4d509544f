package oncelog

// #include <oncelog/c.h>
import "C"

import "context"

// Coordinator is a store's transaction coordinator, which also assigns producer ids.
type Coordinator struct {
	handle *handle[*C.oncelog_coordinator]
}

// OpenCoordinator completes decided transactions. Open the logs and the offset store first.
func (s *Store) OpenCoordinator(settings Settings) (*Coordinator, error) {
	return s.OpenCoordinatorContext(blocking, settings)
}

// OpenCoordinatorContext is OpenCoordinator with a context.
func (s *Store) OpenCoordinatorContext(ctx context.Context, settings Settings) (*Coordinator, error) {
	return getWithSettings(ctx, s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) (*Coordinator, error) {
		var raw *C.oncelog_coordinator
		if err := check(C.oncelog_coordinator_open(store, config, &raw)); err != nil {
			return nil, err
		}
		return s.newCoordinator(raw)
	})
}

// newCoordinator replaces unbound with a handle whose callbacks run on the store's queue.
func (s *Store) newCoordinator(unbound *C.oncelog_coordinator) (*Coordinator, error) {
	defer C.oncelog_coordinator_free(unbound)
	var raw *C.oncelog_coordinator
	if err := check(C.oncelog_coordinator_on_queue(unbound, s.handle.family.queue.raw, &raw)); err != nil {
		return nil, err
	}
	free := func(raw *C.oncelog_coordinator) { C.oncelog_coordinator_free(raw) }
	stop := func() error { return check(C.oncelog_coordinator_close(raw)) }
	return &Coordinator{ownChild(s.handle, raw, free, stop)}, nil
}

// Close stops the coordinator. Closing the store also closes it.
func (c *Coordinator) Close() error { return c.handle.close() }

// Producer is idempotent and optionally transactional. Its calls run one at a time.
type Producer struct {
	handle *handle[*C.oncelog_producer]
	turn   slots
}

// OpenProducer opens a producer. With the setting transactional.id, it fences the previous one and
// ends its transaction, unless that is prepared. It needs offsets only to commit positions.
func (c *Coordinator) OpenProducer(offsets *OffsetStore, settings Settings) (*Producer, error) {
	return c.OpenProducerContext(blocking, offsets, settings)
}

// OpenProducerContext is OpenProducer with a context. It may still fence a producer after ctx ends.
func (c *Coordinator) OpenProducerContext(ctx context.Context, offsets *OffsetStore, settings Settings) (*Producer, error) {
	return getWithSettings(ctx, c.handle, settings, func(owner *C.oncelog_coordinator, config *C.oncelog_config) (*Producer, error) {
		var raw *C.oncelog_producer
		err := offsets.useOptional(func(offsets *C.oncelog_offsets) error {
			return check(C.oncelog_producer_open(owner, offsets, config, &raw))
		})
		if err != nil {
			return nil, err
		}
		free := func(raw *C.oncelog_producer) { C.oncelog_producer_free(raw) }
		return &Producer{ownChild(c.handle, raw, free, nil), make(slots, 1)}, nil
	})
}

func (p *Producer) do(ctx context.Context, call func(*C.oncelog_producer) error) error {
	return do(ctx, p.handle, writers, call, p.turn)
}

// Begin begins a transaction.
func (p *Producer) Begin() error { return p.BeginContext(blocking) }

// BeginContext is Begin with a context.
func (p *Producer) BeginContext(ctx context.Context) error {
	return p.do(ctx, func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_begin(raw)) })
}

// BeginWith begins a transaction whose input comes from consumer, which needs a group.id and may be
// polled before or after this call. Commit includes its positions, so process every polled record
// first. Abort, or closing the producer, rewinds it; poll again afterwards.
func (p *Producer) BeginWith(consumer *Consumer) error { return p.BeginWithContext(blocking, consumer) }

// BeginWithContext is BeginWith with a context.
func (p *Producer) BeginWithContext(ctx context.Context, consumer *Consumer) error {
	return p.doWith(ctx, consumer, func(raw *C.oncelog_producer, consumer *C.oncelog_consumer) error {
		return check(C.oncelog_producer_begin_with(raw, consumer))
	})
}

// SendPositions commits the positions of a consumer that has a group.id as part of the transaction.
func (p *Producer) SendPositions(consumer *Consumer) error {
	return p.SendPositionsContext(blocking, consumer)
}

// SendPositionsContext is SendPositions with a context.
func (p *Producer) SendPositionsContext(ctx context.Context, consumer *Consumer) error {
	return p.doWith(ctx, consumer, func(raw *C.oncelog_producer, consumer *C.oncelog_consumer) error {
		return check(C.oncelog_producer_send_positions(raw, consumer))
	})
}

// SendPositionAt is SendPositions for offset, the next one to process, in one of the consumer's
// partitions.
func (p *Producer) SendPositionAt(consumer *Consumer, topic string, partition int32, offset int64) error {
	return p.SendPositionAtContext(blocking, consumer, topic, partition, offset)
}

// SendPositionAtContext is SendPositionAt with a context.
func (p *Producer) SendPositionAtContext(ctx context.Context, consumer *Consumer, topic string,
	partition int32, offset int64) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return p.doWith(ctx, consumer, func(raw *C.oncelog_producer, consumer *C.oncelog_consumer) error {
		return check(C.oncelog_producer_send_position_at(raw, consumer, cText(topic), C.int32_t(partition), C.int64_t(offset)))
	})
}

func (p *Producer) doWith(ctx context.Context, consumer *Consumer,
	call func(*C.oncelog_producer, *C.oncelog_consumer) error) error {
	if consumer.handle == nil {
		return errClosed()
	}
	return do(ctx, p.handle, writers, func(raw *C.oncelog_producer) error {
		return consumer.handle.use(func(consumer *C.oncelog_consumer) error { return call(raw, consumer) })
	}, consumer.turn, p.turn)
}

// Flush waits until all sent records are acknowledged.
func (p *Producer) Flush() error { return p.FlushContext(blocking) }

// FlushContext is Flush with a context.
func (p *Producer) FlushContext(ctx context.Context) error {
	return p.do(ctx, func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_flush(raw)) })
}

// Commit commits the transaction. It is safe to call again if it fails.
func (p *Producer) Commit() error { return p.CommitContext(blocking) }

// CommitContext is Commit with a context. If ctx ends, the transaction may still commit. To
// continue either way, call Abort, which fails with ErrInvalidTxnState if it did, and Rewind.
func (p *Producer) CommitContext(ctx context.Context) error {
	return p.do(ctx, func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_commit(raw)) })
}

// Abort discards unsent records and aborts the transaction. Unless it began with BeginWith, call
// [Consumer.Rewind] on the consumer of its input.
func (p *Producer) Abort() error { return p.AbortContext(blocking) }

// AbortContext is Abort with a context.
func (p *Producer) AbortContext(ctx context.Context) error {
	return p.do(ctx, func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_abort(raw)) })
}

// PreparedToken names a prepared transaction. Store both numbers in the database's transaction.
type PreparedToken struct {
	ID    int64
	Epoch int32
}

// Prepare makes the transaction durable without deciding it. It needs the setting
// transaction.two.phase.commit.enable.
func (p *Producer) Prepare() (*PreparedToken, error) { return p.PrepareContext(blocking) }

// PrepareContext is Prepare with a context.
func (p *Producer) PrepareContext(ctx context.Context) (*PreparedToken, error) {
	return get(ctx, p.handle, writers, func(raw *C.oncelog_producer) (*PreparedToken, error) {
		var id C.int64_t
		var epoch C.int32_t
		if err := check(C.oncelog_producer_prepare(raw, &id, &epoch)); err != nil {
			return nil, err
		}
		return &PreparedToken{int64(id), int32(epoch)}, nil
	}, p.turn)
}

// Complete commits the open transaction if token names it, and otherwise aborts it. Pass the token
// that the database holds, or nil if it has none, after its commit and after every OpenProducer.
func (p *Producer) Complete(token *PreparedToken) error { return p.CompleteContext(blocking, token) }

// CompleteContext is Complete with a context.
func (p *Producer) CompleteContext(ctx context.Context, token *PreparedToken) error {
	stored := PreparedToken{-1, -1}
	if token != nil {
		stored = *token
	}
	return p.do(ctx, func(raw *C.oncelog_producer) error {
		return check(C.oncelog_producer_complete(raw, C.int64_t(stored.ID), C.int32_t(stored.Epoch)))
	})
}

// Close flushes if the producer has no transactional.id. If that fails, the store warns, and
// [Store.Close] returns the error; call Flush first to get it here. Close leaves an open transaction
// to its timeout or to the next producer with the same transactional.id.
func (p *Producer) Close() error { return p.handle.close() }
