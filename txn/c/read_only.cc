// C functions that read a store without locking it.
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/offline_io.h"
#include "txn/c/records.h"

struct oncelog_read_only_store {
  std::shared_ptr<oncelog::c::OwningProcess> owner;
  std::shared_ptr<oncelog::ReadOnlyStore> store;
};

struct oncelog_read_only_log {
  std::shared_ptr<oncelog::c::OwningProcess> owner;
  std::unique_ptr<oncelog::ReadOnlyLog> log;
};

namespace oncelog::c {
extern "C" {

oncelog_error* oncelog_read_only_store_open(const oncelog_config* config,
                                            oncelog_read_only_store** store) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(store);
    ONCELOG_REQUIRE(config);
    ONCELOG_TRY_ASSIGN(ReadOnlyOptions options, read_only_options(config));
    ONCELOG_TRY_ASSIGN(options.io, make_offline_io());
    ONCELOG_TRY_ASSIGN(auto opened, ReadOnlyStore::open(options));
    auto owner = std::make_shared<OwningProcess>();
    *store = new oncelog_read_only_store{std::move(owner), std::move(opened)};
    return {};
  });
}

oncelog_error* oncelog_read_only_store_list_logs(oncelog_read_only_store* store,
                                                 oncelog_log_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(store);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const auto names, store->store->logs());
    for (const TopicPartition& name : names)
      visit(context, name.topic.c_str(), name.partition);
    return {};
  });
}

oncelog_error* oncelog_read_only_store_open_log(oncelog_read_only_store* store, const char* topic,
                                                int32_t partition, oncelog_read_only_log** log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(log);
    ONCELOG_REQUIRE(store);
    ONCELOG_TRY_ASSIGN(const TopicPartition name, import_name(topic, partition));
    ONCELOG_TRY_ASSIGN(auto opened, store->store->open_log(name));
    *log = new oncelog_read_only_log{store->owner, std::move(opened)};
    return {};
  });
}

void oncelog_read_only_store_free(oncelog_read_only_store* store) {
  free_handle(store);
}

oncelog_error* oncelog_read_only_log_name(oncelog_read_only_log* log, oncelog_partition* name) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(name);
    *name = export_name(log->log->name());
    return {};
  });
}

oncelog_error* oncelog_read_only_log_watermarks(oncelog_read_only_log* log,
                                                oncelog_watermarks* watermarks) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(watermarks);
    ONCELOG_TRY(check_struct("watermarks", watermarks));
    const PartitionOffsets& offsets = log->log->offsets();
    export_struct({.struct_size = sizeof(oncelog_watermarks),
                   .log_start = offsets.log_start,
                   .last_stable = offsets.last_stable,
                   .high_watermark = offsets.high_watermark,
                   .durable_end = kNoOffset,
                   .log_end = offsets.log_end,
                   .acknowledged_end = offsets.log_end,
                   .unsynced_end = offsets.log_end,
                   .local_start = offsets.local_start,
                   .remote_end = kNoOffset},
                  watermarks);
    return {};
  });
}

oncelog_error* oncelog_read_only_log_refresh(oncelog_read_only_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->refresh();
  });
}

oncelog_error* oncelog_read_only_log_read(oncelog_read_only_log* log, int64_t offset,
                                          int32_t isolation, oncelog_record_visitor visit,
                                          void* context, int64_t* next_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY(check_range("offset", offset, kNoOffset));
    ONCELOG_TRY_ASSIGN(RecordReadOptions options, import_read_options(nullptr, isolation));
    if (offset != kNoOffset) options.from = offset;
    return export_value(log->log->read(options, import_visitor(visit, context)), next_offset);
  });
}

oncelog_error* oncelog_read_only_log_read_with(oncelog_read_only_log* log,
                                               const oncelog_read_options* options,
                                               int32_t isolation, oncelog_record_visitor visit,
                                               void* context, int64_t* next_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const RecordReadOptions checked, import_read_options(options, isolation));
    return export_value(log->log->read(checked, import_visitor(visit, context)), next_offset);
  });
}

oncelog_error* oncelog_read_only_log_offset_for_timestamp(oncelog_read_only_log* log,
                                                          int64_t timestamp_ms, int64_t* offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(offset);
    ONCELOG_TRY(check_range("timestamp_ms", timestamp_ms, 0));
    ONCELOG_TRY_ASSIGN(const std::optional<Offset> found, log->log->offset_for_time(timestamp_ms));
    return export_value(found.value_or(kNoOffset), offset);
  });
}

oncelog_error* oncelog_read_only_log_state(oncelog_read_only_log* log, oncelog_state** state,
                                           oncelog_state_summary* summary) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(state);
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(summary);
    ONCELOG_TRY(check_struct("summary", summary));
    return export_state(log->log->state(), state, summary);
  });
}

oncelog_error* oncelog_read_only_log_list_settings(oncelog_read_only_log* log,
                                                   oncelog_setting_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(visit);
    return visit_settings(log->log->options(), visit, context);
  });
}

oncelog_error* oncelog_read_only_log_user_data(oncelog_read_only_log* log, oncelog_buffer** data) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(data);
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY_ASSIGN(const LogOptions options, log->log->options());
    *data = export_text(options.user_data);
    return {};
  });
}

void oncelog_read_only_log_free(oncelog_read_only_log* log) {
  free_handle(log);
}

}  // extern "C"
}  // namespace oncelog::c
