// Enumerates crash states. Their number is linear in the length of the trace.
#include "tools/torture/crash_test/search/plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "tools/torture/crash_test/search/losses.h"
#include "tools/torture/crash_test/search/pairs.h"

namespace oncelog::crash_test {
namespace {

/// A lost operation is also combined with this many of the crash points that follow it.
constexpr std::size_t kFollowingPoints = 16;
/// Every acknowledgement may have its own group. Only this many precede the other
/// strategies.
constexpr std::size_t kFirstAcknowledgementsMax = 25;

/// Moves up the states that satisfy `is_wanted`, so that at most `run_max` others precede each.
template <class Wanted>
void spread_states(std::vector<PlannedState>& states, std::size_t run_max,
                   const Wanted& is_wanted) {
  std::vector<PlannedState> spread;
  spread.reserve(states.size());
  auto wanted = std::find_if(states.begin(), states.end(), is_wanted);
  auto other = std::find_if_not(states.begin(), states.end(), is_wanted);
  for (std::size_t run = 0; spread.size() < states.size();) {
    if (wanted < other || (run >= run_max && wanted != states.end())) {
      spread.push_back(*wanted);
      wanted = std::find_if(wanted + 1, states.end(), is_wanted);
      run = 0;
    } else {
      spread.push_back(*other);
      other = std::find_if_not(other + 1, states.end(), is_wanted);
      ++run;
    }
  }
  states = std::move(spread);
}

class Planner {
 public:
  Planner(const Trace& trace, const Durability& durability)
      : trace_(trace), operations_(trace.operations), durability_(durability) {}

  std::vector<PlannedState> plan(sim::Random& random) {
    add_acknowledgements();
    // The last state of a group represents it, because the check has the most lines to verify.
    for (std::size_t index = operations_.size(); index-- > trace_.begin;) {
      if (is_change(operations_[index])) add_losses_of(index);
    }
    // A slow check reaches only a few states, which must include both strategies.
    spread_states(first_, 1, [](const PlannedState& state) { return state.loss.has_value(); });
    for (std::size_t index = operations_.size(); index-- > trace_.begin;) {
      if (is_change(operations_[index]))
        add({Strategy::kPrefix, index + 1, {}, operations_[index].site});
    }
    for (std::size_t index = operations_.size(); index-- > trace_.begin;) {
      if (is_change(operations_[index])) add_following_points(index);
    }
    random.shuffle(later_);
    for (PlannedState& state : later_)
      state.rank = group_sizes_[state.group]++;
    std::ranges::stable_sort(later_, {}, [](const PlannedState& state) {
      return std::tuple(state.rank, state.strategy);
    });
    add_pairs();
    first_.insert(first_.end(), later_.begin(), later_.end());
    // A server's start can have far more call sites than its requests.
    const auto first_line = static_cast<std::size_t>(
        std::ranges::find(operations_, OperationKind::kLine, &Operation::kind) -
        operations_.begin());
    spread_states(first_, 3, [&](const PlannedState& state) { return state.point > first_line; });
    return std::move(first_);
  }

 private:
  void add(const PlannedState& state) {
    if (state.point < first_point(trace_)) return;
    const bool is_postponed =
        state.strategy == Strategy::kAcknowledgement && first_.size() >= kFirstAcknowledgementsMax;
    const bool is_new = group_sizes_.try_emplace(state.group, is_postponed ? 0 : 1).second;
    (is_new && !is_postponed ? first_ : later_).push_back(state);
  }

  /// The group of an acknowledgement is the set of sites with unsynced changes.
  void add_acknowledgements() {
    std::multimap<std::size_t, std::uint64_t> sites_by_last_point;
    std::unordered_map<std::uint64_t, std::size_t> changes_by_site;
    std::uint64_t group = kNothingUnsynced;
    std::vector<PlannedState> states;
    for (std::size_t point = trace_.begin + 1; point <= operations_.size(); ++point) {
      const Operation& last = operations_[point - 1];
      if (is_change(last)) {
        sites_by_last_point.emplace(durability_.last_unsynced_point(point - 1), last.site);
        if (changes_by_site[last.site]++ == 0) group ^= combine_hashes(last.site, 0);
      }
      while (!sites_by_last_point.empty() && sites_by_last_point.begin()->first < point) {
        const std::uint64_t site = sites_by_last_point.begin()->second;
        sites_by_last_point.erase(sites_by_last_point.begin());
        if (--changes_by_site[site] == 0) group ^= combine_hashes(site, 0);
      }
      if (point == operations_.size() ||
          (last.kind == OperationKind::kLine && operations_[point].kind != OperationKind::kLine))
        states.push_back({Strategy::kAcknowledgement, point, {}, group});
    }
    std::ranges::reverse(states);
    std::stable_partition(states.begin(), states.end(), [](const PlannedState& state) {
      return state.group != kNothingUnsynced;
    });
    for (const PlannedState& state : states)
      add(state);
  }

  std::uint64_t group_of(const Loss& loss, std::uint64_t later_site) const {
    return combine_hashes(combine_hashes(operations_[loss.operation].site, later_site),
                          static_cast<std::uint64_t>(loss.kind));
  }

  /// At the last point that can lose a change, the most operations have overtaken it.
  void add_losses_of(std::size_t index) {
    const std::size_t point = durability_.last_unsynced_point(index);
    for (const Loss& loss : possible_losses(trace_, index, 50))
      add({Strategy::kSingleOperation, point, loss, group_of(loss, 0)});
  }

  /// Later operations can hide a loss. These states are added once for each pair of sites.
  void add_following_points(std::size_t index) {
    const std::size_t begin = std::max(index + 1, first_point(trace_));
    const std::size_t end =
        std::min(durability_.last_unsynced_point(index), begin + kFollowingPoints);
    const std::vector<Loss> losses = possible_losses(trace_, index, 50);
    for (std::size_t point = begin; point < end; ++point) {
      for (const Loss& loss : losses) {
        const std::uint64_t group = group_of(loss, operations_[point - 1].site);
        if (!group_sizes_.contains(group)) add({Strategy::kSingleOperation, point, loss, group});
      }
    }
  }

  /// Pairs follow the first state of every group, and alternate with the remaining states. A large
  /// program has many of both, and neither may take all the time.
  void add_pairs() {
    const std::vector<PlannedState> pairs = plan_pairs(trace_, durability_);
    later_.insert(later_.end(), pairs.begin(), pairs.end());
    const auto repeats =
        std::ranges::find_if(later_, [](const PlannedState& state) { return state.rank > 0; });
    first_.insert(first_.end(), later_.begin(), repeats);
    later_.erase(later_.begin(), repeats);
    spread_states(later_, 1,
                  [](const PlannedState& state) { return state.strategy == Strategy::kPair; });
  }

  const Trace& trace_;
  const std::vector<Operation>& operations_;
  const Durability& durability_;
  std::unordered_map<std::uint64_t, std::size_t> group_sizes_;
  std::vector<PlannedState> first_;  // of their groups
  std::vector<PlannedState> later_;
};

}  // namespace

std::vector<PlannedState> plan_states(const Trace& trace, const Durability& durability,
                                      sim::Random& random) {
  return Planner(trace, durability).plan(random);
}

CrashState crash_state_of(const PlannedState& planned, const Durability& durability) {
  if (planned.strategy == Strategy::kAcknowledgement)
    return durability.losing_everything(planned.point);
  CrashState state{planned.point};
  if (planned.loss) state.losses.push_back(*planned.loss);
  if (planned.second_loss) state.losses.push_back(*planned.second_loss);
  return state;
}

PlannedFaults plan_faults(const Trace& trace, const std::vector<FaultKind>& kinds,
                          sim::Random& random) {
  PlannedFaults faults;
  std::set<std::pair<FaultKind, std::uint64_t>> sites;
  for (const Fault& fault : trace.possible_faults) {
    if (std::ranges::count(kinds, fault.kind) == 0) continue;
    const bool is_first = sites.emplace(fault.kind, fault.site).second;
    (is_first ? faults.first_of_each_site : faults.others).push_back(fault);
  }
  random.shuffle(faults.first_of_each_site);
  random.shuffle(faults.others);
  return faults;
}

}  // namespace oncelog::crash_test
