// Holds and counts the record bytes that unsent Fetch responses have copied from the logs' memory,
// from the ends of segment files, or from downloaded blocks.
//
// Older batches are sent with sendfile, so a consumer that lags by more than 64 KiB holds
// descriptors but no memory. Under TLS, or after `sendfile_failed`, they are copied too.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace oncelog::tools::broker {

/// Copies share the count. THREADS  any; concurrent fetches can overshoot the budget slightly.
class CopiedRecords {
 public:
  static constexpr std::int64_t kBudgetBytes = 8 << 20;
  static constexpr std::int64_t kRemoteBudgetBytes = 24 << 20;
  static constexpr std::int64_t kResponseBytesMax = 2 << 20;
  /// Allowed even when consumers that do not read their responses have used up the budget.
  static constexpr std::int64_t kResponseBytesMin = 16 << 10;

  CopiedRecords() = default;
  explicit CopiedRecords(std::int64_t budget_bytes) : budget_bytes_(budget_bytes) {}

  /// The bytes that the next response may copy.
  std::int64_t allowance() const {
    return std::clamp(budget_bytes_ - count_->load(), kResponseBytesMin, kResponseBytesMax);
  }
  /// Counts `bytes` until the last copy of the result is destroyed.
  std::shared_ptr<void> charge(std::int64_t bytes) const {
    *count_ += bytes;
    return {count_.get(), [count = count_, bytes](void*) { *count -= bytes; }};
  }

 private:
  std::int64_t budget_bytes_ = kBudgetBytes;
  std::shared_ptr<std::atomic<std::int64_t>> count_ =
      std::make_shared<std::atomic<std::int64_t>>(0);
};

/// The copies of one response, in blocks that all threads reuse. THREADS  one at a time.
class ResponseCopies {
 public:
  using Block = std::array<std::byte, CopiedRecords::kResponseBytesMin>;

  ResponseCopies() = default;
  ResponseCopies(const ResponseCopies&) = delete;
  ResponseCopies& operator=(const ResponseCopies&) = delete;
  ~ResponseCopies();

  /// Copies `bytes`, and extends `pieces` by the copy, which lasts as long as this.
  /// REQUIRES: `pieces` is empty, or is that of the previous call.
  void append(std::span<const std::byte> bytes, std::vector<std::span<std::byte>>& pieces);
  /// Keeps a result of `CopiedRecords::charge` as long as the copies.
  void keep(std::shared_ptr<void> charge) { charges_.push_back(std::move(charge)); }

 private:
  std::vector<std::unique_ptr<Block>> blocks_;
  std::span<std::byte> room_;  // the rest of the last block
  std::vector<std::shared_ptr<void>> charges_;
};

}  // namespace oncelog::tools::broker
