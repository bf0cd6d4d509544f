// The disk-wide decisions of one simulated power loss, which files and directories then apply.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "oncelog/sim_disk.h"

#include "storage/sim/page.h"
#include "storage/sim/random.h"

namespace oncelog::sim {

inline constexpr std::uint64_t kNoSequence = 0;

/// An unsynced change that a chosen power loss undoes. The sectors that it changed within
/// [begin, end) keep their earlier content, so they also lose the later changes.
struct LostChange {
  std::uint64_t sequence = kNoSequence;
  std::int64_t begin = 0;
  std::int64_t end = std::numeric_limits<std::int64_t>::max();
  bool keeps_size =
      false;  ///< otherwise the file has the size that the change had reached at `begin`
};

struct PowerLossPlan {
  MetadataMode metadata = MetadataMode::kStrict;
  bool any_subset = false;  ///< keep each page, size and name independently, not a prefix
  bool tear_pages = false;  ///< with any_subset: keep each sector independently
  /// Changes up to this sequence number are kept in full: all kinds of change in a prefix, and
  /// names and truncations in journalled mode.
  std::uint64_t kept_through = kNoSequence;
  std::uint64_t torn = kNoSequence;  ///< in a prefix: the write that is partly kept
  std::uint64_t newest_percent = 0;  ///< with any_subset: the bias towards the newest version
  std::uint64_t oldest_percent = 0;
  UnwrittenPages unwritten = UnwrittenPages::kZeros;
  std::vector<PagePtr> old_pages;  ///< for kOldBytes: the disk's durable pages
  Random* random = nullptr;
};

}  // namespace oncelog::sim
