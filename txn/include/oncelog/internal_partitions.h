// Partition counts of the internal topics __consumer_offsets and __transaction_state.
//
// STABILITY  stable
#pragma once

#include <cstdint>

#include "oncelog/cxx20.h"

namespace oncelog {

/// Kafka's default partition count for both topics.
inline constexpr std::int32_t kDefaultInternalPartitions = 50;

/// Takes the count from the data directories: N if they hold exactly partitions 0 to N-1 of the
/// topic, and 1 if they hold none. If a partition is missing or a data directory is unreadable, the
/// count is kDefaultInternalPartitions or the highest partition plus one, whichever is larger.
/// Opening fails if the stored records contradict the count.
inline constexpr std::int32_t kPartitionsFromDirectory = -1;

}  // namespace oncelog
