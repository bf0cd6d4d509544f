// C functions that append to and configure a log.
#include <memory>
#include <utility>
#include <vector>

#include "txn/c/append_options.h"
#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/config.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/log/log_errors.h"
#include "txn/log/options_editor.h"

namespace oncelog::c {
namespace {

SettingsChange options_change(const oncelog_config& config) {
  return {[config](const LogOptions& current) { return log_options(&config, current); },
          config.values};
}

Result<ProduceOptions> import_produce_options(const oncelog_produce_options* options) {
  ONCELOG_REQUIRE(options);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  constexpr std::uint32_t kOfAppends =
      ONCELOG_APPEND_DURABLE | ONCELOG_APPEND_VALIDATE_IN_BACKGROUND;
  ONCELOG_TRY(check_flags(given.flags, kOfAppends));
  ONCELOG_TRY(check_range("api_version", given.api_version, 0, INT16_MAX));
  ProduceOptions result{.api_version = static_cast<std::int16_t>(given.api_version)};
  if (given.transactional_id != nullptr) result.transactional_id = given.transactional_id;
  if ((given.flags & ONCELOG_APPEND_DURABLE) != 0) result.durability = Durability::kDurable;
  result.validate_in_background = (given.flags & ONCELOG_APPEND_VALIDATE_IN_BACKGROUND) != 0;
  return result;
}

Result<ProduceOptions> import_produce(const oncelog_coordinator* coordinator,
                                      const oncelog_log* log,
                                      const oncelog_produce_options* options) {
  ONCELOG_REQUIRE(coordinator);
  ONCELOG_TRY(check_log_of(*coordinator->owner, log));
  return import_produce_options(options);
}

struct ImportedBatches {
  std::vector<PartitionBatch> batches;
  std::shared_ptr<CompletionQueue> queue;  // of the first log that has one
};

/// Consumes the buffers before it checks anything but the array.
Result<ImportedBatches> import_batches(const oncelog_coordinator* coordinator,
                                       const oncelog_partition_batch* batches, std::size_t count) {
  ONCELOG_TRY_ASSIGN(const auto given, import_array("batches", batches, count));
  std::vector<std::unique_ptr<oncelog_buffer>> consumed;
  consumed.reserve(given.size());
  for (const oncelog_partition_batch& batch : given)
    consumed.emplace_back(batch.buffer);
  ONCELOG_REQUIRE(coordinator);
  ImportedBatches imported;
  for (const oncelog_partition_batch& batch : given) {
    ONCELOG_REQUIRE(batch.buffer);
    imported.batches.push_back({.batch = std::move(batch.buffer->bytes)});
    if (batch.log == nullptr) continue;
    ONCELOG_REQUIRE(batch.log);
    imported.batches.back().log = batch.log->log;
    if (imported.queue == nullptr) imported.queue = batch.log->queue;
  }
  return imported;
}

void visit_produced(const ProduceResults& results, oncelog_produce_visitor visit, void* context) {
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) {
      const oncelog_append_result result = export_append(*results[i]);
      visit(context, i, nullptr, &result);
    } else {
      visit(context, i, lend_error(results[i].status()).get(), nullptr);
    }
  }
}

}  // namespace

extern "C" {

oncelog_error* oncelog_log_append(oncelog_log* log, oncelog_buffer* buffer,
                                  const oncelog_append_options* options,
                                  oncelog_append_result* result) {
  return guarded([&]() -> Status {
    const std::unique_ptr<oncelog_buffer> consumed(buffer);
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(buffer);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const AppendOptions checked,
                       import_append_options(options, buffer->transaction_version));
    ONCELOG_TRY_ASSIGN(const auto appended, log->log->append(std::move(buffer->bytes), checked));
    export_struct(export_append(appended), result);
    return {};
  });
}

oncelog_error* oncelog_log_append_async(oncelog_log* log, oncelog_buffer* buffer,
                                        const oncelog_append_options* options,
                                        oncelog_append_callback done, void* context) {
  return guarded([&]() -> Status {
    const std::unique_ptr<oncelog_buffer> consumed(buffer);
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(buffer);
    ONCELOG_TRY_ASSIGN(const AppendOptions checked,
                       import_append_options(options, buffer->transaction_version));
    const auto start = [&](auto callback) {
      log->log->append(std::move(buffer->bytes), checked, std::move(callback));
    };
    return start_async(*log, done, context, start, export_append);
  });
}

oncelog_error* oncelog_coordinator_produce(oncelog_coordinator* coordinator, oncelog_log* log,
                                           oncelog_buffer* buffer,
                                           const oncelog_produce_options* options,
                                           oncelog_append_result* result) {
  return guarded([&]() -> Status {
    const std::unique_ptr<oncelog_buffer> consumed(buffer);
    ONCELOG_TRY_ASSIGN(const ProduceOptions checked, import_produce(coordinator, log, options));
    ONCELOG_REQUIRE(buffer);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const auto appended, coordinator->coordinator->produce(
                                                *log->log, std::move(buffer->bytes), checked));
    export_struct(export_append(appended), result);
    return {};
  });
}

oncelog_error* oncelog_coordinator_produce_async(oncelog_coordinator* coordinator, oncelog_log* log,
                                                 oncelog_buffer* buffer,
                                                 const oncelog_produce_options* options,
                                                 oncelog_append_callback done, void* context) {
  return guarded([&]() -> Status {
    const std::unique_ptr<oncelog_buffer> consumed(buffer);
    ONCELOG_TRY_ASSIGN(const ProduceOptions checked, import_produce(coordinator, log, options));
    ONCELOG_REQUIRE(buffer);
    const oncelog_coordinator held = *coordinator;  // `done` may free the handle
    const auto start = [&](auto callback) {
      held.coordinator->produce(*log->log, std::move(buffer->bytes), checked, std::move(callback));
    };
    return start_async(*log, done, context, start, export_append);
  });
}

oncelog_error* oncelog_coordinator_produce_all(oncelog_coordinator* coordinator,
                                               const oncelog_partition_batch* batches, size_t count,
                                               const oncelog_produce_options* options,
                                               oncelog_produce_visitor visit, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(ImportedBatches request, import_batches(coordinator, batches, count));
    ONCELOG_TRY_ASSIGN(const ProduceOptions checked, import_produce_options(options));
    ONCELOG_REQUIRE(visit);
    const ProduceResults results =
        coordinator->coordinator->produce_all(std::move(request.batches), checked);
    visit_produced(results, visit, context);
    return {};
  });
}

// NOLINTNEXTLINE(readability-function-size): the blocking form, plus a callback.
oncelog_error* oncelog_coordinator_produce_all_async(oncelog_coordinator* coordinator,
                                                     const oncelog_partition_batch* batches,
                                                     size_t count,
                                                     const oncelog_produce_options* options,
                                                     oncelog_produce_visitor visit,
                                                     oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(ImportedBatches request, import_batches(coordinator, batches, count));
    ONCELOG_TRY_ASSIGN(const ProduceOptions checked, import_produce_options(options));
    ONCELOG_REQUIRE(visit);
    return start_async(coordinator->without_queue(), done, context, [&](const auto& finish) {
      const auto report = [visit, context, finish](const ProduceResults& results) {
        visit_produced(results, visit, context);
        finish(Status());
      };
      coordinator->coordinator->produce_all(std::move(request.batches), checked,
                                            route_callback(request, report));
    });
  });
}

oncelog_error* oncelog_log_flush(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return log->log->flush();
  });
}

oncelog_error* oncelog_log_flush_async(oncelog_log* log, oncelog_status_callback done,
                                       void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->flush(std::move(callback)); });
  });
}

oncelog_error* oncelog_log_watermarks(oncelog_log* log, oncelog_watermarks* watermarks) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(watermarks);
    ONCELOG_TRY(check_struct("watermarks", watermarks));
    const LogOffsets offsets = log->log->offsets();
    export_struct({.struct_size = sizeof(oncelog_watermarks),
                   .log_start = offsets.log_start,
                   .last_stable = offsets.last_stable,
                   .high_watermark = offsets.high_watermark,
                   .durable_end = offsets.durable_end,
                   .log_end = offsets.log_end,
                   .acknowledged_end = offsets.acknowledged_end,
                   .unsynced_end = offsets.unsynced_end,
                   .local_start = offsets.local_start,
                   .remote_end = offsets.remote_end},
                  watermarks);
    return {};
  });
}

oncelog_error* oncelog_log_name(oncelog_log* log, oncelog_partition* name) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(name);
    *name = export_name(log->log->name());
    return {};
  });
}

oncelog_error* oncelog_log_directory(oncelog_log* log, oncelog_buffer** path) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(path);
    ONCELOG_REQUIRE(log);
    *path = export_text(log->log->directory());
    return {};
  });
}

oncelog_error* oncelog_log_topic_id(oncelog_log* log, oncelog_buffer** topic_id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(topic_id);
    ONCELOG_REQUIRE(log);
    *topic_id = export_text(log->log->topic_id());
    return {};
  });
}

oncelog_error* oncelog_log_list_settings(oncelog_log* log, oncelog_setting_visitor visit,
                                         void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(visit);
    return visit_settings(log->log->options(), visit, context);
  });
}

oncelog_error* oncelog_log_user_data(oncelog_log* log, oncelog_buffer** data) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(data);
    ONCELOG_REQUIRE(log);
    *data = export_text(log->log->options().user_data);
    return {};
  });
}

oncelog_error* oncelog_log_configure(oncelog_log* log, const oncelog_config* config) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(config);
    return OptionsEditor::change(*log->log, options_change(*config));
  });
}

oncelog_error* oncelog_log_configure_async(oncelog_log* log, const oncelog_config* config,
                                           oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(config);
    const SettingsChange change = options_change(*config);
    ONCELOG_TRY(with_log_name(log->log->name(), change.compute(log->log->options())));
    return start_async(*log, done, context, [&](auto callback) {
      OptionsEditor::change(*log->log, change, std::move(callback));
    });
  });
}

oncelog_error* oncelog_log_delete_records(oncelog_log* log, int64_t offset, int64_t* log_start) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return export_value(log->log->delete_records(offset), log_start);
  });
}

oncelog_error* oncelog_log_delete_records_async(oncelog_log* log, int64_t offset,
                                                oncelog_value_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    return start_async(*log, done, context, [&](auto callback) {
      log->log->delete_records(offset, std::move(callback));
    });
  });
}

oncelog_error* oncelog_log_close(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    const oncelog_log held = *log;  // a callback may free the handle
    return held.log->close();
  });
}

void oncelog_log_free(oncelog_log* log) {
  free_handle(log);
}

}  // extern "C"
}  // namespace oncelog::c
