package oncelog

/*
#include <oncelog/c.h>

void oncelogGoDone(uintptr_t, oncelog_error*);
void oncelogGoOffset(uintptr_t, oncelog_group_offset*);

static void on_offset(void* context, const oncelog_group_offset* offset) {
  oncelogGoOffset((uintptr_t)context, (oncelog_group_offset*)offset);
}
static oncelog_error* list_offsets(oncelog_offsets* store, char* group, uintptr_t context) {
  return oncelog_offsets_list(store, group, 0, on_offset, (void*)context);
}
static void on_stored(void* context, const oncelog_error* error) {
  oncelogGoDone((uintptr_t)context, (oncelog_error*)error);
}
static oncelog_error* commit_offsets(oncelog_offsets* store, char* group, oncelog_group_offset* offsets,
                                     size_t count, oncelog_identity* identity, int64_t guard, uintptr_t context) {
  const oncelog_offset_commit commit = {
      sizeof commit, group, offsets, count, identity, guard, ONCELOG_COMMIT_ALLOW_NEGATIVE};
  return oncelog_offsets_commit_many_async(store, &commit, on_stored, (void*)context);
}
// Version 1 must have added the log to its transaction, and version 2 adds it now.
static oncelog_error* verify_or_add(oncelog_coordinator* coordinator, char* id, oncelog_identity* identity,
                                    oncelog_partition* log, uintptr_t context) {
  if (identity->transaction_version == 1)
    return oncelog_coordinator_verify_async(coordinator, id, identity, log, 1, on_stored, (void*)context);
  return oncelog_coordinator_add_partitions_async(coordinator, id, identity, log, 1, on_stored, (void*)context);
}
*/
import "C"

import (
	"context"
	"runtime/cgo"
	"slices"
)

// GroupOffset is a group's position in one partition.
type GroupOffset struct {
	TopicPartition
	Offset      int64  // the next offset to read; -1 if none is committed
	LeaderEpoch int32  // of the last record that was read; -1 if it is unknown
	Metadata    string // opaque data of the application
	Pending     bool   // an open transaction has another offset; ignored in a commit
}

func groupOffsetFrom(raw *C.oncelog_group_offset) GroupOffset {
	offset := GroupOffset{
		TopicPartition: TopicPartition{C.GoString(raw.name.topic), int32(raw.name.partition)},
		Offset:         int64(raw.offset),
		LeaderEpoch:    -1,
		Metadata:       string(copyBytes(raw.metadata)),
		Pending:        raw.flags&C.ONCELOG_OFFSET_PENDING != 0,
	}
	if raw.flags&C.ONCELOG_OFFSET_HAS_LEADER_EPOCH != 0 {
		offset.LeaderEpoch = int32(raw.leader_epoch)
	}
	return offset
}

func (a *arena) offsets(offsets []GroupOffset) []C.oncelog_group_offset {
	raw := make([]C.oncelog_group_offset, len(offsets))
	for i, offset := range offsets {
		raw[i] = C.oncelog_group_offset{
			struct_size: C.sizeof_oncelog_group_offset,
			name:        a.name(offset.TopicPartition),
			offset:      C.int64_t(offset.Offset),
			metadata:    a.bytes([]byte(offset.Metadata)),
		}
		if offset.LeaderEpoch >= 0 {
			raw[i].flags, raw[i].leader_epoch = C.ONCELOG_OFFSET_HAS_LEADER_EPOCH, C.int32_t(offset.LeaderEpoch)
		}
	}
	return raw
}

// Commit handles OffsetCommit: it stores the offsets atomically and durably. Checking the group's
// members, and that the partitions exist, is left to the caller.
func (o *OffsetStore) Commit(ctx context.Context, group string, offsets []GroupOffset) error {
	offsets = slices.Clone(offsets)
	return do(ctx, o.handle, requests, func(store *C.oncelog_offsets) error {
		var a arena
		defer a.free()
		name, raw := a.text(group), a.offsets(offsets)
		if a.err != nil {
			return a.err
		}
		return <-startAsync(func(pending C.uintptr_t) error {
			return o.handle.family.start(func() *C.oncelog_error {
				return C.commit_offsets(store, name, first(raw), C.size_t(len(raw)), nil, 0, pending)
			})
		})
	})
}

// Offsets handles OffsetFetch: it returns the group's offsets, sorted by partition. If the request has
// require_stable, respond to a pending one with UNSTABLE_OFFSET_COMMIT (88).
func (o *OffsetStore) Offsets(ctx context.Context, group string) ([]GroupOffset, error) {
	return get(ctx, o.handle, readers, func(store *C.oncelog_offsets) (found []GroupOffset, err error) {
		var a arena
		defer a.free()
		name, visited := a.text(group), cgo.NewHandle(&found)
		defer visited.Delete()
		if a.err == nil {
			a.err = check(C.list_offsets(store, name, C.uintptr_t(visited)))
		}
		return found, a.err
	})
}

// CommitOffsets handles TxnOffsetCommit. It is like [OffsetStore.Commit], but the offsets take effect
// when the producer's transaction commits.
func (c *Coordinator) CommitOffsets(ctx context.Context, producer TransactionalProducer, store *OffsetStore,
	group string, offsets []GroupOffset) error {
	offsets = slices.Clone(offsets)
	return do(ctx, c.handle, requests, func(coordinator *C.oncelog_coordinator) error {
		var a arena
		defer a.free()
		id, identity := a.producer(producer)
		name, raw := a.text(group), a.offsets(offsets)
		log := a.name(TopicPartition{Topic: "__consumer_offsets"})
		if a.err != nil {
			return a.err
		}
		return store.useOptional(func(store *C.oncelog_offsets) error {
			var partition C.int32_t
			if err := check(C.oncelog_offsets_partition_of(store, name, &partition)); err != nil {
				return err
			}
			log.partition = C.int64_t(partition)
			// This blocks, but waits for no flush.
			guard, err := run(context.Background(), needs{threads: c.handle.family.readers}, func() (guard C.int64_t, err error) {
				err = check(C.oncelog_offsets_start_verification(store, name, identity, &guard))
				return guard, err
			})
			if err == nil {
				err = <-startAsync(func(pending C.uintptr_t) error {
					return c.handle.family.start(func() *C.oncelog_error {
						return C.verify_or_add(coordinator, id, identity, &log, pending)
					})
				})
			}
			if err != nil {
				return err
			}
			return <-startAsync(func(pending C.uintptr_t) error {
				return c.handle.family.start(func() *C.oncelog_error {
					return C.commit_offsets(store, name, first(raw), C.size_t(len(raw)), identity, guard, pending)
				})
			})
		})
	})
}
