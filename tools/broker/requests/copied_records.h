// Counts the record bytes that unsent Fetch responses have copied from the logs' memory, from the
// ends of segment files, or from downloaded blocks.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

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

/// Call it once in a process, before it serves fetches.
void keep_memory_between_responses();

}  // namespace oncelog::tools::broker
