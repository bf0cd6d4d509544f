// Decides which operations the driver may run as blocking calls, which saves a thread handoff but
// stalls the whole shard if the disk does.
//
// THREADS  the shard's driver; `set_shared` from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "oncelog/io_queue.h"

#include "storage/io/small_writes.h"

namespace oncelog {

enum class DriverKind : std::uint8_t { kBlockingCaller, kOwnThread, kPoller };

class BlockingPolicy {
 public:
  /// A stall would delay more than one disk's logs: other data directories, or an event loop.
  void set_shared() { is_shared_ = true; }
  void on_sync(std::int64_t took_ns) { sync_ns_ += (took_ns - sync_ns_) / kSmoothing; }

  /// `in_flight` includes the `submitted` operations that start now.
  bool allows(DriverKind driver, IoRequest::Kind kind, std::size_t submitted,
              std::size_t in_flight) const {
    const bool is_write = kind == IoRequest::Kind::kWrite;
    const bool is_safe = !is_shared_ && sync_ns_ < kFastSyncNs;
    switch (driver) {
      case DriverKind::kBlockingCaller:
        // A buffered write does not wait for a flush, and the handoff would be most of its cost.
        return is_safe || (is_write && in_flight == 1);
      case DriverKind::kOwnThread:
        // The ring would wake a kernel thread for each file of such a burst.
        return is_safe && is_write && submitted >= SmallWrites::kSharedMin;
      case DriverKind::kPoller:
        break;
    }
    return false;
  }

 private:
  static constexpr std::int64_t kFastSyncNs = 1'000'000;
  static constexpr std::int64_t kSmoothing = 8;

  std::atomic<bool> is_shared_{false};
  std::int64_t sync_ns_ = 0;  // moving average
};

}  // namespace oncelog
