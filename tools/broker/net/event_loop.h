// The loop of the real broker: epoll, and a few threads for what blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/stall_detector.h"

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/net/timer_queue.h"

namespace oncelog::tools::broker {

/// Destroy it after everything that posts to it.
class EventLoop final : public Loop {
 public:
  static Result<std::unique_ptr<EventLoop>> make(std::uint32_t workers = 6);
  EventLoop(std::shared_ptr<Io> io, Descriptor epoll, Descriptor wake);
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;
  /// Waits for what `block` has begun.
  ~EventLoop() override;

  std::int64_t now_ms() override;
  std::int64_t longest_iteration_ns() const override { return stalls_.longest_ns(); }
  void post(Task task) override;
  Timer after(std::int64_t ms, Task task) override;
  void cancel(Timer timer) override;
  void block(Task work, Task done) override;
  void block_on(const std::string& pool, Task work, Task done) override;

  using Ready = std::function<void(std::uint32_t events)>;
  /// Calls `ready` each time a descriptor comes to have one of the epoll events, not as long as it
  /// has it. Stays until `forget`, which comes before the descriptor is closed.
  Status watch(int descriptor, std::uint32_t events, Ready ready);
  void forget(int descriptor);

  /// Calls `poll` at the end of every iteration, and starts one while `descriptor` is readable. It
  /// thereby sees the work of all events and tasks of an iteration at once. For one descriptor.
  Status drive(int descriptor, Task poll);

  /// Runs on this thread until `stop`. May be called again.
  void run();
  void stop() { stopped_ = true; }
  /// Waits for the workers, and destroys all tasks. Returns whether there were any. The loop cannot
  /// run again.
  bool clear();

 private:
  struct Watch {
    std::uint64_t key = 0;  // a serial number, and the descriptor in the low 32 bits
    std::shared_ptr<Ready> ready;
  };

  void run_work(Io& pool, Task work, Task done);
  int timeout_ms();
  void run_events(int timeout_ms);
  void run_timers();
  void run_tasks();

  const Descriptor epoll_;
  const Descriptor wake_;  // an eventfd
  std::unordered_map<int, Watch> watched_;
  std::uint32_t watch_count_ = 0;
  TimerQueue timers_;  // by the monotonic clock, in ns
  Task poll_;
  StallDetector stalls_;
  bool stopped_ = false;
  std::mutex mutex_;
  std::vector<Task> tasks_;  // guarded by mutex_
  bool sleeping_ = false;    // guarded by mutex_
  std::shared_ptr<Io> io_;
  std::map<std::string, std::shared_ptr<Io>> pools_;
};

}  // namespace oncelog::tools::broker
