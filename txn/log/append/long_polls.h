// The long polls of a log: each waits for an offset to become readable, and may have a deadline.
//
// Adding, waking, expiring or cancelling a poll takes logarithmic time in the number of others.
// Polls that end together complete in the order in which they were added.
//
// THREADS  the shard's driver, which also runs the completions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/segment/read_view.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

using PollDone = std::function<void(Result<WaitOutcome>)>;

struct LongPoll {
  Offset offset = 0;
  Isolation isolation = Isolation::kReadUncommitted;
  PollDone done = nullptr;
  WaitId id = 0;  ///< 0: it cannot be cancelled
  std::int64_t deadline_ns = kNoDeadline;
  bool needs_leadership = false;
  bool needs_offset_in_range = false;  ///< fails once `offset` is past the log end
};

class LongPolls {
 public:
  /// Beyond this, the oldest fails with kBusy.
  static constexpr std::size_t kPollsMax = 10'000;

  LongPolls(const LogEnvironment& env, const LogTasks& tasks) : env_(env), tasks_(tasks) {}

  void add(LongPoll poll);
  /// Completes the polls that `offsets` satisfies, and fails those that it puts out of range.
  void advance(const OffsetSnapshot& offsets);
  /// Cancels the polls whose ids are in `first`..`last`. REQUIRES: `first` > 0.
  void cancel(WaitId first, WaitId last);
  void fail(const Error& error);
  /// Fails the polls that need leadership.
  void fail_leader_polls(const Error& error);

 private:
  using Serial = std::uint64_t;  // counts the additions
  template <class Key>
  using Index = std::set<std::pair<Key, Serial>>;
  struct Table {
    Serial last = 0;
    std::map<Serial, LongPoll> polls;
    /// For each isolation level, with and without `needs_offset_in_range`.
    std::map<std::pair<Isolation, bool>, Index<Offset>> by_offset;
    Index<WaitId> by_id;
    Index<std::int64_t> by_deadline;
    /// The pending timers, earliest last. A shard's timers cannot be cancelled, so a deadline gets
    /// one only if it precedes them all.
    std::vector<std::int64_t> alarms_ns;
  };

  bool is_empty() const { return table_ == nullptr || table_->polls.empty(); }
  PollDone remove(Serial serial);
  void complete(std::vector<Serial> due, const Result<WaitOutcome>& outcome);
  void fail_out_of_range(const OffsetSnapshot& offsets);
  void set_alarm(std::int64_t at_ns);
  void expire(std::int64_t alarm_ns);

  std::unique_ptr<Table> table_;  // null until the first poll
  const LogEnvironment& env_;
  const LogTasks& tasks_;
};

}  // namespace oncelog
