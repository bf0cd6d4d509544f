// Matches topic names with RE2.
#include "tools/broker/groups/topic_pattern.h"

#include <ctime>

#include <re2/re2.h>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

std::int64_t thread_cpu_ms() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return used.tv_sec * 1000 + used.tv_nsec / 1'000'000;
}

}  // namespace

Result<std::vector<std::string>> match_topics(const std::string& pattern,
                                              const std::vector<std::string>& names) {
  constexpr std::int64_t kCpuMsMax = 1000;
  const std::int64_t deadline_ms = thread_cpu_ms() + kCpuMsMax;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(1 << 20);
  options.set_never_capture(true);
  const RE2 expression(pattern, options);
  if (!expression.ok())
    return make_error(ErrorCode::kInvalidArgument,
                      text("the subscription is not a valid RE2 pattern: {}", expression.error()));
  std::vector<std::string> matches;
  for (const std::string& name : names) {
    if (RE2::FullMatch(name, expression)) matches.push_back(name);
    if (thread_cpu_ms() > deadline_ms)
      return make_error(
          ErrorCode::kInvalidArgument,
          text("the pattern needs over {} ms of CPU time for {} topics", kCpuMsMax, names.size()));
  }
  return matches;
}

}  // namespace oncelog::tools::broker
