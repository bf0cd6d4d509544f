// One seed of `torture sim`: the log, security and producer workloads, and the simulated store.
//
// A run of the log workload is a configuration and a list of operations, both drawn from the seed.
// The disk is cloned at some I/O operations, and each clone is crashed, recovered and checked. The
// run itself also crashes and continues after its recovery, so the guarantees are checked across
// several crashes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "oncelog/io.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/load/operation.h"
#include "tools/torture/load/swarm.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture {

/// kStore, kCorruption, kTiered and kMixed are subsets of the simulated store. kBoth runs the log,
/// security and producer workloads, and the subset that the seed draws.
enum class Workloads : std::uint8_t {
  kBoth,
  kLog,
  kStore,
  kSecurity,
  kCorruption,
  kTiered,
  kMixed,
  kProducers
};

struct RunOptions {
  std::uint64_t seed = 1;
  /// Instead of those that the seed draws.
  std::optional<std::vector<Operation>> operations = {};
  /// Put between the engine and the disk, in the run and in every recovery: planted faults.
  WrapIo wrap_io = nullptr;
  /// Gets a line for each operation, I/O, event and violation.
  std::function<void(const std::string&)> trace = nullptr;
  Workloads workloads = Workloads::kBoth;
  /// For the simulated store, instead of those that the seed draws.
  std::optional<std::vector<store_level::Step>> steps = {};
  /// If set, gets the requests and responses of the log workload in place of `trace`.
  std::function<void(const Event&)> on_event = nullptr;
  store_level::StepNames skipped_steps = {};
  /// For the simulated store, instead of the one that `workloads` implies.
  std::optional<std::uint64_t> crash_point_percent = {};
};

struct RunResult {
  Tally tally;
  std::uint64_t trace_hash = 0;  ///< of everything that happened: equal for equal runs
};

/// The operations of the seed of `swarm`.
std::vector<Operation> draw_operations(const Swarm& swarm);
store_level::StoreSwarm store_swarm_of(const RunOptions& options);
RunResult run_seed(const RunOptions& options);
/// Runs the seed and writes its history as JSON lines.
void write_seed_history(RunOptions options, std::ostream& out);

}  // namespace oncelog::torture
