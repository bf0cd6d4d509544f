// Recognizes a log whose earlier records may be in Apache Kafka's tiered storage. No I/O.
#pragma once

#include <optional>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"

namespace oncelog {

/// Where the log starts by its checkpoint entry and leader epochs, or `local_start` if not earlier.
Offset recorded_log_start(Offset local_start, std::optional<Offset> checkpointed,
                          const LeaderEpochCache& epochs);

/// kInvalidArgument if that is below `local_start`. Local retention would raise both records, and
/// Kafka deletes the remote segments that they do not cover.
Status check_no_kafka_history(const TopicPartition& name, Offset local_start,
                              std::optional<Offset> checkpointed, const LeaderEpochCache& epochs);

}  // namespace oncelog
