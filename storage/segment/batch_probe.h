// Searches for valid batches after an invalid one, which distinguishes a torn tail from a holed
// tail or corruption. The rules are in docs/internals/recovery.md#verdicts.
//
// Recovery searches up to 64 MiB plus its window of unsynced bytes past the end that the invalid
// batch claims. More data than that means corruption. Zero-fill does not count against the window.
#pragma once

#include <cstdint>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct ProbeLimits {
  /// How many bytes after the invalid batch to search for the start of a valid one.
  std::int64_t search_bytes_max = 64LL << 20;
  /// The total bytes to checksum, which bounds the cost of data crafted to look like batch headers.
  std::int64_t hash_bytes_max = 4LL << 30;
  Offset expected_offset_min = 0;  ///< the lowest acceptable base offset
  Offset segment_base = 0;
  LeaderEpoch leader_epoch_min = kNoLeaderEpoch;  ///< epochs never decrease within a log
  std::int64_t end = -1;                          ///< exclusive; -1: the file's size
};

enum class ProbeOutcome : std::uint8_t {
  kNone,          ///< no valid batches follow the invalid one
  kFound,         ///< valid batches from `position` to the end of the data
  kLimitReached,  ///< none found within the limits; the rest is unknown
};

struct ProbeResult {
  ProbeOutcome outcome = ProbeOutcome::kNone;
  std::int64_t position = -1;   ///< kFound: of the first valid batch
  Offset offset = kNoOffset;    ///< its base offset
  std::int64_t chain_end = -1;  ///< end of the last valid batch; zeros may follow
  Offset chain_next_offset = kNoOffset;
  /// The number of batches with a valid CRC that did not lead to the end of the data, and the
  /// position of the first. They are either inside a record's value or before another invalid
  /// batch.
  std::int64_t unchained_batches = 0;
  std::int64_t unchained_position = -1;
};

/// Searches after the invalid batch at `position`: first at the end that its header claims, then at
/// every byte. A candidate must have magic 2, a plausible header, a base offset that is within the
/// segment and at least `expected_offset_min`, a leader epoch that does not decrease, and a valid
/// CRC. Valid batches must also follow it to the end of the data, because a record's value can
/// contain a whole batch. Fails only on read errors.
Result<ProbeResult> find_valid_batch_after(File& file, std::int64_t position,
                                           const ProbeLimits& limits);

}  // namespace oncelog
