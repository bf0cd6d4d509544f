// Replicas that have other records than their bucket at the same offsets, as when a cluster has
// returned from snapshots and accepted appends before it could read the bucket.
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
  kChanged,  ///< they agreed, but the manifest now contradicts this leader
  /// They have different batches in the same leader epoch, so a leader cannot find the divergence.
  /// If the log also reports `RemoteState::awaits_bucket`, a follower should keep a copy of its
  /// records from `LogOffsets::remote_end` on, truncate them, and fetch them again.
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
