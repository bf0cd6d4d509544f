// Replaces corrupt or missing segments of a closed log with the same batches from another replica.
//
//   ONCELOG_TRY_ASSIGN(const auto repair, SegmentRepair::open(io->files(), "data/orders-0"));
//   for (std::size_t i = 0; i < repair->segments().size(); ++i) {
//     if (repair->check(i).ok()) continue;
//     ONCELOG_TRY(repair->begin(i));
//     while (repair->missing_bytes() > 0)
//       ONCELOG_TRY(repair->append(fetch_from_replica(repair->next_offset())));
//     ONCELOG_TRY(repair->commit());
//   }
//
// The partition's sidecar has a summary of each segment, with a hash of all batch headers. A
// replacement is accepted only if it matches, so it restores the bytes that were written, and the
// indexes stay valid. The other replica may have other segment boundaries. It cannot supply a range
// that only one of the two has compacted.
//
// The Store may be open, but the log must stay closed and must not be moved or deleted. Opening it
// afterwards checks the derived files, and the batches that were appended after the last summary.
// Those may have been lost with their segment, so the replica must catch up before it leads.
//
// LIFETIME  the file system must outlive it. THREADS  one call at a time; calls block.
//
// STABILITY  preview
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// A segment as the sidecar describes it. Its file may be missing.
struct SummarizedSegment {
  std::string path;
  Offset base_offset = 0;
  Offset end_offset = 0;  ///< after its last batch; `base_offset` if it is empty
  std::int64_t size = 0;  ///< bytes
};

/// Besides the errors listed, calls fail with those of the file system.
class SegmentRepair {
 public:
  /// Reads the summaries of the partition at `directory`, and modifies nothing. Errors:
  /// - those of `find_partition` (oncelog/partition_directory.h).
  /// - kUnsupported: the sidecar is missing or corrupt, another program has created segments, or a
  ///   compaction was interrupted.
  static Result<std::unique_ptr<SegmentRepair>> open(FileSystem& files,
                                                     const std::string& directory);
  SegmentRepair(const SegmentRepair&) = delete;
  SegmentRepair& operator=(const SegmentRepair&) = delete;
  /// Does no I/O. The next open of the log removes an unfinished replacement.
  ~SegmentRepair();

  /// In offset order, without those below the log start offset. The last one was active.
  const std::vector<SummarizedSegment>& segments() const;
  /// Reads `segments()[index]` from the device, and compares it with its summary. `on_read` is as
  /// in `ScrubOptions`. Errors:
  /// - kDamaged: the segment differs, is missing, or cannot be read because of EIO.
  /// - kBusy: `on_read` returned false.
  /// - kInvalidArgument: there is no such index.
  Status check(std::size_t index,
               const std::function<bool(std::int64_t bytes)>& on_read = nullptr) const;

  /// Starts a replacement of `segments()[index]` in a temporary file, and drops an unfinished one.
  /// Errors:
  /// - kInvalidArgument: there is no such index.
  Status begin(std::size_t index);
  /// The offset from which to fetch, or kNoOffset without a replacement.
  Offset next_offset() const;
  /// The bytes that the replacement still lacks.
  std::int64_t missing_bytes() const;
  /// Adds the batches of a fetch from `next_offset`. Ignores an incomplete last batch, and those
  /// after the segment's end. After an error, the replacement is as before the call. Errors:
  /// - kCorruptBatch: there is no complete batch, or one is invalid or does not fit the summary.
  /// - kInvalidArgument: no replacement has begun.
  Status append(std::span<const std::byte> batches);
  /// Verifies the replacement, and swaps it in atomically and durably. The active segment keeps
  /// the bytes after its summary. The replacement ends in any case. Errors:
  /// - kCorruptBatch: it does not match the summary.
  /// - kUnsupported: the old file has a valid batch that the summary does not describe.
  /// - kBusy: the sidecar has changed since `open`.
  /// - kInvalidArgument: no replacement has begun.
  Status commit();
  /// Ends the replacement, if any, and removes the temporary file.
  Status discard();

 private:
  class Impl;
  explicit SegmentRepair(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace oncelog
