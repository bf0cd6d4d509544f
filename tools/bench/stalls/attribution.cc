// Compares the evidence during each stall with that of the calm windows.
#include "tools/bench/stalls/attribution.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/bench/stalls/stall.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using Reading = std::function<std::int64_t(const Window&)>;

/// One kind of evidence, and its base rate.
class Evidence {
 public:
  Evidence(Reading read, const std::vector<const Window*>& calm) : read_(std::move(read)) {
    for (const Window* const window : calm)
      calm_.push_back(static_cast<double>(read_(*window)));
    std::ranges::sort(calm_);
    usual_ = std::accumulate(calm_.begin(), calm_.end(), 0.0) / std::max(calm_windows(), 1.0);
  }

  /// The mean of a calm window.
  double usual() const { return usual_; }
  double excess_in(const Stall& stall) const {
    double excess = 0;
    for (const Window& window : stall.windows)
      excess += static_cast<double>(read_(window)) - usual_;
    return excess;
  }
  /// How often as many calm windows as the stall has would show `excess`. `doubt` is the number of
  /// further calm windows that are assumed to show it.
  double chance_of(double excess, const Stall& stall, double doubt) const {
    const auto showing = calm_.end() - std::ranges::lower_bound(calm_, usual_ + excess);
    const double share = (static_cast<double>(showing) + doubt) / (calm_windows() + 1);
    return 1 - std::pow(1 - share, static_cast<double>(stall.windows.size()));
  }

 private:
  double calm_windows() const { return static_cast<double>(calm_.size()); }

  Reading read_;
  std::vector<double> calm_;
  double usual_ = 0;
};

/// The stalls that showed some evidence, and how many would have by chance.
struct Coincidences {
  std::vector<Stall*> stalls;
  double expected = 0;

  void add(Stall& stall, bool shows_evidence, double chance) {
    if (chance > 0.5) return;
    expected += chance;
    if (shows_evidence) stalls.push_back(&stall);
  }
  /// In standard deviations above chance, or 0 if chance could account for them.
  double significance() const {
    const auto count = static_cast<double>(stalls.size());
    if (count < 3 || count < 2 * expected) return 0;
    const double deviations = (count - expected) / std::sqrt(expected);
    return deviations >= 4 ? deviations : 0;
  }
  void blame(const std::string& cause) const {
    if (significance() == 0) return;
    for (Stall* const stall : stalls)
      stall->cause = cause;
  }
};

/// Lost time explains a stall if it covers half of the delay. A single stall suffices if calm
/// windows hardly ever lose as much.
void blame_lost_time(const std::string& cause, const Reading& lost_ns, std::int64_t usual_ns,
                     Stalls& stalls) {
  const Evidence evidence(lost_ns, stalls.calm);
  Coincidences found;
  for (Stall& stall : stalls.all) {
    if (!stall.cause.empty()) continue;
    const double needed = static_cast<double>(stall.latency_ns - usual_ns) / 2;
    const bool covers = evidence.excess_in(stall) >= needed;
    found.add(stall, covers, evidence.chance_of(needed, stall, 1));
    if (covers && evidence.chance_of(needed, stall, 0) <= 0.01) stall.cause = cause;
  }
  found.blame(cause);
}

/// Work has no duration to compare with the delay, so only repeated coincidence counts.
Coincidences coincidences_with_work(std::size_t kind, std::span<const Window> windows,
                                    Stalls& stalls) {
  const Evidence evidence([kind](const Window& one) { return one.background[kind]; }, stalls.calm);
  double total = 0;
  double active_windows = 0;
  for (const Window& window : windows) {
    total += static_cast<double>(window.background[kind]);
    active_windows += window.background[kind] > 0 ? 1 : 0;
  }
  Coincidences found;
  if (total == 0) return found;
  // Work that made little progress during a long stall was a victim of it.
  const double needed_per_window = std::max(evidence.usual(), total / active_windows / 4);
  for (Stall& stall : stalls.all) {
    if (!stall.cause.empty() || stall.windows.empty()) continue;
    const double needed = needed_per_window * static_cast<double>(stall.windows.size());
    found.add(stall, evidence.excess_in(stall) >= needed, evidence.chance_of(needed, stall, 1));
  }
  return found;
}

std::string_view work_name(std::size_t kind) {
  if (kind == Window::kSegmentSyncs) return "syncs";
  return to_string(kind == Window::kSegmentWrites ? IoClass::kTails : static_cast<IoClass>(kind));
}

/// Kinds of work often run together, so the most significant one takes its stalls first.
void blame_background(std::span<const Window> windows, Stalls& stalls) {
  while (true) {
    std::vector<Coincidences> by_kind;
    for (std::size_t kind = 0; kind < Window::kWorkKinds; ++kind)
      by_kind.push_back(coincidences_with_work(kind, windows, stalls));
    const auto best = std::ranges::max_element(by_kind, {}, &Coincidences::significance);
    if (best->significance() == 0) return;
    best->blame(text("background_{}", work_name(static_cast<std::size_t>(best - by_kind.begin()))));
  }
}

constexpr std::int64_t kQuotaPeriodNs = 100'000'000;  // Linux's default
constexpr std::int64_t kPhaseToleranceNs = 1'000'000;

/// The most stalls that end, or begin, at one point of the period.
Coincidences stalls_in_phase(Stalls& stalls, bool by_end) {
  // Twice the share of the period, because the best of many points is chosen.
  constexpr double kChance = 4.0 * kPhaseToleranceNs / kQuotaPeriodNs;
  Coincidences best;
  for (std::int64_t phase_ns = 0; phase_ns < kQuotaPeriodNs; phase_ns += kPhaseToleranceNs / 4) {
    Coincidences found;
    for (Stall& stall : stalls.all) {
      if (!stall.cause.empty() || stall.latency_ns < 2 * kPhaseToleranceNs ||
          stall.latency_ns >= kQuotaPeriodNs)
        continue;
      const std::int64_t at_ns = stall.end_ns - (by_end ? 0 : stall.latency_ns);
      found.add(stall, (at_ns + phase_ns) % kQuotaPeriodNs < 2 * kPhaseToleranceNs, kChance);
    }
    if (found.stalls.size() > best.stalls.size()) best = std::move(found);
  }
  return best;
}

/// A quota runs out at any time, and is refilled on the period. Work on a timer begins on it, and
/// causes no steal time.
void blame_period(Stalls& stalls) {
  const Coincidences ending = stalls_in_phase(stalls, true);
  const std::size_t count = ending.stalls.size();
  const Evidence steal(&Window::stolen_ns, stalls.calm);
  double unstolen_ns = 0;  // of half of their time
  for (const Stall* const stall : ending.stalls)
    unstolen_ns += static_cast<double>(stall->latency_ns) / 2 - steal.excess_in(*stall);
  if (count >= 5 && (unstolen_ns <= 0 || count > stalls_in_phase(stalls, false).stalls.size()))
    ending.blame("periodic");
}

/// The store's syncs also see a stalled file system. But they include waits for the kernel's
/// workers and the committing thread, so short ones count only in place of the device's counters.
std::int64_t device_time_ns(const Window& window) {
  constexpr std::int64_t kLongSyncNs = 20'000'000;
  if (!window.device_ns) return window.longest_sync_ns;
  return std::max(*window.device_ns,
                  window.longest_sync_ns >= kLongSyncNs ? window.longest_sync_ns : 0);
}

/// Each cause also produces the symptoms of later ones: a pause makes a sync look slow, too.
void blame_causes(std::span<const Window> windows, std::int64_t usual_ns, Stalls& stalls) {
  constexpr std::size_t kCalmWindowsMin = 10;
  blame_lost_time("throttled", &Window::throttled_ns, usual_ns, stalls);
  blame_period(stalls);
  blame_lost_time("steal", &Window::stolen_ns, usual_ns, stalls);
  blame_lost_time("paused", &Window::paused_ns, usual_ns, stalls);
  blame_lost_time("cpu_wait", &Window::cpu_wait_ns, usual_ns, stalls);
  if (stalls.calm.size() < kCalmWindowsMin) return;  // I/O is normal, so it needs a base rate
  blame_background(windows, stalls);
  blame_lost_time("device", device_time_ns, usual_ns, stalls);
}

/// A closed loop has few slow operations however long it stalls, so their time counts too.
bool forms_tail(const std::vector<Stall>& stalls, std::int64_t slow_ns, const Histogram& latency) {
  double operations = 0;
  double total_us = 0;
  for (const Stall& stall : stalls) {
    if (stall.latency_ns >= 10 * slow_ns) return true;
    operations += static_cast<double>(stall.operations);
    total_us += stall.total_us;
  }
  const auto all = static_cast<double>(latency.count());
  return operations >= 10 &&
         (operations >= 0.001 * all || total_us * 1000 >= 0.05 * all * latency.mean());
}

double cpu_wait_share_of(std::span<const Window> windows) {
  double waited_ns = 0;
  double all_ns = 1;
  for (const Window& window : windows) {
    waited_ns += static_cast<double>(window.cpu_wait_ns);
    all_ns += static_cast<double>(window.end_ns - window.begin_ns);
  }
  return std::min(waited_ns / all_ns, 1.0);
}

}  // namespace

Tail explain_tail(std::span<const Window> windows, std::size_t load, const Histogram& latency) {
  // Stalls can fill most of a run, as under a tight CPU limit, and then raise the median too. For
  // evenly spread latencies, both figures are the same.
  const std::int64_t usual_ns = std::min(latency.quantile(0.5), 10 * latency.quantile(0.05));
  std::size_t level = 0;
  while (level + 1 < EndedOperations::kLevels && EndedOperations::level_ns(level) < 3 * usual_ns)
    ++level;
  const std::int64_t slow_ns = EndedOperations::level_ns(level);
  Tail tail{.slow_from_us = static_cast<double>(std::max(slow_ns, 3 * usual_ns)) / 1000};
  tail.cpu_wait_share = cpu_wait_share_of(windows);
  Stalls stalls = find_stalls(windows, load, level);
  std::erase_if(stalls.all, [&](const Stall& stall) { return stall.latency_ns < 3 * usual_ns; });
  if (!forms_tail(stalls.all, slow_ns, latency)) return tail;
  blame_causes(windows, usual_ns, stalls);
  for (const Stall& stall : stalls.all) {
    const double latency_us = static_cast<double>(stall.latency_ns) / 1000;
    tail.add({.name = stall.cause.empty() ? "unexplained" : stall.cause,
              .operations = stall.operations,
              .stalls = 1,
              .total_us = stall.total_us,
              .max_us = latency_us,
              .marks = {{static_cast<double>(stall.end_ns) / 1e9, latency_us}}});
  }
  return tail;
}

}  // namespace oncelog::tools::bench
