// Appends, batches and routes transaction markers.
#include "tools/broker/coordination/markers.h"

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/broker/coordination/routing.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/replication/leadership.h"
#include "tools/broker/replication/replica.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Only two errors end the attempts. UNKNOWN_TOPIC_OR_PARTITION does not prove a deletion, because
/// the other broker's metadata may be older than ours.
Status outcome_of(const TopicPartition& name, KafkaError error) {
  if (error == KafkaError::kNone) return {};
  ErrorCode code = ErrorCode::kCoordinatorNotAvailable;
  if (error == KafkaError::kInvalidProducerEpoch) code = ErrorCode::kInvalidProducerEpoch;
  if (error == KafkaError::kTransactionCoordinatorFenced) code = ErrorCode::kCoordinatorFenced;
  return make_error(code, text("the leader of {} rejected a transaction marker with {}",
                               to_string(name), error_name(error)));
}

KafkaError append_error(const Partition& partition, const Error& error) {
  const KafkaError mapped = log_error(partition, error);
  const bool would_be_skipped = mapped == KafkaError::kUnsupportedVersion ||
                                mapped == KafkaError::kUnsupportedForMessageFormat;
  return would_be_skipped ? KafkaError::kKafkaStorageError : mapped;
}

}  // namespace

void append_marker(Node& broker, const TopicPartition& name, const TransactionMarker& marker,
                   std::function<void(KafkaError)> done) {
  const std::shared_ptr<Partition> partition = broker.topics().find(name.topic, name.partition);
  if (const KafkaError error = check_leader(partition.get()); error != KafkaError::kNone)
    return done(error);
  const std::shared_ptr<Replica>& replica = partition->replica;
  if (replica && !replica->has_min_isr()) return done(KafkaError::kNotEnoughReplicas);

  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  options.durability = Durability::kDurable;
  options.leader_epoch = append_epoch(*partition);
  options.transaction_version = marker.transaction_version;
  const std::int64_t timeout_ms = replica ? cluster_options(broker).request_timeout_ms : 0;
  auto appended = [partition, epoch = options.leader_epoch.value_or(kNoLeaderEpoch), timeout_ms,
                   done = std::move(done)](const Result<AppendResult>& result) {
    if (!result.ok()) return done(append_error(*partition, result.error()));
    if (!partition->replica) return done(KafkaError::kNone);
    partition->replica->await_committed(result->last_offset + 1, epoch, timeout_ms, done);
  };
  const EndTxnMarker end{marker.commit ? ControlType::kCommit : ControlType::kAbort,
                         marker.coordinator_epoch};
  partition->log->append(make_end_txn_marker(marker.producer, end, broker.loop().now_ms()), options,
                         on_loop<Result<AppendResult>>(broker.loop(), std::move(appended)));
}

bool OutgoingMarker::joins(const OutgoingMarker& other) const {
  return marker.producer == other.marker.producer && marker.commit == other.marker.commit &&
         marker.coordinator_epoch == other.marker.coordinator_epoch &&
         marker.transaction_version == other.marker.transaction_version;
}

WriteTxnMarkersRequest OutgoingMarker::request_of(const std::vector<OutgoingMarker>& items) {
  std::map<ProducerId, std::map<TopicPartition, const TransactionMarker*>> sorted;
  for (const OutgoingMarker& item : items)
    sorted[item.key()].emplace(item.partition, &item.marker);
  WriteTxnMarkersRequest request;
  for (const auto& [producer, partitions] : sorted) {
    const TransactionMarker& marker = *partitions.begin()->second;
    WriteTxnMarkersRequest::Marker& out = request.markers.emplace_back();
    out.producer = marker.producer;
    out.commit = marker.commit;
    out.coordinator_epoch = marker.coordinator_epoch;
    out.transaction_version = static_cast<std::int8_t>(marker.transaction_version);
    for (const auto& entry : partitions)
      add_partition(out.topics, entry.first);
  }
  return request;
}

void OutgoingMarker::complete(const std::vector<OutgoingMarker>& items, const Response& response) {
  std::map<std::pair<ProducerId, TopicPartition>, KafkaError> errors;
  for (const WriteTxnMarkersResponse::Marker& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      for (const WriteTxnMarkersResponse::Partition& partition : topic.partitions)
        errors[{marker.producer_id, {topic.topic, partition.partition}}] = partition.error;
    }
  }
  for (const OutgoingMarker& item : items) {
    const auto found = errors.find({item.key(), item.partition});
    item.done(outcome_of(item.partition,
                         found == errors.end() ? KafkaError::kUnknownServerError : found->second));
  }
}

bool OutgoingMarker::is_unauthorized(const Response& response) {
  for (const WriteTxnMarkersResponse::Marker& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      for (const WriteTxnMarkersResponse::Partition& partition : topic.partitions) {
        if (partition.error == KafkaError::kClusterAuthorizationFailed) return true;
      }
    }
  }
  return false;
}

void deliver_marker(Node& broker, BrokerChannel<OutgoingMarker>& channel, OutgoingMarker item) {
  // Every partition of the transaction existed before this broker became its coordinator, or was
  // checked by it. So one that the metadata lacks has been deleted.
  const ClusterPartition* const state =
      broker.image().find_partition(item.partition.topic, item.partition.partition);
  if (state == nullptr)
    return item.fail(make_error(ErrorCode::kNotFound, to_string(item.partition) + " was deleted"));
  if (state->leader != broker.options().node_id)
    return channel.send(state->leader, std::move(item));
  append_marker(broker, item.partition, item.marker,
                [name = item.partition, done = item.done](KafkaError error) {
                  done(outcome_of(name, error));
                });
}

}  // namespace oncelog::tools::broker
