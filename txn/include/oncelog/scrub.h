// Options and report of `Log::scrub`, which checks segments on the device for corruption.
//
// A scrub runs on the calling thread, and yields the CPU and the device to commits between reads.
// It shares locks with appends, so slow it down with `on_read`, not with a lower thread priority.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct ScrubOptions {
  Offset from = 0;  ///< start at this offset's segment; see `ScrubReport::next_offset`
  /// Called on the calling thread with the size of each chunk read, about 1 MiB. It can sleep to
  /// limit the rate without blocking the log. Return false to stop.
  std::function<bool(std::int64_t bytes)> on_read = nullptr;
};

struct ScrubFinding {
  std::string file;            ///< name in the log's directory
  std::int64_t position = -1;  ///< byte position in the file, or -1
  Offset offset = kNoOffset;
  std::string what;       ///< a sentence without final period
  bool repaired = false;  ///< a derived file was rebuilt; otherwise an operator must act
};
/// "file at byte N, offset M: what".
std::string to_string(const ScrubFinding& finding);

struct ScrubReport {
  std::int64_t segments = 0;  ///< sealed ones that were completely read
  std::int64_t batches = 0;   ///< in sealed segments
  std::int64_t bytes = 0;
  std::vector<ScrubFinding> findings;  ///< at most 1,000
  Offset next_offset = 0;              ///< pass as `ScrubOptions::from` to resume
  bool finished = true;                ///< every segment was read
};

}  // namespace oncelog
