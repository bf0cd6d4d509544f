// C API: appending to a log, and its settings.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/store.h"

#ifdef __cplusplus
extern "C" {
#endif

/// The source of an append; see oncelog::AppendOrigin.
enum {
  ONCELOG_ORIGIN_CLIENT = 0,
  ONCELOG_ORIGIN_COORDINATOR = 1,
  ONCELOG_ORIGIN_REPLICA = 2,
};

/// Flags of an append.
enum {
  ONCELOG_APPEND_DURABLE = 1,             ///< wait for a sync even with durability=written
  ONCELOG_APPEND_CHECK_LEADER_EPOCH = 2,  ///< use `leader_epoch`, which must otherwise be 0
};

/// See oncelog::AppendOptions.
typedef struct oncelog_append_options {
  size_t struct_size;
  uint32_t flags;
  int32_t origin;
  int32_t leader_epoch;
  /// Of a marker, 1 or 2. The default is that of the identity in `oncelog_buffer_marker`, else 1.
  int32_t transaction_version;
  int64_t guard;  ///< for a transaction's first batch in this log
} oncelog_append_options;

/// The acknowledgement of an append.
typedef struct oncelog_append_result {
  size_t struct_size;
  int64_t first_offset;
  int64_t last_offset;
  int64_t log_append_time_ms;  ///< -1 unless the log uses LogAppendTime
  int64_t log_start;
  int32_t duplicate;  ///< 1: a retry; the offsets are those of the original
  int32_t durable;    ///< 1: synced before the acknowledgement
} oncelog_append_result;

/// Exactly one of `error` and `result` is NULL.
typedef void (*oncelog_append_callback)(void* context, const oncelog_error* error,
                                        const oncelog_append_result* result);

/// Appends a batch. Always consumes `buffer`, also on an error. `options` and `result` are
/// optional. Blocks. See oncelog::Log::append.
oncelog_error* oncelog_log_append(oncelog_log* log, oncelog_buffer* buffer,
                                  const oncelog_append_options* options,
                                  oncelog_append_result* result);
/// The asynchronous form, which also always consumes `buffer`. Successful appends to a log complete
/// in offset order. A full queue reports ONCELOG_ERR_BUSY to the callback.
oncelog_error* oncelog_log_append_async(oncelog_log* log, oncelog_buffer* buffer,
                                        const oncelog_append_options* options,
                                        oncelog_append_callback done, void* context);
/// Makes all accepted appends durable. Blocks. See oncelog::Log::flush.
oncelog_error* oncelog_log_flush(oncelog_log* log);

/// A consistent snapshot of a log's offsets.
typedef struct oncelog_watermarks {
  size_t struct_size;
  int64_t log_start;
  int64_t last_stable;
  int64_t high_watermark;
  int64_t durable_end;
  int64_t log_end;
} oncelog_watermarks;

/// See oncelog::Log::offsets.
oncelog_error* oncelog_log_watermarks(oncelog_log* log, oncelog_watermarks* watermarks);
/// The topic is valid until the handle is freed. See oncelog::Log::name.
oncelog_error* oncelog_log_name(oncelog_log* log, oncelog_partition* name);
/// Returns the path without a final NUL. A move changes it. See oncelog::Log::directory.
oncelog_error* oncelog_log_directory(oncelog_log* log, oncelog_buffer** path);
/// Returns 22 characters without a final NUL, or none if the log has no id. See
/// oncelog::Log::topic_id.
oncelog_error* oncelog_log_topic_id(oncelog_log* log, oncelog_buffer** topic_id);
/// Visits the current values of the settings that are stored. See oncelog::Log::options.
oncelog_error* oncelog_log_list_settings(oncelog_log* log, oncelog_setting_visitor visit,
                                         void* context);
/// Durably changes the given settings and keeps the others. Blocks. See oncelog::Log::set_options.
oncelog_error* oncelog_log_configure(oncelog_log* log, const oncelog_config* config);
/// Advances the log start to `offset`, or to the high watermark if it is -1. `log_start` is
/// optional. Blocks. See oncelog::Log::delete_records.
oncelog_error* oncelog_log_delete_records(oncelog_log* log, int64_t offset, int64_t* log_start);
/// Closes the log for all its handles. Blocks. See oncelog::Log::close.
oncelog_error* oncelog_log_close(oncelog_log* log);
/// Frees the handle. The log remains open in its store.
void oncelog_log_free(oncelog_log* log);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
