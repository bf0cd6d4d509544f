// C functions of tiered storage.
#include "oncelog/remote.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/shard/shard.h"

namespace oncelog::c {
namespace {

Result<RemoteLogId> import_remote_id(const char* topic, std::int32_t partition,
                                     const char* topic_id) {
  ONCELOG_TRY_ASSIGN(TopicPartition name, import_name(topic, partition));
  ONCELOG_REQUIRE(topic_id);
  return RemoteLogId{std::move(name), topic_id};
}

void visit_remote_log(const RemoteLog& log, oncelog_remote_log_visitor visit, void* context) {
  const LentError error = lend_error(log.manifest.status());
  oncelog_config settings;
  oncelog_remote_log exported{.struct_size = sizeof(oncelog_remote_log),
                              .name = export_name(log.id.name),
                              .topic_id = log.id.topic_id.c_str(),
                              .error = error.get(),
                              .settings = nullptr,
                              .writer_epoch = -1,
                              .log_start = -1,
                              .log_end = -1,
                              .segments = -1,
                              .bytes = -1};
  if (log.manifest.ok()) {
    const RemoteManifest& manifest = *log.manifest;
    settings.values = manifest.settings;
    exported.settings = &settings;
    exported.writer_epoch = manifest.writer_epoch;
    exported.log_start = manifest.start;
    exported.log_end = manifest.end;
    exported.segments = std::ssize(manifest.segments);
    exported.bytes = 0;
    for (const RemoteSegment& segment : manifest.segments)
      exported.bytes += segment.bytes;
  }
  visit(context, &exported);
}

}  // namespace

extern "C" {

oncelog_error* oncelog_log_sync_remote(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->sync_remote();
  });
}

oncelog_error* oncelog_log_sync_remote_async(oncelog_log* log, oncelog_status_callback done,
                                             void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->sync_remote(std::move(callback)); });
  });
}

oncelog_error* oncelog_log_pause_uploads(oncelog_log* log, int32_t is_paused) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    log->log->pause_uploads(is_paused != 0);
    return {};
  });
}

oncelog_error* oncelog_log_load_remote(oncelog_log* log, int64_t offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    return log->log->load_remote(offset);
  });
}

oncelog_error* oncelog_log_load_remote_async(oncelog_log* log, int64_t offset,
                                             oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->load_remote(offset, std::move(callback)); });
  });
}

oncelog_error* oncelog_log_restart_from_remote(oncelog_log* log, int32_t epoch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("epoch", epoch, kNoLeaderEpoch));
    return log->log->restart_from_remote(epoch);
  });
}

oncelog_error* oncelog_log_restart_from_remote_async(oncelog_log* log, int32_t epoch,
                                                     oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("epoch", epoch, kNoLeaderEpoch));
    return start_async(*log, done, context, [&](auto callback) {
      log->log->restart_from_remote(epoch, std::move(callback));
    });
  });
}

oncelog_error* oncelog_log_remote_state(oncelog_log* log, int32_t* needs_restart,
                                        oncelog_error** last_sync) {
  return guarded([&]() -> Status {
    if (last_sync != nullptr) *last_sync = nullptr;
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(needs_restart);
    const RemoteState state = log->log->remote_state();
    *needs_restart = state.needs_restart ? 1 : 0;
    if (last_sync != nullptr) *last_sync = lend_error(state.last_sync).release();
    return {};
  });
}

oncelog_error* oncelog_log_set_tiering_consent(oncelog_log* log, int64_t log_start,
                                               int64_t switch_serial, int64_t awaited_serial) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("log_start", log_start, kNoOffset));
    ONCELOG_TRY(check_range("switch_serial", switch_serial, 0));
    ONCELOG_TRY(check_range("awaited_serial", awaited_serial, 0));
    log->log->set_tiering_consent({log_start, switch_serial, awaited_serial});
    return {};
  });
}

oncelog_error* oncelog_log_tiering_switch(oncelog_log* log, int32_t* is_tiered,
                                          int64_t* switch_serial) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(is_tiered);
    ONCELOG_REQUIRE(switch_serial);
    const RemoteState state = log->log->remote_state();
    *is_tiered = state.manifest != nullptr ? 1 : 0;
    *switch_serial = state.switch_serial;
    return {};
  });
}

oncelog_error* oncelog_store_list_remote(oncelog_store* store, oncelog_remote_log_visitor visit,
                                         void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    if (Shard::in_callback())
      return invalid("oncelog_store_list_remote", "was called in a callback");
    if (!store->owner->bucket) return invalid("remote.storage.url", "is not set");
    ONCELOG_TRY_ASSIGN(const std::vector<RemoteLog> logs, list_remote_logs(*store->owner->bucket));
    for (const RemoteLog& log : logs)
      visit_remote_log(log, visit, context);
    return {};
  });
}

oncelog_error* oncelog_store_delete_remote(oncelog_store* store, const char* topic,
                                           int32_t partition, const char* topic_id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const RemoteLogId id, import_remote_id(topic, partition, topic_id));
    return store->owner->store->delete_remote(id);
  });
}

oncelog_error* oncelog_store_delete_remote_async(oncelog_store* store, const char* topic,
                                                 int32_t partition, const char* topic_id,
                                                 oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const RemoteLogId id, import_remote_id(topic, partition, topic_id));
    return start_async(*store, done, context, [&](auto callback) {
      store->owner->store->delete_remote(id, std::move(callback));
    });
  });
}

}  // extern "C"
}  // namespace oncelog::c
