// Decides which operations the driver may run as blocking calls, which saves a thread handoff but
// stalls the whole shard if the disk does.
//
// THREADS  the shard's driver; `set_shared` from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "oncelog/io_queue.h"

namespace oncelog {

enum class DriverKind : std::uint8_t { kBlockingCaller, kOwnThread, kPoller };

class BlockingPolicy {
 public:
  /// A stall would delay an event loop, not only this disk's logs.
  void set_shared() { is_shared_ = true; }
  void on_sync(std::int64_t took_ns) { sync_ns_ += (took_ns - sync_ns_) / kSmoothing; }

  /// `in_flight` includes the `submitted` operations that start now.
  bool allows(DriverKind driver, IoRequest::Kind kind, std::size_t submitted,
              std::size_t in_flight) const;

 private:
  static constexpr std::int64_t kFastSyncNs = 1'000'000;
  static constexpr std::int64_t kSmoothing = 8;

  std::atomic<bool> is_shared_{false};
  std::int64_t sync_ns_ = 0;  // moving average
};

}  // namespace oncelog
