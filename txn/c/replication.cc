// C functions that replicate a log and identify a store in a cluster.
#include <string>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"

namespace oncelog::c {
namespace {

std::vector<const char*> export_ids(const std::vector<std::string>& ids) {
  std::vector<const char*> pointers;
  pointers.reserve(ids.size());
  for (const std::string& id : ids)
    pointers.push_back(id.c_str());
  return pointers;
}

}  // namespace

extern "C" {

oncelog_error* oncelog_log_assign_leader_epoch(oncelog_log* log, int32_t epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->assign_leader_epoch(epoch);
  });
}

oncelog_error* oncelog_log_assign_leader_epoch_async(oncelog_log* log, int32_t epoch,
                                                     oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context, [&](auto callback) {
      log->log->assign_leader_epoch(epoch, std::move(callback));
    });
  });
}

oncelog_error* oncelog_log_integrity(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->integrity();
  });
}

oncelog_error* oncelog_log_resign_leadership(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    const oncelog_log held = *log;  // a poll's callback may free the handle
    return held.log->resign_leadership();
  });
}

oncelog_error* oncelog_log_resign_leadership_async(oncelog_log* log, oncelog_status_callback done,
                                                   void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->resign_leadership(std::move(callback)); });
  });
}

oncelog_error* oncelog_log_leader_epoch(oncelog_log* log, int32_t* epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(epoch);
    *epoch = log->log->leader_epoch();
    return {};
  });
}

oncelog_error* oncelog_log_leader_epoch_start(oncelog_log* log, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(offset);
    *offset = log->log->leader_epoch_start();
    return {};
  });
}

oncelog_error* oncelog_log_end_offset_for_epoch(oncelog_log* log, int32_t epoch,
                                                int32_t* found_epoch, int64_t* end_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(found_epoch);
    ONCELOG_REQUIRE(end_offset);
    ONCELOG_TRY_ASSIGN(const LeaderEpochEnd end, log->log->end_offset_for_epoch(epoch));
    *found_epoch = end.epoch;
    *end_offset = end.end_offset;
    return {};
  });
}

oncelog_error* oncelog_log_set_high_watermark(oncelog_log* log, int64_t offset, int64_t* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    return export_value(log->log->set_high_watermark(offset), result);
  });
}

oncelog_error* oncelog_log_set_high_watermark_async(oncelog_log* log, int64_t offset,
                                                    oncelog_value_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    return start_async(*log, done, context, [&](auto callback) {
      log->log->set_high_watermark(offset, std::move(callback));
    });
  });
}

// NOLINTNEXTLINE(readability-function-size): as oncelog_log_timed_wait_async.
oncelog_error* oncelog_log_wait_replicated_async(oncelog_log* log, int64_t offset, int32_t epoch,
                                                 int64_t timeout_ms, oncelog_value_callback done,
                                                 void* context, uint64_t* id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    ONCELOG_TRY(check_range("epoch", epoch, 0));
    ONCELOG_TRY(check_range("timeout_ms", timeout_ms, -1));
    return start_async(*log, done, context, [&](auto callback) {
      const WaitId started =
          log->log->when_replicated(offset, epoch, timeout_ms, std::move(callback));
      if (id != nullptr) *id = started;
    });
  });
}

oncelog_error* oncelog_log_truncate(oncelog_log* log, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->truncate(offset);
  });
}

oncelog_error* oncelog_log_truncate_async(oncelog_log* log, int64_t offset,
                                          oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->truncate(offset, std::move(callback)); });
  });
}

oncelog_error* oncelog_log_truncate_fully(oncelog_log* log, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->truncate_fully(offset);
  });
}

oncelog_error* oncelog_log_truncate_fully_async(oncelog_log* log, int64_t offset,
                                                oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context, [&](auto callback) {
      log->log->truncate_fully(offset, std::move(callback));
    });
  });
}

oncelog_error* oncelog_store_identity(oncelog_store* store, oncelog_store_ids_visitor visit,
                                      void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    const StoreIdentity identity = store->owner->store->identity();
    const std::vector<const char*> usable = export_ids(identity.directory_ids);
    const std::vector<const char*> failed = export_ids(identity.failed_directory_ids);
    const oncelog_store_ids ids{.struct_size = sizeof(oncelog_store_ids),
                                .cluster_id = identity.cluster_id.c_str(),
                                .node_id = identity.node_id,
                                .previous_broker_epoch = identity.previous_broker_epoch,
                                .directory_ids = usable.data(),
                                .directory_count = usable.size(),
                                .failed_directory_ids = failed.data(),
                                .failed_directory_count = failed.size()};
    visit(context, &ids);
    return {};
  });
}

oncelog_error* oncelog_store_directory_id(oncelog_store* store, const char* topic,
                                          int32_t partition, oncelog_buffer** id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(id);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    *id = export_text(store->owner->store->directory_id(name));
    return {};
  });
}

}  // extern "C"
}  // namespace oncelog::c
