// Options and report of `Log::scrub`, which checks segments on the device for corruption.
//
// A scrub runs on the calling thread, and yields the CPU and the device to commits between reads.
// It shares locks with appends, so slow it down with `on_read`, not with a lower thread priority.
//
// Other operations find corruption too. The sidecar has each segment's size, last offset and a hash
// of its batch headers; a segment from Kafka gets them at the first open. Every operation that
// derives state from batches compares them, and reports a difference through `Log::integrity` and a
// kDamaged event. At a corrupt segment:
//
// - Once the corruption is known, every fetch is checked, and fails at the corrupt batch. If two
//   batches overlap and either may have moved, it fails at both. If a base offset may have moved
//   within an offset gap, the whole segment is refused.
// - Compaction cleans only below it, until it is repaired, truncated or deleted.
// - No index or snapshot is rebuilt from it. At startup, `on_damage` decides whether the log opens.
//   A read-only log refuses read_committed fetches of transactions whose marker may be lost.
// - A move fails and keeps the source. A backup copies the segment and reports it.
// - A truncation can remove it, but fails if it would keep corrupt headers.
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
