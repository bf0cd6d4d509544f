package oncelog

/*
#include <oncelog/c.h>

// These keep no pointer and run no callback, so their arguments can stay on the stack.
#cgo noescape oncelog_producer_try_send
#cgo nocallback oncelog_producer_try_send
#cgo noescape oncelog_producer_try_send_to
#cgo nocallback oncelog_producer_try_send_to
*/
import "C"

import "context"

// sendCall passes a record to a C function.
type sendCall func(*C.oncelog_producer, *C.oncelog_record) error

// Send sends a record. With linger.ms or in a transaction, Flush or Commit acknowledges it.
func (p *Producer) Send(log *Log, record Record) error {
	return p.withRecord(blocking, &record, sendToLog(log))
}

// SendContext is Send with a context. A record that only joins a batch needs no other goroutine.
func (p *Producer) SendContext(ctx context.Context, log *Log, record Record) error {
	var isSent C.int32_t
	err := p.withRecord(ctx, &record, func(raw *C.oncelog_producer, record *C.oncelog_record) error {
		return log.handle.use(func(log *C.oncelog_log) error {
			return p.handle.family.start(func() *C.oncelog_error {
				return C.oncelog_producer_try_send(raw, log, record, &isSent)
			})
		})
	})
	if err != nil || isSent != 0 {
		return err
	}
	return p.doWithRecord(ctx, record, sendToLog(log))
}

func sendToLog(log *Log) sendCall {
	return func(raw *C.oncelog_producer, record *C.oncelog_record) error {
		return log.handle.use(func(log *C.oncelog_log) error { return check(C.oncelog_producer_send(raw, log, record)) })
	}
}

// SendTo is Send to the partition of topic that Kafka's Java client chooses for the key.
func (p *Producer) SendTo(topic string, record Record) error {
	if err := checkText(topic); err != nil {
		return err
	}
	return p.withRecord(blocking, &record, sendToTopic(topic))
}

// SendToContext is SendTo with a context.
func (p *Producer) SendToContext(ctx context.Context, topic string, record Record) error {
	if err := checkText(topic); err != nil {
		return err
	}
	var isSent C.int32_t
	err := p.withRecord(ctx, &record, func(raw *C.oncelog_producer, record *C.oncelog_record) error {
		return p.handle.family.start(func() *C.oncelog_error {
			return C.oncelog_producer_try_send_to(raw, cText(topic), record, &isSent)
		})
	})
	if err != nil || isSent != 0 {
		return err
	}
	return p.doWithRecord(ctx, record, sendToTopic(topic))
}

func sendToTopic(topic string) sendCall {
	return func(raw *C.oncelog_producer, record *C.oncelog_record) error {
		return check(C.oncelog_producer_send_to(raw, cText(topic), record))
	}
}

// SendAndWait sends a record, waits for its acknowledgement and returns its offset.
func (p *Producer) SendAndWait(log *Log, record Record) (int64, error) {
	return p.SendAndWaitContext(blocking, log, record)
}

// SendAndWaitContext is SendAndWait with a context.
func (p *Producer) SendAndWaitContext(ctx context.Context, log *Log, record Record) (int64, error) {
	var offset C.int64_t
	err := p.doWithRecord(ctx, record, func(raw *C.oncelog_producer, record *C.oncelog_record) error {
		return log.handle.use(func(log *C.oncelog_log) error {
			return check(C.oncelog_producer_send_and_wait(raw, log, record, &offset))
		})
	})
	if err != nil {
		return 0, err // the call may still be running, and set offset
	}
	return int64(offset), nil
}

// withRecord runs call on the caller's goroutine, after the producer's earlier calls. Only that wait
// ends with ctx. Unlike do, it allocates no closures.
func (p *Producer) withRecord(ctx context.Context, record *Record, call sendCall) error {
	if p.handle == nil {
		return errClosed()
	}
	if err := p.turn.acquire(ctx, p.handle.closing); err != nil {
		return err
	}
	defer p.turn.release()
	return p.handle.use(func(raw *C.oncelog_producer) error {
		return record.use(func(record *C.oncelog_record) error { return call(raw, record) })
	})
}

// doWithRecord is do for a call that takes a record, which it copies if ctx can end.
func (p *Producer) doWithRecord(ctx context.Context, record Record, call sendCall) error {
	if ctx.Done() != nil {
		record = record.deepCopy()
	}
	return p.do(ctx, func(raw *C.oncelog_producer) error {
		return record.use(func(record *C.oncelog_record) error { return call(raw, record) })
	})
}
