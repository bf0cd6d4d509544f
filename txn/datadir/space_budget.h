// Divides the free space of a data directory among its reserve, its tails and its journals.
//
// The tails and the journals get fractions of what is free, so both shrink as records fill the disk
// and take almost nothing by the time that it is full. See docs/internals/recovery.md#small-disks.
#pragma once

#include <algorithm>
#include <cstdint>

namespace oncelog {

struct SpaceBudget {
  std::int64_t base_bytes = 0;     ///< of the reserve; appends are rejected until it is held
  std::int64_t tail_bytes = 0;     ///< the rest of the reserve
  std::int64_t journal_bytes = 0;  ///< for the files of all shards
};

/// `space` is the free space plus what the reserve and the journals take now. `base_max` and
/// `tail_max` are the sizes on a large disk.
inline SpaceBudget divide_space(std::int64_t space, std::int64_t base_max, std::int64_t tail_max) {
  constexpr std::int64_t kBaseBytesMin = 256 << 10;
  const auto whole_pages = [](std::int64_t bytes) {
    return std::max<std::int64_t>(bytes, 0) / 4096 * 4096;
  };
  SpaceBudget budget;
  budget.base_bytes = std::min(base_max, std::max(kBaseBytesMin, whole_pages(space / 2)));
  budget.tail_bytes = std::min(tail_max, whole_pages((space / 2 - base_max) / 4 * 3));
  constexpr std::int64_t kSmallDiskBytes = 1 << 30;
  const std::int64_t rest = space - budget.base_bytes;
  budget.journal_bytes = whole_pages(std::max(rest / 8, (rest - kSmallDiskBytes) / 3));
  return budget;
}

}  // namespace oncelog
