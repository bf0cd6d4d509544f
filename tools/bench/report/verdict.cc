// Chooses the two sides of a verdict, and words it.
#include "tools/bench/report/verdict.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "tools/bench/measure/rounds.h"
#include "tools/bench/report/report.h"
#include "tools/bench/workloads/bare_device.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

const Side& own_side(const std::vector<Side>& sides) {
  const auto own = std::ranges::find(sides, SideRole::kOwn, &Side::role);
  return own == sides.end() ? sides.front() : *own;
}

/// Lower is better.
double rank_in(const Contest& contest, const Side& side) {
  return contest.is_duration ? median(side.rounds) : -median(side.rounds);
}

const Side& best_opponent(const Contest& contest, const Side& own) {
  return *std::ranges::min_element(contest.sides, {}, [&](const Side& side) {
    return std::tuple(&side == &own, side.role, rank_in(contest, side));
  });
}

/// "12.5 µs (11.0 µs to 14.2 µs)", or only the value of a single round.
std::string median_with_range(const Contest& contest, const Side& side) {
  std::string middle = contest.value_text(median(side.rounds));
  if (side.rounds.size() == 1) return middle;
  const auto [lowest, highest] = std::ranges::minmax(side.rounds);
  return text("{} ({} to {})", middle, contest.value_text(lowest), contest.value_text(highest));
}

/// " by a factor of 1.25", or empty if one figure is 0.
std::string factor_text(const Side& one, const Side& other) {
  const double lower = std::min(median(one.rounds), median(other.rounds));
  if (lower <= 0) return {};
  const double factor = std::max(median(one.rounds), median(other.rounds)) / lower;
  return text(" by a factor of {:.{}f}", factor, factor < 1.01 ? 3 : 2);
}

bool is_bare_device(const Series* series) {
  return series->name.ends_with(kBareDeviceName);
}

Side side_of(const Series& series, const Series& reference, const Points& rounds) {
  Side side{series.name, &series == &reference ? SideRole::kOwn : SideRole::kPeer};
  if (is_bare_device(&series)) side.role = SideRole::kBaseline;
  for (const auto& [round, value] : rounds)
    side.rounds.push_back(value);
  return side;
}

/// The latency of an overloaded run depends on its length, so it cannot be compared.
bool has_comparable_latency(const Series& series, std::size_t percentile) {
  return series.rate > 0 && !series.saturated() && !series.is_lower_bound() &&
         !series.round_percentiles[percentile].empty();
}

/// Saved runs with several series each are named "LABEL: NAME", and are compared by NAME.
std::vector<std::vector<const Series*>> comparable_groups(const std::vector<Series>& all) {
  std::vector<std::vector<const Series*>> groups;
  for (const std::vector<const Series*>& same_rate : group_by_rate(all)) {
    std::map<std::string, std::vector<const Series*>> by_name;
    for (const Series* const one : same_rate)
      by_name[one->name.substr(std::min(one->name.rfind(": "), one->name.size()))].push_back(one);
    const std::size_t before = groups.size();
    for (const auto& [name, group] : by_name) {
      if (group.size() > 1 && !std::ranges::all_of(group, is_bare_device)) groups.push_back(group);
    }
    if (groups.size() == before && same_rate.size() > 1) groups.push_back(same_rate);
  }
  return groups;
}

}  // namespace

std::string Contest::title() const {
  return condition.empty() ? figure : text("{}, {}", condition, figure);
}

std::string Contest::value_text(double value) const {
  return is_duration ? duration_text(value) : text("{:.0f}", value);
}

std::string verdict_of(const Contest& contest) {
  if (contest.sides.size() < 2) return {};
  const Side& own = own_side(contest.sides);
  const Side& opponent = best_opponent(contest, own);
  const bool is_own_ahead = rank_in(contest, own) <= rank_in(contest, opponent);
  const Side& first = is_own_ahead ? own : opponent;
  const Side& second = is_own_ahead ? opponent : own;
  const std::string figures =
      text("{}: {} against {}", contest.title(), median_with_range(contest, first),
           median_with_range(contest, second));
  const auto one = std::ranges::minmax(first.rounds);
  const auto other = std::ranges::minmax(second.rounds);
  if (one.min <= other.max && other.min <= one.max)
    return text("No winner: the ranges of {} and {} overlap. {}.", first.name, second.name,
                figures);
  const std::string factor = factor_text(first, second);
  if (first.rounds.size() > 1 && second.rounds.size() > 1)
    return text("Winner: {}{} over {}. {}.", first.name, factor, second.name, figures);
  return text("Ahead: {}{} over {}. {}. One round has no range; raise --rounds.", first.name,
              factor, second.name, figures);
}

std::vector<Contest> contests_of(const std::vector<Series>& all) {
  std::vector<Contest> contests;
  for (const std::vector<const Series*>& group : comparable_groups(all)) {
    const auto engine = std::ranges::find_if_not(group, is_bare_device);
    const Series& reference = engine == group.end() ? *group.front() : **engine;
    const std::string condition = reference.rate > 0 ? text("{} offered/s", reference.rate) : "";
    const bool has_peer = std::ssize(group) - std::ranges::count_if(group, is_bare_device) > 1;
    const std::size_t before = contests.size();
    for (const std::size_t percentile : {kP50, kP99}) {
      if (!has_comparable_latency(reference, percentile)) continue;
      Contest latency{condition, text("{} latency", kPercentiles[percentile].label), true};
      for (const Series* const one : group) {
        if (has_comparable_latency(*one, percentile))
          latency.sides.push_back(side_of(*one, reference, one->round_percentiles[percentile]));
      }
      // If every peer was overloaded, the bare device is no substitute for them.
      const bool lacks_peer =
          has_peer && !std::ranges::contains(latency.sides, SideRole::kPeer, &Side::role);
      if (latency.sides.size() > 1 && !lacks_peer) contests.push_back(std::move(latency));
    }
    if (contests.size() > before) continue;
    Contest& rate = contests.emplace_back(Contest{condition, "completed/s"});
    for (const Series* const one : group) {
      // Releases before 0.1.7 did not save the rate of each round.
      const Points whole{{1, one->per_second}};
      rate.sides.push_back(
          side_of(*one, reference, one->round_per_second.empty() ? whole : one->round_per_second));
    }
  }
  return contests;
}

}  // namespace oncelog::tools::bench
