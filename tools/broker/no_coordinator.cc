// Responses that report their errors per group, transactional id or partition.
#include "tools/broker/no_coordinator.h"

#include <cstdint>
#include <string>
#include <vector>

namespace oncelog::tools::broker {
namespace {

constexpr KafkaError kUnavailable = KafkaError::kCoordinatorNotAvailable;

void refuse_commit(const std::vector<CommittedOffsets>& topics, CommitAnswers& response) {
  for (const CommittedOffsets& topic : topics) {
    CommitAnswers::Topic& out = response.topics.emplace_back();
    out.name = topic.topic;
    for (const auto& partition : topic.partitions)
      out.partitions.push_back({partition.partition, kUnavailable});
  }
}

}  // namespace

void refuse_without_coordinator(const FindCoordinatorRequest& request,
                                FindCoordinatorResponse& response) {
  for (const std::string& key : request.keys) {
    FindCoordinatorResponse::Coordinator& out = response.coordinators.emplace_back();
    out.key = key;
    out.error = kUnavailable;
    out.message = "an internal topic is in an offline data directory";
  }
}

void refuse_without_coordinator(const OffsetCommitRequest& request,
                                OffsetCommitResponse& response) {
  refuse_commit(request.topics, response);
}

void refuse_without_coordinator(const TxnOffsetCommitRequest& request,
                                TxnOffsetCommitResponse& response) {
  refuse_commit(request.topics, response);
}

void refuse_without_coordinator(const OffsetFetchBatchRequest& request,
                                OffsetFetchBatchResponse& response) {
  for (const OffsetFetchRequest& group : request.groups) {
    OffsetFetchResponse& out = response.groups.emplace_back();
    out.group = group.group;
    out.error = kUnavailable;
    if (!group.topics) continue;
    for (const OffsetFetchRequest::Topic& topic : *group.topics) {
      out.topics.push_back({topic.name, {}});
      for (const std::int32_t partition : topic.partitions)
        out.topics.back().partitions.push_back({.partition = partition, .error = kUnavailable});
    }
  }
}

void refuse_without_coordinator(const DescribeGroupsRequest& request,
                                DescribeGroupsResponse& response) {
  for (const std::string& name : request.groups) {
    DescribeGroupsResponse::Group& out = response.groups.emplace_back();
    out.name = name;
    out.error = kUnavailable;
  }
}

void refuse_without_coordinator(const DeleteGroupsRequest& request,
                                DeleteGroupsResponse& response) {
  for (const std::string& name : request.groups)
    response.groups.push_back({name, kUnavailable});
}

void refuse_without_coordinator(const AddPartitionsBatchRequest& request,
                                AddPartitionsBatchResponse& response) {
  for (const AddPartitionsToTxnRequest& transaction : request.transactions) {
    AddPartitionsToTxnResponse& out = response.transactions.emplace_back();
    out.transactional_id = transaction.transactional_id;
    out.topics = answer_each(transaction.topics, [](const std::string&, std::int32_t partition) {
      return AddPartitionsToTxnResponse::Partition{partition, kUnavailable};
    });
  }
}

void refuse_without_coordinator(const DescribeTransactionsRequest& request,
                                DescribeTransactionsResponse& response) {
  for (const std::string& id : request.transactional_ids) {
    DescribeTransactionsResponse::Transaction& out = response.transactions.emplace_back();
    out.transactional_id = id;
    out.error = kUnavailable;
  }
}

}  // namespace oncelog::tools::broker
