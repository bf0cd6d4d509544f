// Chooses the logs that stay offline.
#include "tools/broker/topics/descriptor_budget.h"

#include <algorithm>
#include <tuple>

#include "tools/broker/topics/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

std::set<TopicPartition> logs_beyond_limit(std::vector<TopicPartition> names,
                                           std::int64_t logs_max) {
  if (std::ssize(names) <= existing_logs_max(logs_max)) return {};
  std::ranges::sort(names, {}, [](const TopicPartition& name) {
    return std::tuple(!is_internal(name.topic), name.partition, std::string_view(name.topic));
  });
  return {names.begin() + existing_logs_max(logs_max), names.end()};
}

Error descriptor_limit_error(std::int64_t logs_max) {
  return make_error(
      ErrorCode::kBusy,
      text("the partition is offline, because the open file limit of {} allows no more; raise it "
           "(ulimit -n) to twice the number of partitions and restart, or remove partitions",
           2 * logs_max));
}

}  // namespace oncelog::tools::broker
