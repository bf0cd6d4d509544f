// C functions that read a log.
#include <optional>
#include <utility>
#include <vector>

#include "txn/c/arguments.h"
#include "txn/c/completion.h"
#include "txn/c/error.h"
#include "txn/c/handles.h"
#include "txn/c/records.h"
#include "txn/log/decode_limits.h"

struct oncelog_page {
  /// The state that a fetch replaces.
  struct Content {
    oncelog::FetchPage page;
    oncelog::Offset from = 0;
    oncelog::DecompressLimits limits;
    std::vector<oncelog::Records> storage;
    std::optional<std::vector<oncelog::VisibleRecord>> records;  ///< decoded on first use
    std::size_t next = 0;
  };
  oncelog::FetchBuffer buffer;
  Content content;
  std::vector<oncelog_header> headers;
};

namespace oncelog::c {
namespace {

Result<Isolation> import_isolation(std::int32_t isolation) {
  return import_enum("isolation", isolation, Isolation::kUnsynced);
}

Result<FetchRequest> import_fetch_request(const oncelog_fetch_request* request) {
  ONCELOG_REQUIRE(request);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("request", request));
  ONCELOG_TRY(check_flags(given.flags, ONCELOG_FETCH_STRICT_SIZE | ONCELOG_FETCH_SKIP_CRC |
                                           ONCELOG_FETCH_VERDICTS | ONCELOG_FETCH_VERIFY_EPOCHS |
                                           ONCELOG_FETCH_FILE_RANGES | ONCELOG_FETCH_END_OFFSET));
  ONCELOG_TRY(check_range("bytes_max", given.bytes_max, 0));
  FetchRequest result{.offset = given.offset,
                      .at_least_one = (given.flags & ONCELOG_FETCH_STRICT_SIZE) == 0,
                      .verdicts = (given.flags & ONCELOG_FETCH_VERDICTS) != 0,
                      .verify_crc = (given.flags & ONCELOG_FETCH_SKIP_CRC) == 0,
                      .verify_epochs = (given.flags & ONCELOG_FETCH_VERIFY_EPOCHS) != 0};
  ONCELOG_TRY_ASSIGN(result.isolation, import_isolation(given.isolation));
  result.file_ranges_only = (given.flags & ONCELOG_FETCH_FILE_RANGES) != 0;
  if (!result.verify_crc) result.range_check = RangeCheck::kNever;
  if (given.bytes_max != 0) result.bytes_max = given.bytes_max;
  ONCELOG_TRY_ASSIGN(result.end_offset, import_optional("end_offset", given.end_offset, given.flags,
                                                        ONCELOG_FLAG(ONCELOG_FETCH_END_OFFSET)));
  return result;
}

struct WaitArguments {
  std::vector<WaitPosition> positions;
  Isolation isolation = Isolation::kReadUncommitted;
  std::int64_t timeout_ms = 0;
};

Result<WaitArguments> import_wait(const oncelog_store* store, const oncelog_wait_request* request) {
  ONCELOG_REQUIRE(store);
  ONCELOG_REQUIRE(request);
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("request", request));
  ONCELOG_TRY(check_range("isolation", given.isolation, 0, ONCELOG_READ_UNSYNCED));
  ONCELOG_TRY(check_range("timeout_ms", given.timeout_ms, -1));
  ONCELOG_TRY_ASSIGN(const auto positions,
                     import_array("positions", given.positions, given.position_count));
  if (positions.empty()) return invalid("positions", "is empty");
  WaitArguments wait{{}, static_cast<Isolation>(given.isolation), given.timeout_ms};
  for (const oncelog_wait_position& position : positions) {
    ONCELOG_TRY(check_log_of(*store->owner, position.log));
    ONCELOG_TRY(check_range("offset", position.offset, 0));
    ONCELOG_TRY(check_range("flags", position.flags, 0, ONCELOG_WAIT_ALLOW_FOLLOWER));
    wait.positions.push_back({position.log->log, position.offset, position.flags != 0});
  }
  return wait;
}

oncelog_fetch_result export_fetch(const FetchPage& page) {
  return {.struct_size = sizeof(oncelog_fetch_result),
          .batch_count = page.batches().size(),
          .aborted_count = page.aborted().size(),
          .next_offset = page.next_offset,
          .log_start = page.log_start,
          .last_stable = page.last_stable_offset,
          .high_watermark = page.high_watermark,
          .log_end = page.log_end,
          .bytes_needed = page.bytes_needed};
}

}  // namespace

extern "C" {

oncelog_error* oncelog_page_new(oncelog_page** page) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE_OUTPUT(page);
    *page = new oncelog_page;
    return {};
  });
}

oncelog_error* oncelog_log_fetch(oncelog_log* log, const oncelog_fetch_request* request,
                                 oncelog_page* page, oncelog_fetch_result* result) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    page->content = oncelog_page::Content();
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_struct("result", result));
    ONCELOG_TRY_ASSIGN(const FetchRequest checked, import_fetch_request(request));
    ONCELOG_TRY_ASSIGN(page->content.page, log->log->fetch(checked, page->buffer));
    page->content.from = checked.offset;
    page->content.limits = decode_limits_for(*log->log, page->content.page);
    export_struct(export_fetch(page->content.page), result);
    return {};
  });
}

oncelog_error* oncelog_log_fetch_async(oncelog_log* log, const oncelog_fetch_request* request,
                                       oncelog_page* page, oncelog_fetch_callback done,
                                       void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    page->content = oncelog_page::Content();
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY_ASSIGN(const FetchRequest checked, import_fetch_request(request));
    page->content.from = checked.offset;
    const auto keep = [page, source = log->log](const FetchPage& fetched) {
      page->content.page = fetched;
      page->content.limits = decode_limits_for(*source, fetched);
      return export_fetch(fetched);
    };
    const auto start = [&](const auto& callback) {
      if (const auto ready = log->log->fetch_async(checked, page->buffer, callback))
        callback.function(*ready);
    };
    return start_async(*log, done, context, start, keep);
  });
}

oncelog_error* oncelog_page_range(const oncelog_page* page, size_t index, int* fd,
                                  int64_t* position, int64_t* bytes) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    ONCELOG_REQUIRE(fd);
    ONCELOG_REQUIRE(position);
    ONCELOG_REQUIRE(bytes);
    const auto ranges = page->content.page.file_ranges();
    const FileRange range = index < ranges.size() ? ranges[index] : FileRange();
    *fd = range.file ? range.file->native_handle() : -1;
    *position = range.position;
    *bytes = range.bytes;
    return {};
  });
}

oncelog_error* oncelog_page_next_record(oncelog_page* page, oncelog_record* record,
                                        int32_t* found) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    ONCELOG_REQUIRE(record);
    ONCELOG_REQUIRE(found);
    ONCELOG_TRY(check_struct("record", record));
    oncelog_page::Content& content = page->content;
    if (!content.records) {
      ONCELOG_TRY_ASSIGN(content.records,
                         visible_records(content.page, content.from, content.page.isolation(),
                                         content.storage, content.limits));
    }
    const bool has_next = content.next < content.records->size();
    if (has_next) {
      export_struct(export_record((*content.records)[content.next].record, page->headers), record);
      ++content.next;
    }
    *found = has_next ? 1 : 0;
    return {};
  });
}

oncelog_error* oncelog_page_batch(const oncelog_page* page, size_t index, oncelog_batch* batch) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    ONCELOG_REQUIRE(batch);
    ONCELOG_TRY(check_struct("batch", batch));
    const auto batches = page->content.page.batches();
    ONCELOG_TRY(check_index(index, batches.size()));
    export_struct(export_batch(batches[index]), batch);
    return {};
  });
}

oncelog_error* oncelog_page_verdict(const oncelog_page* page, size_t index, int32_t* verdict) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    ONCELOG_REQUIRE(verdict);
    ONCELOG_TRY(check_index(index, page->content.page.batches().size()));
    const auto verdicts = page->content.page.verdicts();
    if (verdicts.empty()) return invalid("page", "was fetched without ONCELOG_FETCH_VERDICTS");
    *verdict = static_cast<std::int32_t>(verdicts[index]);
    return {};
  });
}

oncelog_error* oncelog_page_aborted(const oncelog_page* page, size_t index, int64_t* producer_id,
                                    int64_t* first_offset) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(page);
    ONCELOG_REQUIRE(producer_id);
    ONCELOG_REQUIRE(first_offset);
    const auto aborted = page->content.page.aborted();
    ONCELOG_TRY(check_index(index, aborted.size()));
    *producer_id = aborted[index].producer_id;
    *first_offset = aborted[index].first_offset;
    return {};
  });
}

void oncelog_page_free(oncelog_page* page) {
  delete page;
}

oncelog_error* oncelog_log_wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                      oncelog_status_callback done, void* context) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    ONCELOG_TRY_ASSIGN(const Isolation level, import_isolation(isolation));
    return start_async(*log, done, context,
                       [&](auto callback) { log->log->when(offset, level, std::move(callback)); });
  });
}

oncelog_error* oncelog_log_timed_wait(oncelog_log* log, int64_t offset, int32_t isolation,
                                      int64_t timeout_ms, int32_t* outcome) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(outcome);
    ONCELOG_TRY(check_range("offset", offset, 0));
    ONCELOG_TRY(check_range("timeout_ms", timeout_ms, -1));
    ONCELOG_TRY_ASSIGN(const Isolation level, import_isolation(isolation));
    ONCELOG_TRY_ASSIGN(const WaitOutcome ended, log->log->wait(offset, level, timeout_ms));
    *outcome = static_cast<std::int32_t>(ended);
    return {};
  });
}

// NOLINTNEXTLINE(readability-function-size): the blocking form, plus callback and context.
oncelog_error* oncelog_log_timed_wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                            int64_t timeout_ms, oncelog_value_callback done,
                                            void* context, uint64_t* id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_TRY(check_range("offset", offset, 0));
    ONCELOG_TRY(check_range("timeout_ms", timeout_ms, -1));
    ONCELOG_TRY_ASSIGN(const Isolation level, import_isolation(isolation));
    return start_async(*log, done, context, [&](auto callback) {
      const WaitId started = log->log->when(offset, level, timeout_ms, std::move(callback));
      if (id != nullptr) *id = started;
    });
  });
}

oncelog_error* oncelog_log_cancel_wait(oncelog_log* log, uint64_t id) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    const oncelog_log held = *log;  // the poll's callback may free the handle
    held.log->cancel_wait(id);
    return {};
  });
}

oncelog_error* oncelog_log_cancel_waits(oncelog_log* log) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    const oncelog_log held = *log;  // a poll's callback may free the handle
    held.log->cancel_waits();
    return {};
  });
}

oncelog_error* oncelog_store_wait_any(oncelog_store* store, const oncelog_wait_request* request,
                                      int32_t* outcome) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const WaitArguments wait, import_wait(store, request));
    ONCELOG_REQUIRE(outcome);
    ONCELOG_TRY_ASSIGN(
        const WaitOutcome ended,
        store->owner->store->wait_any(wait.positions, wait.isolation, wait.timeout_ms));
    *outcome = static_cast<std::int32_t>(ended);
    return {};
  });
}

oncelog_error* oncelog_store_wait_any_async(oncelog_store* store,
                                            const oncelog_wait_request* request,
                                            oncelog_value_callback done, void* context,
                                            uint64_t* id) {
  return guarded([&]() -> Status {
    ONCELOG_TRY_ASSIGN(const WaitArguments wait, import_wait(store, request));
    return start_async(*store, done, context, [&](auto callback) {
      const WaitTicket ticket = store->owner->store->when_any(wait.positions, wait.isolation,
                                                              wait.timeout_ms, std::move(callback));
      if (id != nullptr) *id = ticket.id;
    });
  });
}

oncelog_error* oncelog_log_offset_for_timestamp(oncelog_log* log, int64_t timestamp_ms,
                                                int32_t isolation, int64_t* offset,
                                                int64_t* found_ms) {
  return guarded([&]() -> Status {
    ONCELOG_REQUIRE(log);
    ONCELOG_REQUIRE(offset);
    ONCELOG_TRY_ASSIGN(const Isolation level, import_isolation(isolation));
    ONCELOG_TRY_ASSIGN(const auto found, log->log->offset_for_timestamp(timestamp_ms, level));
    *offset = found.offset;
    return export_value(found.timestamp, found_ms);
  });
}

}  // extern "C"
}  // namespace oncelog::c
