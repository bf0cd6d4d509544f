// `torture kill`: runs seeds in several worker processes, and kills their writers repeatedly.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/kill/kill_run.h"

namespace oncelog::torture {

struct KillOptions {
  double seconds = 60;      ///< after which no process starts
  std::uint64_t first = 1;  ///< seed
  std::uint64_t last = UINT64_MAX;
  /// Must exist; each seed has a subdirectory, which is kept after a violation.
  std::string directory;
  std::uint32_t workers = 2;  ///< processes that each run one seed at a time; 1..64
  /// Called a few times a second.
  std::function<void(const KillTally& so_far, double seconds)> progress = nullptr;
  EventFilter filter = nullptr;  ///< for tests
};

struct KillResult {
  KillTally tally;
  std::vector<Failure> failures;  ///< `state` numbers the process; `how` names the kept directory
  double seconds = 0;
};

/// The JSON lines that a failed seed leaves in its folder of `directory`.
std::string kill_history_path(const std::string& directory, std::uint64_t seed);

/// Forks. REQUIRES: the process has no other thread.
/// Errors: kDiskFull if seeds failed only while the disk was nearly full.
Result<KillResult> run_kills(const KillOptions& options);

}  // namespace oncelog::torture
