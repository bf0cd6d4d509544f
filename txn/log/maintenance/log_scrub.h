// Implements `Log::scrub`: rereads segments from the device and checks their indexes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/scrub.h"

#include "index/sidecar.h"
#include "recovery/analysis/segment_build.h"
#include "txn/log/segment/log_segment.h"

namespace oncelog {

/// A segment, with a copy of its state taken on the shard.
struct ScrubbedSegment {
  std::shared_ptr<LogSegment> segment;
  SidecarSegment summary;
  bool is_sealed = false;
  bool is_saved = false;  ///< it is sealed, and its derived files have been written
};

/// Access to the scrubbed log from outside its shard.
struct ScrubbedLog {
  FileSystem& files;
  std::string directory;
  SegmentBuildOptions build;
  /// Changes with every removal. A finding across a change may be caused by a truncation.
  std::function<std::uint64_t()> generation;
  /// Writes a segment's indexes, unless the segment was removed.
  std::function<Status(const ScrubbedSegment&, std::shared_ptr<SegmentIndexes>)> save_indexes;
  /// Whether the log still has the segment, and nothing is changing its files.
  std::function<bool(const ScrubbedSegment&)> is_settled;
  /// Receives the findings and read errors that no concurrent change can explain.
  std::function<void(const Error&, Offset unconfirmed_end)> on_damage;
  std::stop_token stop = {};  ///< of the scrub's admission
};

/// Scrubs the segments that end after `report.next_offset`, adds the findings to `report`, and
/// advances that offset. Returns false after a concurrent removal or a cancellation: call again
/// with the current segments. Errors: read errors.
Result<bool> scrub_segments(const ScrubbedLog& log, const std::vector<ScrubbedSegment>& segments,
                            const ScrubOptions& options, ScrubReport& report);

}  // namespace oncelog
