// Crashes a workload at each of its I/O operations, and checks every result.
// docs/guides/crash-testing.md#the-simulator has an example.
//
// THREADS  one thread.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "oncelog/cxx20.h"
#include "oncelog/result.h"
#include "oncelog/sim.h"

namespace oncelog {

struct CrashSweepOptions {
  std::uint64_t seed = 1;
  std::optional<std::uint64_t> only_point = {};  ///< repeats the crash point that an error names
  std::shared_ptr<const SimDisk> disk =
      nullptr;  ///< each run starts on a clone; null: an empty disk
};

/// One process on a simulated machine.
using SimProgram = std::function<Status(const std::shared_ptr<SimIo>& io)>;

/// Runs `workload` once per crash point, from before its first I/O operation to after its last. It
/// must be deterministic, reset its record of acknowledgements when it starts, and return once its
/// calls fail. `check` then runs after a kill and after each kind of PowerCut, on separate clones.
/// The time grows with the square of the workload's length, so prefer many seeds to a long
/// workload. Returns the number of crash states.
/// Errors:
/// - The first one of `check`, with the crash point, the kind of crash and the seed.
/// - That of `workload`, if it fails without a crash.
/// - kInvalidArgument: `workload` did not use `io`.
Result<std::uint64_t> sweep_crash_points(const SimProgram& workload, const SimProgram& check,
                                         const CrashSweepOptions& options = {});

}  // namespace oncelog
