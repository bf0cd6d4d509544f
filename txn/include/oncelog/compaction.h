// Options and result of `Log::compact`.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct CompactionOptions {
  /// Compact only if min.cleanable.dirty.ratio or max.compaction.lag.ms is exceeded. If false, a
  /// pass always runs, which also removes expired tombstones.
  bool only_if_due = false;
  /// For __consumer_offsets and __transaction_state: remove the records that the coordinator cannot
  /// decode, and no others. The pass covers all sealed segments, also past the last stable offset.
  bool drop_undecodable = false;
};

struct CompactionResult {
  /// Unreadable data that was left unchanged: a corrupt segment, which the pass does not go past,
  /// or a batch with a valid CRC whose records cannot be decoded. Tombstones and markers after such
  /// a batch are kept, because they may refer to it.
  struct Skip {
    Offset offset = 0;  ///< the batch's offset, or the first one that may be missing
    std::string what;   ///< description
  };

  Offset cleaned_from = 0;  ///< start of the range whose keys were indexed
  Offset cleaned_to = 0;    ///< end of that range, where the next pass starts
  Offset cleanable_to = 0;  ///< above `cleaned_to` if the keys did not fit in memory
  std::size_t segments_read = 0;
  std::size_t segments_written = 0;
  std::int64_t bytes_read = 0;  ///< excludes the initial scan for keys
  std::int64_t bytes_written = 0;
  std::int64_t records_read = 0;
  std::int64_t records_written = 0;
  std::int64_t records_without_key = 0;  ///< removed because they have no key
  std::vector<Skip> skipped;
};

}  // namespace oncelog
