// One log on a simulated disk whose I/O operations can be made to fail, with its history.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"
#include "oncelog/store.h"

#include "tests/sweep/workload.h"

namespace oncelog::test {

class TestedLog {
 public:
  explicit TestedLog(std::uint64_t seed);

  // Calls whose answer goes into the history. An append that fails stays there as one that may be
  // found or not.
  Status open();  ///< the store, unless it is open, and the log
  Status append_plain();
  Status append_data(ProducerId producer_id);
  Status append_marker(ProducerId producer_id, bool commit);
  Status truncate_last(std::size_t batches);
  Status delete_records(Offset offset);
  Status roll();
  Status close();
  /// Lets so much time go by that every timer of the log has come; they answer nobody.
  void let_timers_run();

  /// With timers: until the store has found out that a full disk has space again.
  void wait_for_space();

  /// A few segments: a committed, an aborted and an open transaction, plain batches.
  Status fill();
  /// Runs background work and what follows from it.
  void settle();
  /// Lets go of log and store without closing them, and of what the executor has left.
  void drop();
  /// The process ends and the disk loses power; the next `open` is another process.
  void power_cut(PowerCut mode);

  void use_timers() { timers_ = true; }

  Store& store() { return *store_; }
  Log& log() { return *log_; }
  bool is_open() const { return log_ != nullptr; }
  FaultPlan& faults() { return *faults_; }
  SimDisk& disk() { return *disk_; }
  SimIo& sim() { return *sim_; }
  /// What happened. More than one when appends were refused by a full disk since the last one that
  /// was not: such a batch is taken back before the log goes on, and when the process ends before,
  /// one of them may be found.
  std::vector<History> histories() const;

 private:
  struct Producer {
    ProducerIdentity identity;
    Sequence next_sequence = 0;
    std::vector<std::uint32_t> open_txn;  ///< CRCs
  };

  Status append(Buffer buffer, Fate fate, const AppendOptions& options);
  void start_process();

  std::uint64_t seed_;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<SimIo> sim_;
  std::shared_ptr<Io> io_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
  std::map<ProducerId, Producer> producers_;
  History history_;
  std::vector<SentBatch> refused_;
  int counter_ = 0;
  bool timers_ = false;
};

}  // namespace oncelog::test
