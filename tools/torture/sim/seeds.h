// Many seeds on several threads. The result does not depend on how many.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/io.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {

struct SeedsOptions {
  std::uint64_t first = 1;
  std::optional<std::uint64_t> last = {};  ///< nothing: until another limit is reached
  double seconds = 0;                      ///< after which no seed is begun; 0: no limit
  std::uint64_t states = 0;                ///< crash states after which no seed starts; 0: no limit
  std::uint32_t threads = 2;               ///< 1..64
  WrapIo wrap_io = nullptr;                ///< any thread
  /// Called by one of the threads a few times a second.
  std::function<void(const Tally& so_far, double seconds)> progress = nullptr;
  Workloads workloads = Workloads::kBoth;
  /// Called on another thread with a seed that has used the CPU, or has not used it at all, for
  /// `stuck_seconds`. Should end the process.
  std::function<void(std::uint64_t seed)> on_stuck = nullptr;
  std::int64_t stuck_seconds = 300;
  std::function<RunResult(const RunOptions&)> run = run_seed;  ///< called by all threads
};

struct SeedsResult {
  Tally tally;
  std::uint64_t trace_hash = 0;  ///< of the seeds' hashes in their order
  std::uint64_t first = 0;
  std::uint64_t last = 0;  ///< below `first` when none was run
  double seconds = 0;
};

/// The seed that the calling thread is running, for the handler of a fatal signal.
std::uint64_t current_seed() noexcept;

/// REQUIRES: a limit, by `last`, `seconds` or `states`.
SeedsResult run_seeds(const SeedsOptions& options);

}  // namespace oncelog::torture
