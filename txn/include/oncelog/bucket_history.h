// Replicas that have other records than their bucket at the same offsets, as when a cluster has
// returned from snapshots and accepted appends before it could read the bucket.
//
// Such a replica uploads nothing, and reports no `RemoteState::awaits_bucket` until an operator
// calls `adopt_bucket_history`. `Log::restart_from_remote` would replace its records all the same.
// So before that call makes a replica the leader, call `Log::resign_leadership` and
// `Log::sync_remote`. If its history is then kChanged or kForked, and it does not await the bucket,
// call `Log::assign_leader_epoch` instead.
//
// STABILITY  preview
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/object_store.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class Store;

/// The result of a log's comparisons with its bucket, since it was opened or last truncated.
enum class BucketHistory : std::uint8_t {
  kUnknown,  ///< `Log::sync_remote` has not found the two to agree
  kSame,     ///< only such a leader should send a follower to the bucket
  /// They agreed, but the bucket now has other records, or its manifest contradicts this leader.
  kChanged,
  /// They have different batches at an offset that may be committed. If that is in the same leader
  /// epoch, a leader cannot find the divergence. So a follower whose leader has `kSame` should keep
  /// a copy of its records from `LogOffsets::remote_end` on, truncate them, and fetch them again.
  kForked,
};

/// kUnknown if the log is not open. Does no I/O, and is allowed on any thread.
BucketHistory bucket_history(const Store& store, const TopicPartition& name);

struct BucketContradiction {
  Offset first = 0;  ///< the local records from here on may differ
  Offset log_end = 0;
  Offset bucket_start = 0;
  Offset bucket_end = 0;
  bool has_seen_manifest = false;  ///< the log was truncated after it had copied this manifest
  bool is_fenced = false;  ///< the manifest was written in a later leader epoch than the log knows
};

/// Compares a stopped replica's partition directory with its bucket. Returns nothing if the two
/// agree, or the replica is only behind. It can read all local segments.
///
/// Errors:
/// - kInvalidArgument: the log is not tiered.
/// - kRemoteCorrupt: the manifest is missing, invalid or older than the log's copy, or ends before
///   the local segments; or an object that the comparison needs is missing or corrupt.
/// - kRemoteUnavailable: a request failed.
/// - those of `PartitionInspector`.
Result<std::optional<BucketContradiction>> find_bucket_contradiction(FileSystem& files,
                                                                     const std::string& directory,
                                                                     ObjectStore& bucket);

/// Makes a stopped replica report `RemoteState::awaits_bucket` until it agrees with its bucket, as
/// a backup does. The change is atomic and durable, and removes no record.
///
/// Errors:
/// - those of the file system. The call can be repeated.
Status adopt_bucket_history(FileSystem& files, const std::string& directory);

}  // namespace oncelog
