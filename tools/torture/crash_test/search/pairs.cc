// Follows the unsynced changes of the recent call sites through a trace.
#include "tools/torture/crash_test/search/pairs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "tools/torture/crash_test/search/losses.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kPartnersMax = 32;
constexpr std::size_t kPartnersPerSiteMax = 3;

class PairPlanner {
 public:
  PairPlanner(const Trace& trace, const Durability& durability)
      : trace_(trace), operations_(trace.operations), durability_(durability) {}

  std::vector<PlannedState> plan() {
    for (std::size_t index = trace_.begin; index < operations_.size(); ++index) {
      if (is_change(operations_[index])) pair_with_partners(index);
    }
    std::vector<PlannedState> states;
    for (const auto& [group, pair] : pairs_)
      add_states(group, pair, states);
    std::ranges::sort(states, std::greater(), [](const PlannedState& state) {
      return std::tuple(state.second_loss->kind == LossKind::kWhole, state.point, state.group);
    });
    return states;
  }

 private:
  struct Pair {
    std::size_t first = 0;
    std::size_t second = 0;
    std::size_t point = 0;  ///< the last that can lose both
  };

  void pair_with_partners(std::size_t index) {
    std::erase_if(partners_, [&](std::size_t partner) {
      return durability_.last_unsynced_point(partner) <= index;
    });
    const std::uint64_t site = operations_[index].site;
    std::size_t own = 0;
    std::vector<std::uint64_t> other_sites;
    std::vector<std::size_t> kept{index};
    for (const std::size_t partner : partners_) {
      const std::uint64_t partner_site = operations_[partner].site;
      if (partner_site == site) {
        add_pair(partner, index, ++own);
      } else if (std::ranges::count(other_sites, partner_site) == 0) {
        other_sites.push_back(partner_site);
        add_pair(partner, index, 0);
      }
      if (kept.size() < kPartnersMax && (partner_site != site || own < kPartnersPerSiteMax))
        kept.push_back(partner);
    }
    partners_ = std::move(kept);
  }

  /// The site of the last operation is part of the group. That distinguishes a rare path, on which
  /// an operation overtakes both changes, from the usual one with a sync before it.
  void add_pair(std::size_t first, std::size_t second, std::size_t distance) {
    const std::size_t point =
        std::min(durability_.last_unsynced_point(first), durability_.last_unsynced_point(second));
    if (point < first_point(trace_)) return;
    const std::uint64_t sites = combine_hashes(operations_[first].site, operations_[second].site);
    pairs_[combine_hashes(combine_hashes(sites, distance), operations_[point - 1].site)] = {
        first, second, point};
  }

  void add_states(std::uint64_t group, const Pair& pair, std::vector<PlannedState>& states) const {
    const auto add = [&](const Loss& first, const Loss& second) {
      states.push_back({.strategy = Strategy::kPair,
                        .point = pair.point,
                        .loss = first,
                        .group = combine_hashes(group, static_cast<std::uint64_t>(second.kind)),
                        .rank = 1,
                        .second_loss = second});
    };
    // Losing all of the last operation is the same as crashing before it.
    if (pair.second + 1 < pair.point) add({pair.first}, {pair.second});
    // Two copies that are overwritten in place survive as old versions, unless both are torn.
    const Loss first = possible_losses(trace_, pair.first, 50).back();
    const Loss second = possible_losses(trace_, pair.second, 50).back();
    if (first.kind != LossKind::kWhole && second.kind != LossKind::kWhole) add(first, second);
  }

  const Trace& trace_;
  const std::vector<Operation>& operations_;
  const Durability& durability_;
  std::vector<std::size_t> partners_;              // unsynced changes, the latest first
  std::unordered_map<std::uint64_t, Pair> pairs_;  // by group
};

}  // namespace

std::vector<PlannedState> plan_pairs(const Trace& trace, const Durability& durability) {
  return PairPlanner(trace, durability).plan();
}

}  // namespace oncelog::crash_test
