// What the writing process and the one that fills its disk tell each other, in memory that both
// have.
//
// LIFETIME  mapped before the processes part; what is in it outlives a writer that is killed.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "tools/torture/check/violation.h"

namespace oncelog::torture::full {

inline constexpr std::size_t kLogs = 3;

/// What the writer is asked to do; it answers with the same.
enum class Step : std::int32_t {
  kLoad,   ///< write
  kFull,   ///< the disk is full: show that only appends are refused
  kSpace,  ///< there is space again: show that appends are taken
  kClose,  ///< close cleanly and end
};

struct Board {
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
  /// What the writer found broken; empty: nothing.
  std::array<char, 1000> complaint{};

  void complain(std::string_view what) {
    if (complaint[0] != '\0') return;
    what.copy(complaint.data(), complaint.size() - 1);
  }
};

static_assert(std::atomic<Step>::is_always_lock_free &&
              std::atomic<std::int64_t>::is_always_lock_free);

}  // namespace oncelog::torture::full
