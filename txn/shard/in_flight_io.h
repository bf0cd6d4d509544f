// The I/O requests that a shard has submitted, each with its completion handler.
//
// THREADS  the shard's driver only; `count` from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "oncelog/io_queue.h"

#include "storage/scheduler/io_scheduler.h"
#include "txn/shard/blocking_policy.h"
#include "txn/shard/metrics_recorder.h"

namespace oncelog {

class InFlightIo {
 public:
  using Done = std::function<void(IoCompletion&&)>;

  /// `queue` and `metrics` outlive this object.
  InFlightIo(IoQueue& queue, MetricsRecorder& metrics) : queue_(queue), metrics_(metrics) {}

  /// Overwrites the request's token. Keeps `owner` alive until `done` has run. A sync that no
  /// append waits for has `may_block` cleared, and does not count as a commit.
  void submit(IoRequest&& request, std::shared_ptr<void>&& owner, Done&& done);
  /// Passes the new requests to the queue, polls it and keeps the completions for `run_handlers`.
  void poll(std::int64_t timeout_ns, DriverKind driver);
  /// A `poll` that does not wait. Does nothing if a blocking call would be faster.
  void start(DriverKind driver) {
    if (!has_lone_blocking_call(driver)) poll(0, driver);
  }
  /// Returns the number of handlers run. A handler may submit, but not poll.
  std::size_t run_handlers();

  std::size_t count() const { return count_; }
  /// Whether requests are waiting for the next `poll`.
  bool has_unsubmitted() const { return !unsubmitted_.empty(); }
  /// Whether there is work that the queue's descriptor does not signal.
  bool needs_poll() const { return has_unsubmitted() || !completed_.empty(); }
  /// Whether there is exactly one request, which a waiting `poll` would run as a blocking call.
  bool has_lone_blocking_call(DriverKind driver) const {
    return count_ == 1 && has_unsubmitted() && unsubmitted_[0].may_block &&
           policy_.allows(driver, cost_of(unsubmitted_[0]), 1, 1);
  }
  /// Reports the times of syncs to these. `scheduler` may be null.
  void set_device(IoScheduler* scheduler, DeviceCostMeter& meter) {
    scheduler_ = scheduler;
    meter_ = &meter;
  }
  BlockingPolicy& policy() { return policy_; }

 private:
  struct Slot {
    std::shared_ptr<void> owner;
    Done done;
    std::int64_t begun_ns = 0;
    bool waits_for_device = false;
    bool is_commit = false;
  };

  /// A write that a sync follows may be direct, and then waits for the disk as a sync does.
  static IoRequest::Kind cost_of(const IoRequest& request) {
    return request.then_sync ? IoRequest::Kind::kSync : request.kind;
  }

  IoQueue& queue_;
  MetricsRecorder& metrics_;
  std::vector<Slot> slots_;  // indexed by token
  std::vector<std::size_t> free_slots_;
  std::vector<IoCompletion> completed_;
  std::atomic<std::size_t> count_{0};
  std::vector<IoRequest> unsubmitted_;  // the driver that polls decides whether they may block
  BlockingPolicy policy_;
  IoScheduler* scheduler_ = nullptr;
  DeviceCostMeter* meter_ = nullptr;
};

}  // namespace oncelog
