// `oncelog torture full`: a small file system is filled to the last byte under load, again and
// again.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <ostream>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/check/violation.h"

namespace oncelog::torture::full {

struct Tally {
  std::int64_t rounds = 0;
  std::int64_t journal_rounds = 0;  ///< of them, with the shared journal
  std::int64_t kills_on_full_disk = 0;
  std::int64_t kills_under_load = 0;
  std::int64_t closes_on_full_disk = 0;
  std::int64_t acknowledged = 0;        ///< records
  std::int64_t refused = 0;             ///< appends, with kDiskFull
  std::int64_t transactions_ended = 0;  ///< while the disk was full
  std::int64_t segments_deleted = 0;    ///< the same
  double seconds = 0;
  CheckCounts checks;     ///< only in the final tally
  std::string violation;  ///< empty if there was none
};

struct Options {
  std::int64_t rounds = 200;
  std::uint64_t seed = 1;
  std::function<void(const Tally&)> progress;
  /// If set, gets the last steps before a violation as JSON lines.
  std::ostream* history = nullptr;
};

/// Why it cannot be done here, or nothing: not root, no loop devices, no ext4.
std::optional<std::string> why_unavailable_here();
/// REQUIRES: this process has one thread. Returns only errors of the test setup.
Result<Tally> run_rounds(const Options& options);

}  // namespace oncelog::torture::full
