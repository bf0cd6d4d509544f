// Each poll of the repair budget schedules the next one, so polls of a slow disk do not overlap.
#include "tools/broker/cluster/copy_watch.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "tools/broker/net/ask.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kCopyWatchMs = 100;

}  // namespace

CopyWatch::CopyWatch(Loop& loop, std::shared_ptr<RepairBudget> budget, Callbacks callbacks)
    : loop_(loop), budget_(std::move(budget)), callbacks_(std::move(callbacks)), timer_(loop) {}

void CopyWatch::start() {
  if (is_polling_ || !budget_->has_partition_copies()) return;
  is_polling_ = true;
  timer_.start(kCopyWatchMs, [this] {
    ask(
        loop_, [budget = budget_] { return budget->find_overruns(); },
        guard(lifetime_, [this](std::set<TopicPartition> found) { update(std::move(found)); }));
  });
}

void CopyWatch::update(std::set<TopicPartition> overruns) {
  is_polling_ = false;
  if (!callbacks_.is_active()) return;
  std::vector<TopicPartition> changed;
  std::ranges::set_symmetric_difference(overruns_, overruns, std::back_inserter(changed));
  overruns_ = std::move(overruns);
  callbacks_.on_polled(changed);
  start();
}

}  // namespace oncelog::tools::broker
