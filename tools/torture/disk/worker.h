// A worker process, which creates file systems, has them written, and checks their crash states.
#pragma once

#include <cstdint>
#include <string>

#include "tools/torture/disk/run.h"
#include "tools/torture/harness/processes.h"

namespace oncelog::torture::disk {

/// One worker's share of a run.
struct WorkerOptions {
  std::string directory;   ///< for its mounts
  std::size_t first = 0;   ///< the index of its first file system
  std::uint64_t seed = 1;  ///< of its first round
  std::uint64_t step = 1;  ///< the number of workers
  double seconds = 60;
  double round_seconds = 6;
};

/// Reports to `parent` until the time limit, SIGTERM or SIGINT. Returns the exit code.
int run_worker(const RunOptions& options, const WorkerOptions& share, const Channel& parent);

}  // namespace oncelog::torture::disk
