// The counts, coverage and failures of a run. They can be added over seeds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "tools/torture/check/fault_kind.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

/// A violation, with the information to reproduce it.
struct Failure {
  std::uint64_t seed = 0;
  std::uint64_t state = 0;  ///< number of the crash state in the run
  std::string how;          ///< the crash, and any faults of the disk
  Violation violation;

  static auto fields(auto& self) {
    return std::tie(self.seed, self.state, self.how, self.violation);
  }
};

struct Tally {
  static constexpr std::size_t kOperationsMax = 512;  ///< higher counts are capped
  static constexpr std::size_t kFailuresMax = 20;     ///< after that, only the first of each seed

  std::uint64_t states = 0;      ///< recovered and checked
  std::uint64_t recoveries = 0;  ///< times that the engine opened what a crash left
  std::uint64_t acknowledged_checked = 0;
  std::uint64_t violations = 0;
  std::uint64_t open_txn = 0;
  std::uint64_t three_segments = 0;
  std::uint64_t crashed_in_recovery = 0;
  std::uint64_t after_kill = 0;
  std::uint64_t shared_journal = 0;  ///< states of runs with that commit strategy
  std::array<std::uint64_t, kFaultKinds> faults{};
  std::array<std::uint64_t, kOperationsMax + 1> operations{};  ///< states by operations before
  std::vector<Failure> failures;
  CheckCounts checks;
  std::uint64_t store_states = 0;  ///< of `states`, those of the simulated store
  /// The simulated store's successful calls of public functions. The keys are string literals.
  std::map<std::string_view, std::uint64_t> calls;
  std::uint64_t security_states = 0;    ///< of the security workload; not part of `states`
  std::uint64_t corruption_states = 0;  ///< of `store_states`, those of runs that corrupt files
  /// How often the simulated store ran an operation with a kind of fault, or during another
  /// operation.
  std::map<std::string, std::uint64_t> combinations;
  std::uint64_t tiered_states = 0;  ///< of `store_states`, those of runs with a bucket
  /// How often each pair of operations that a log's gate allows ran at the same time.
  std::map<std::string, std::uint64_t> overlaps;
  std::uint64_t producer_commits = 0;      ///< calls of `Producer::commit` in the simulated store
  std::uint64_t single_frame_commits = 0;  ///< of those, see `StoreMetrics`
  /// Of `store_states`, those of a store that had treated its device as fast.
  std::uint64_t fast_device_states = 0;
  std::uint64_t producer_states = 0;  ///< restarts of the producer workload; not part of `states`

  void add(const Tally& other);
  void fail(Failure failure);
  std::vector<std::uint64_t> failing_seeds() const;
  std::uint64_t operations_median() const;
};

}  // namespace oncelog::torture
