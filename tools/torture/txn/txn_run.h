// One seed of transactions over several logs, with lost responses, delayed requests, zombies,
// timeouts and crashes.
#pragma once

#include <cstdint>
#include <functional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "tools/torture/check/tally.h"
#include "tools/torture/txn/journal_use.h"
#include "tools/torture/txn/txn_history.h"
#include "tools/torture/txn/txn_host.h"

namespace oncelog::torture {

struct TxnRunOptions {
  std::uint64_t seed = 1;
  int steps = 300;
  std::uint64_t crash_percent = 4;                          ///< of the steps
  std::function<void(const std::string&)> trace = nullptr;  ///< a line for each step
  TxnHistory::Listener on_event = nullptr;  ///< in `run_txn_seed`, gets the events of each history
};

struct TxnRunResult {
  std::uint64_t transactions = 0;
  std::uint64_t commits = 0;  ///< acknowledged ones
  std::uint64_t crashes = 0;
  std::uint64_t refused = 0;  ///< calls of fenced producers and late requests
  /// The run ends with the first step that has some. Their `state` is the number of earlier
  /// crashes.
  std::vector<Failure> violations;
  std::uint64_t trace_hash = 0;  ///< run_txn_seed: equal for equal runs
  CheckCounts checks;
  // Only in the simulator:
  std::uint64_t journal_seeds = 0;  ///< seeds whose usual commit strategy is the shared journal
  std::uint64_t prepared = 0;
  JournalUse by_coordinator;
  JournalUse by_producer;

  void add(const TxnRunResult& other);
  /// Records and traces a violation. `part` names the kind of run that has found it.
  void fail(const TxnRunOptions& options, std::string_view part, Violation violation);
};

/// Opens `host`, whose logs must match `history`, and runs new producers on it. At the end every
/// transactional id has a new producer and all outcomes are decided, in the logs and in `history`.
TxnRunResult run_txns(const TxnRunOptions& options, TxnHost& host, TxnHistory& history);

/// The same on a simulated machine of its own, followed by `run_offsets_seed` and
/// `run_producer_seed`.
TxnRunResult run_txn_seed(const TxnRunOptions& options);
/// Calls `run_txn_seed` and writes its history as JSON lines.
void write_txn_history(std::uint64_t seed, std::ostream& out);

}  // namespace oncelog::torture
