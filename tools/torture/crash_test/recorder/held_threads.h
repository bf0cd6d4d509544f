// Decides how long a thread stays stopped at a call, so that the other threads can overtake it.
//
// A hold ends once the others have been idle for 50 ms, and after 500 ms at most. Time in which
// they run or wait for a CPU is not idle, so a busy machine gets the same order as a quiet one.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <vector>

namespace oncelog::crash_test {

class HeldThreads {
 public:
  void add(pid_t thread);
  void remove(pid_t thread);
  /// Call it when a thread reports to the tracer.
  void note_progress() { has_progress_ = true; }
  /// Whether it is time to call `release`.
  bool is_due() const;
  /// Removes and returns the threads whose hold is over. `threads` are all those of the job.
  std::vector<pid_t> release(const std::vector<pid_t>& threads);

 private:
  using Clock = std::chrono::steady_clock;

  struct Hold {
    pid_t thread = 0;
    Clock::time_point end = {};
    int idle_samples = 0;
  };

  std::vector<Hold> holds_;  // oldest first
  Clock::time_point next_sample_;
  bool has_progress_ = false;
};

}  // namespace oncelog::crash_test
