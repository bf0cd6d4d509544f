// Times an engine's commits at a fixed rate, by the rules of tools/bench/measure/load.h.
#include <sys/prctl.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "bench/baseline/baseline.h"
#include "bench/peers/peers.h"

namespace oncelog::peers {

void measure_at_rate(Engine& engine, const baseline::Arguments& arguments) {
  using baseline::now_ns;
  constexpr std::int64_t kTimerJitterNs = 1'000'000;
  const std::int64_t rate = arguments.number("rate", 1000);
  const std::int64_t bytes = arguments.number("bytes", 1024);
  const std::int64_t run_ms = arguments.number("ms", 1000);
  errno = 0;
  if (rate < 1 || bytes < 1 || rate * run_ms < 1000)
    baseline::fail("--rate, --bytes and --ms must give at least one append");
  RecordValues values(bytes);
  const std::int64_t group_max = std::max<std::int64_t>((1 << 20) / bytes, 1);
  std::vector<double> micros;
  micros.reserve(static_cast<std::size_t>(rate * run_ms / 1000 + 1));
  ::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);
  const std::int64_t start = now_ns();
  const std::int64_t begin = start + arguments.number("warm-up-ms", 0) * 1'000'000;
  const std::int64_t end = begin + run_ms * 1'000'000;
  const auto due = [&](std::int64_t index) {
    return start + index / rate * 1'000'000'000 + index % rate * 1'000'000'000 / rate;
  };
  const auto record = [&](std::int64_t index, std::int64_t ended) {
    if (due(index) >= begin) micros.push_back(static_cast<double>(ended - due(index)) / 1000);
  };
  std::int64_t next = 0;
  std::int64_t completed = 0;
  for (std::int64_t now = start; now < end && due(next) < end;) {
    const std::int64_t first = next++;
    std::int64_t jitter = 0;
    if (now < due(first)) {
      std::this_thread::sleep_for(std::chrono::nanoseconds(due(first) - now));
      now = now_ns();
      jitter = std::min(now - due(first), kTimerJitterNs);
    }
    while (next - first < group_max && due(next) < std::min(now, end))
      ++next;
    engine.commit(static_cast<std::uint64_t>(first), static_cast<int>(next - first), values);
    now = now_ns();
    for (std::int64_t index = first; index < next; ++index)
      record(index, index == first ? now - jitter : now);
    if (now >= begin && now < end) completed += next - first;
  }
  for (; due(next) < end; ++next)
    record(next, end);  // never started
  std::printf(
      "{\"per_second\": %.1f, \"p50_us\": %.3f, \"p90_us\": %.3f, \"p99_us\": %.3f, \"p99_9_us\": "
      "%.3f}\n",
      static_cast<double>(completed) * 1000 / static_cast<double>(run_ms),
      baseline::quantile(micros, 0.5), baseline::quantile(micros, 0.9),
      baseline::quantile(micros, 0.99), baseline::quantile(micros, 0.999));
}

}  // namespace oncelog::peers
