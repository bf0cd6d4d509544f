// Decides after each system call whether a read, write or sync is complete, must continue or has
// failed.
//
// Both backends use this class, so they treat short writes, EINTR and similar results alike, and
// the rules can be tested without a faulty operating system.
#pragma once

#include <cstddef>
#include <cstdint>

#include "oncelog/io_queue.h"

namespace oncelog {

/// The progress of one operation. The caller submits all or part of the range
/// [bytes_done(), bytes_done() + bytes_left()) and passes each result to `advance`.
class Transfer {
 public:
  enum class Next : std::uint8_t {
    kDone,      ///< complete, or a read reached the end of the file
    kContinue,  ///< submit the remainder, which is unchanged after a retriable error
    kFail,      ///< see error_number()
  };

  /// After this many consecutive retries without progress, the operation fails with their errno.
  static constexpr int kRetriesMax = 100;
  /// Pause before a blocking read or write is repeated after ENOMEM.
  static constexpr int kMemoryBackOffMs = 10;

  /// `bytes_wanted` is 0 for a sync.
  Transfer(IoRequest::Kind kind, std::size_t bytes_wanted) noexcept
      : kind_(kind), bytes_wanted_(bytes_wanted) {}

  /// `result` is a byte count or a negative errno, as in io_uring. A write that transfers nothing
  /// fails with EIO, because retrying it might never end.
  Next advance(std::int64_t result) noexcept;
  /// The same for the return value and errno of a blocking system call. Backs off after ENOMEM.
  Next advance_blocking(std::int64_t returned) noexcept;
  /// Whether an io_uring completion reports a failure of the ring instead of the file, so that the
  /// request must be repeated without calling `advance`.
  bool is_ring_failure(std::int64_t result) const noexcept;

  /// False for an empty read or write, which needs no system call.
  bool needs_os() const noexcept { return kind_ == IoRequest::Kind::kSync || bytes_wanted_ > 0; }
  std::size_t bytes_done() const noexcept { return bytes_done_; }
  std::size_t bytes_left() const noexcept { return bytes_wanted_ - bytes_done_; }
  /// 0 unless `advance` returned kFail.
  int error_number() const noexcept { return error_number_; }

 private:
  Next fail(int number) noexcept;
  Next advance_by(std::size_t bytes) noexcept;

  IoRequest::Kind kind_;
  std::size_t bytes_wanted_;
  std::size_t bytes_done_ = 0;
  int retries_ = 0;
  int error_number_ = 0;
};

}  // namespace oncelog
