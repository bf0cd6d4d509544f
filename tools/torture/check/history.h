// The model of the log workload: what each log was sent, and what it must therefore hold.
//
// It is built from events alone and shares no code with the engine. A copy shares the unchanged
// logs with its original, so that each crash state can keep its own history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "tools/torture/check/event.h"
#include "tools/torture/check/replay.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

/// How the previous process ended.
enum class Crash : std::uint8_t {
  kNone,     ///< closed cleanly
  kProcess,  ///< the process was killed, and the page cache survived
  kPower,    ///< power was lost
};

/// The batches of a producer below an offset, at most the log start, that the log has forgotten
/// because no snapshot covered them when it was loaded.
struct Forgotten {
  ProducerId producer = kNoProducerId;
  Offset below = 0;
  std::vector<Offset> compacted = {};  ///< last offsets of later batches that no file shows
  /// Last offsets of deleted batches that a compacted log has taken out of their open transaction.
  std::vector<Offset> settled = {};
  static auto fields(auto& self) {
    return std::tie(self.producer, self.below, self.compacted, self.settled);
  }
  friend bool operator==(const Forgotten&, const Forgotten&) = default;
};

/// A log after recovery. The history continues from it, and a second recovery must reproduce it.
struct RecoveredLog {
  bool open = false;  ///< false if it failed to open, as expected
  Offset log_start = 0;
  Offset log_end = 0;
  Offset high_watermark = 0;
  Offset last_stable = 0;
  std::size_t batches = 0;                ///< how many of History::Log::batches survived
  std::vector<Forgotten> forgotten = {};  ///< producer state that it was allowed to lose, and lost
  bool index_forgot = false;  ///< a transaction index was rebuilt from the remaining batches
  static auto fields(auto& self) {
    return std::tie(self.open, self.log_start, self.log_end, self.high_watermark, self.last_stable,
                    self.batches, self.forgotten, self.index_forgot);
  }
  friend bool operator==(const RecoveredLog&, const RecoveredLog&) = default;
};

enum class BatchState : std::uint8_t {
  kPending,       ///< no response yet, so it may or may not survive a crash
  kAcknowledged,  ///< guaranteed, as `durability` says
  kUnknown,       ///< failed, and may or may not be stored
};

/// A batch that may be in the log. Rejected ones are not listed, because they must not be.
struct SentBatch {
  Event sent;  ///< of kind kSubmitted
  BatchState state = BatchState::kPending;
  Durability durability = Durability::kWritten;  ///< of the acknowledgement
  BrokenRule broken_rule = BrokenRule::kNone;    ///< the rule that storing it would break
  Offset original = kNoOffset;      ///< it may be a retry of this one below the log start, if known
  Offset first_offset = kNoOffset;  ///< its offset if all earlier batches are stored
  bool superseded = false;  ///< compacted away in favour of a batch that was later truncated
  Offset last_offset() const { return first_offset + sent.records - 1; }
};

/// The highest offsets that readers saw; after a crash, the recovered ones.
struct Shown {
  Offset log_start = 0;
  Offset high_watermark = 0;
  Offset last_stable = 0;
};

class History final : public EventSink {
 public:
  struct Retry {
    BatchNumber batch = 0;
    Offset original = kNoOffset;  ///< first offset
  };
  struct Log {
    bool open = false;
    Durability durability = Durability::kDurable;
    Visibility visibility = Visibility::kDurable;
    bool truncated = false;  ///< ever
    Offset compacted = 0;    ///< compaction may have removed records below it
    bool reloaded = false;   ///< by a truncation or a failed append, in this process
    bool failed = false;     ///< an append failed with an unknown outcome in this process
    /// Readers saw batches that are only written: the log's visibility was changed to durable while
    /// it was open, and it was not synced since.
    bool shown_unsynced = false;
    std::vector<SentBatch> batches;  ///< by offset, without truncated ones
    std::vector<SentBatch> illegal;  ///< pending batches that must be rejected
    std::vector<Retry> retries;      ///< pending; they store nothing
    Offset end = 0;                  ///< the offset of the next batch
    Offset log_start = 0;            ///< acknowledged
    Offset log_start_requested = 0;  ///< may still be pending; >= log_start
    Offset log_start_doubtful = 0;   ///< requested and failed, but possibly stored
    bool deleting = false;           ///< the last deletion is pending
    Offset truncating = kNoOffset;   ///< of a pending truncation; any end from here on is valid
    /// Of a pending truncate_fully, which also sets `truncating` to 0.
    Offset restarting = kNoOffset;
    Shown shown;
    /// The highest high watermark that readers saw. A truncation lowers it once it is acknowledged.
    Offset raised = 0;
    std::vector<Forgotten> forgotten;  ///< by the last recovery
    bool forgot = false;               ///< some recovery has forgotten producer state
    Replay replay;                     ///< of `batches`
    std::vector<std::uint64_t> gone;   ///< hashes of lost or truncated batches that were not resent
    std::vector<std::uint64_t> refused;  ///< hashes of rejected batches that were not resent

    /// Replays the first `count` batches, except the forgotten ones.
    void replay_to(std::size_t count, Replay& out) const;
    /// The same with another list of forgotten batches, in which kNoProducerId means all producers.
    void replay_to(std::size_t count, const std::vector<Forgotten>& unknown, Replay& out) const;
    /// For each batch, whether compaction may have removed it or its records, because it is aborted
    /// or its key has a later record. Empty if the log was never compacted. Overwrites `memory`.
    std::vector<bool> taken_by_compaction(Replay& memory) const;
    /// Whether the log's visibility guarantees that the offsets that readers saw survive `crash`.
    bool keeps_shown(Crash crash) const;
    /// The end offset of the first `count` batches, but at least `start`.
    Offset end_of(std::size_t count, Offset start) const;
  };
  /// How many of a log's first batches must survive.
  struct Guaranteed {
    std::size_t acknowledged = 0;  ///< because they were acknowledged
    std::size_t shown = 0;         ///< because readers saw them
    std::size_t most() const { return acknowledged > shown ? acknowledged : shown; }
  };

  explicit History(std::size_t logs);
  /// A response that violates a guarantee by itself is added to `violations`.
  void record(const Event& event) override;
  const Log& log(LogNumber number) const { return *logs_[number]; }
  std::size_t logs() const { return logs_.size(); }
  /// What must survive `crash`.
  Guaranteed guaranteed(LogNumber number, Crash crash) const;
  /// Continues from the recovered logs, which decide all unknown outcomes. Logs that did not open
  /// are unchanged.
  void settle(const std::vector<RecoveredLog>& recovered, Crash crash);
  /// Violations by responses alone, without a crash.
  const std::vector<Violation>& violations() const { return violations_; }
  /// The checks that `record` has made of responses.
  const CheckCounts& checks() const { return checks_; }

 private:
  Log& own(LogNumber number);
  void submitted(Log& log, const Event& event);
  void acknowledged(Log& log, const Event& event);
  void acknowledged_retry(Log& log, const Event& event, const Retry& retry);
  void acknowledged_illegal(Log& log, const Event& event, std::size_t at);
  void refused(Log& log, const Event& event);
  void remove(Log& log, std::size_t at);
  void failed(Log& log, const Event& event);
  void deleted(Log& log, const Event& event);
  void truncating(Log& log, const Event& event);
  void truncated(Log& log, const Event& event);
  void restarting(Log& log, const Event& event);
  void restarted(Log& log, const Event& event);
  void shown(Log& log, const Event& event);
  void all_durable(Log& log);
  void count_illegal(const SentBatch& batch);
  void add_violation(Invariant invariant, LogNumber log, std::string what);

  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<Violation> violations_;
  CheckCounts checks_;
};

}  // namespace oncelog::torture
