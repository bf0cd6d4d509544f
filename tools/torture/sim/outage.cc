// The fault rules of an outage.
#include "tools/torture/sim/outage.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog::torture {

void Outage::exhaust_descriptors(sim::Random& random, std::uint64_t delay_max) {
  active_ = true;
  kind_ = FaultKind::kNoDescriptors;
  // Bounded, because a blocking call may wait for a descriptor and nothing else runs meanwhile.
  const auto times = static_cast<std::int64_t>(1 + random.below(random.percent(50) ? 2 : 30));
  for (const FaultPoint point :
       {FaultPoint::kOpen, FaultPoint::kCreate, FaultPoint::kList, FaultPoint::kFsyncDir}) {
    const auto nth = static_cast<std::int64_t>(1 + random.below(delay_max));
    const Status added = plan_->add({.on = point, .nth = nth, .times = times, .sys_errno = EMFILE});
    ONCELOG_ASSERT(added.ok());
  }
}

void Outage::fail_directory(const Swarm& swarm, const SimDisk& disk, sim::Random& random) {
  active_ = true;
  kind_ = FaultKind::kDirectoryFailed;
  const std::size_t failing = random.below(2);
  const FaultPoint point = random.percent(50) ? FaultPoint::kChange : FaultPoint::kAny;
  const auto nth = static_cast<std::int64_t>(1 + random.below(30));
  const Status added =
      plan_->add({.on = point, .file = swarm.data_dirs[failing] + "/*", .nth = nth, .times = -1});
  ONCELOG_ASSERT(added.ok());
  const std::vector<std::string> paths = disk.paths();
  for (std::size_t log = 0; log < swarm.logs.size(); ++log) {
    const std::string healthy =
        swarm.data_dirs[1 - failing] + '/' + to_string(log_name(static_cast<LogNumber>(log))) + '/';
    if (std::binary_search(paths.begin(), paths.end(), healthy)) spared_ |= 1U << log;
  }
}

void Outage::end() {
  plan_->clear();
  active_ = false;
  spared_ = 0;
}

}  // namespace oncelog::torture
