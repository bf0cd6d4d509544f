// The scheduler of a device's background I/O, shared by all stores and tools in the process.
//
// A thread takes a `Turn` before each request, and keeps it until the request has left the device.
// It must wait for nothing else meanwhile. Commits only report their latency, and never wait here.
// THREADS  any thread but a shard's driver.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "oncelog/io_class.h"

#include "storage/scheduler/commit_latency.h"
#include "storage/scheduler/io_admission.h"

namespace oncelog {

class IoScheduler {
 public:
  /// The scheduler of a file's device, which lives as long as the process. Null for a negative
  /// descriptor, as in the simulator.
  static IoScheduler* of(int descriptor);

  class Turn {
   public:
    /// Blocks until a request of this size may start. A null scheduler imposes no limit. For
    /// `depth`, see `IoAdmission::add`.
    Turn(IoScheduler* scheduler, IoClass kind, std::int64_t bytes, int depth = 1);
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn();
    /// Corrects the size that the metrics count.
    void set_bytes(std::int64_t bytes) { bytes_ = bytes; }

   private:
    IoScheduler* const scheduler_;
    IoAdmission::Ticket ticket_;
    std::int64_t bytes_;
  };

  /// Takes no lock, so a shard's driver may call it.
  void on_commit(std::int64_t latency_ns);
  DeviceCostMeter& meter() { return meter_; }
  /// See `IoWindow`.
  std::int64_t piece_bytes();
  std::int64_t grant_read_ahead();
  bool has_commits();
  IoAdmission::Counts counts();

 private:
  CommitLatency commits_;
  DeviceCostMeter meter_;
  std::mutex mutex_;
  std::condition_variable changed_;
  IoAdmission admission_{commits_, meter_};  // guarded by mutex_
};

}  // namespace oncelog
