// Decides when a connection waits for more requests before it reads any.
//
// A producer with a backlog keeps five requests in flight. If each began on arrival, the first
// would start a flush that the other four have to wait for, so the five would take two flushes.
// Once a client has five full batches in flight, its next five are therefore read together.
#pragma once

#include <algorithm>
#include <cstddef>

namespace oncelog::tools::broker {

class ProducerWindow {
 public:
  /// A request has begun, and the client now waits for `in_flight` responses.
  void on_begun(std::size_t bytes, std::size_t in_flight) {
    is_larger_ = is_larger_ || in_flight > kRequests;
    full_batches_ = bytes >= kBytesMin && bytes <= kBytesMax ? full_batches_ + 1 : 0;
    awaited_bytes_ = 0;
    if (is_larger_ || in_flight < kRequests || full_batches_ < kRequests) return;
    if (++windows_since_miss_ > windows_skipped_) awaited_bytes_ = kRequests * bytes - bytes / 2;
  }
  bool is_waiting() const { return awaited_bytes_ > 0; }
  /// The socket has this many unread bytes. REQUIRES: is_waiting().
  void on_arrived(std::size_t bytes) {
    if (bytes >= awaited_bytes_) awaited_bytes_ = windows_skipped_ = 0;
  }
  /// The requests did not come in time. A client that keeps doing so is rarely waited for.
  void on_missed() {
    awaited_bytes_ = windows_since_miss_ = 0;
    windows_skipped_ = std::min(4 * windows_skipped_ + 1, kWindowsSkippedMax);
  }

 private:
  static constexpr std::size_t kRequests = 5;  // the limit of an idempotent producer
  /// Smaller requests show no backlog. Five larger ones may not fit in the socket's buffer.
  static constexpr std::size_t kBytesMin = 8 << 10;
  static constexpr std::size_t kBytesMax = 32 << 10;
  static constexpr std::size_t kWindowsSkippedMax = 1024;

  std::size_t full_batches_ = 0;  // the latest requests in a row
  std::size_t awaited_bytes_ = 0;
  std::size_t windows_since_miss_ = 0;
  std::size_t windows_skipped_ = 0;
  bool is_larger_ = false;  // than five requests
};

}  // namespace oncelog::tools::broker
