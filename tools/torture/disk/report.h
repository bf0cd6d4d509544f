// What the lanes of a run find out, and how it gets to the process that started them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/torture/check/violation.h"
#include "tools/torture/disk/cut.h"
#include "tools/torture/disk/file_system.h"
#include "tools/torture/disk/table.h"

namespace oncelog::torture::disk {

struct Counts {
  std::uint64_t rounds = 0;       ///< disks that were written and then crashed
  std::uint64_t states = 0;       ///< recovered and checked
  std::uint64_t in_recovery = 0;  ///< of them, with a power cut inside an earlier recovery
  std::uint64_t recoveries = 0;
  std::uint64_t unmountable = 0;
  std::uint64_t torn_unmountable = 0;  ///< unless what is torn is torn at 4 KiB, not at 512 bytes
  std::uint64_t acked_checked = 0;
  std::uint64_t txn_states = 0;          ///< states of transactions over several logs
  std::uint64_t journal_states = 0;      ///< states of disks written with the shared journal
  std::uint64_t txn_journal_states = 0;  ///< states that count as both
  std::uint64_t violated = 0;            ///< states with a violation
  std::uint64_t violations = 0;
  std::uint64_t writes = 0;  ///< recorded
  std::uint64_t flushes = 0;
  std::array<std::uint64_t, kCutModes> by_mode{};
  CheckCounts checks;

  void add(const Counts& other);
};

struct Failure {
  FileSystemKind file_system = FileSystemKind::kExt4;
  std::uint64_t seed = 0;
  std::string state;      ///< "at 812 subset 5512, then at 40 drop 9": the cuts in turn
  std::string invariant;  ///< its name, or "unmountable", "crashed", "stuck"
  std::string what;
  std::string saved;  ///< the recorded disk, if it was kept
};

/// One packet from a lane.
struct Report {
  FileSystemKind file_system = FileSystemKind::kExt4;
  Counts counts;  ///< since the last report
  std::optional<Failure> failure;
  std::optional<TableCell> cell;
  std::string trouble;        ///< the lane cannot go on
  std::uint64_t at_seed = 0;  ///< with `at_state`
  std::string at_state;       ///< what it does next; empty: as before
};

bool send_report(int channel, const Report& report);
/// Nothing when the lane is gone.
std::optional<Report> receive_report(int channel);

std::string describe(const Cut& cut);
/// The reverse, for several: "at 812 subset 5512, then at 40 drop 9".
std::optional<std::vector<Cut>> parse_cuts(const std::string& text);

}  // namespace oncelog::torture::disk
