// Searches past an invalid batch, to find out whether valid batches follow and end within the
// window.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// A segment's log file during analysis.
struct OpenSegment {
  Offset base_offset = 0;
  std::shared_ptr<File> log;
  std::int64_t size = 0;
};

struct TailProbe {
  bool valid = false;          ///< a valid batch follows
  bool within_window = false;  ///< and all such batches end within W bytes of the invalid one
  std::int64_t resume_position = -1;  ///< where valid batches resume in the same segment, or -1
};

struct TailQuery {
  InvalidBatch invalid;
  LeaderEpoch leader_epoch_min = kNoLeaderEpoch;  ///< of the last valid batch
  std::int64_t window_bytes = -1;                 ///< W; -1: unlimited
};

/// Searches after the invalid batch in `segments.front()`, then in the later segments. If the
/// search reaches its limit, the result is valid but not within the window. REQUIRES: `segments` is
/// not empty.
Result<TailProbe> probe_tail(std::span<const OpenSegment> segments, const TailQuery& query);

}  // namespace oncelog
