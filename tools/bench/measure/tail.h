// The slow operations of a load, by the cause that they coincided with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace oncelog::tools::bench {

inline constexpr std::string_view kCpuLimitCause = "throttled";
inline constexpr std::string_view kIoLimitCause = "io_limit";

struct TailCause {
  static constexpr std::size_t kMarksMax = 200;

  std::string name;  ///< as in JSON, such as "cpu_wait" or "background_tails"
  std::int64_t operations = 0;
  std::int64_t stalls = 0;  ///< a stall is a run of slow operations that overlap in time
  double total_us = 0;      ///< the sum of their latencies, each rounded down to its level
  double max_us = 0;
  /// The longest stalls: the second at which the slowest operation ended, and its latency in µs.
  std::vector<std::pair<double, double>> marks = {};
};

/// A limit of a control group that constrained the whole run. That makes no tail if it delays all
/// operations alike.
struct ReachedLimit {
  std::string cause;  ///< kCpuLimitCause or kIoLimitCause
  std::string value;  ///< such as "0.5 CPUs"
  /// 0..1: the share of the periods that reached a CPU limit, or the used share of an I/O limit.
  double share = 0;
};

struct Tail {
  double slow_from_us = 0;  ///< the latency from which an operation is slow; the lowest of rounds
  /// By falling `total_us`. Empty if the slow operations are too few to form a tail.
  std::vector<TailCause> causes = {};
  std::vector<std::string> unobserved = {};  ///< the evidence that was not available
  /// The share of the run, 0..1, in which a thread waited for a CPU; the highest of rounds. A
  /// constant wait raises the median, and so makes no tail.
  double cpu_wait_share = 0;
  std::vector<ReachedLimit> limits = {};  ///< for each cause, the one with the highest share

  /// Adds to the cause of the same name, with the marks moved by `start_s`.
  void add(const TailCause& more, double start_s = 0);
  void add_limit(const ReachedLimit& more);
  /// Adds a round that began at `start_s`.
  void add_round(const Tail& round, double start_s);
};

}  // namespace oncelog::tools::bench
