// Decides whether an operation is complete, must continue or has failed.
#include "storage/io/transfer.h"

#include <cerrno>
#include <chrono>
#include <thread>

namespace oncelog {

Transfer::Next Transfer::advance(std::int64_t result) noexcept {
  if (result >= 0) return advance_by(static_cast<std::size_t>(result));
  const int number = static_cast<int>(-result);
  // An interrupted sync has not failed. One that ran out of memory may have dropped dirty pages.
  const bool retriable =
      number == EINTR || number == EAGAIN || (number == ENOMEM && kind_ != IoRequest::Kind::kSync);
  if (!retriable || retries_ == kRetriesMax) return fail(number);
  ++retries_;
  return Next::kContinue;
}

Transfer::Next Transfer::advance_blocking(std::int64_t returned) noexcept {
  const std::int64_t result = returned < 0 ? -errno : returned;
  const Next next = advance(result);
  if (next == Next::kContinue && result == -ENOMEM) {
    std::this_thread::sleep_for(std::chrono::milliseconds(kMemoryBackOffMs));
  }
  return next;
}

bool Transfer::is_ring_failure(std::int64_t result) const noexcept {
  // io_uring cancels a request before starting it when it cannot create a worker (thread limit,
  // pending signal) or when the submitting thread exits. The library never cancels one.
  if (result == -ECANCELED) return true;
  // EFAULT: the submitting thread exited while the request waited for a page.
  return kind_ != IoRequest::Kind::kSync && (result == -EFAULT || result == -ENOMEM);
}

Transfer::Next Transfer::advance_by(std::size_t bytes) noexcept {
  if (kind_ == IoRequest::Kind::kSync) return Next::kDone;
  if (bytes > bytes_left()) return fail(EIO);
  if (bytes == 0 && bytes_left() > 0) {
    return kind_ == IoRequest::Kind::kRead ? Next::kDone : fail(EIO);
  }
  retries_ = 0;
  bytes_done_ += bytes;
  return bytes_left() == 0 ? Next::kDone : Next::kContinue;
}

Transfer::Next Transfer::fail(int number) noexcept {
  error_number_ = number;
  return Next::kFail;
}

}  // namespace oncelog
