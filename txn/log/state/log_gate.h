// Admits the operations of one log in the order of their arrival, by the table in log_conflicts.h.
//
// An operation cancels the others of its row when it arrives, and never waits for them. A cancelled
// operation blocks nothing, and starts no further change. A log that has failed or is closing holds
// nobody back, so each caller checks the lifecycle once it is admitted.
//
// Operations are listed by kind, so an admission costs the same however many run or wait.
//
// THREADS  the shard's driver. The admission of an operation that can be cancelled may be read and
// destroyed on any thread, and may outlive the log.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "oncelog/types.h"

#include "txn/log/state/log_conflicts.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/task.h"

namespace oncelog {

class LogGate;

/// The segments whose base offsets are in [first_base, last_base]. Empty by default.
struct SegmentRange {
  Offset first_base = 0;
  Offset last_base = -1;
};

struct GateEntry {
  explicit GateEntry(LogOperation kind) : operation(kind) {}
  GateEntry(const GateEntry&) = delete;
  GateEntry& operator=(const GateEntry&) = delete;
  ~GateEntry();

  bool is_cancelled() const { return stop.stop_requested(); }

  const LogOperation operation;
  SegmentRange segments;
  std::stop_source stop;
  LogGate* awaited_at = nullptr;
};

/// The operation ends when the last copy is destroyed, which runs those that waited for it.
using Admission = std::shared_ptr<GateEntry>;

class LogGate {
 public:
  explicit LogGate(LogLifecycle& lifecycle) : lifecycle_(lifecycle) {}

  /// Waits for the operation's turn. Until it ends, the task asserts the log's phase after each
  /// wait. An upload passes its own token as `caller`, and is then not cancelled by its own step.
  Task<Admission> enter(LogOperation operation, std::stop_token caller = {});
  void enter(LogOperation operation, std::function<void(Admission)> then);
  /// For an operation that has ended when `call` returns.
  void pass(LogOperation operation, std::function<void()> call);
  /// Holds the next step of an admitted operation while the log is paused.
  void resume(std::function<void()> step);
  Task<Status> until_resumed();

  /// For operations that do not wait. Without `segments`, only conflicts of the whole log count.
  std::optional<LogOperation> blocker(LogOperation wanted, SegmentRange segments = {}) const;
  /// The lowest base offset from `first_base` on that `wanted` must avoid, or kUnlimited.
  Offset available_end(LogOperation wanted, Offset first_base) const;
  /// REQUIRES: there is no blocker.
  [[nodiscard]] Admission hold(LogOperation operation, SegmentRange segments = {});
  /// Cancels what the arrival of `operation` would.
  void cancel_for(LogOperation operation, const std::stop_token& caller = {});
  /// Whether a backup keeps segments from being deleted or replaced.
  bool has_pinning_backup() const;
  /// Cancels such backups.
  void cancel_pinning_backups();
  /// Runs the waiting operations whose turn has come. Call it when the log fails or closes.
  void dispatch();
  /// How often a running or waiting operation was examined.
  std::uint64_t visits() const { return visits_; }

 private:
  using Counts = std::array<std::uint32_t, kLogOperationCount>;
  struct Waiter {
    LogOperation operation = LogOperation::kAppend;
    bool is_step = false;  // it passes those that wait, which may be waiting for its operation
    Admission entry;       // null for `pass` and `resume`
    std::function<void(Admission)> then;
    std::int64_t position = 0;  // among all waiters
  };
  /// By operation and `is_step`. Only the first of a queue can have its turn. None is empty.
  using Queues = std::map<std::pair<LogOperation, bool>, std::list<Waiter>>;
  /// Entries may end on any thread, so they are removed when they are next visited.
  using Running = std::list<std::weak_ptr<GateEntry>>;

  void request(LogOperation operation, const std::stop_token& caller,
               std::function<void(Admission)> then);
  void arrive(Waiter waiter);
  template <class Predicate>
  bool any_running(LogOperation kind, const Predicate& matches) const;
  Queues::iterator find_next();
  std::optional<LogOperation> find_blocker(LogOperation wanted, SegmentRange segments,
                                           const Counts& ahead) const;
  bool has_turn(const Waiter& waiter, const Counts& ahead) const;
  bool needs_reload(LogOperation operation) const;
  void admit(LogOperation operation, const Admission& entry);

  LogLifecycle& lifecycle_;
  mutable std::array<Running, kLogOperationCount> running_;
  mutable std::uint64_t visits_ = 0;
  Queues waiting_;
  std::int64_t arrivals_ = 0;
  Counts waiting_counts_{};
  bool is_dispatching_ = false;
};

/// kBusy, for an operation on the log in `directory` that another one has cancelled.
Error cancelled_error(const std::string& directory);

}  // namespace oncelog
