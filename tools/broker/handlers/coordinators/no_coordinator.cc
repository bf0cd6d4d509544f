// The key of each request, and the responses that differ from a plain error code.
#include "tools/broker/handlers/coordinators/no_coordinator.h"

#include <vector>

namespace oncelog::tools::broker {
namespace {

void refuse_commit(const std::vector<CommittedOffsets>& topics, CommitAnswers& response,
                   KafkaError error) {
  for (const CommittedOffsets& topic : topics) {
    CommitAnswers::Topic& out = response.topics.emplace_back();
    out.name = topic.topic;
    for (const auto& partition : topic.partitions)
      out.partitions.push_back({partition.partition, error});
  }
}

}  // namespace

KafkaError check_coordinator(Coordination& coordination, const AddOffsetsToTxnRequest& request) {
  return coordination.check(KeyType::kTransaction, request.transactional_id);
}

KafkaError check_coordinator(Coordination& coordination, const EndTxnRequest& request) {
  return coordination.check(KeyType::kTransaction, request.transactional_id);
}

KafkaError check_coordinator(Coordination& coordination, const ListGroupsRequest&) {
  return coordination.check_listing(KeyType::kGroup);
}

KafkaError check_coordinator(Coordination& coordination, const ListTransactionsRequest&) {
  return coordination.check_listing(KeyType::kTransaction);
}

// Java consumers fail on COORDINATOR_LOAD_IN_PROGRESS in these two responses, so Kafka replaces it.

void refuse_without_coordinator(const HeartbeatRequest&, HeartbeatResponse& response,
                                KafkaError error) {
  response.error = error == KafkaError::kCoordinatorLoadInProgress ? KafkaError::kNone : error;
}

void refuse_without_coordinator(const SyncGroupRequest&, SyncGroupResponse& response,
                                KafkaError error) {
  response.error =
      error == KafkaError::kCoordinatorLoadInProgress ? KafkaError::kRebalanceInProgress : error;
}

void refuse_without_coordinator(const OffsetCommitRequest& request, OffsetCommitResponse& response,
                                KafkaError error) {
  refuse_commit(request.topics, response, error);
}

void refuse_without_coordinator(const TxnOffsetCommitRequest& request,
                                TxnOffsetCommitResponse& response, KafkaError error) {
  refuse_commit(request.topics, response, error);
}

}  // namespace oncelog::tools::broker
