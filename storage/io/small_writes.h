// The small writes of a queue: its driver makes them by blocking calls, and a thread takes its
// share when there are many.
//
// A small buffered write waits for nothing and takes some microseconds of a processor, most of them
// the kernel's. So when many files get one each, a second processor has them done in half the time.
// Both take the next one by a counter: whoever is held up makes fewer.
//
// The thread is started by the first poll that has so many, and sleeps between them.
//
// INVARIANTS
//   The driver waits for the thread no longer than a write takes. What the thread still has in hand
//   then is in flight like any other operation, and `call_driver` tells of its end.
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

namespace oncelog {

class SmallWrites {
 public:
  /// Fewer are made by the driver alone: waking the thread costs as much as some of them.
  static constexpr std::size_t kSharedMin = 8;

  /// `call_driver` runs on the thread and makes a poll that sleeps, or the next one, return.
  explicit SmallWrites(std::function<void()> call_driver) : call_driver_(std::move(call_driver)) {}
  SmallWrites(const SmallWrites&) = delete;
  SmallWrites& operator=(const SmallWrites&) = delete;
  /// REQUIRES: every write was taken.
  ~SmallWrites();

  /// REQUIRES: a write that `check_request` finds sound.
  void add(IoRequest request) { added_.push_back(std::move(request)); }
  /// Whether `make` has something to do.
  bool waiting() const { return !added_.empty(); }
  /// Makes all that were added, but for what the thread has in hand at the end.
  void make(std::vector<IoCompletion>& done);
  /// Takes what the thread has made. From then on it calls the driver, who may sleep.
  void take(std::vector<IoCompletion>& done);

 private:
  bool share();
  void help();

  const std::function<void()> call_driver_;

  // driver only
  std::vector<IoRequest> added_;
  std::size_t lent_ = 0;  // made by the thread, or being made, and not yet taken
  int rounds_alone_ = 0;  // until the next attempt to start the thread

  std::vector<IoRequest> shared_;     // the driver's to change unless `helping_`
  std::atomic<std::size_t> next_{0};  // in shared_: whoever counts it up makes that one
  std::atomic<bool> helping_{false};  // the thread takes, or will take; changed under mutex_

  std::mutex mutex_;  // guards what follows, up to the thread
  std::condition_variable work_to_do_;
  std::vector<IoCompletion> made_;
  bool driver_away_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace oncelog
