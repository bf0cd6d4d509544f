// Worlds of many seeds, killed again and again by several processes at the same time.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/kill/world.h"

namespace oncelog::torture {

struct KillOptions {
  double seconds = 60;      ///< after which no life is begun
  std::uint64_t first = 1;  ///< seed
  std::uint64_t last = UINT64_MAX;
  std::string directory;      ///< is there; each world has a folder in it, which goes when all held
  std::uint32_t workers = 2;  ///< processes that each kill one world at a time; 1..64
  /// Called a few times a second.
  std::function<void(const KillTally& so_far, double seconds)> progress = nullptr;
  Tell tell = nullptr;  ///< for tests, see life.h
};

struct KillResult {
  KillTally tally;
  std::vector<Failure> failures;  ///< `state`: the life; `how` names the folder that was kept
  double seconds = 0;
};

/// The JSON lines that a failed seed leaves in its folder of `directory`.
std::string kill_history_path(const std::string& directory, std::uint64_t seed);

/// Forks. REQUIRES: the process has no other thread.
Result<KillResult> run_kills(const KillOptions& options);

}  // namespace oncelog::torture
