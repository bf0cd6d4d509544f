// The results that the workers of a run send to their parent.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "tools/torture/check/violation.h"
#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/table.h"

namespace oncelog::torture::disk {

struct Counts {
  std::uint64_t rounds = 0;       ///< disks that were written and then crashed
  std::uint64_t states = 0;       ///< recovered and checked
  std::uint64_t in_recovery = 0;  ///< of those, with a power loss during a recovery
  std::uint64_t recoveries = 0;
  std::uint64_t unmountable = 0;
  std::uint64_t torn_unmountable = 0;  ///< mountable only if 4 KiB writes are atomic
  std::uint64_t acked_checked = 0;
  std::uint64_t txn_states = 0;          ///< states of transactions over several logs
  std::uint64_t journal_states = 0;      ///< states of disks written with the shared journal
  std::uint64_t txn_journal_states = 0;  ///< states that count as both
  std::uint64_t violated = 0;            ///< states with a violation
  std::uint64_t violations = 0;
  std::uint64_t writes = 0;  ///< recorded
  std::uint64_t flushes = 0;
  std::array<std::uint64_t, kPowerLossModes> by_mode{};
  CheckCounts checks;

  void add(const Counts& other);
};

struct Failure {
  FileSystemKind file_system = FileSystemKind::kExt4;
  std::uint64_t seed = 0;
  std::string state;      ///< its power losses: "at 812 subset 5512, then at 40 drop 9"
  std::string invariant;  ///< its name, or "unmountable", "crashed", "stuck"
  std::string what;
  std::string saved;                   ///< the recorded disk, if it was kept
  std::size_t log_entries = SIZE_MAX;  ///< of the block log before the first power loss

  static auto fields(auto& self) {
    return std::tie(self.file_system, self.seed, self.state, self.invariant, self.what, self.saved,
                    self.log_entries);
  }
};

/// One message from a worker.
struct Report {
  FileSystemKind file_system = FileSystemKind::kExt4;
  Counts counts;  ///< since the last report
  std::optional<Failure> failure;
  std::optional<TableCell> cell;
  std::string problem;        ///< why the worker cannot continue
  std::uint64_t at_seed = 0;  ///< with `at_state`
  std::string at_state;       ///< the state that it checks next; empty: unchanged

  static auto fields(auto& self) {
    return std::tie(self.file_system, self.counts, self.failure, self.cell, self.problem,
                    self.at_seed, self.at_state);
  }
};

std::string describe(const PowerLoss& loss);
/// The reverse, for several: "at 812 subset 5512, then at 40 drop 9".
std::optional<std::vector<PowerLoss>> parse_power_losses(const std::string& text);

}  // namespace oncelog::torture::disk
