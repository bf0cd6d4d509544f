package oncelog

/*
#include <oncelog/c.h>

void oncelogGoEntry(uintptr_t, oncelog_bytes, oncelog_bytes);

static int32_t on_entry(void* context, oncelog_bytes key, oncelog_bytes value) {
  oncelogGoEntry((uintptr_t)context, key, value);
  return 1;
}
static oncelog_error* list_entries(oncelog_table* table, uintptr_t context) {
  return oncelog_table_for_each(table, on_entry, (void*)context);
}
*/
import "C"

import (
	"context"
	"runtime/cgo"
)

// Table is a map in memory, whose changes belong to its producer's transaction. An abort undoes
// them. Its calls fail while an outcome is unknown, and once the producer is fenced or closed.
type Table struct {
	handle   *handle[*C.oncelog_table]
	producer *Producer
}

// Entry is a key of a table with its value.
type Entry struct{ Key, Value []byte }

// OpenTable restores the committed state from the compacted topic, which it creates if necessary.
// The producer needs a transactional.id, and must have no open or prepared transaction.
func (p *Producer) OpenTable(topic string) (*Table, error) {
	return p.OpenTableContext(blocking, topic)
}

// OpenTableContext is OpenTable with a context.
func (p *Producer) OpenTableContext(ctx context.Context, topic string) (*Table, error) {
	if err := checkText(topic); err != nil {
		return nil, err
	}
	return get(ctx, p.handle, writers, func(producer *C.oncelog_producer) (*Table, error) {
		var raw *C.oncelog_table
		if err := check(C.oncelog_table_open(producer, cText(topic), &raw)); err != nil {
			return nil, err
		}
		free := func(raw *C.oncelog_table) { C.oncelog_table_free(raw) }
		return &Table{ownChild(p.handle, raw, free, nil), p}, nil
	}, p.turn)
}

// use runs call as a call of the producer.
func (t *Table) use(call func(*C.oncelog_table, *arena) error) error {
	if t.producer == nil {
		return errClosed()
	}
	var memory arena
	defer memory.free()
	return t.producer.do(blocking, func(*C.oncelog_producer) error {
		return t.handle.use(func(raw *C.oncelog_table) error { return call(raw, &memory) })
	})
}

// Get returns a copy of the key's value, which is nil only if the key is missing.
func (t *Table) Get(key []byte) (value []byte, err error) {
	err = t.use(func(raw *C.oncelog_table, memory *arena) error {
		var found C.oncelog_bytes
		err := check(C.oncelog_table_get(raw, memory.bytes(key), &found))
		value = copyBytes(found)
		return err
	})
	return value, err
}

// Put sets a value in the open transaction. A nil key or value counts as empty.
func (t *Table) Put(key, value []byte) error {
	return t.use(func(raw *C.oncelog_table, memory *arena) error {
		return check(C.oncelog_table_put(raw, memory.bytes(key), memory.bytes(value)))
	})
}

// Erase removes a key in the open transaction.
func (t *Table) Erase(key []byte) error {
	return t.use(func(raw *C.oncelog_table, memory *arena) error {
		return check(C.oncelog_table_erase(raw, memory.bytes(key)))
	})
}

// Entries returns copies of all entries, in no particular order.
func (t *Table) Entries() (entries []Entry, err error) {
	list := cgo.NewHandle(&entries)
	defer list.Delete()
	err = t.use(func(raw *C.oncelog_table, _ *arena) error { return check(C.list_entries(raw, C.uintptr_t(list))) })
	if err != nil {
		return nil, err
	}
	return entries, nil
}

// Close frees the table. Uncommitted changes remain part of the transaction.
func (t *Table) Close() error { return t.handle.close() }
