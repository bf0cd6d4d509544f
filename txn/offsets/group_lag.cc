// Compares committed offsets with the high watermarks of the open logs.
#include "txn/offsets/group_lag.h"

#include <algorithm>
#include <string>
#include <vector>

namespace oncelog {
namespace {

/// Reads one group at a time, because commits wait meanwhile. Offsets that cannot be read are left
/// out, so that the metrics which show the cause remain available.
std::vector<GroupLag> measure_lags(const StoreCore& store, OffsetStore& offsets) {
  std::vector<GroupLag> lags;
  const Result<std::vector<std::string>> groups = offsets.groups();
  if (!groups.ok()) return lags;
  for (const std::string& group : *groups) {
    const Result<std::vector<GroupOffset>> positions = offsets.offsets(group);
    if (!positions.ok()) continue;
    for (const GroupOffset& position : *positions) {
      const std::shared_ptr<LogCore> log = store.find(position.partition).open;
      if (log == nullptr || position.offset < 0) continue;
      const LogOffsets ends = log->tiers().offsets();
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
