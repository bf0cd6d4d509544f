// The check of one recovered log against its history, in steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/log.h"

#include "tools/torture/check/check.h"

namespace oncelog::torture {

/// Memory that checks reuse.
struct CheckMemory {
  FetchBuffer& buffer;
  Replay& replay;
  Replay& shorter;
};

/// The leader epoch that a stored batch carries.
struct EpochOfBatch {
  Offset last_offset = 0;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

class LogCheck {
 public:
  /// Borrows everything. Violations and coverage go to `out`.
  LogCheck(LogNumber number, const Log& log, const History& history, const CheckOptions& options,
           const CheckMemory& memory, CheckResult& out);

  /// The steps, in order; each one needs what those before it found.
  void run();

 private:
  void check_offsets();
  /// Returns false if the log has a batch that it must not have.
  bool check_batches();
  bool read(Isolation isolation, Offset from, Offset end);
  bool take(const RecordBatchView& batch);
  /// Skips compacted batches, up to the first one that ends at or after `offset`.
  void pass_gone(Offset offset);
  bool may_be_gone(std::size_t batch) const { return !gone_.empty() && gone_[batch]; }
  /// Whether the next batch of the history may look like this after a compaction.
  bool is_rewritten(const BatchHeader& header) const;
  void check_count();
  void check_state();
  /// Determines which producers the log has forgotten, and whether it was allowed to.
  void check_producers(const LogState& state);
  void check_open(const LogState& state);
  void check_aborted(const LogState& state);
  std::vector<ReplayedTxn> aborted_of_what_remains(const LogState& state) const;
  void check_last_stable();
  void check_epochs(const LogState& state);
  bool learn(ProducerId id, const ProducerInfo* actual);
  std::optional<Forgotten> explain(Forgotten entry, const ProducerInfo* actual);
  std::optional<Offset> known_from(Forgotten entry, const ProducerInfo* actual);
  std::vector<Offset> deleted_of_open_transaction(ProducerId id);
  std::vector<Offset> compacted_away(std::size_t begin) const;
  bool same_producer(const ProducerInfo& actual, const ReplayedProducer& expected) const;
  void check_watermarks();
  void check_visible();
  void check_lookups();
  void check_timestamps();
  void explain_extra(std::uint64_t content, Offset offset);
  bool is_damaged() const { return (options_.damaged >> number_ & 1U) != 0; }
  bool is_damage_reported() const;
  void add_violation(Invariant invariant, std::string what);
  void count_check(Invariant invariant);

  LogNumber number_;
  const Log& log_;
  const History::Log& history_;
  History::Guaranteed guarantee_;
  CheckOptions options_;
  FetchBuffer& buffer_;
  Replay& replay_;   ///< of all stored batches that are not forgotten
  Replay& shorter_;  ///< of a suffix of the batches
  CheckResult& out_;
  LogOffsets offsets_;
  /// The base offset of the segment that holds the log start.
  Offset deleted_below_ = 0;
  std::size_t first_ = 0;  ///< first batch of the history that reaches the log start
  std::size_t count_ = 0;  ///< the number of the history's batches that survived, with deleted ones
  /// The data batches that are visible under read_committed, as indexes into the history.
  std::vector<std::size_t> visible_;
  std::vector<AbortedRange> aborting_;
  std::vector<bool> gone_;  ///< see History::Log::taken_by_compaction
  std::vector<EpochOfBatch> epochs_;
};

}  // namespace oncelog::torture
