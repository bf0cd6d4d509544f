// `torture run`: crashes a user's workload, and runs the user's check on each crash state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/disk/file_system.h"

namespace oncelog::torture {

struct ProgramFailure {
  std::string crash;
  std::string what;
  std::string output;     ///< the end of what the check printed
  std::string kept = {};  ///< a directory for `ProgramOptions::replay`
};

struct ProgramResult {
  double seconds = 0;
  std::uint64_t workloads = 0;
  std::uint64_t states = 0;
  std::uint64_t states_with_lines = 0;
  std::map<std::string, std::uint64_t> states_by_fault;
  std::optional<ProgramFailure> failure;  ///< the first one ends the run
  bool interrupted = false;
};

struct ProgramOptions {
  std::string workload;
  std::string check;
  std::optional<disk::FileSystemKind> file_system;  ///< none: kills instead of power losses
  std::int64_t disk_mib = 512;
  std::int64_t workload_ms = 2000;
  std::int64_t check_ms = 60'000;
  double seconds = 60;
  std::uint64_t states = UINT64_MAX;
  std::uint64_t seed = 1;
  std::string keep;    ///< the parent of the run's directory; empty: the temporary directory
  std::string replay;  ///< if set, only this kept state is checked
  std::function<void(const ProgramResult&)> progress;  ///< after each state
};

/// Checks at least one state. Fails if the workload does, or if a command cannot be executed.
/// REQUIRES: this process has one thread.
Result<ProgramResult> torture_program(const ProgramOptions& options);

}  // namespace oncelog::torture
