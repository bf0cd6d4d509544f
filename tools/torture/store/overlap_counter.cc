// Derives the pairs that can overlap from the table of conflicts.
#include "tools/torture/store/overlap_counter.h"

#include <algorithm>
#include <string>

namespace oncelog::torture::store_level {
namespace {

bool can_start_during(LogOperation later, LogOperation running) {
  using enum LogOperation;
  // These only pass through the gate on their way to the writer.
  if (running == kAppend || running == kFlush || running == kRoleChange) return false;
  // A compacted log cannot be tiered.
  const auto has = [&](LogOperation one) { return later == one || running == one; };
  if ((has(kCompaction) || has(kSwap)) && (has(kUpload) || has(kManifestSave))) return false;
  // The failed write that causes a reload first ends the index writes, and a paused log cannot
  // roll.
  if (has(kReload) && has(kIndexWrite)) return false;
  const Conflict conflict = conflict_of(later, running);
  return conflict != Conflict::kWaits && conflict != Conflict::kIsRefused;
}

}  // namespace

void OverlapCounter::add_to(Tally& tally) const {
  for (std::size_t later = 0; later < kLogOperationCount; ++later) {
    for (std::size_t running = 0; running < kLogOperationCount; ++running) {
      if (!can_start_during(static_cast<LogOperation>(later), static_cast<LogOperation>(running)))
        continue;
      const std::string pair = std::string(kConflicts.at(std::min(later, running)).name) + " + " +
                               std::string(kConflicts.at(std::max(later, running)).name);
      tally.overlaps[pair] += static_cast<std::uint64_t>(counts_.at(later).at(running));
    }
  }
}

}  // namespace oncelog::torture::store_level
