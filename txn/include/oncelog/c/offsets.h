// C API: offsets and metadata of consumer groups. Calls block, except the `_async` ones.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/coordinator.h"

#ifdef __cplusplus
extern "C" {
#endif

/// The committed offsets of consumer groups. Thread-safe.
typedef struct oncelog_offsets oncelog_offsets;

/// Flags of a group's offset.
enum {
  ONCELOG_OFFSET_HAS_LEADER_EPOCH = 1,  ///< use `leader_epoch`, which must otherwise be 0
  ONCELOG_OFFSET_PENDING = 2,           ///< an open transaction has an offset; ignored in a commit
};

/// A group's position in one partition; see oncelog::GroupOffset.
typedef struct oncelog_group_offset {
  size_t struct_size;
  oncelog_partition name;
  int64_t offset;  ///< the next offset to read; -1: none is committed
  uint32_t flags;
  int32_t leader_epoch;  ///< of the last record that was read
  oncelog_bytes metadata;
  int64_t commit_ms;  ///< default: the current time
  int64_t expire_ms;  ///< default: offsets.retention.minutes after the commit
} oncelog_group_offset;

/// Receives a group's offset.
typedef void (*oncelog_group_offset_visitor)(void* context, const oncelog_group_offset* offset);

/// Flags of an offset commit.
enum {
  ONCELOG_COMMIT_ALLOW_NEGATIVE = 1,  ///< accept negative offsets, as Kafka does
};

/// Offsets of a group that are committed atomically; see oncelog::OffsetCommit.
typedef struct oncelog_offset_commit {
  size_t struct_size;
  const char* group;
  const oncelog_group_offset* offsets;
  size_t offset_count;
  /// Optional. The offsets take effect when this producer's transaction commits.
  const oncelog_identity* identity;
  int64_t guard;  ///< from `oncelog_offsets_start_verification`
  int64_t flags;
} oncelog_offset_commit;

/// Flags for listing offsets.
enum {
  ONCELOG_LIST_STABLE = 1,  ///< fail with ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT if one is pending
};

/// `config` is optional. See oncelog::OffsetStore::open.
oncelog_error* oncelog_offsets_open(oncelog_store* store, const oncelog_config* config,
                                    oncelog_offsets** offsets);
/// Durably commits a group's next offset to read. See oncelog::OffsetStore::commit.
oncelog_error* oncelog_offsets_commit(oncelog_offsets* offsets, const char* group,
                                      const char* topic, int32_t partition, int64_t offset);
/// Commits several offsets, optionally in a transaction. See oncelog::OffsetStore::commit.
oncelog_error* oncelog_offsets_commit_many(oncelog_offsets* offsets,
                                           const oncelog_offset_commit* commit);
/// The asynchronous form.
oncelog_error* oncelog_offsets_commit_many_async(oncelog_offsets* offsets,
                                                 const oncelog_offset_commit* commit,
                                                 oncelog_status_callback done, void* context);
/// Returns the guard for a transactional commit. Call it before `oncelog_coordinator_add_offsets`.
/// See oncelog::OffsetStore::start_verification.
oncelog_error* oncelog_offsets_start_verification(oncelog_offsets* offsets, const char* group,
                                                  const oncelog_identity* identity, int64_t* guard);
/// Returns the committed offset, or -1. Fails with ONCELOG_ERR_UNSTABLE_OFFSET_COMMIT while an open
/// transaction has an offset for the partition. See oncelog::OffsetStore::offsets.
oncelog_error* oncelog_offsets_get(oncelog_offsets* offsets, const char* group, const char* topic,
                                   int32_t partition, int64_t* offset);
/// Visits a group's offsets, sorted by partition. See oncelog::OffsetStore::offsets and
/// oncelog::OffsetStore::stable_offsets.
oncelog_error* oncelog_offsets_list(oncelog_offsets* offsets, const char* group, uint32_t flags,
                                    oncelog_group_offset_visitor visit, void* context);
/// Visits the ids of the groups that have offsets, sorted. See oncelog::OffsetStore::groups.
oncelog_error* oncelog_offsets_list_groups(oncelog_offsets* offsets, oncelog_text_visitor visit,
                                           void* context);
/// Returns the partition of __consumer_offsets that holds a group. See
/// oncelog::OffsetStore::log_of.
oncelog_error* oncelog_offsets_partition_of(oncelog_offsets* offsets, const char* group,
                                            int32_t* partition);
/// Durably deletes a group's offsets for the named partitions, or all if `count` is 0. See
/// oncelog::OffsetStore::remove.
oncelog_error* oncelog_offsets_remove(oncelog_offsets* offsets, const char* group,
                                      const oncelog_partition* names, size_t count);
/// Durably deletes the offsets of all groups for a topic. The optional `count` receives their
/// number. See oncelog::OffsetStore::remove_topic.
oncelog_error* oncelog_offsets_remove_topic(oncelog_offsets* offsets, const char* topic,
                                            int64_t* count);

/// Returns 1 to keep a group's offsets for a topic. It must not use the offset store.
typedef int32_t (*oncelog_in_use_predicate)(void* context, const char* group, const char* topic);

/// Deletes expired offsets. `in_use` and `count` are optional. See oncelog::OffsetStore::expire and
/// oncelog::OffsetStore::expire_by_topic.
oncelog_error* oncelog_offsets_expire(oncelog_offsets* offsets, oncelog_in_use_predicate in_use,
                                      void* context, int64_t* count);

/// A member of a group; see oncelog::GroupMember. Only `id` is required.
typedef struct oncelog_group_member {
  const char* id;
  const char* instance_id;  ///< group.instance.id of a static member, else NULL
  const char* client_id;
  const char* client_host;
  int32_t rebalance_timeout_ms;
  int32_t session_timeout_ms;
  oncelog_bytes subscription;
  oncelog_bytes assignment;
} oncelog_group_member;

/// The state that a group coordinator persists; see oncelog::GroupMetadata. Only `id` is required.
typedef struct oncelog_group {
  size_t struct_size;
  const char* id;
  const char* protocol_type;
  const char* protocol;  ///< NULL: none is selected
  const char* leader;    ///< NULL: none
  int64_t generation;
  int64_t state_ms;  ///< time of the last state change; 0: unknown
  const oncelog_group_member* members;
  size_t member_count;
} oncelog_group;

/// Receives a group.
typedef void (*oncelog_group_visitor)(void* context, const oncelog_group* group);

/// Durably stores a group's members and generation. See oncelog::OffsetStore::store_group.
oncelog_error* oncelog_offsets_store_group(oncelog_offsets* offsets, const oncelog_group* group);
/// The asynchronous form.
oncelog_error* oncelog_offsets_store_group_async(oncelog_offsets* offsets,
                                                 const oncelog_group* group,
                                                 oncelog_status_callback done, void* context);
/// Deletes a stored group and keeps its offsets. See oncelog::OffsetStore::forget_group.
oncelog_error* oncelog_offsets_forget_group(oncelog_offsets* offsets, const char* group);
/// The asynchronous form.
oncelog_error* oncelog_offsets_forget_group_async(oncelog_offsets* offsets, const char* group,
                                                  oncelog_status_callback done, void* context);
/// Visits the stored groups, sorted by id. See oncelog::OffsetStore::stored_groups.
oncelog_error* oncelog_offsets_list_stored_groups(oncelog_offsets* offsets,
                                                  oncelog_group_visitor visit, void* context);
void oncelog_offsets_free(oncelog_offsets* offsets);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
