// The description and the advice for each cause.
#include "tools/bench/report/tail_text.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "tools/bench/workloads/bare_device.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct CauseWording {
  std::string_view name;
  std::string_view description;
  std::string_view next_step;
};

constexpr std::string_view kBackgroundPrefix = "background_";
constexpr std::string_view kBackgroundStep =
    "Lower the rate or use a faster device; `bench append --rate N --with-device` shows the "
    "latency without background work.";
constexpr std::string_view kUnexplainedStep =
    "Repeat with more --seconds on an idle machine; if the tail remains, trace it with `perf "
    "sched` or `blktrace`.";
constexpr auto kCauseWordings = std::to_array<CauseWording>(
    {{kCpuLimitCause, "throttling by the control group's CPU limit",
      "Raise the container's CPU limit (cpu.max or cpu.cfs_quota_us), or give it whole CPUs."},
     {kIoLimitCause, "throttling by the control group's I/O limit",
      "Raise the container's limit for the disk (io.max or blkio.throttle.*), or lower the rate."},
     {"periodic", "a periodic stall of the machine, every 100 ms",
      "A host's CPU quota looks like this; repeat on fewer CPUs, as with `taskset -c 0`, or on a "
      "dedicated machine."},
     {"steal", "a machine paused by its hypervisor (steal time)",
      "Repeat on a machine with dedicated CPUs."},
     {"paused", "a paused process or machine",
      "Look for a stop signal, a debugger, a frozen container or a busy hypervisor, and repeat."},
     {"cpu_wait", "a wait for a CPU",
      "Stop other busy processes, or give the benchmark more CPUs or fewer threads."},
     {"device", "a slow device",
      "Look for other users of the disk with `iostat -x 1`, and measure it alone with `bench "
      "append --rate N --with-device`."},
     {"background_tails", "oncelog's background writes to segments", kBackgroundStep},
     {"background_syncs", "oncelog's background syncs of segments", kBackgroundStep},
     {"background_journal", "oncelog's background zero-fill of the journal",
      "Raise --warm-up until the new journal has stopped growing."}});

std::string_view next_step_for(std::string_view name) {
  const auto* const found = std::ranges::find(kCauseWordings, name, &CauseWording::name);
  if (found != kCauseWordings.end()) return found->next_step;
  return name.starts_with(kBackgroundPrefix) ? kBackgroundStep : kUnexplainedStep;
}

double slow_time_us(const Tail& tail) {
  double total_us = 0;
  for (const TailCause& cause : tail.causes)
    total_us += cause.total_us;
  return total_us;
}

std::string share_text(const TailCause& cause, const Tail& tail) {
  return text("{:.0f}%", 100 * cause.total_us / std::max(slow_time_us(tail), 1.0));
}

std::string coincidence_text(const TailCause& cause) {
  return cause.name == "unexplained" ? "is unexplained"
                                     : text("coincided with {}", cause_text(cause.name));
}

std::string subject_text(const Series& series) {
  return series.rate > 0 ? text("{} at {} per second", series.name, series.rate) : series.name;
}

/// The fewest explained causes that have most of the time together, or else the largest row. One
/// shortage often appears as several causes, each of which is smaller than "unexplained".
std::vector<const TailCause*> leading_causes(const Tail& tail) {
  std::vector<const TailCause*> leading;
  double leading_us = 0;
  for (const TailCause& cause : tail.causes) {
    if (cause.name == "unexplained") continue;
    leading.push_back(&cause);
    leading_us += cause.total_us;
    if (2 * leading_us > slow_time_us(tail)) return leading;
  }
  if (tail.causes.empty()) return {};
  return {&tail.causes.front()};
}

TailVerdict verdict_on(const Series& series, const Tail& tail) {
  const std::string subject = subject_text(series);
  const std::string slow = duration_text(tail.slow_from_us);
  if (tail.causes.empty() && series.saturated()) {
    return {text("The latency of {} is that of a growing backlog.", subject),
            "Lower the rate, or find the highest that is sustained with --sweep."};
  }
  if (tail.causes.empty()) {
    return {
        text("No tail to explain in {}: few operations or none took {} or more.", subject, slow),
        "Raise --seconds to catch rarer stalls, or raise the load."};
  }
  const std::vector<const TailCause*> leading = leading_causes(tail);
  const TailCause& first = *leading.front();
  const TailCause& worst = *std::ranges::max_element(tail.causes, {}, &TailCause::max_us);
  std::string finding = text("In {}, {} of the time of slow operations ({} or more) {}", subject,
                             share_text(first, tail), slow, coincidence_text(first));
  for (std::size_t i = 1; i < leading.size(); ++i) {
    finding += text(", {}{} with {}", i + 1 == leading.size() ? "and " : "",
                    share_text(*leading[i], tail), cause_text(leading[i]->name));
  }
  if (&worst != &first)
    finding += text("; the slowest, {}, {}", duration_text(worst.max_us), coincidence_text(worst));
  for (std::size_t i = 0; i < tail.unobserved.size(); ++i)
    finding += text("{}{}", i == 0 ? ". Not observed: " : "; ", tail.unobserved[i]);
  return {finding + '.', std::string(next_step_for(first.name))};
}

const ReachedLimit* limit_of(const Series& series, std::string_view cause) {
  if (!series.tail) return nullptr;
  const auto found = std::ranges::find(series.tail->limits, cause, &ReachedLimit::cause);
  return found == series.tail->limits.end() ? nullptr : &*found;
}

/// A sentence about the limit, if any series reached it. In a sweep, often only the saturated rates
/// do.
std::string reached_limit_text(const std::vector<Series>& all, const Series& chosen,
                               std::string_view cause) {
  const auto reached = [cause](const Series& one) { return limit_of(one, cause) != nullptr; };
  const auto first = std::ranges::find_if(all, reached);
  if (first == all.end()) return {};
  const ReachedLimit& limit = *limit_of(reached(chosen) ? chosen : *first, cause);
  const std::string subject = reached(chosen) ? "The" : text("In {}, the", subject_text(*first));
  if (cause == kCpuLimitCause) {
    return text(" {} control group reached its CPU limit of {} in {:.0f}% of its periods.", subject,
                limit.value, 100 * limit.share);
  }
  return text(" {} control group used {:.0f}% of its I/O limit of {}.", subject, 100 * limit.share,
              limit.value);
}

/// The cause that delayed the whole run, unless the tail has a better one. Otherwise empty.
std::string_view constant_cause(const Series& series, bool waits_for_cpu) {
  const std::vector<const TailCause*> leading = leading_causes(*series.tail);
  const std::string_view name =
      leading.empty() ? "unexplained" : std::string_view(leading.front()->name);
  const bool is_unexplained = name == "unexplained";
  if (limit_of(series, kCpuLimitCause) != nullptr && (is_unexplained || name == "cpu_wait"))
    return kCpuLimitCause;
  if (limit_of(series, kIoLimitCause) != nullptr && is_unexplained) return kIoLimitCause;
  return waits_for_cpu && is_unexplained ? "cpu_wait" : "";
}

}  // namespace

std::string cause_text(std::string_view name) {
  const auto* const found = std::ranges::find(kCauseWordings, name, &CauseWording::name);
  if (found != kCauseWordings.end()) return std::string(found->description);
  if (!name.starts_with(kBackgroundPrefix)) return std::string(name);
  return text("oncelog's background work ({})", name.substr(kBackgroundPrefix.size()));
}

Table causes_table(const std::vector<Series>& all) {
  Table table{{"slow operations coincided with", "count", "stalls", "slowest", "of their time"}};
  if (all.size() > 1) table.front().emplace_back("in");
  for (const Series& series : all) {
    if (!series.tail) continue;
    for (const TailCause& cause : series.tail->causes) {
      table.push_back({cause_text(cause.name), text("{}", cause.operations),
                       text("{}", cause.stalls), duration_text(cause.max_us),
                       share_text(cause, *series.tail)});
      if (all.size() == 1) continue;
      table.back().push_back(series.rate > 0 ? text("{} at {}/s", series.name, series.rate)
                                             : series.name);
    }
  }
  return table.size() > 1 ? table : Table();
}

TailVerdict tail_verdict(const std::vector<Series>& all) {
  // A saturated rate has its own warning, and the bare device is only a reference.
  const auto chosen = std::ranges::max_element(all, {}, [](const Series& series) {
    return std::tuple(series.tail.has_value(), !series.name.ends_with(kBareDeviceName),
                      !series.saturated(), series.tail ? slow_time_us(*series.tail) : 0);
  });
  if (chosen == all.end() || !chosen->tail) return {};
  const Tail& tail = *chosen->tail;
  TailVerdict verdict = verdict_on(*chosen, tail);
  for (const std::string_view cause : {kCpuLimitCause, kIoLimitCause})
    verdict.finding += reached_limit_text(all, *chosen, cause);
  // The kernel may count throttled time as a wait for a CPU.
  const bool waits_for_cpu =
      tail.cpu_wait_share >= 0.5 && limit_of(*chosen, kCpuLimitCause) == nullptr;
  if (waits_for_cpu) {
    verdict.finding +=
        text(" The median includes a wait for a CPU: threads waited for {:.0f}% of the run.",
             100 * tail.cpu_wait_share);
  }
  if (const std::string_view cause = constant_cause(*chosen, waits_for_cpu); !cause.empty())
    verdict.next_step = next_step_for(cause);
  return verdict;
}

}  // namespace oncelog::tools::bench
