// C functions for the committed offsets of consumer groups.
#include "txn/c/offsets.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/identity.h"

namespace oncelog::c {
namespace {

Result<GroupOffset> import_group_offset(const oncelog_group_offset& given) {
  ONCELOG_TRY(check_flags(given.flags, ONCELOG_OFFSET_HAS_LEADER_EPOCH | ONCELOG_OFFSET_PENDING));
  ONCELOG_TRY(check_range("leader_epoch", given.leader_epoch, 0));
  ONCELOG_TRY(check_range("commit_ms", given.commit_ms, 0));
  ONCELOG_TRY(check_range("expire_ms", given.expire_ms, 0));
  GroupOffset position;
  position.offset = given.offset;
  ONCELOG_TRY_ASSIGN(position.partition, import_name(given.name.topic, given.name.partition));
  ONCELOG_TRY_ASSIGN(position.metadata, import_string("metadata", given.metadata));
  if ((given.flags & ONCELOG_OFFSET_HAS_LEADER_EPOCH) != 0) {
    position.leader_epoch = given.leader_epoch;
  } else if (given.leader_epoch != 0) {
    return invalid("leader_epoch", "is set without ONCELOG_OFFSET_HAS_LEADER_EPOCH");
  }
  if (given.commit_ms != 0) position.commit_ms = given.commit_ms;
  if (given.expire_ms != 0) position.expire_ms = given.expire_ms;
  return position;
}

/// The result is valid as an input too.
oncelog_group_offset export_group_offset(const GroupOffset& position) {
  std::uint32_t flags = 0;
  if (position.leader_epoch >= 0) flags |= ONCELOG_OFFSET_HAS_LEADER_EPOCH;
  if (position.pending) flags |= ONCELOG_OFFSET_PENDING;
  return {.struct_size = sizeof(oncelog_group_offset),
          .name = export_name(position.partition),
          .offset = position.offset,
          .flags = flags,
          .leader_epoch = std::max(position.leader_epoch, 0),
          .metadata = {position.metadata.data(), position.metadata.size()},
          .commit_ms = std::max<TimestampMs>(position.commit_ms, 0),
          .expire_ms = std::max<TimestampMs>(position.expire_ms, 0)};
}

struct CommitRequest {
  std::string group;
  std::vector<GroupOffset> offsets;
  OffsetCommit how;
};

Result<CommitRequest> import_commit(const oncelog_offset_commit* commit) {
  ONCELOG_REQUIRE(commit);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("commit", commit));
  if (given.group == nullptr) return invalid("group", "is null");
  ONCELOG_TRY(check_range("flags", given.flags, 0, ONCELOG_COMMIT_ALLOW_NEGATIVE));
  ONCELOG_TRY(check_range("guard", given.guard, 0));
  CommitRequest request;
  request.group = given.group;
  ONCELOG_TRY_ASSIGN(request.offsets, import_group_offsets(given.offsets, given.offset_count));
  request.how.guard = given.guard;
  request.how.allow_negative = given.flags == ONCELOG_COMMIT_ALLOW_NEGATIVE;
  if (given.identity != nullptr) {
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(given.identity));
    request.how.producer = producer.identity;
  }
  return request;
}

std::function<bool(const std::string&, const std::string&)> import_in_use(
    oncelog_in_use_predicate in_use, void* context) {
  if (in_use == nullptr) return {};
  return [in_use, context](const std::string& group, const std::string& topic) {
    return in_use(context, group.c_str(), topic.c_str()) != 0;
  };
}

}  // namespace

Result<std::vector<GroupOffset>> import_group_offsets(const oncelog_group_offset* offsets,
                                                      std::size_t count) {
  ONCELOG_TRY_ASSIGN(const auto given, import_array("offsets", offsets, count));
  std::vector<GroupOffset> positions;
  for (const oncelog_group_offset& each : given) {
    ONCELOG_TRY_ASSIGN(GroupOffset position, import_group_offset(each));
    positions.push_back(std::move(position));
  }
  return positions;
}

Result<std::shared_ptr<OffsetStore>> offset_store_of(const SharedStore& owner,
                                                     const oncelog_offsets* offsets) {
  if (offsets == nullptr) return std::shared_ptr<OffsetStore>();
  if (offsets->owner.get() == &owner) return offsets->offsets;
  return invalid("offsets", "belongs to another store");
}

extern "C" {

oncelog_error* oncelog_offsets_open(oncelog_store* store, const oncelog_config* config,
                                    oncelog_offsets** offsets) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(offsets);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const OffsetStoreOptions options, offset_store_options(config));
    ONCELOG_TRY_ASSIGN(auto opened, OffsetStore::open(store->owner->store, options));
    *offsets = new oncelog_offsets{store->owner, std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_offsets_commit(oncelog_offsets* offsets, const char* group,
                                      const char* topic, int32_t partition, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    GroupOffset position;
    position.offset = offset;
    ONCELOG_TRY_ASSIGN(position.partition, import_name(topic, partition));
    return offsets->offsets->commit(group, {position});
  });
}

oncelog_error* oncelog_offsets_get(oncelog_offsets* offsets, const char* group, const char* topic,
                                   int32_t partition, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(offset);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(const auto positions, offsets->offsets->offsets(group));
    for (const GroupOffset& position : positions) {
      if (position.partition != name) continue;
      if (!position.pending) return export_value(position.offset, offset);
      return make_error(ErrorCode::kUnstableOffsetCommit,
                        "an open transaction has an offset for " + to_string(name));
    }
    return export_value(kNoOffset, offset);
  });
}

oncelog_error* oncelog_offsets_commit_many(oncelog_offsets* offsets,
                                           const oncelog_offset_commit* commit) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const CommitRequest request, import_commit(commit));
    return offsets->offsets->commit(request.group, request.offsets, request.how);
  });
}

oncelog_error* oncelog_offsets_commit_many_async(oncelog_offsets* offsets,
                                                 const oncelog_offset_commit* commit,
                                                 oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_TRY_ASSIGN(const CommitRequest request, import_commit(commit));
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->commit(request.group, request.offsets, request.how, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_start_verification(oncelog_offsets* offsets, const char* group,
                                                  const oncelog_identity* identity,
                                                  int64_t* guard) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(guard);
    ONCELOG_TRY_ASSIGN(const auto producer, import_identity(identity));
    return export_value(offsets->offsets->start_verification(group, producer.identity,
                                                             producer.transaction_version),
                        guard);
  });
}

oncelog_error* oncelog_offsets_list(oncelog_offsets* offsets, const char* group, uint32_t flags,
                                    oncelog_group_offset_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY(check_flags(flags, ONCELOG_LIST_STABLE));
    OffsetStore& store = *offsets->offsets;
    ONCELOG_TRY_ASSIGN(const auto positions,
                       flags != 0 ? store.stable_offsets(group) : store.offsets(group));
    for (const GroupOffset& position : positions) {
      const oncelog_group_offset exported = export_group_offset(position);
      visit(context, &exported);
    }
    return {};
  });
}

oncelog_error* oncelog_offsets_list_groups(oncelog_offsets* offsets, oncelog_text_visitor visit,
                                           void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto groups, offsets->offsets->groups());
    for (const std::string& group : groups)
      visit(context, group.c_str());
    return {};
  });
}

oncelog_error* oncelog_offsets_partition_of(oncelog_offsets* offsets, const char* group,
                                            int32_t* partition) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_REQUIRE(partition);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, offsets->offsets->log_of(group));
    *partition = name.partition;
    return {};
  });
}

oncelog_error* oncelog_offsets_remove(oncelog_offsets* offsets, const char* group,
                                      const oncelog_partition* names, size_t count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return offsets->offsets->remove(group, partitions);
  });
}

oncelog_error* oncelog_offsets_remove_topic(oncelog_offsets* offsets, const char* topic,
                                            int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(topic);
    return export_count(offsets->offsets->remove_topic(topic), count);
  });
}

oncelog_error* oncelog_offsets_expire(oncelog_offsets* offsets, oncelog_in_use_predicate in_use,
                                      void* context, int64_t* count) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    if (in_use == nullptr) return export_count(offsets->offsets->expire(), count);
    return export_count(offsets->offsets->expire(import_in_use(in_use, context)), count);
  });
}

oncelog_error* oncelog_offsets_remove_async(oncelog_offsets* offsets, const char* group,
                                            const oncelog_partition* names, size_t count,
                                            oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(group);
    ONCELOG_TRY_ASSIGN(const auto partitions, import_names(names, count));
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->remove(group, partitions, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_remove_topic_async(oncelog_offsets* offsets, const char* topic,
                                                  oncelog_value_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    ONCELOG_REQUIRE(topic);
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->remove_topic(topic, std::move(callback));
    });
  });
}

oncelog_error* oncelog_offsets_expire_async(oncelog_offsets* offsets,
                                            oncelog_in_use_predicate in_use, void* in_use_context,
                                            oncelog_value_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(offsets);
    return start_async(*offsets, done, context, [&](auto callback) {
      offsets->offsets->expire(import_in_use(in_use, in_use_context), std::move(callback));
    });
  });
}

void oncelog_offsets_free(oncelog_offsets* offsets) {
  free_handle(offsets);
}

}  // extern "C"
}  // namespace oncelog::c
