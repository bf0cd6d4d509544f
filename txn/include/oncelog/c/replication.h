// C API: leader epochs, the high watermark and truncation; see docs/library.md#replication.
// oncelog/c.h includes this file and gives the rules that all functions follow.
#pragma once

// NOLINTBEGIN(modernize-*,readability-identifier-naming): this is C.
#include "oncelog/c/store.h"

#ifdef __cplusplus
extern "C" {
#endif

/// Starts a leader epoch at the log end. Blocks. See oncelog::Log::assign_leader_epoch.
oncelog_error* oncelog_log_assign_leader_epoch(oncelog_log* log, int32_t epoch);
/// See oncelog::Log::leader_epoch.
oncelog_error* oncelog_log_leader_epoch(oncelog_log* log, int32_t* epoch);
/// As OffsetForLeaderEpoch. Blocks. See oncelog::Log::end_offset_for_epoch.
oncelog_error* oncelog_log_end_offset_for_epoch(oncelog_log* log, int32_t epoch,
                                                int32_t* found_epoch, int64_t* end_offset);
/// Raises the high watermark. The optional `result` receives its new value. Blocks. See
/// oncelog::Log::set_high_watermark.
oncelog_error* oncelog_log_set_high_watermark(oncelog_log* log, int64_t offset, int64_t* result);
/// The asynchronous form.
oncelog_error* oncelog_log_set_high_watermark_async(oncelog_log* log, int64_t offset,
                                                    oncelog_value_callback done, void* context);
/// Removes the batch that contains `offset` and all later ones. Blocks. See oncelog::Log::truncate.
oncelog_error* oncelog_log_truncate(oncelog_log* log, int64_t offset);
/// Removes all records and restarts at `offset`. Blocks. See oncelog::Log::truncate_fully.
oncelog_error* oncelog_log_truncate_fully(oncelog_log* log, int64_t offset);

#ifdef __cplusplus
}
#endif
// NOLINTEND(modernize-*,readability-identifier-naming)
