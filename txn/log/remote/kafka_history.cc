// The checkpoint entry decides. A partition directory that was copied alone has only its epochs.
#include "txn/log/remote/kafka_history.h"

#include <algorithm>
#include <string>

namespace oncelog {

Offset recorded_log_start(Offset local_start, std::optional<Offset> checkpointed,
                          const LeaderEpochCache& epochs) {
  if (checkpointed) return std::min(local_start, *checkpointed);
  if (epochs.entries().empty()) return local_start;
  return std::min(local_start, epochs.entries().front().start_offset);
}

Status check_no_kafka_history(const TopicPartition& name, Offset local_start,
                              std::optional<Offset> checkpointed, const LeaderEpochCache& epochs) {
  const Offset start = recorded_log_start(local_start, checkpointed, epochs);
  if (start == local_start) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "cannot set remote.storage.enable: offsets " + std::to_string(start) + " to " +
                        std::to_string(local_start - 1) +
                        " are neither on the disk nor deleted, so they may be in Apache Kafka's "
                        "tiered storage; to give them up, delete the records before offset " +
                        std::to_string(local_start))
      .at(to_string(name))
      .with_offset(local_start);
}

}  // namespace oncelog
