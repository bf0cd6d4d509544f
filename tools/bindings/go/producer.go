package oncelog

// #include <oncelog/c.h>
import "C"

import "sync"

// Coordinator is a store's transaction coordinator, which also assigns producer ids.
type Coordinator struct {
	handle *handle[*C.oncelog_coordinator]
}

// OpenCoordinator completes decided transactions. Open the logs and the offset store first.
func (s *Store) OpenCoordinator(settings Settings) (*Coordinator, error) {
	var raw *C.oncelog_coordinator
	err := useWithSettings(s.handle, settings, func(store *C.oncelog_store, config *C.oncelog_config) error {
		return check(C.oncelog_coordinator_open(store, config, &raw))
	})
	if err != nil {
		return nil, err
	}
	return &Coordinator{own(raw, func(raw *C.oncelog_coordinator) { C.oncelog_coordinator_free(raw) })}, nil
}

// Close stops the coordinator. Call it before closing the store.
func (c *Coordinator) Close() error {
	return c.handle.close(func(raw *C.oncelog_coordinator) error {
		return check(C.oncelog_coordinator_close(raw))
	})
}

// Producer is idempotent and optionally transactional. Its calls run one at a time.
type Producer struct {
	handle *handle[*C.oncelog_producer]
	mutex  sync.Mutex
}

// OpenProducer opens a producer. With the setting transactional.id, it fences the previous one and
// ends its transaction, unless that is prepared. Only SendPositions needs offsets.
func (c *Coordinator) OpenProducer(offsets *OffsetStore, settings Settings) (*Producer, error) {
	var raw *C.oncelog_producer
	err := useWithSettings(c.handle, settings, func(owner *C.oncelog_coordinator, config *C.oncelog_config) error {
		return offsets.useOptional(func(offsets *C.oncelog_offsets) error {
			return check(C.oncelog_producer_open(owner, offsets, config, &raw))
		})
	})
	if err != nil {
		return nil, err
	}
	return &Producer{handle: own(raw, func(raw *C.oncelog_producer) { C.oncelog_producer_free(raw) })}, nil
}

func (p *Producer) use(call func(*C.oncelog_producer) error) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.handle.use(call)
}

// Begin begins a transaction.
func (p *Producer) Begin() error {
	return p.use(func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_begin(raw)) })
}

// Send sends a record. With linger.ms or in a transaction, Flush or Commit acknowledges it.
func (p *Producer) Send(log *Log, record Record) error { return p.send(log, record, nil) }

// SendAndWait sends a record, waits for its acknowledgement and returns its offset.
func (p *Producer) SendAndWait(log *Log, record Record) (int64, error) {
	var offset C.int64_t
	err := p.send(log, record, &offset)
	return int64(offset), err
}

func (p *Producer) send(log *Log, record Record, offset *C.int64_t) error {
	return record.use(func(record *C.oncelog_record) error {
		return log.handle.use(func(log *C.oncelog_log) error {
			return p.use(func(raw *C.oncelog_producer) error {
				if offset == nil {
					return check(C.oncelog_producer_send(raw, log, record))
				}
				return check(C.oncelog_producer_send_and_wait(raw, log, record, offset))
			})
		})
	})
}

// SendPositions commits the positions of a consumer that has a group.id as part of the transaction.
func (p *Producer) SendPositions(consumer *Consumer) error {
	return consumer.use(func(consumer *C.oncelog_consumer) error {
		return p.use(func(raw *C.oncelog_producer) error {
			return check(C.oncelog_producer_send_positions(raw, consumer))
		})
	})
}

// Flush waits until all sent records are acknowledged.
func (p *Producer) Flush() error {
	return p.use(func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_flush(raw)) })
}

// Commit commits the transaction. It is safe to call again if the outcome is unknown.
func (p *Producer) Commit() error {
	return p.use(func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_commit(raw)) })
}

// Abort discards unsent records and aborts the transaction.
func (p *Producer) Abort() error {
	return p.use(func(raw *C.oncelog_producer) error { return check(C.oncelog_producer_abort(raw)) })
}

// PreparedToken names a prepared transaction. Store both numbers in the database's transaction.
type PreparedToken struct {
	ID    int64
	Epoch int32
}

// Prepare makes the transaction durable without deciding it. It needs the setting
// transaction.two.phase.commit.enable.
func (p *Producer) Prepare() (*PreparedToken, error) {
	var id C.int64_t
	var epoch C.int32_t
	err := p.use(func(raw *C.oncelog_producer) error {
		return check(C.oncelog_producer_prepare(raw, &id, &epoch))
	})
	if err != nil {
		return nil, err
	}
	return &PreparedToken{int64(id), int32(epoch)}, nil
}

// Complete commits the open transaction if token names it, and otherwise aborts it. Pass the token
// that the database holds, or nil if it has none, after its commit and after every OpenProducer.
func (p *Producer) Complete(token *PreparedToken) error {
	if token == nil {
		token = &PreparedToken{-1, -1}
	}
	return p.use(func(raw *C.oncelog_producer) error {
		return check(C.oncelog_producer_complete(raw, C.int64_t(token.ID), C.int32_t(token.Epoch)))
	})
}

// Close discards unsent records, so call Flush or Commit first. It leaves an open transaction to
// its timeout or to the next producer with the same transactional.id.
func (p *Producer) Close() error { return p.handle.close(nil) }
