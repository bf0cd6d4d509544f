// Tells the ledger how far a deletion may reach, and then requests it.
#include "tools/torture/cluster/record_deletions.h"

#include <algorithm>
#include <string>

#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/replicas.h"

namespace oncelog::tools::broker::simulation {

bool RecordDeletions::delete_records() {
  const IdempotentProducer& producer = *run_.any_of(producers_);
  const Offset offset = producer.last_acknowledged() - run_.between(0, 5);
  if (offset <= 0) return false;
  const TopicPartition name = producer.partition();
  run_.trace().line("admin: deletes the records of {} below {}", to_string(name), offset);
  ledger_.allow_deletion(name, offset);
  const NodeId leader = run_.controller().leader_of(name);
  const auto received = [this](const std::optional<DeleteRecordsResponse>& response) {
    const KafkaError error = response ? sole_error(*response) : KafkaError::kNetworkException;
    // A new leader's high watermark may be lower.
    admin_.check_error(api::kDeleteRecords, error,
                       is_retriable_error(error) || error == KafkaError::kOffsetOutOfRange);
    if (error == KafkaError::kNone) run_.note("deletions_acknowledged");
  };
  admin_.wire().send<DeleteRecordsResponse>(
      {leader == kNoNode ? 1 : leader, api::kDeleteRecords, 2},
      DeleteRecordsRequest{{{name.topic, {{name.partition, offset}}}}, 500}, received);
  return true;
}

bool RecordDeletions::expire_records() {
  constexpr std::int64_t kRunMsMax = 120'000;
  const TimestampMs now_ms = run_.cluster().loop().now_ms();
  TimestampMs kept_ms = now_ms;
  for (const IdempotentProducer* const producer : producers_) {
    const std::map<Offset, Ledger::Entry>& entries = ledger_.of(producer->partition()).entries;
    const auto last = entries.find(producer->last_acknowledged());
    if (last == entries.end()) return false;
    kept_ms = std::min(kept_ms, last->second.header.max_timestamp);
  }
  for (const IdempotentProducer* const producer : producers_)
    ledger_.allow_deletion(producer->partition(), producer->last_acknowledged());
  const std::string retention_ms = std::to_string(now_ms - kept_ms + kRunMsMax);
  run_.trace().line("admin: sets retention.ms of {} to {}", kEventsTopic, retention_ms);
  run_.controller().configure_topic(kEventsTopic, "retention.ms", retention_ms);
  return true;
}

}  // namespace oncelog::tools::broker::simulation
