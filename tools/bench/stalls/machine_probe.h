// Samples the kernel's counters of lost time and of writes. None needs root, and each may be
// missing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/io/unique_fd.h"
#include "tools/bench/measure/tail.h"
#include "tools/bench/stalls/control_groups.h"
#include "tools/bench/stalls/window.h"

namespace oncelog::tools::bench {

/// THREADS  only the one that creates it, because it reads that thread's own wait for a CPU.
class MachineProbe {
 public:
  /// The oldest threads are watched, which include the store's.
  static constexpr std::size_t kThreadsMax = 64;

  /// `directory` is on the device to watch, or empty. `root` precedes /proc and /sys, for tests.
  explicit MachineProbe(const std::string& directory, std::string root = {});

  /// Starts to watch new threads, and forgets those that have ended.
  void find_threads();
  /// Sets the machine's part of `window` to the growth since the previous call. `overdue_ns` is the
  /// part of that time in which the calling thread neither ran nor meant to sleep.
  void sample(std::int64_t overdue_ns, Window& window);
  /// The names of the counters that are missing.
  std::vector<std::string> unobserved() const;
  /// The limits that constrained the sampled windows, without those that ended in the warm-up.
  std::vector<ReachedLimit> reached_limits() const;

 private:
  /// A sum in a file, which stays open because opening costs more than reading.
  class Counter {
   public:
    using Parser = std::function<std::optional<std::int64_t>(std::string_view contents)>;
    Counter(const std::string& path, Parser parse);
    bool exists() const { return last_.has_value(); }
    /// Since the previous call. 0 if the counter is missing, or has wrapped.
    std::int64_t growth();

   private:
    UniqueFd file_;
    Parser parse_;
    std::optional<std::int64_t> last_;
  };

  struct WatchedLimit {
    GroupLimit limit;
    Counter counter;
    double used_ns = 0;  ///< of `measured_ns_`
  };

  void sample_limits(Window& window);

  const std::string root_;
  Counter steal_;
  Counter device_;
  Counter own_wait_;
  Counter written_;
  std::vector<Counter> control_groups_;
  std::vector<WatchedLimit> limits_;
  std::int64_t measured_ns_ = 0;
  std::map<std::string, Counter> thread_waits_;  // by thread id
};

}  // namespace oncelog::tools::bench
