// Transaction runs that only a power loss of their disk ends.
#include "tools/torture/disk/txn_rounds.h"

#include <utility>

#include "storage/sim/random.h"
#include "tools/torture/disk/workload_settings.h"
#include "tools/torture/txn/commit_settings.h"
#include "tools/torture/txn/local_txn_host.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture::disk {
namespace {

constexpr std::uint64_t kPercent = 25;
constexpr std::int64_t kDayMs = 86'400'000;

std::string data_dir_in(const std::string& directory) {
  return directory + "/data";
}

}  // namespace

bool has_transactions(std::uint64_t seed) {
  return sim::Random(seed ^ 0x74786E73U).percent(kPercent);
}

std::vector<std::string> write_transactions(const std::string& directory, std::uint64_t seed,
                                            TxnHistory::Listener notify) {
  const auto io = small_io(IoBackend::kAutomatic);
  if (!io.ok()) return {to_string(io.error())};
  const Driver driver = sim::Random(seed).percent(50) ? Driver::kOwnThread : Driver::kCaller;
  LocalTxnHost host({*io, data_dir_in(directory), driver, 0, commit_strategy_of(seed)});
  TxnHistory history(std::move(notify));
  TxnRunOptions run;
  run.seed = seed;
  run.steps = static_cast<int>(operations_of(seed) / 2);
  std::vector<std::string> violations;
  for (const auto& failure : run_txns(run, host, history).violations)
    violations.push_back(std::string(to_string(failure.violation.invariant)) + ": " +
                         failure.violation.what);
  return violations;
}

TxnRunResult recover_transactions(const TxnRecovery& recovery, TxnHistory& history) {
  // An undecided transaction ends by its timeout, or when a new producer takes its id.
  const std::int64_t ahead_ms = sim::Random(recovery.seed).percent(50) ? kDayMs : 0;
  // The commit strategy need not be the writer's.
  LocalTxnHost host({recovery.io, data_dir_in(recovery.directory), Driver::kCaller, ahead_ms,
                     commit_strategy_of(recovery.seed)});
  TxnRunOptions run;
  run.seed = recovery.seed;
  run.steps = recovery.steps;
  return run_txns(run, host, history);
}

}  // namespace oncelog::torture::disk
