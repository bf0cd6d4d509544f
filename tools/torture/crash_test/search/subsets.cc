// Finds the crash points at which a random subset is worth a check.
#include "tools/torture/crash_test/search/subsets.h"

#include <cstdint>
#include <unordered_map>

#include "tools/torture/crash_test/search/losses.h"

namespace oncelog::crash_test {

RandomSubsets::RandomSubsets(const Trace& trace, const Durability& durability)
    : trace_(trace), durability_(durability) {
  // A write with many tears counts as two changes.
  std::size_t unsynced = 0;
  std::vector<std::size_t> synced_after(trace.operations.size() + 1);  // by crash point
  std::unordered_map<std::uint64_t, std::size_t> groups;               // by site
  for (std::size_t point = 1; point <= trace.operations.size(); ++point) {
    const Operation& last = trace.operations[point - 1];
    if (const std::size_t until = durability.last_unsynced_point(point - 1); until >= point) {
      const std::size_t count = has_many_tears(last) ? 2 : 1;
      unsynced += count;
      synced_after[until] += count;
    }
    if (unsynced >= 2 && point >= first_point(trace)) {
      const std::size_t group = groups.try_emplace(last.site, groups.size()).first->second;
      points_by_site_.resize(groups.size());
      points_by_site_[group].push_back(point);
    }
    unsynced -= synced_after[point];
  }
}

CrashState RandomSubsets::draw(sim::Random& random) const {
  const std::vector<std::size_t>& points = points_by_site_[random.below(points_by_site_.size())];
  CrashState state{points[random.below(points.size())]};
  const std::vector<Loss> unsynced = durability_.losing_everything(state.point).losses;
  // Losing half of many changes usually loses a whole directory, so most states lose a few.
  const std::uint64_t one_in = random.percent(30) ? 2 : unsynced.size() / 3 + 1;
  for (const Loss& change : unsynced) {
    if (random.below(one_in) == 0)
      state.losses.push_back(draw_loss(trace_, change.operation, random));
  }
  return state;
}

}  // namespace oncelog::crash_test
