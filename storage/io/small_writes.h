// Executes a queue's small writes with blocking calls on the driver, and also on a helper thread
// when there are many.
//
// A small buffered write does not wait for the disk, and costs a few microseconds of CPU time,
// mostly in the kernel. So a second CPU halves the time for writes to many files. Both threads
// claim writes from a shared counter, so a delayed thread executes fewer.
//
// The helper is started by the first poll that has enough writes, and sleeps between polls.
//
// INVARIANTS
//   The driver waits for the helper no longer than one write takes. Writes that the helper has not
//   returned by then stay in flight, and `wake_driver` reports their completion.
// THREADS  one driver at a time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/io_queue.h"

#include "storage/io/background_thread.h"

namespace oncelog {

class SmallWrites {
 public:
  /// Below this count the driver works alone: waking the helper costs as much as several writes.
  static constexpr std::size_t kSharedMin = 8;

  /// `wake_driver` runs on the helper thread, and must make the current or next poll return.
  explicit SmallWrites(std::function<void()> wake_driver) : wake_driver_(std::move(wake_driver)) {}
  SmallWrites(const SmallWrites&) = delete;
  SmallWrites& operator=(const SmallWrites&) = delete;
  /// REQUIRES: every write was executed and its completion collected.
  ~SmallWrites();

  /// REQUIRES: `request` is a write that passed `check_request`.
  void add(IoRequest request);
  /// Whether added writes wait to be executed.
  bool waiting() const { return !added_.empty(); }
  /// Executes the added writes, except those that the helper claims.
  void execute_all(std::vector<IoCompletion>& done);
  /// Collects the helper's completions. If some are outstanding, the helper will wake the driver.
  void collect(std::vector<IoCompletion>& done);

 private:
  bool share();
  void run_helper();

  const std::function<void()> wake_driver_;

  // driver only
  std::vector<IoRequest> added_;
  std::size_t claimed_by_helper_ = 0;  // claimed by the helper and not yet collected
  int rounds_alone_ = 0;               // until the next attempt to start the thread

  std::vector<IoRequest> shared_;         // the driver may replace it only while the helper is idle
  std::atomic<std::size_t> next_{0};      // index of the next unclaimed write in shared_
  std::atomic<bool> helper_busy_{false};  // the helper is working or about to; changed under mutex_

  std::mutex mutex_;  // guards the members below, except thread_
  std::condition_variable work_to_do_;
  std::vector<IoCompletion> completed_;
  bool driver_needs_wake_ = false;
  bool stopping_ = false;
  std::thread thread_;
  const ThreadOrigin origin_;
};

}  // namespace oncelog
