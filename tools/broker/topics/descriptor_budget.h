// Each open log holds a descriptor. This keeps logs from taking those that connections need.
//
// New logs may take half of the open file limit (`logs_max`). Existing logs and the internal topics
// may take seven eighths.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::tools::broker {

inline std::int64_t existing_logs_max(std::int64_t logs_max) {
  return logs_max * 7 / 4;
}

/// The existing logs that stay offline: the last partitions of the largest topics.
std::set<TopicPartition> logs_beyond_limit(std::vector<TopicPartition> names,
                                           std::int64_t logs_max);

/// kBusy, with the advice for an operator.
Error descriptor_limit_error(std::int64_t logs_max);

}  // namespace oncelog::tools::broker
