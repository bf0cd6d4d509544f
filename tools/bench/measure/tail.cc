// Sums the causes of stalls and of rounds.
#include "tools/bench/measure/tail.h"

#include <algorithm>
#include <functional>

namespace oncelog::tools::bench {

void Tail::add(const TailCause& more, double start_s) {
  const auto found = std::ranges::find(causes, more.name, &TailCause::name);
  TailCause& cause = found != causes.end() ? *found : causes.emplace_back(TailCause{more.name});
  cause.operations += more.operations;
  cause.stalls += more.stalls;
  cause.total_us += more.total_us;
  cause.max_us = std::max(cause.max_us, more.max_us);
  for (const auto& [at_s, latency_us] : more.marks) {
    cause.marks.emplace_back(start_s + at_s, latency_us);
    if (cause.marks.size() <= TailCause::kMarksMax) continue;
    cause.marks.erase(
        std::ranges::min_element(cause.marks, {}, &std::pair<double, double>::second));
  }
  std::ranges::sort(causes, std::greater(), &TailCause::total_us);
}

void Tail::add_limit(const ReachedLimit& more) {
  const auto found = std::ranges::find(limits, more.cause, &ReachedLimit::cause);
  if (found == limits.end()) {
    limits.push_back(more);
  } else if (more.share > found->share) {
    *found = more;
  }
}

void Tail::add_round(const Tail& round, double start_s) {
  slow_from_us = slow_from_us > 0 ? std::min(slow_from_us, round.slow_from_us) : round.slow_from_us;
  cpu_wait_share = std::max(cpu_wait_share, round.cpu_wait_share);
  for (const TailCause& cause : round.causes)
    add(cause, start_s);
  for (const ReachedLimit& limit : round.limits)
    add_limit(limit);
  for (const std::string& evidence : round.unobserved) {
    if (std::ranges::count(unobserved, evidence) == 0) unobserved.push_back(evidence);
  }
}

}  // namespace oncelog::tools::bench
