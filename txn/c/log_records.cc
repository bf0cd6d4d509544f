// C functions that append and read records.
#include <cstddef>
#include <utility>
#include <vector>

#include "oncelog/backend.h"

#include "txn/c/append_options.h"
#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/records.h"

namespace oncelog::c {
namespace {

Result<std::vector<AtomicAppend>> import_atomic_appends(const oncelog_coordinator* coordinator,
                                                        const oncelog_atomic_append* appends,
                                                        std::size_t count) {
  ONCELOG_REQUIRE(coordinator);
  ONCELOG_TRY_ASSIGN(const auto given, import_array("appends", appends, count));
  std::vector<AtomicAppend> imported;
  imported.reserve(given.size());
  for (const oncelog_atomic_append& append : given) {
    ONCELOG_TRY(check_log_of(*coordinator->owner, append.log));
    ONCELOG_TRY(check_flags(append.flags, ONCELOG_APPEND_CHECK_OFFSET));
    ONCELOG_TRY_ASSIGN(auto records, import_records(append.records, append.record_count));
    ONCELOG_TRY_ASSIGN(const auto expected,
                       import_expected_offset(append.flags, append.expected_offset));
    imported.push_back({append.log->log, std::move(records), expected});
  }
  return imported;
}

Backend backend_of(const oncelog_coordinator& coordinator) {
  return {coordinator.owner->store, coordinator.coordinator};
}

oncelog_atomic_result export_atomic_result(const AtomicAppendResult& result) {
  return {result.first_offset, result.end_offset};
}

std::vector<oncelog_atomic_result> export_atomic_results(
    const std::vector<AtomicAppendResult>& results) {
  std::vector<oncelog_atomic_result> exported;
  exported.reserve(results.size());
  for (const AtomicAppendResult& result : results)
    exported.push_back(export_atomic_result(result));
  return exported;
}

}  // namespace

extern "C" {

oncelog_error* oncelog_log_append_records(oncelog_log* log, const oncelog_record* records,
                                          size_t count, const oncelog_append_options* options,
                                          oncelog_append_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const auto inputs, import_records(records, count));
    ONCELOG_TRY_ASSIGN(const AppendOptions checked, import_append_options(options));
    ONCELOG_TRY_ASSIGN(const auto appended, log->log->append_records(inputs, checked));
    export_struct(export_append(appended), result);
    return {};
  });
}

oncelog_error* oncelog_log_append_records_async(oncelog_log* log, const oncelog_record* records,
                                                size_t count, const oncelog_append_options* options,
                                                oncelog_append_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY_ASSIGN(const auto inputs, import_records(records, count));
    ONCELOG_TRY_ASSIGN(const AppendOptions checked, import_append_options(options));
    const auto start = [&](auto callback) {
      log->log->append_records(inputs, checked, std::move(callback));
    };
    return start_async(*log, done, context, start, export_append);
  });
}

oncelog_error* oncelog_log_read(oncelog_log* log, const oncelog_read_options* options,
                                int32_t isolation, oncelog_record_visitor visit, void* context,
                                int64_t* next_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(visit);
    ONCELOG_TRY_ASSIGN(const RecordReadOptions checked, import_read_options(options, isolation));
    const oncelog_log held = *log;  // the visitor may free the handle
    return export_value(held.log->read(checked, import_visitor(visit, context)), next_offset);
  });
}

oncelog_error* oncelog_coordinator_append_atomically(oncelog_coordinator* coordinator,
                                                     const oncelog_atomic_append* appends,
                                                     size_t count, oncelog_atomic_result* results) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const auto checked, import_atomic_appends(coordinator, appends, count));
    ONCELOG_TRY_ASSIGN(const auto appended, backend_of(*coordinator).append_atomically(checked));
    for (std::size_t i = 0; results != nullptr && i < appended.size(); ++i)
      results[i] = export_atomic_result(appended[i]);
    return {};
  });
}

oncelog_error* oncelog_coordinator_append_atomically_async(oncelog_coordinator* coordinator,
                                                           const oncelog_atomic_append* appends,
                                                           size_t count,
                                                           oncelog_atomic_callback done,
                                                           void* context) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const auto checked, import_atomic_appends(coordinator, appends, count));
    const auto start = [&](auto callback) {
      backend_of(*coordinator).append_atomically(checked, std::move(callback));
    };
    // Any other error would mean that nothing was stored.
    return start_async<ErrorCode::kOutcomeUnknown>(*coordinator, done, context, start,
                                                   export_atomic_results);
  });
}

}  // extern "C"
}  // namespace oncelog::c
