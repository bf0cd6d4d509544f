// What the logs of a world were asked for and what they promised: the oracle's memory.
//
// It is folded from events alone and shares no code with the engine. A copy shares the logs that
// did not change since, so that each crash state can keep the history of its moment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tools/torture/check/event.h"
#include "tools/torture/check/replay.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

/// What happened to the world before it is looked at.
enum class Crash : std::uint8_t {
  kNone,     ///< closed cleanly
  kProcess,  ///< the process died, the page cache lived
  kPower,    ///< power was lost
};

/// What lies below an offset, which is not above the log start, does not count for this producer:
/// when the log was loaded no snapshot told of it any more.
struct Forgotten {
  ProducerId producer = kNoProducerId;
  Offset below = 0;
  std::vector<Offset> compacted = {};  ///< last offsets of later batches that no file shows
  friend bool operator==(const Forgotten&, const Forgotten&) = default;
};

/// What the recovery of one state left of a log, to be carried into the history when the world goes
/// on from it, and to be compared with the recovery of the same state crashed again.
struct RecoveredLog {
  bool open = false;  ///< false: refused, as it had to
  Offset log_start = 0;
  Offset log_end = 0;
  Offset high_watermark = 0;
  Offset last_stable = 0;
  std::size_t batches = 0;                ///< how many of History::Log::batches survived
  std::vector<Forgotten> forgotten = {};  ///< what it does not know any more, and need not
  bool index_forgot = false;  ///< an aborted index was built of no more than what is left
  friend bool operator==(const RecoveredLog&, const RecoveredLog&) = default;
};

enum class BatchState : std::uint8_t {
  kPending,       ///< no answer yet: may be there after a crash or not
  kAcknowledged,  ///< promised, as `durability` says
  kUnknown,       ///< answered by an error that promises nothing
};

/// A batch that may be in the log. Refused ones are not kept: they must not be.
struct SentBatch {
  Event sent;  ///< of kind kSubmitted
  BatchState state = BatchState::kPending;
  Durability durability = Durability::kWritten;  ///< of the answer
  Breach breach = Breach::kNone;                 ///< the rule that it breaks if it is there
  Offset original = kNoOffset;      ///< it may be a retry of this one below the log start, if known
  Offset first_offset = kNoOffset;  ///< where it is if all before it are
  bool superseded = false;  ///< compacted away for the sake of a batch that was truncated since
  Offset last_offset() const { return first_offset + sent.records - 1; }
};

/// What readers were shown, the most of each; after a crash what recovery serves.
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
    Offset compacted = 0;    ///< below it data that nobody needs may be gone
    bool reloaded = false;   ///< by a truncation or a failed append, in this life
    bool failed = false;     ///< an error that promises nothing was answered in this life
    /// What readers were shown was only written: the log became one that shows durable offsets
    /// while it was open, and nothing has synced it since.
    bool shown_unsynced = false;
    std::vector<SentBatch> batches;  ///< by offset, from the first on; truncated ones are gone
    std::vector<SentBatch> illegal;  ///< unanswered and against the rules: to be refused
    std::vector<Retry> retries;      ///< unanswered; they store nothing
    Offset end = 0;                  ///< what the next batch gets
    Offset log_start = 0;            ///< answered
    Offset log_start_asked = 0;      ///< asked for, maybe unanswered; >= log_start
    Offset log_start_doubtful = 0;   ///< asked for, and failed: it may be on the disk
    bool deleting = false;           ///< the last one that was asked for is unanswered
    Offset truncating = kNoOffset;   ///< an unanswered truncation: any end from there on is right
    Offset restarting = kNoOffset;   ///< an unanswered new beginning there; truncating to 0, too
    Shown shown;
    /// The highest that the high watermark was shown at; a cut lowers it when it is answered.
    Offset raised = 0;
    std::vector<Forgotten> forgotten;    ///< by what the last recovery left
    bool forgot = false;                 ///< any recovery left something so
    Replay replay;                       ///< of `batches`
    std::vector<std::uint64_t> gone;     ///< contents that were cut or truncated, not sent again
    std::vector<std::uint64_t> refused;  ///< contents that were refused, not sent again

    /// Replays the first `count` batches anew, as far as they count.
    void replay_to(std::size_t count, Replay& out) const;
    /// The same with other things forgotten; of kNoProducerId: by everybody.
    void replay_to(std::size_t count, const std::vector<Forgotten>& unknown, Replay& out) const;
    /// For each batch, whether compaction may have taken it, or its records: aborted ones, and
    /// those with a later one of their key. Empty when the log was never compacted. Uses `memory`.
    std::vector<bool> taken_by_compaction(Replay& memory) const;
    /// Whether the offsets that readers were shown stay over `crash`, by the log's visibility.
    bool keeps_shown(Crash crash) const;
    /// Behind the last of the first `count` batches, and not below `start`.
    Offset end_of(std::size_t count, Offset start) const;
  };
  /// How many batches at the front of a log are promised.
  struct Promise {
    std::size_t acknowledged = 0;  ///< by answers
    std::size_t shown = 0;         ///< by what readers saw
    std::size_t most() const { return acknowledged > shown ? acknowledged : shown; }
  };

  explicit History(std::size_t logs);
  /// Folds one event. An answer that breaks a promise by itself goes to `broken`.
  void record(const Event& event) override;
  const Log& log(LogNumber number) const { return *logs_[number]; }
  std::size_t logs() const { return logs_.size(); }
  /// What must survive `crash`.
  Promise promised(LogNumber number, Crash crash) const;
  /// The world goes on from what recovery left: what was unknown is decided for good. Logs that did
  /// not open stay as they are.
  void settle(const std::vector<RecoveredLog>& recovered, Crash crash);
  /// Promises that answers themselves broke, without any crash.
  const std::vector<Violation>& broken() const { return broken_; }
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
  void broke(Invariant invariant, LogNumber log, std::string what);

  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<Violation> broken_;
  CheckCounts checks_;
};

}  // namespace oncelog::torture
