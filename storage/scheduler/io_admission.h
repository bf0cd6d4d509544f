// Decides which background request of a device starts next. No function does I/O or reads a clock.
//
// Requests start while they fit into the window, and one always may. Classes take turns in
// proportion to their shares, by start-time fair queueing. After a request that exceeded the
// window, maintenance pauses until its average in flight fits.
// THREADS  one at a time.
#pragma once

#include <array>
#include <cstdint>
#include <list>

#include "oncelog/io_class.h"

#include "storage/scheduler/commit_latency.h"
#include "storage/scheduler/io_window.h"

namespace oncelog {

class IoAdmission {
 public:
  /// A request stops counting after this time: its thread may be starved of CPU.
  static constexpr std::int64_t kLeaseNs = 100'000'000;

  /// For the same reason, a request that could start is waited for only this long.
  static constexpr std::int64_t kAbsenceNs = 1'000'000;

  struct Request {
    IoClass kind = IoClass::kTails;
    std::int64_t weight = 0;
    std::int64_t since_ns = 0;  ///< when it was added, and then when it started
    int depth = 1;
    bool is_started = false;
  };
  using Ticket = std::list<Request>::iterator;
  using Counts = std::array<IoClassCounts, kIoClassesMax>;

  /// Both arguments outlive this object.
  IoAdmission(CommitLatency& commits, DeviceCostMeter& meter)
      : commits_(commits), meter_(meter), window_(commits, meter) {}

  /// Until this request has finished, `depth` requests may be in flight whatever the window. More
  /// than 1 says that commits are waiting.
  Ticket add(IoClass kind, std::int64_t bytes, std::int64_t now_ns, int depth = 1);
  /// If this returns false, call it again after another request has started or finished, and at
  /// the latest after `retry_ns`.
  bool try_start(Ticket ticket, std::int64_t now_ns);
  std::int64_t retry_ns(Ticket ticket, std::int64_t now_ns) const;
  /// The request has left the device, after transferring or freeing `bytes`.
  void finish(Ticket ticket, std::int64_t bytes, std::int64_t now_ns);

  /// See `IoWindow`.
  bool has_commits(std::int64_t now_ns) {
    window_.update(now_ns);
    return window_.has_commits();
  }
  /// See `IoWindow`; also 0 while there are other requests.
  std::int64_t grant_read_ahead(std::int64_t now_ns) {
    const std::int64_t bytes = window_.grant_read_ahead(now_ns);
    return requests_.empty() ? bytes : 0;
  }
  const IoWindow& window() const { return window_; }
  const Counts& counts() const { return counts_; }

 private:
  struct ClassState {
    std::int64_t turn = 0;  // the weight that it has started, divided by its share
    std::int64_t paused_until_ns = 0;
  };

  const Request* next_in_turn(std::int64_t now_ns) const;
  int depth_max() const;
  std::int64_t turn_of(IoClass kind) const;
  std::int64_t weight_in_flight(std::int64_t now_ns) const;

  CommitLatency& commits_;
  DeviceCostMeter& meter_;
  IoWindow window_;
  std::list<Request> requests_;  // in order of arrival; at most one per thread
  std::array<ClassState, kIoClassesMax> classes_{};
  std::int64_t turn_ = 0;        // of the request that started last
  std::int64_t changed_ns_ = 0;  // when a request last started or finished, or a probe ran
  Counts counts_{};
};

}  // namespace oncelog
