// Reads sealed segments and their derived files again: the work behind `Log::scrub`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/scrub.h"

#include "index/sidecar.h"
#include "recovery/analysis/segment_build.h"
#include "txn/segment/log_segment.h"

namespace oncelog {

/// A segment that nothing is appended to, as the shard knows it.
struct SealedSegment {
  std::shared_ptr<LogSegment> segment;
  SidecarSegment facts;
  bool is_saved = false;  ///< its derived files are on the disk
};

/// The log that is scrubbed, from outside its shard.
struct ScrubbedLog {
  FileSystem& files;
  std::string directory;
  SegmentBuildOptions build;
  /// Changes with every removal: what was found wrong before and after may just have been cut.
  std::function<std::uint64_t()> generation;
  /// Writes a segment's derived files, unless it is gone.
  std::function<Status(const SealedSegment&, std::shared_ptr<SegmentIndexes>)> save_indexes;
};

/// Adds to `report` what is wrong in segments that reach beyond its `next_offset`, and moves that.
/// False when something was removed meanwhile: call again with the segments there are now. Errors
/// are those of reading.
Result<bool> scrub_segments(const ScrubbedLog& log, const std::vector<SealedSegment>& segments,
                            const ScrubOptions& options, ScrubReport& report);

}  // namespace oncelog
