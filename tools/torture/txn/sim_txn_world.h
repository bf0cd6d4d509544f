// The simulated machine of a transaction run: its process dies at an operation, and power may go.
#pragma once

#include <cstdint>
#include <memory>

#include "oncelog/sim.h"

#include "storage/sim/random.h"
#include "tools/torture/txn/journal_faults.h"
#include "tools/torture/txn/journal_use.h"
#include "tools/torture/txn/txn_server.h"
#include "tools/torture/txn/txn_world.h"

namespace oncelog::torture {

class SimTxnWorld final : public TxnWorld {
 public:
  /// Most of its processes use `commit`.
  SimTxnWorld(std::uint64_t seed, CommitStrategy commit);

  Status open() override;
  Result<TxnAnswer> ask(const TxnCall& call) override;
  void crash_soon() override { sim_->crash_at(sim_->operation_count() + random_.below(80)); }
  /// Also after a call that failed because of an injected segment error.
  bool dead() const override { return sim_->dead() || has_failed_; }
  void bury() override;
  /// Of all lives so far: equal for equal runs.
  std::uint64_t trace_hash() const { return hash_ ^ (sim_ ? sim_->trace_hash() : 0); }
  JournalUse journal_use() const;

 private:
  sim::Random random_;
  CommitStrategy commit_;
  bool injects_faults_;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<SimIo> sim_;
  std::uint64_t syncs_ = 0;
  JournalFaults faults_;
  bool has_journal_ = false;
  bool has_failed_ = false;
  JournalUse use_;  // without the failures of the current process
  TxnServer server_;
  std::uint64_t hash_ = 0;  // of the lives before
};

}  // namespace oncelog::torture
