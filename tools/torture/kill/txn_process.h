// A transaction server in a process of its own, which is killed at random times.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "oncelog/store.h"

#include "storage/sim/random.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/txn/txn_host.h"

namespace oncelog::torture {

/// The clients stay in this process. REQUIRES: it has one thread.
class TxnProcess final : public TxnHost {
 public:
  /// The seed determines the commit strategy and the times of the kills.
  TxnProcess(std::uint64_t seed, std::string data_dir);

  Status open() override;
  Result<TxnResponse> request(const TxnCall& call) override;
  void crash_soon() override;
  bool has_crashed() const override { return killed_; }
  void end_process() override;

 private:
  /// Runs in the child.
  int serve(const Channel& parent);
  Result<TxnResponse> await_response();
  Error kill();

  sim::Random random_;
  std::string data_dir_;
  Driver driver_;
  CommitStrategy commit_;
  std::int64_t ahead_ms_ = 0;  // of the processes' clock
  std::optional<Child> child_;
  std::optional<Channel::Clock::time_point> kill_time_;
  bool killed_ = false;
};

}  // namespace oncelog::torture
