// C API: appending and reading records, without a builder or a page.
// oncelog/c.h includes this file and gives the rules that all functions follow.
//
// STABILITY  stable
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/coordinator.h"
#include "oncelog/c/fetch.h"
#include "oncelog/c/log.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Appends one or more records as one batch. The timestamp -1 also selects the current time.
/// `options` and `result` are optional. Blocks. See oncelog::Log::append_records.
oncelog_error* oncelog_log_append_records(oncelog_log* log, const oncelog_record* records,
                                          size_t count, const oncelog_append_options* options,
                                          oncelog_append_result* result);
/// The asynchronous form. It copies the records, and completes as `oncelog_log_append_async` does.
oncelog_error* oncelog_log_append_records_async(oncelog_log* log, const oncelog_record* records,
                                                size_t count, const oncelog_append_options* options,
                                                oncelog_append_callback done, void* context);

/// Flags of a read. Each enables the field of its name, which must otherwise be 0.
enum {
  ONCELOG_SELECT_FROM = 1,
  ONCELOG_SELECT_END = 2,
  ONCELOG_SELECT_COUNT = 4,
  ONCELOG_SELECT_LAST = 8,
};

/// `from` and `end` give a range of offsets, `last` narrows that to its last records, and `count`
/// to the first of those. See oncelog::RecordReadOptions.
typedef struct oncelog_read_options {
  size_t struct_size;
  uint64_t flags;
  int64_t from;  ///< default: the log start offset
  int64_t end;   ///< exclusive; default: the end for the isolation level at the call
  int64_t count;
  int64_t last;
} oncelog_read_options;

/// Receives a record, and returns 1 to continue or 0 to stop.
typedef int32_t (*oncelog_record_visitor)(void* context, const oncelog_record* record);

/// Visits the selected records in offset order, or all if `options` is NULL. It omits markers and,
/// with ONCELOG_READ_COMMITTED, aborted and open transactions. It does not wait for new records.
/// The optional `next_offset` receives the offset to continue at. See oncelog::Log::read.
oncelog_error* oncelog_log_read(oncelog_log* log, const oncelog_read_options* options,
                                int32_t isolation, oncelog_record_visitor visit, void* context,
                                int64_t* next_offset);

/// The records for one log in an atomic append. See oncelog::AtomicAppend.
typedef struct oncelog_atomic_append {
  size_t struct_size;
  oncelog_log* log;
  const oncelog_record* records;
  size_t record_count;      ///< at least 1
  uint64_t flags;           ///< 0 or ONCELOG_APPEND_CHECK_OFFSET
  int64_t expected_offset;  ///< as in `oncelog_append_options`
} oncelog_atomic_append;

/// The acknowledgement for one log of an atomic append.
typedef struct oncelog_atomic_result {
  int64_t first_offset;  ///< of the first record
  int64_t end_offset;    ///< after the transaction's marker; the next expected offset
} oncelog_atomic_result;

/// `results` has one element for each log, in order. It is NULL with an error.
typedef void (*oncelog_atomic_callback)(void* context, const oncelog_error* error,
                                        const oncelog_atomic_result* results);

/// Durably appends to several logs, and commits all the records or none.
/// The optional `results` has room for `count` elements. Open the coordinator with
/// `oncelog_backend_open` or `oncelog_backend_open_at`, which decides interrupted calls. Blocks.
/// See oncelog::Backend::append_atomically.
oncelog_error* oncelog_coordinator_append_atomically(oncelog_coordinator* coordinator,
                                                     const oncelog_atomic_append* appends,
                                                     size_t count, oncelog_atomic_result* results);
/// The asynchronous form. It copies the records, and `done` follows the queue of `coordinator`.
oncelog_error* oncelog_coordinator_append_atomically_async(oncelog_coordinator* coordinator,
                                                           const oncelog_atomic_append* appends,
                                                           size_t count,
                                                           oncelog_atomic_callback done,
                                                           void* context);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
