// The counters and commands that the writer and its parent share in memory.
//
// LIFETIME  mapped before the fork, so it survives a writer that is killed.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "tools/torture/check/violation.h"

namespace oncelog::torture::full {

inline constexpr std::size_t kLogs = 3;

/// The parent sets `wanted`, and the writer confirms it in `reached`.
enum class Step : std::int32_t {
  kLoad,   ///< write
  kFull,   ///< the disk is full: check that only appends are rejected
  kSpace,  ///< space is free again: check that appends succeed
  kClose,  ///< close cleanly and end
};

struct SharedState {
  std::atomic<Step> wanted{Step::kLoad};
  std::atomic<Step> reached{Step::kLoad};
  std::atomic<bool> is_ready{false};  ///< the writer has opened its store, and writes
  /// Record numbers below these were acknowledged, by log.
  std::array<std::atomic<std::int64_t>, kLogs> acknowledged{};
  std::array<std::atomic<std::int64_t>, kLogs> refused{};
  std::atomic<std::int64_t> transactions_ended{0};
  std::atomic<std::int64_t> segments_deleted{0};
  /// Not atomic: only the writer's main thread counts, and the parent reads it after a kill.
  CheckCounts checks;
  /// The first violation, or empty.
  std::array<char, 1000> violation{};

  void report_violation(std::string_view what) {
    if (violation[0] != '\0') return;
    what.copy(violation.data(), violation.size() - 1);
  }
};

static_assert(std::atomic<Step>::is_always_lock_free &&
              std::atomic<std::int64_t>::is_always_lock_free);

}  // namespace oncelog::torture::full
