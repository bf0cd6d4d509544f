// Compares committed offsets with the high watermarks of the open logs.
#include "txn/offsets/group_lag.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace oncelog {
namespace {

/// Reads one group at a time, because lookups wait meanwhile. Offsets that cannot be read are left
/// out, so that the metrics which show the cause remain available.
std::vector<GroupLag> measure_lags(const StoreCore& store, OffsetStore& offsets) {
  std::vector<GroupLag> lags;
  const Result<std::vector<std::string>> groups = offsets.groups();
  if (!groups.ok()) return lags;
  std::map<TopicPartition, std::optional<LogOffsets>> logs;  // shards need the lock of `find` too
  for (const std::string& group : *groups) {
    const Result<std::vector<GroupOffset>> positions = offsets.offsets(group);
    if (!positions.ok()) continue;
    for (const GroupOffset& position : *positions) {
      const auto [known, is_new] = logs.try_emplace(position.partition);
      if (const auto log = is_new ? store.find(position.partition).open : nullptr)
        known->second = log->tiers().offsets();
      if (!known->second || position.offset < 0) continue;
      const LogOffsets& ends = *known->second;
      const Offset next = std::max(position.offset, ends.log_start);
      lags.push_back({group, position.partition, std::max<Offset>(ends.high_watermark - next, 0)});
    }
  }
  return lags;
}

}  // namespace

void export_group_lag(StoreCore& store, const std::shared_ptr<OffsetStore>& offsets) {
  store.set_lag_source([&store, weak = std::weak_ptr<OffsetStore>(offsets)] {
    const std::shared_ptr<OffsetStore> open = weak.lock();
    return open == nullptr ? std::vector<GroupLag>() : measure_lags(store, *open);
  });
}

}  // namespace oncelog
