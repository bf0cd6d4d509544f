// Derives background work from the store's metrics.
#include "tools/bench/stalls/store_activity.h"

#include <algorithm>

namespace oncelog::tools::bench {
namespace {

/// Lets requests that transfer little, such as syncs, count as work.
constexpr std::int64_t kRequestWorkBytes = 16 << 10;

std::int64_t work_of(const IoClassCounts& counts) {
  return static_cast<std::int64_t>(counts.bytes + counts.requests * kRequestWorkBytes);
}

/// A commit writes and syncs with one request, which is in `writes` and `sync`, but not in `write`.
std::int64_t syncs_without_write(const StoreMetrics& metrics) {
  const IoPathCounts& writes = metrics.writes;
  const std::uint64_t commits =
      writes.ring + writes.worker + writes.blocking - metrics.write.count();
  return static_cast<std::int64_t>(metrics.sync.count() - commits);
}

}  // namespace

void set_store_activity(const StoreMetrics& before, const StoreMetrics& after, Window& window) {
  // No metric counts the tails that are written in bursts. They are what remains of all writes.
  std::uint64_t other_bytes = after.appended_bytes - before.appended_bytes;
  for (std::size_t kind = 0; kind < kIoClassesMax; ++kind) {
    window.background[kind] = work_of(after.background[kind]) - work_of(before.background[kind]);
    if (static_cast<IoClass>(kind) != IoClass::kTails)
      other_bytes += after.background[kind].bytes - before.background[kind].bytes;
  }
  window.background[Window::kSegmentWrites] =
      std::max<std::int64_t>(window.written_bytes - static_cast<std::int64_t>(other_bytes), 0);
  // A snapshot is not atomic, so the difference can be negative.
  window.background[Window::kSegmentSyncs] =
      kRequestWorkBytes *
      std::max<std::int64_t>(syncs_without_write(after) - syncs_without_write(before), 0);
  window.longest_sync_ns = after.sync.since(before.sync).quantile_ns(1);
}

}  // namespace oncelog::tools::bench
