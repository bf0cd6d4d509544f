// One process of a run: makes file systems, has them written, and goes through their crash states.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/io/unique_fd.h"
#include "tools/torture/disk/file_system.h"

namespace oncelog::torture::disk {

struct LaneOptions {
  std::string directory;  ///< for its mounts
  std::vector<FileSystemKind> file_systems;
  std::size_t first = 0;        ///< which of them comes first
  std::uint64_t seed = 1;       ///< of its first round
  std::uint64_t seed_step = 1;  ///< from round to round
  std::uint64_t last_seed = UINT64_MAX;
  double seconds = 60;
  double round_seconds = 6;
  bool lie = false;
  bool table = false;   ///< only the table: every `seed_step`-th file system, from `first` on
  std::string keep;     ///< where recorded disks of failures go
  std::string replay;   ///< a recorded disk: only its states
  std::string copy;     ///< with `state`: its files go there before they are recovered
  std::string state;    ///< of it only this one, as `Failure::state` says it; empty: drawn ones
  std::string history;  ///< an empty file for the history of the first failure of any lane
};

/// Reports to `channel` until its time is over or it is asked to stop by SIGTERM or SIGINT; returns
/// the exit code of the process.
int run_lane(const LaneOptions& options, UniqueFd channel);

}  // namespace oncelog::torture::disk
