// Times group commits, in a closed loop or at a fixed rate.
#include "bench/baseline/group_load.h"

#include <sys/prctl.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

namespace oncelog::baseline {
namespace {

struct TimedAppends {
  std::int64_t count = 0;
  std::vector<double> micros;
};

std::int64_t positive(const Arguments& arguments, const std::string& name, std::int64_t otherwise) {
  const std::int64_t value = arguments.number(name, otherwise);
  if (value > 0) return value;
  errno = 0;
  fail("--" + name + " must be positive, but is " + std::to_string(value));
}

TimedAppends commit_back_to_back(const GroupLoad& load, const CommitGroup& commit) {
  TimedAppends timed;
  const std::int64_t end = now_ns() + load.run_ns;
  for (std::int64_t before = now_ns(); timed.count == 0 || before < end;) {
    commit(load.group);
    const std::int64_t after = now_ns();
    timed.micros.push_back(static_cast<double>(after - before) / 1000);
    timed.count += load.group;
    before = after;
  }
  return timed;
}

/// Each commit takes the appends that are due. Latency counts from an append's scheduled time.
TimedAppends commit_at_rate(const GroupLoad& load, const CommitGroup& commit) {
  ::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);
  const double interval_ns = 1e9 / static_cast<double>(load.rate);
  const auto due_by = [&](std::int64_t ns) {
    return static_cast<std::int64_t>(static_cast<double>(ns) / interval_ns) + 1;
  };
  const std::int64_t total = due_by(load.run_ns);
  TimedAppends timed;
  timed.micros.reserve(static_cast<std::size_t>(total));
  const std::int64_t begin = now_ns();
  while (timed.count < total) {
    const std::int64_t due = std::min(due_by(now_ns() - begin), total);
    const std::int64_t count = std::min(due - timed.count, load.group);
    if (count == 0) {
      std::this_thread::sleep_for(std::chrono::microseconds(10));
      continue;
    }
    commit(count);
    const auto elapsed_ns = static_cast<double>(now_ns() - begin);
    for (std::int64_t i = 0; i < count; ++i, ++timed.count)
      timed.micros.push_back((elapsed_ns - static_cast<double>(timed.count) * interval_ns) / 1000);
  }
  return timed;
}

}  // namespace

GroupLoad::GroupLoad(const Arguments& arguments)
    : logs(positive(arguments, "logs", 1)),
      group(positive(arguments, "group", 64)),
      bytes(positive(arguments, "bytes", 1024)),
      journal_bytes(positive(arguments, "journal-mib", 64) << 20),
      run_ns(positive(arguments, "ms", 1000) * 1'000'000),
      rate(arguments.number("rate", 0)) {}

void measure_groups(const GroupLoad& load, std::int64_t warm_up_bytes, const CommitGroup& commit,
                    const FurtherFigures& after_run) {
  for (std::int64_t done = 0; done < warm_up_bytes; done += load.group * load.bytes)
    commit(load.group);
  const std::clock_t cpu_before = std::clock();
  const std::int64_t begin = now_ns();
  TimedAppends timed =
      load.rate > 0 ? commit_at_rate(load, commit) : commit_back_to_back(load, commit);
  const double seconds = static_cast<double>(now_ns() - begin) / 1e9;
  const double cpu_us = static_cast<double>(std::clock() - cpu_before) * 1e6 / CLOCKS_PER_SEC;
  const auto count = static_cast<double>(timed.count);
  std::printf("{\"per_second\": %.1f, \"p50_us\": %.3f, \"p99_us\": %.3f, \"cpu_us\": %.3f%s}\n",
              count / seconds, quantile(timed.micros, 0.5), quantile(timed.micros, 0.99),
              cpu_us / count, after_run ? after_run().c_str() : "");
}

}  // namespace oncelog::baseline
