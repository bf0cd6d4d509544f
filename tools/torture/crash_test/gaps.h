// Finds the reasons for which a run's passing states prove less than they seem to.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "tools/torture/crash_test/crash_test.h"
#include "tools/torture/crash_test/recorder/recorder.h"
#include "tools/torture/crash_test/search/plan.h"

namespace oncelog::crash_test {

/// Reports a workload that wrote more outside its working directory than inside.
std::optional<Gap> data_elsewhere(const Recording& recording);
/// Reports lines that were printed in blocks, later than their acknowledgements.
std::optional<Gap> late_lines(const Recording& recording);

/// The call sites and groups of states that a run must test, and those that it has tested.
/// Pairs of losses are not counted here, because only those of the first recording are required.
class SiteCoverage {
 public:
  void require(const Trace& trace, const PlannedState& state);
  void cover(const Trace& trace, const PlannedState& state);
  bool has_group_of(const PlannedState& state) const { return groups_.contains(state.group); }
  /// A site is covered once one of its operations was lost alone.
  Share call_sites() const { return {covered_sites_.size(), sites_.size()}; }
  /// `remedy` names the limit that ended the run.
  std::optional<Gap> gap(const std::string& remedy, bool is_out_of_time) const;

 private:
  std::set<std::uint64_t> sites_;
  std::set<std::uint64_t> covered_sites_;
  std::set<std::uint64_t> groups_;
  std::set<std::uint64_t> covered_groups_;
};

}  // namespace oncelog::crash_test
