// A server of transactions in a process of its own, which SIGKILL ends at any moment.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "oncelog/store.h"

#include "storage/io/unique_fd.h"
#include "storage/sim/random.h"
#include "tools/torture/kill/channel.h"
#include "tools/torture/kill/child.h"
#include "tools/torture/txn/txn_world.h"

namespace oncelog::torture {

/// The clients live on in this process. Forks, so the calling process has no thread.
class TxnProcess final : public TxnWorld {
 public:
  /// `seed`: of its commit strategy and of when it is killed. Borrows the channel, for nothing else
  /// meanwhile.
  TxnProcess(std::uint64_t seed, std::string data_dir, Channel& channel);

  Status open() override;
  Result<TxnAnswer> ask(const TxnCall& call) override;
  void crash_soon() override;
  bool dead() const override { return killed_; }
  void bury() override;

 private:
  /// Runs in the child.
  int serve(int calls, int bell);
  Result<TxnAnswer> hear();
  Error kill();

  sim::Random random_;
  std::string data_dir_;
  Channel& channel_;
  Driver driver_;
  CommitStrategy commit_;
  std::int64_t ahead_ms_ = 0;  // of the processes' clock
  std::optional<Child> child_;
  UniqueFd calls_;  // a byte for each
  std::optional<Child::Clock::time_point> doom_;
  bool killed_ = false;
};

}  // namespace oncelog::torture
