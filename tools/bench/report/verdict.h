// Decides which side of a comparison won, from the figures of their rounds.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/bench/report/series.h"

namespace oncelog::tools::bench {

/// In the order in which an opponent is chosen.
enum class SideRole : std::uint8_t {
  kPeer,
  kOwn,       ///< oncelog, or the reference run
  kBaseline,  ///< bare I/O, which is a limit and not a competitor
};

struct Side {
  std::string name;
  SideRole role = SideRole::kPeer;
  std::vector<double> rounds = {};  ///< not empty
};

/// One figure of several sides.
struct Contest {
  std::string condition;     ///< "64 logs"; may be empty
  std::string figure;        ///< "appends/s", "p50 latency"
  bool is_duration = false;  ///< in microseconds, and lower is better; otherwise a rate
  std::vector<Side> sides = {};

  /// "64 logs, appends/s"
  std::string title() const;
  std::string value_text(double value) const;
};

/// Compares the first kOwn side, or else the first side, with its best opponent. A side wins only
/// if each of its rounds is better than each of the other's. Empty if there are not two sides.
std::string verdict_of(const Contest& contest);

/// For each rate of several series, their p50 and p99 latency. It is their completed rate in a
/// closed loop, or if the first engine or all other series are overloaded.
std::vector<Contest> contests_of(const std::vector<Series>& all);

}  // namespace oncelog::tools::bench
