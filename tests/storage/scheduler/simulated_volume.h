// Runs IoAdmission in virtual time, on a volume with limited bandwidth and IOPS.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/scheduler/io_admission.h"

namespace oncelog::testing {

inline constexpr std::int64_t kUs = 1'000;
inline constexpr std::int64_t kMs = 1'000 * kUs;
inline constexpr std::int64_t kSecond = 1'000 * kMs;

struct VolumeLimits {
  std::int64_t megabytes_per_second = 125;
  std::int64_t requests_per_second = 3'000;
  std::int64_t latency_ns = 700 * kUs;
  std::int64_t seek_ns = 0;  ///< added to each request
};

/// Serves requests in order. Its threads and its committer each have one request at a time.
class SimulatedVolume {
 public:
  explicit SimulatedVolume(const VolumeLimits& limits = {}) : limits_(limits) {}

  /// Adds a thread that always has work, in requests of `bytes`; 0: as large as the window allows.
  void add_thread(IoClass kind, std::int64_t bytes = 0, int depth = 1) {
    threads_.push_back({kind, bytes, depth});
  }
  /// Commits of this size follow each other from now on; 0 stops them.
  void set_commit_bytes(std::int64_t bytes) { commit_bytes_ = bytes; }

  /// Starts a new measurement.
  void run_for(std::int64_t duration_ns) {
    latencies_.clear();
    counts_before_ = admission_.counts();
    duration_ns_ = duration_ns;
    for (const std::int64_t end = now_ + duration_ns; now_ < end; now_ += 10 * kUs) {
      step_commit();
      for (Thread& thread : threads_)
        step(thread);
    }
    std::ranges::sort(latencies_);
  }
  std::int64_t commit_ns(std::size_t percentile) const {
    return latencies_.at(latencies_.size() * percentile / 100);
  }
  DeviceCost cost() const { return meter_.cost(); }
  /// The part of the bandwidth that a class has used.
  double share_of(IoClass kind) const {
    const auto index = static_cast<std::size_t>(kind);
    const auto bytes = admission_.counts().at(index).bytes - counts_before_.at(index).bytes;
    return static_cast<double>(bytes) * 1'000 /
           static_cast<double>(duration_ns_ * limits_.megabytes_per_second);
  }

 private:
  struct Thread {
    IoClass kind = IoClass::kTails;
    std::int64_t fixed_bytes = 0;
    int depth = 1;
    std::optional<IoAdmission::Ticket> ticket = {};
    std::int64_t bytes = 0;
    std::int64_t ends_ns = 0;  // 0: not started
  };

  /// Returns when the request ends. An idle volume saves up one latency of transfer time.
  std::int64_t submit(std::int64_t bytes) {
    const std::int64_t cost_ns = std::max(bytes * 1'000 / limits_.megabytes_per_second,
                                          kSecond / limits_.requests_per_second);
    free_at_ns_ = std::max(free_at_ns_, now_ - limits_.latency_ns) + limits_.seek_ns + cost_ns;
    return std::max(free_at_ns_, now_) + limits_.latency_ns;
  }
  void step_commit() {
    if (commit_ends_ns_ > now_) return;
    if (commit_ends_ns_ != 0) {
      commits_.record(commit_begun_ns_, now_);
      meter_.on_busy(commit_begun_ns_, now_);
      meter_.on_transfer(commit_bytes_);
      latencies_.push_back(now_ - commit_begun_ns_);
    }
    commit_begun_ns_ = now_;
    commit_ends_ns_ = commit_bytes_ == 0 ? 0 : submit(commit_bytes_);
  }
  void step(Thread& thread) {
    if (thread.ends_ns > now_) return;
    if (thread.ticket && thread.ends_ns != 0) {
      admission_.finish(*thread.ticket, thread.bytes, now_);
      thread = {thread.kind, thread.fixed_bytes, thread.depth};
    }
    if (!thread.ticket) {
      thread.bytes =
          thread.fixed_bytes > 0 ? thread.fixed_bytes : admission_.window().piece_bytes();
      thread.ticket = admission_.add(thread.kind, thread.bytes, now_, thread.depth);
    }
    if (admission_.try_start(*thread.ticket, now_)) thread.ends_ns = submit(thread.bytes);
  }

  const VolumeLimits limits_;
  CommitLatency commits_;
  DeviceCostMeter meter_;
  IoAdmission admission_{commits_, meter_};
  std::vector<Thread> threads_;
  std::int64_t now_ = kSecond;
  std::int64_t free_at_ns_ = 0;
  std::int64_t commit_bytes_ = 0;
  std::int64_t commit_begun_ns_ = 0;
  std::int64_t commit_ends_ns_ = 0;
  std::vector<std::int64_t> latencies_;
  IoAdmission::Counts counts_before_{};
  std::int64_t duration_ns_ = 0;
};

}  // namespace oncelog::testing
