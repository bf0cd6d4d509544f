// Decides how far a partition's sidecar can be trusted, by comparing each position that it records
// with the log. See docs/internals/recovery.md#the-sidecar.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar_file.h"
#include "recovery/plan/classify.h"
#include "recovery/plan/tail_probe.h"
#include "recovery/plan/verified_reader.h"

namespace oncelog {

enum class SidecarMatch : std::uint8_t {
  kEqual,    ///< the checkpoint matches the log
  kRetired,  ///< retention deleted its segment; only what it records about the writer is trusted
  kStale,    ///< a different valid batch is there, or a broker truncated the log; it is ignored
  kContradicted,  ///< bytes are invalid or missing; its durable floor holds, so the log is corrupt
};

struct SidecarFindings {
  std::optional<Sidecar> sidecar;  ///< empty if missing, unreadable or stale
  bool foreign_writer = false;     ///< another writer has opened the log since
  std::string preallocated;        ///< name of a preallocated index of the last segment, if any
  /// The sidecar could mislead the next recovery, which will lack the current evidence against it,
  /// such as the clean-shutdown marker.
  bool must_be_removed = false;
  SidecarMatch checkpoint = SidecarMatch::kStale;
  /// Every segment below the checkpoint's is listed and matches, so the scan can start at the
  /// checkpoint.
  bool covers = false;
  /// The base offset from which that holds, if all earlier segments are below the log start offset.
  /// An interrupted deletion can leave any of their files, listed or not.
  std::optional<Offset> covers_from;
  std::vector<std::string> notes;
  StoredSidecar stored;
  /// The file has grown since it was last replaced, by checkpoints or by a torn one.
  bool was_appended_to = false;
  IndexBytes entries;                ///< see SidecarFile
  bool has_unknown_version = false;  ///< so it is ignored, and rebuilt

  /// The offset below which the sidecar proves all data durable; 0 without a trusted sidecar.
  Offset floor() const;
  std::int64_t window_bytes() const;
};

struct SidecarQuery {
  const DirectoryPlan* plan = nullptr;
  std::span<const OpenSegment> segments;
  bool clean = false;
  std::optional<Offset> recovery_point;  ///< in the data directory's checkpoint file
  Offset log_start = 0;                  ///< likewise
  const LeaderEpochCache& epochs;        ///< from the epoch file
  /// Sealed segments below this offset are compared only by size, unless there is another writer.
  Offset unchanged_below = 0;
};

/// Whether the segment has at least the listed size, and the listed last batch header at its
/// position.
Result<bool> matches_segment(const SidecarSegment& entry, const OpenSegment& segment);

/// Whether an index file ends in zeros, as the active segment's indexes do while Kafka has them
/// open.
Result<bool> is_preallocated_index(FileSystem& files, const std::string& path,
                                   std::size_t entry_bytes);

/// The sidecar's summary of the segment with this base offset, or of its part below the checkpoint.
/// Null if there is none, or if another writer may have changed the segment.
const SidecarSegment* recorded_summary(const SidecarFindings& findings, Offset base_offset);
/// How `segment` differs from `summary`. Nothing if it matches, or if it lacks the summary's last
/// batch and so may have been rewritten. Reads all its batches. Fails only on I/O errors.
Result<std::optional<SegmentFault>> find_change(const OpenSegment& segment,
                                                const SidecarSegment& summary);

/// Reads a log's sidecar. Fails only on I/O errors; a corrupt file is noted and ignored.
Result<SidecarFindings> read_sidecar(FileSystem& files, const std::string& directory,
                                     std::string_view name = kSidecarFile);
/// Compares the result of `read_sidecar` with the log. Fails only on I/O errors.
Result<SidecarFindings> compare_sidecar(FileSystem& files, const std::string& directory,
                                        const SidecarQuery& query, SidecarFindings read);

}  // namespace oncelog
