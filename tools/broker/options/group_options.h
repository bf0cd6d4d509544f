// The limits of consumer groups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace oncelog::tools::broker {

/// A duration that each group can override within a range.
struct GroupDuration {
  std::int32_t ms = 0;
  std::int32_t min_ms = 0;
  std::int32_t max_ms = 0;
};

inline constexpr const char* kUniformAssignor = "uniform";
inline constexpr const char* kRangeAssignor = "range";

/// The group.consumer.* settings, for KIP-848 groups.
struct ConsumerGroupOptions {
  GroupDuration session_timeout = {45'000, 45'000, 60'000};
  GroupDuration heartbeat_interval = {5'000, 5'000, 15'000};
  GroupDuration assignment_interval = {1'000, 0, 15'000};  ///< the least time between two targets
  std::int32_t members_max = INT32_MAX;
  std::vector<std::string> assignors = {kUniformAssignor, kRangeAssignor};  ///< the default first
  bool can_upgrade = true;  ///< a classic group with members can become a consumer group
  bool can_downgrade = true;
};

struct GroupOptions {
  std::int32_t session_timeout_min_ms = 6'000;      ///< group.min.session.timeout.ms
  std::int32_t session_timeout_max_ms = 1'800'000;  ///< group.max.session.timeout.ms
  /// group.initial.rebalance.delay.ms: how long a group's first members wait for more of them.
  std::int32_t initial_delay_ms = 0;
  std::size_t members_max = 10'000;  ///< group.max.size
  ConsumerGroupOptions consumer = {};
};

}  // namespace oncelog::tools::broker
