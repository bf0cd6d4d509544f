// IoQueue on worker threads, for systems without io_uring and for threads that avoid it. A `poll`
// that would sleep for a single operation runs it itself if the request allows that.
//
// THREADS  one driver at a time; `wake` from any thread. Once `poll` has handed requests to the
// workers, they proceed without further calls.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "oncelog/io_queue.h"

#include "storage/io/background_thread.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

class PosixIoQueue final : public IoQueue {
 public:
  /// Enough for writes, which rarely wait for the disk.
  static constexpr std::size_t kWriteWorkers = 4;

  /// Starts `workers_min` workers, and up to `workers_max` when that many syncs are in flight.
  static Result<std::unique_ptr<PosixIoQueue>> create(std::size_t workers_min,
                                                      std::size_t workers_max);
  PosixIoQueue(const PosixIoQueue&) = delete;
  PosixIoQueue& operator=(const PosixIoQueue&) = delete;
  ~PosixIoQueue() override;

  void submit(IoRequest request) override;
  std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) override;
  void wake() override;
  std::size_t in_flight() const override { return in_flight_; }
  int native_handle() const noexcept override { return event_.get(); }
  /// Passes the submitted requests to the workers, without taking completions.
  void hand_over();

 private:
  PosixIoQueue(UniqueFd event, std::size_t workers_max)
      : workers_max_(workers_max), event_(std::move(event)) {}
  void add_workers();
  void work();
  void stop();
  void signal_event();  // REQUIRES: the caller has just set event_signalled_
  std::size_t take_done(std::vector<IoCompletion>& done, bool& woken);

  const std::size_t workers_max_;
  std::atomic<std::size_t> syncs_{0};  // handed to the workers and not finished
  const UniqueFd event_;               // readable only while event_signalled_
  std::atomic<std::size_t> in_flight_{0};
  std::vector<IoRequest> submitted_;  // driver only
  std::mutex mutex_;                  // guards the members below, except threads_
  std::condition_variable work_to_do_;
  std::deque<IoRequest> waiting_;
  std::vector<IoCompletion> done_;
  bool event_signalled_ = false;
  bool woken_ = false;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
  const ThreadOrigin origin_;
};

}  // namespace oncelog
