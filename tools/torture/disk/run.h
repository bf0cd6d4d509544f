// A whole run: its lanes as child processes, what they report, and the end of all of it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/disk/file_system.h"
#include "tools/torture/disk/report.h"

namespace oncelog::torture::disk {

struct RunResult {
  double seconds = 0;
  std::array<Counts, kFileSystems.size()> by_file_system{};
  std::vector<Failure> failures;  ///< the first ones
  std::vector<TableCell> cells;   ///< in no order
  bool interrupted = false;
  std::string trouble;  ///< the machinery failed; empty: it did not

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
  std::size_t lanes = 4;  ///< more than processors: mounts wait for the disk
  bool lie = false;
  bool table = false;  ///< only RunResult::cells
  std::string keep;    ///< a directory for recorded disks; empty: that of temporary files
  std::string replay;  ///< see LaneOptions
  std::string state;
  std::string copy;
  std::string history;
  std::function<void(const RunResult&, double)> progress;  ///< now and then; may be empty
};

/// REQUIRES: this process has one thread, and why_no_disks() has nothing to say.
Result<RunResult> run_lanes(const RunOptions& options);

}  // namespace oncelog::torture::disk
