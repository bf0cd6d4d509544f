// Calls for programs that work through all logs of a store, and must not pay for each separately.
//
// THREADS  any thread outside a callback.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_files.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

namespace oncelog {

/// As `Store::open_log` with options for each name, but concurrently and with shared flushes.
/// Returns one outcome per name, in order.
///
/// Errors, for each log:
/// - those of `Store::open_log`.
/// - kIo: a shared flush failed, possibly because of another log.
std::vector<OpenOutcome> open_logs_together(
    Store& store, const std::vector<TopicPartition>& names,
    const std::function<LogOptions(const TopicPartition&)>& options_of);

/// Closes those of the logs that are open, with shared flushes and without the maintenance that is
/// due. Returns one status per name, in order. REQUIRES: none of them is being moved.
///
/// Errors, for each log:
/// - those of `Log::close`.
std::vector<Status> close_logs_together(Store& store, const std::vector<TopicPartition>& names);

/// Whether the log exists and its data directory has a high watermark for it. Does no I/O.
bool has_checkpointed_high_watermark(const Store& store, const TopicPartition& name);

/// The logs whose records the store has not restored from a journal left by a crash. The segments
/// of every other closed log in an online data directory are complete. Does no I/O.
std::set<TopicPartition> unreplayed_logs_of(const Store& store);

/// As `list_partition_files` of segments, for a partition that has no records in a journal. It
/// reads nothing outside `directory`.
///
/// Errors:
/// - kNotFound: the directory or a listed segment does not exist.
/// - kIo: the directory cannot be read.
Result<std::vector<PartitionFile>> list_stored_segments(FileSystem& files,
                                                        const std::string& directory);

}  // namespace oncelog
