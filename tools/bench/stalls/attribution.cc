// Gives each stall the first cause whose evidence fits it.
//
// The observer divides a run into windows of about 10 ms, and notes the evidence in each, such as
// the time that threads waited for a CPU. Slow operations that overlap form a stall. Windows
// without one are calm, and give each kind of evidence its base rate. There are four tests:
//
// - Lost time must exceed its base rate by half of the stall's delay, and that must be rare in calm
//   windows.
// - Background work has no duration, so it must coincide with stalls far more often than by chance.
// - A host's CPU quota has no counter, so many stalls must end at the same point of its period.
// - A control group's limit can be reached all the time, so it needs no base rate. It must have
//   been reached during the stall, and the stall must show its symptoms.
//
// A cause also produces the symptoms of others, so `blame_causes` tests them in a fixed order. A
// stall that passes no test is unexplained, because a wrong cause is worse than none.
//
// Example: the usual append takes 0.2 ms. One takes 40 ms and spans five windows, so a cause must
// cover 19.9 ms. In those windows a thread waited 3 ms for a CPU, which is too little. The device's
// requests took 48 ms, against 2 ms in the mean calm window: an excess of 38 ms. No calm window has
// an excess of 19.9 ms, so the stall's cause is "device". If one in five had, five windows would
// show it by chance in two cases of three, and the stall would be unexplained.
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

/// One stall is enough to blame lost time if calm windows show as much with at most this chance.
constexpr double kSingleStallChanceMax = 0.01;
/// A stall that would more likely than not show the evidence anyway is left out of the count.
constexpr double kCountedChanceMax = 0.5;
/// Coincidences are taken for a Poisson count, whose variance is its expected value. The count must
/// be this many standard deviations above that value.
constexpr double kDeviationsMin = 4;
/// That test alone would accept one coincidence if very few are expected, and a slight excess if
/// many are. So the count also has a minimum, and must be a multiple of the expected value.
constexpr double kCoincidencesMin = 3;
constexpr double kTimesExpectedMin = 2;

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
  /// How often as many calm windows as the stall has would show `excess`. `assumed` further calm
  /// windows count as showing it, so that evidence which no calm window had keeps a chance above 0.
  double chance_of(double excess, const Stall& stall, double assumed) const {
    const auto showing = calm_.end() - std::ranges::lower_bound(calm_, usual_ + excess);
    const double share = (static_cast<double>(showing) + assumed) / (calm_windows() + 1);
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
    if (chance > kCountedChanceMax) return;
    expected += chance;
    if (shows_evidence) stalls.push_back(&stall);
  }
  /// In standard deviations above chance, or 0 if chance could account for them.
  double significance() const {
    const auto count = static_cast<double>(stalls.size());
    if (count < kCoincidencesMin || count < kTimesExpectedMin * expected) return 0;
    const double deviations = (count - expected) / std::sqrt(expected);
    return deviations >= kDeviationsMin ? deviations : 0;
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
    if (covers && evidence.chance_of(needed, stall, 0) <= kSingleStallChanceMax)
      stall.cause = cause;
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

std::int64_t sum_during(const Stall& stall, std::int64_t Window::*time_ns) {
  std::int64_t sum_ns = 0;
  for (const Window& window : stall.windows)
    sum_ns += window.*time_ns;
  return sum_ns;
}

bool lasts_half_of(const Stall& stall, std::int64_t Window::*time_ns) {
  return 2 * sum_during(stall, time_ns) >= stall.latency_ns;
}

/// Depending on the kernel, a throttled thread seems to wait for a CPU or to be paused.
bool threads_were_held_up(const Stall& stall) {
  return lasts_half_of(stall, &Window::cpu_wait_ns) || lasts_half_of(stall, &Window::paused_ns);
}

void blame_cpu_limit(std::int64_t usual_ns, Stalls& stalls) {
  blame_lost_time(std::string(kCpuLimitCause), &Window::throttled_ns, usual_ns, stalls);
  for (Stall& stall : stalls.all) {
    if (lasts_half_of(stall, &Window::throttled_ns) && threads_were_held_up(stall))
      stall.cause = kCpuLimitCause;
  }
}

bool reached_io_limit(std::span<const Window> windows, const Stall& stall) {
  const std::int64_t span_ns = std::max(stall.latency_ns, kIoSliceNs);
  std::int64_t used_ns = 0;
  for (auto window = std::ranges::upper_bound(windows, stall.end_ns - span_ns, {}, &Window::end_ns);
       window != windows.end() && window->begin_ns < stall.end_ns; ++window)
    used_ns += window->io_limit_ns;
  return static_cast<double>(used_ns) >= kIoLimitReachedShare * static_cast<double>(span_ns);
}

/// A throttled request waits before it reaches the device. So a sync is slow, although the threads
/// run and the device's requests are as fast as usual.
void blame_io_limit(std::span<const Window> windows, Stalls& stalls) {
  const bool has_syncs =
      std::ranges::any_of(windows, [](const Window& one) { return one.longest_sync_ns > 0; });
  const Evidence device([](const Window& one) { return one.device_ns.value_or(0); }, stalls.calm);
  for (Stall& stall : stalls.all) {
    if (!stall.cause.empty() || !reached_io_limit(windows, stall)) continue;
    if (has_syncs && !lasts_half_of(stall, &Window::longest_sync_ns)) continue;
    if (threads_were_held_up(stall) || lasts_half_of(stall, &Window::stolen_ns)) continue;
    if (2 * device.excess_in(stall) < static_cast<double>(stall.latency_ns))
      stall.cause = kIoLimitCause;
  }
}

/// Whether a sync was slow while the observer woke on time. The observer can sleep through a short
/// stall, so this needs windows that are entirely within it.
bool only_storage_stalled(const Stall& stall) {
  std::int64_t running_ns = 0;
  for (const Window& window : stall.windows) {
    if (window.begin_ns >= stall.end_ns - stall.latency_ns && window.end_ns <= stall.end_ns)
      running_ns += window.end_ns - window.begin_ns - window.paused_ns;
  }
  return 2 * running_ns >= stall.latency_ns && lasts_half_of(stall, &Window::longest_sync_ns) &&
         !lasts_half_of(stall, &Window::stolen_ns) && !lasts_half_of(stall, &Window::paused_ns);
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
/// causes no steal time. An I/O limit has the same period, even one that the process cannot see.
void blame_period(Stalls& stalls) {
  Coincidences ending = stalls_in_phase(stalls, true);
  std::int64_t storage_lead_ns = 0;
  for (const Stall* const stall : ending.stalls)
    storage_lead_ns += only_storage_stalled(*stall) ? stall->latency_ns : -stall->latency_ns;
  if (storage_lead_ns > 0) return;  // the short stalls of this phase have the same cause
  std::erase_if(ending.stalls, [](const Stall* stall) { return only_storage_stalled(*stall); });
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
  blame_cpu_limit(usual_ns, stalls);
  blame_io_limit(windows, stalls);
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
    if (window.end_ns <= 0) continue;  // the warm-up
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
