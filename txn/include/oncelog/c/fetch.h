// C API: fetches and long polls.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/store.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Isolation levels; see oncelog::Isolation.
enum {
  ONCELOG_READ_UNCOMMITTED = 0,
  ONCELOG_READ_COMMITTED = 1,
  ONCELOG_READ_LOG_END = 2,
};

/// Flags of a fetch.
enum {
  ONCELOG_FETCH_STRICT_SIZE = 1,  ///< omit even the first batch if it exceeds `bytes_max`
  ONCELOG_FETCH_SKIP_CRC = 2,
  ONCELOG_FETCH_VERDICTS = 4,  ///< enable `oncelog_page_verdict`
};

/// The outcome of a batch's transaction at the time of the fetch; see oncelog::BatchVerdict.
enum {
  ONCELOG_VERDICT_NON_TRANSACTIONAL = 0,
  ONCELOG_VERDICT_COMMITTED = 1,
  ONCELOG_VERDICT_ABORTED = 2,
  ONCELOG_VERDICT_OPEN = 3,
  ONCELOG_VERDICT_CONTROL = 4,
};

/// See oncelog::FetchRequest.
typedef struct oncelog_fetch_request {
  size_t struct_size;
  int64_t offset;
  int64_t bytes_max;  ///< default: 1 MiB
  int32_t isolation;
  uint32_t flags;
} oncelog_fetch_request;

/// The extent of a page, and the log's offsets at the time of the fetch.
typedef struct oncelog_fetch_result {
  size_t struct_size;
  size_t batch_count;
  size_t aborted_count;  ///< 0 unless the isolation is ONCELOG_READ_COMMITTED
  int64_t next_offset;   ///< the next offset to fetch; can advance on an empty page
  int64_t log_start;
  int64_t last_stable;
  int64_t high_watermark;
  int64_t log_end;
  int64_t bytes_needed;  ///< the size of a first batch that ONCELOG_FETCH_STRICT_SIZE omitted
} oncelog_fetch_result;

/// Reusable memory that holds the batches of one fetch. It does not depend on a log or store. Use
/// it from one thread at a time.
typedef struct oncelog_page oncelog_page;

oncelog_error* oncelog_page_new(oncelog_page** page);
/// Replaces the content of `page`, which is empty after an error. Reads on the calling thread.
/// `result` is optional. See oncelog::Log::fetch.
oncelog_error* oncelog_log_fetch(oncelog_log* log, const oncelog_fetch_request* request,
                                 oncelog_page* page, oncelog_fetch_result* result);
/// Iterates like a consumer: omits control records, records below the requested offset and, with
/// ONCELOG_READ_COMMITTED, aborted records. Sets `*found` to 1 and fills `record`, or to 0 at the
/// end. Keys and values are valid until the page is fetched into or freed, and the `headers` array
/// until the next record. See oncelog::visible_records.
oncelog_error* oncelog_page_next_record(oncelog_page* page, oncelog_record* record, int32_t* found);
/// Returns a batch, which can be aborted or a control batch, for a Fetch response or a follower.
/// Its bytes are valid until the page is fetched into or freed.
oncelog_error* oncelog_page_batch(const oncelog_page* page, size_t index, oncelog_batch* batch);
/// Returns the verdict of a batch. The page must have been fetched with ONCELOG_FETCH_VERDICTS.
oncelog_error* oncelog_page_verdict(const oncelog_page* page, size_t index, int32_t* verdict);
/// Returns an aborted transaction that overlaps the page, as a Fetch response lists it.
oncelog_error* oncelog_page_aborted(const oncelog_page* page, size_t index, int64_t* producer_id,
                                    int64_t* first_offset);
void oncelog_page_free(oncelog_page* page);

/// Long poll: calls `done` once `offset` is readable. See oncelog::Log::when.
oncelog_error* oncelog_log_wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                      oncelog_status_callback done, void* context);

/// How a long poll ended; see oncelog::WaitOutcome.
enum {
  ONCELOG_WAIT_READY = 0,
  ONCELOG_WAIT_TIMED_OUT = 1,
  ONCELOG_WAIT_CANCELLED = 2,
};

/// A long poll that also ends after `timeout_ms`, unless that is -1, or when it is cancelled.
/// Blocks. See oncelog::Log::wait.
oncelog_error* oncelog_log_timed_wait(oncelog_log* log, int64_t offset, int32_t isolation,
                                      int64_t timeout_ms, int32_t* outcome);
/// The asynchronous form, which passes the outcome to `done`. The optional `id` identifies the
/// poll. It can be written after `done` has run, so it must not be in memory that `done` frees.
oncelog_error* oncelog_log_timed_wait_async(oncelog_log* log, int64_t offset, int32_t isolation,
                                            int64_t timeout_ms, oncelog_value_callback done,
                                            void* context, uint64_t* id);
/// Cancels a long poll, unless it ends otherwise first. See oncelog::Log::cancel_wait.
oncelog_error* oncelog_log_cancel_wait(oncelog_log* log, uint64_t id);
/// Cancels all timed waits of the log, blocking or not. See oncelog::Log::cancel_waits.
oncelog_error* oncelog_log_cancel_waits(oncelog_log* log);

/// Finds the first record at or after `timestamp_ms`; `*offset` is -1 if there is none. As in
/// ListOffsets, -1 selects the latest offset, -2 the earliest, and -3 the largest timestamp.
/// `found_ms` is optional. See oncelog::Log::offset_for_timestamp.
oncelog_error* oncelog_log_offset_for_timestamp(oncelog_log* log, int64_t timestamp_ms,
                                                int32_t isolation, int64_t* offset,
                                                int64_t* found_ms);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
