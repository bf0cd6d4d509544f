// The limits of consumer groups.
#pragma once

#include <cstddef>
#include <cstdint>

namespace oncelog::tools::broker {

struct GroupOptions {
  std::int32_t session_timeout_min_ms = 6'000;      ///< group.min.session.timeout.ms
  std::int32_t session_timeout_max_ms = 1'800'000;  ///< group.max.session.timeout.ms
  /// group.initial.rebalance.delay.ms: how long a group's first members wait for more of them.
  std::int32_t initial_delay_ms = 0;
  std::size_t members_max = 10'000;  ///< group.max.size
};

}  // namespace oncelog::tools::broker
