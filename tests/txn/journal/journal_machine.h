// A simulated machine whose store has a journal. A test can hold back its background work, list its
// file operations, count its flushes and examine its crash states.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/backend.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/flush_counter.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing {

/// The numbers of `record_batch` batches.
using Numbers = std::vector<std::int64_t>;
/// 0, 1, ..., `count` - 1.
Numbers numbers_below(std::int64_t count);
/// A batch of one record, whose value is `number` and `padding` further bytes.
Buffer record_batch(std::int64_t number, std::size_t padding = 0);
/// Appends `count` batches, one after another, whose numbers are their offsets.
void append_records(Log& log, int count, std::size_t padding = 0);
/// Reads the numbers from the log start on.
Numbers numbers_in(const Log& log, Isolation isolation = Isolation::kReadUncommitted);

/// Appends that are not waited for. Their numbers are 0, 1, 2, ...
class AsyncAppends {
 public:
  void start(Log& log, std::size_t padding = 0);
  std::int64_t started() const { return started_; }
  std::int64_t pending() const {
    return started_ - std::ssize(acknowledged()) - std::ssize(errors());
  }
  const Numbers& acknowledged() const { return results_->acknowledged; }
  const std::vector<Error>& errors() const { return results_->errors; }

 private:
  struct Results {
    Numbers acknowledged;
    std::vector<Error> errors;
  };
  std::shared_ptr<Results> results_ = std::make_shared<Results>();
  std::int64_t started_ = 0;
};

class JournalMachine {
 public:
  explicit JournalMachine(std::uint64_t seed = 0,
                          std::shared_ptr<SimDisk> disk = std::make_shared<SimDisk>());
  JournalMachine(const JournalMachine&) = delete;
  JournalMachine& operator=(const JournalMachine&) = delete;
  ~JournalMachine();

  /// The options of the next `start`: by default a journal of 256 KiB in "data", and no timers.
  StoreOptions& options() { return options_; }
  LogOptions& log_options() { return log_options_; }
  /// From the next `start` on, `flushes` works instead of `count` and the crash states.
  void count_flushes() { counts_flushes_ = true; }
  /// The time that each sync takes; 0 by default.
  void set_sync_ns(std::int64_t ns) { sync_ns_ = ns; }
  /// Kills the running process, if any. Opens the store and the logs t-0, t-1, ... in a new one.
  void start(int logs = 1);
  /// Opens the offset store and the coordinator, with one partition each.
  Backend open_backend();
  /// Closes every log of the running store, whether or not it has failed, and opens the t-* again.
  void reopen_logs();
  /// Destroys the store without `Store::close`, in a process that keeps running.
  void drop_store();
  void kill();
  void lose_power(PowerCut mode = PowerCut::kNoneKept);

  /// Polls until the store has nothing to do.
  void settle();
  void pass_ms(std::int64_t ms);
  /// Tasks for the executor, such as tail writes, wait until `release_background`.
  void hold_background();
  void release_background();
  /// Runs `action` once, in place of another thread, before `path` is renamed.
  void before_rename(std::string path, std::function<void()> action);

  /// The sequential flushes until `call` returns.
  std::int64_t flushes(const std::function<void()>& call) const { return counter_->count(call); }
  /// The operations since `start` or `forget_operations`.
  const std::vector<SimOperation>& operations() const { return operations_; }
  std::int64_t count(SimOperationKind kind, std::string_view path_end = {}) const;
  /// Tail writes block a background thread, so a queued write of a segment bypasses the journal.
  std::int64_t bypassing_writes() const;
  void forget_operations() { operations_.clear(); }

  struct Moment {
    std::shared_ptr<SimDisk> disk;
    std::int64_t progress = 0;
  };
  /// Runs `action`, and copies the disk after each operation that can change it. `progress` is
  /// evaluated then too.
  std::vector<Moment> record(const std::function<void()>& action,
                             const std::function<std::int64_t()>& progress);
  /// Calls `check` with a stopped machine and the progress, for a kill and for power losses at each
  /// moment. Stops at the first failure.
  void for_each_crash(const std::vector<Moment>& moments,
                      const std::function<void(JournalMachine&, std::int64_t)>& check) const;

  Store& store() { return *store_; }
  const ManyLogs& logs() const { return logs_; }
  Log& log(std::size_t partition = 0) { return *logs_.at(partition); }
  SimDisk& disk() { return *disk_; }
  /// Of the running process, without its faults.
  FileSystem& files() { return io_->files(); }
  SimClock& clock() { return *clock_; }
  FaultPlan& faults() { return *faults_; }
  std::int64_t events(StoreEvent::Kind kind) const;
  /// The size of a segment file of t-0, or -1 if it does not exist.
  std::int64_t segment_bytes(Offset base = 0) const;
  bool has_path(std::string_view path_end) const;

 private:
  class HoldingIo;
  void open_logs(std::size_t count);

  std::shared_ptr<SimDisk> disk_;
  std::uint64_t seed_;
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  StoreOptions options_;
  LogOptions log_options_;
  bool counts_flushes_ = false;
  std::int64_t sync_ns_ = 0;
  std::vector<StoreEvent> events_;
  std::vector<SimOperation> operations_;
  std::function<void(const SimOperation&)> recorder_;
  std::shared_ptr<SimIo> io_;
  std::shared_ptr<FlushCounter> counter_;
  std::shared_ptr<HoldingIo> holding_;
  std::shared_ptr<Store> store_;
  ManyLogs logs_;
};

}  // namespace oncelog::testing
