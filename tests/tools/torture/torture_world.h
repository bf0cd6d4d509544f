// A small world on a simulated disk whose events a test can change before they are held against it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/sim.h"
#include "oncelog/store.h"

#include "tools/torture/check/broker_check.h"
#include "tools/torture/check/check.h"

namespace oncelog::torture {

/// One or more logs "t-0", "t-1", ... in the data directory "data".
class TortureWorld {
 public:
  explicit TortureWorld(std::size_t logs = 1, const LogOptions& options = small_options());

  /// Segments and index intervals of a few batches.
  static LogOptions small_options();

  /// Opens or reopens everything. Recorded by `opened`, behind a `settle`.
  void reopen();
  void opened();
  /// Ends the process at the operation that comes after `operations` others.
  void die_after(std::uint64_t operations);
  /// Hands a batch to a log and waits for the answer; both are recorded.
  Result<AppendResult> send(LogNumber log, Buffer bytes, const AppendOptions& options = {});
  /// A data batch of the producer's next sequence; producers from 100 on are transactional.
  Result<AppendResult> data(LogNumber log, ProducerId producer, int records = 1);
  /// The producer's last batch once more.
  Result<AppendResult> retry(LogNumber log, ProducerId producer);
  Result<AppendResult> plain(LogNumber log, int records = 1);
  Result<AppendResult> marker(LogNumber log, ProducerId producer, bool commit,
                              ProducerEpoch epoch = 0);
  /// The batch that `data` would send, with a sequence and epoch of choice.
  Buffer batch(ProducerId producer, ProducerEpoch epoch, Sequence sequence, int records = 1);
  void truncate(LogNumber log, Offset offset);
  void delete_records(LogNumber log, Offset offset);
  /// Records what readers see of every log.
  void show();
  void close();
  /// The process ends or the machine does. With seed 0 all that was not synced goes with it.
  void crash(Crash crash, std::uint64_t seed = 0);

  /// A mix of appends on every log, the same for each seed; ends with open transactions.
  void run(std::uint64_t seed, int steps);
  /// The same with retries, fenced producers, cuts and deletions, until the process is dead.
  void run_wild(std::uint64_t seed, int steps);

  /// What all events amount to, settled with what recoveries left.
  const History& history() const { return history_; }
  void settle(const CheckResult& result, Crash crash) { history_.settle(result.logs, crash); }
  /// Other events, or the same changed.
  History fold(const std::vector<Event>& changed) const;
  CheckResult check(const History& history, Crash crash) const;
  std::vector<Violation> check_broker(const History& history, Crash crash);
  Log& log(LogNumber number = 0) { return *logs_.at(number); }
  const std::vector<std::shared_ptr<Log>>& logs() const { return logs_; }
  SimDisk& disk() { return *disk_; }
  std::shared_ptr<SimDisk> clone() const { return disk_->clone(); }
  SimClock& clock() { return *clock_; }

  std::vector<Event> events;

 private:
  void record(Event event, LogNumber log);
  void append_some(LogNumber log, std::uint64_t random);
  void change_some(LogNumber log, std::uint64_t random);

  LogOptions options_;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<SimIo> io_;
  std::shared_ptr<Store> store_;
  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<Error> errors_;
  BatchNumber last_batch_ = 0;
  History history_;
  std::map<std::pair<LogNumber, ProducerId>, std::vector<std::byte>> last_sent_;
};

/// The names of the broken invariants, each once, sorted: "hole read_lost".
std::string names_of(const std::vector<Violation>& violations);
/// One line per violation, for messages.
std::string lines_of(const std::vector<Violation>& violations);

}  // namespace oncelog::torture
