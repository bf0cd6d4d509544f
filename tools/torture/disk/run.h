// Runs `torture disk` in several worker processes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/report.h"

namespace oncelog::torture::disk {

struct RunResult {
  double seconds = 0;
  std::array<Counts, kFileSystems.size()> by_file_system{};
  std::vector<Failure> failures;  ///< the first ones
  std::vector<TableCell> cells;   ///< in no order
  bool interrupted = false;
  std::string problem;  ///< an error of the test setup, or empty

  Counts& of(FileSystemKind kind) { return by_file_system[static_cast<std::size_t>(kind)]; }
  const Counts& of(FileSystemKind kind) const {
    return by_file_system[static_cast<std::size_t>(kind)];
  }
  Counts total() const;
};

struct RunOptions {
  std::vector<FileSystemKind> file_systems;  ///< that are available; see file_system.h
  double seconds = 60;
  std::uint64_t seed = 1;
  std::uint64_t last_seed = UINT64_MAX;
  std::size_t workers = 4;  ///< more than CPUs, because mounts wait for the disk
  bool lie = false;
  bool table = false;   ///< only RunResult::cells
  std::string keep;     ///< for recordings of failures; empty: the temporary directory
  std::string replay;   ///< a recorded disk to check instead of new ones
  std::string state;    ///< with `replay`: the only state to check, as in `Failure::state`
  std::string copy;     ///< with `state`: receives its files before recovery
  std::string history;  ///< an empty file for the history of the first failure
  std::function<void(const RunResult&, double)> progress;  ///< now and then; may be empty
};

/// REQUIRES: this process has one thread, and why_no_disks() returns nothing.
Result<RunResult> run_workers(const RunOptions& options);

}  // namespace oncelog::torture::disk
