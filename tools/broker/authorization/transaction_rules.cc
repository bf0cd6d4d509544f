// The authorization rules of the producer and transaction APIs.
#include "tools/broker/authorization/transaction_rules.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/node/node.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {
namespace {

bool may_use_transactional_id(const Access& access, const std::string& id) {
  return access.allows(AclOperation::kWrite, ResourceType::kTransactionalId, id);
}

template <class Partition>
std::vector<ByTopic<Partition>> refuse_partitions(const std::vector<ByTopic<std::int32_t>>& topics,
                                                  KafkaError error) {
  return answer_each(topics, [error](const std::string&, std::int32_t partition) {
    Partition out;
    out.partition = partition;
    out.error = error;
    return out;
  });
}

/// The response to a producer that may not add all of its partitions. None of them is added.
std::optional<AddPartitionsToTxnResponse> refuse_addition(
    const Access& access, const AddPartitionsToTxnRequest& request) {
  using Outcome = AddPartitionsToTxnResponse::Partition;
  if (!may_use_transactional_id(access, request.transactional_id)) {
    return AddPartitionsToTxnResponse{refuse_partitions<Outcome>(
        request.topics, KafkaError::kTransactionalIdAuthorizationFailed)};
  }
  std::set<std::string> refused;
  for (const ByTopic<std::int32_t>& topic : request.topics) {
    if (is_internal(topic.topic) || !access.allows_topic(AclOperation::kWrite, topic.topic))
      refused.insert(topic.topic);
  }
  if (refused.empty()) return std::nullopt;
  const auto outcome_of = [&](const std::string& topic, std::int32_t partition) -> Outcome {
    if (refused.contains(topic)) return {partition, KafkaError::kTopicAuthorizationFailed};
    if (access.broker().topics().find(topic, partition) == nullptr)
      return {partition, KafkaError::kUnknownTopicOrPartition};
    return {partition, KafkaError::kOperationNotAttempted};
  };
  return AddPartitionsToTxnResponse{answer_each(request.topics, outcome_of)};
}

}  // namespace

void authorize_init_producer_id(const Access& access, InitProducerIdRequest request,
                                Reply<InitProducerIdResponse> reply,
                                Next<InitProducerIdRequest, InitProducerIdResponse> next) {
  if (request.transactional_id) {
    if (!may_use_transactional_id(access, *request.transactional_id))
      return reply({KafkaError::kTransactionalIdAuthorizationFailed, {}});
  } else if (!access.allows_any(AclOperation::kWrite, ResourceType::kTopic) &&
             !access.allows_cluster(AclOperation::kIdempotentWrite)) {
    return reply({KafkaError::kClusterAuthorizationFailed, {}});
  }
  next(std::move(request), std::move(reply));
}

void authorize_add_partitions(const Access& access, AddPartitionsBatchRequest request,
                              Reply<AddPartitionsBatchResponse> reply,
                              Next<AddPartitionsBatchRequest, AddPartitionsBatchResponse> next) {
  if (access.version() >= AddPartitionsBatchRequest::kBrokersFrom) {
    return needs_cluster<AclOperation::kClusterAction>(access, std::move(request), std::move(reply),
                                                       next);
  }
  if (auto refusal = refuse_addition(access, sole_element(request.transactions)))
    return reply({{std::move(*refusal)}});
  next(std::move(request), std::move(reply));
}

void authorize_add_offsets(const Access& access, AddOffsetsToTxnRequest request,
                           Reply<AddOffsetsToTxnResponse> reply,
                           Next<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> next) {
  if (!may_use_transactional_id(access, request.transactional_id))
    return reply({KafkaError::kTransactionalIdAuthorizationFailed});
  if (!access.allows(AclOperation::kRead, ResourceType::kGroup, request.group))
    return reply({KafkaError::kGroupAuthorizationFailed});
  next(std::move(request), std::move(reply));
}

void authorize_end_txn(const Access& access, EndTxnRequest request, Reply<EndTxnResponse> reply,
                       Next<EndTxnRequest, EndTxnResponse> next) {
  if (!may_use_transactional_id(access, request.transactional_id))
    return reply({KafkaError::kTransactionalIdAuthorizationFailed});
  next(std::move(request), std::move(reply));
}

void authorize_write_txn_markers(const Access& access, WriteTxnMarkersRequest request,
                                 Reply<WriteTxnMarkersResponse> reply,
                                 Next<WriteTxnMarkersRequest, WriteTxnMarkersResponse> next) {
  if (access.would_allow_cluster(AclOperation::kAlter) ||
      access.allows_cluster(AclOperation::kClusterAction)) {
    return next(std::move(request), std::move(reply));
  }
  WriteTxnMarkersResponse response;
  for (const WriteTxnMarkersRequest::Marker& marker : request.markers) {
    response.markers.push_back(
        {marker.producer.id, refuse_partitions<WriteTxnMarkersResponse::Partition>(
                                 marker.topics, KafkaError::kClusterAuthorizationFailed)});
  }
  reply(std::move(response));
}

void authorize_describe_producers(const Access& access, DescribeProducersRequest request,
                                  Reply<DescribeProducersResponse> reply,
                                  Next<DescribeProducersRequest, DescribeProducersResponse> next) {
  // The handler rejects an invalid name, and that error takes precedence.
  const auto is_allowed = [&](const ByTopic<std::int32_t>& topic) {
    return !check_name(topic.topic).ok() || access.allows_topic(AclOperation::kRead, topic.topic);
  };
  auto refused = refuse_partitions<DescribeProducersResponse::Partition>(
      take_refused(request.topics, is_allowed), KafkaError::kTopicAuthorizationFailed);
  next(std::move(request),
       with_appended(std::move(reply), &DescribeProducersResponse::topics, std::move(refused)));
}

void authorize_describe_transactions(
    const Access& access, DescribeTransactionsRequest request,
    Reply<DescribeTransactionsResponse> reply,
    Next<DescribeTransactionsRequest, DescribeTransactionsResponse> next) {
  using Transaction = DescribeTransactionsResponse::Transaction;
  drop_repeated(request.transactional_ids);
  const auto is_allowed = [&](const std::string& id) {
    return access.allows(AclOperation::kDescribe, ResourceType::kTransactionalId, id);
  };
  std::vector<Transaction> refused;
  for (std::string& id : take_refused(request.transactional_ids, is_allowed)) {
    Transaction& out = refused.emplace_back();
    out.error = KafkaError::kTransactionalIdAuthorizationFailed;
    out.transactional_id = std::move(id);
  }
  const auto is_hidden = [access](const ByTopic<std::int32_t>& topic) {
    return !access.would_allow(AclOperation::kDescribe, ResourceType::kTopic, topic.topic);
  };
  const auto hide_topics = [is_hidden](DescribeTransactionsResponse& response) {
    for (Transaction& transaction : response.transactions)
      std::erase_if(transaction.topics, is_hidden);
  };
  reply = with_appended(std::move(reply), &DescribeTransactionsResponse::transactions,
                        std::move(refused));
  next(std::move(request), amended(std::move(reply), hide_topics));
}

void authorize_list_transactions(const Access& access, ListTransactionsRequest request,
                                 Reply<ListTransactionsResponse> reply,
                                 Next<ListTransactionsRequest, ListTransactionsResponse> next) {
  const auto is_hidden = [access](const ListTransactionsResponse::Transaction& transaction) {
    return !access.would_allow(AclOperation::kDescribe, ResourceType::kTransactionalId,
                               transaction.transactional_id);
  };
  next(std::move(request), amended(std::move(reply), [is_hidden](ListTransactionsResponse& all) {
         std::erase_if(all.transactions, is_hidden);
       }));
}

}  // namespace oncelog::tools::broker
