// The records that a read_committed consumer must get from one log. The model learns only from the
// workload's calls and their results.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/torture/check/violation.h"

namespace oncelog::torture::corruption {

/// The content of one offset.
struct Entry {
  enum class Kind : std::uint8_t { kRecord, kCommit, kAbort };
  Kind kind = Kind::kRecord;
  ProducerId producer = kNoProducerId;  ///< of a transactional record or a marker
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string key = {};
  std::optional<std::string> value = {};
  Offset offset = kNoOffset;
  bool starts_batch = false;
  bool may_be_compacted = false;  ///< stays set if a truncation removes the reason
};

/// The result of reading a whole log with read_committed.
struct Reading {
  Offset start = 0;
  Offset end = 0;
  std::vector<Entry> records = {};
  std::set<Offset> excused = {};  ///< offsets that may be missing from `records`
};

class LogModel {
 public:
  explicit LogModel(bool is_compacted) : is_compacted_(is_compacted) {}

  /// Adds a batch at the end. It may be lost until `acknowledge`.
  void submit(std::vector<Entry> batch);
  void acknowledge() { certain_end_ = end_; }
  /// From now on the entries from `offset` on may be missing, until `settle`.
  void begin_truncation(Offset offset);
  void allow_start(Offset offset);
  /// Adopts the end of the log after a truncation or a restart, unless that contradicts the model.
  std::optional<Violation> settle(Offset log_end);

  /// Checks that every record of `reading` is committed and unchanged.
  std::optional<Violation> check_shown(const Reading& reading) const;
  /// Checks that `reading` lacks only records that retention or compaction may remove.
  std::optional<Violation> check_complete(const Reading& reading) const;

  Offset end() const { return end_; }
  std::vector<Offset> batch_offsets(Offset from) const;

 private:
  enum class Outcome : std::uint8_t { kCommitted, kAborted, kOpen };
  std::vector<Outcome> outcomes() const;
  std::vector<bool> obsolete(const std::vector<Outcome>& outcome) const;

  bool is_compacted_;
  std::vector<Entry> entries_;
  Offset end_ = 0;
  Offset certain_end_ = 0;
  Offset start_max_ = 0;
};

}  // namespace oncelog::torture::corruption
