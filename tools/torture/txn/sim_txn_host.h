// A transaction server on a simulated machine, with kills and power losses.
#pragma once

#include <cstdint>

#include "storage/sim/random.h"
#include "tools/torture/txn/txn_host.h"
#include "tools/torture/txn/txn_machine.h"
#include "tools/torture/txn/txn_server.h"

namespace oncelog::torture {

class SimTxnHost final : public TxnHost {
 public:
  /// Most of its processes use `commit`.
  SimTxnHost(std::uint64_t seed, CommitStrategy commit);

  Status open() override;
  Result<TxnResponse> request(const TxnCall& call) override;
  void crash_soon() override { machine_.stop_process_after(random_.below(80)); }
  /// Also after a call that failed because of an injected segment error.
  bool has_crashed() const override { return machine_.is_process_dead() || has_failed_; }
  void end_process() override;
  const TxnMachine& machine() const { return machine_; }

 private:
  sim::Random random_;
  CommitStrategy commit_;
  bool injects_faults_;
  TxnMachine machine_;
  bool has_failed_ = false;
  TxnServer server_;
};

}  // namespace oncelog::torture
