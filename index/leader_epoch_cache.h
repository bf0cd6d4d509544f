// The start offset of each leader epoch, and the file that stores them.
//
// FORMAT  `leader-epoch-checkpoint` has "epoch startOffset" lines, ascending in both fields.
// THREADS  Not thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct EpochEntry {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset start_offset = 0;
  friend bool operator==(const EpochEntry&, const EpochEntry&) = default;
};

struct EpochEnd {
  LeaderEpoch epoch = kNoLeaderEpoch;  ///< -1: undefined
  Offset end_offset = kNoOffset;
  friend bool operator==(const EpochEnd&, const EpochEnd&) = default;
};

class LeaderEpochCache {
 public:
  const std::vector<EpochEntry>& entries() const { return entries_; }
  std::optional<EpochEntry> latest() const;

  /// Records that `epoch` starts at `start_offset` and removes conflicting entries. Returns true if
  /// the cache changed.
  /// REQUIRES: both arguments are >= 0.
  bool assign(LeaderEpoch epoch, Offset start_offset);
  /// Removes entries that start at or above `end`. Returns true if the cache changed.
  bool truncate_from_end(Offset end);
  /// Keeps only the newest of the entries that start at or below `start`, and moves it to `start`.
  /// Returns true if the cache changed.
  bool truncate_from_start(Offset start);
  void clear() { entries_.clear(); }

  /// The end offset of `epoch`, as a follower needs it for truncation; {-1, -1} if undefined.
  EpochEnd end_offset_for(LeaderEpoch epoch, Offset log_end) const;
  /// The epoch that covers `offset`, if any entry starts at or below it.
  std::optional<LeaderEpoch> epoch_at(Offset offset) const;

  std::string encode() const;
  /// Empty text gives an empty cache. Returns kDamaged with the line number if the version, the
  /// count, a number or the order is invalid.
  static Result<LeaderEpochCache> decode(std::string_view text);

  friend bool operator==(const LeaderEpochCache&, const LeaderEpochCache&) = default;

 private:
  std::vector<EpochEntry> entries_;
};

}  // namespace oncelog
