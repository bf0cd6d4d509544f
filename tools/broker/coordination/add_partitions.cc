// Checks the partitions of AddPartitionsToTxn, and passes them to the coordinator.
#include "tools/broker/coordination/add_partitions.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace oncelog::tools::broker {

namespace {

constexpr std::int16_t kVersionOfLeaders = AddPartitionsBatchRequest::kBrokersFrom;

std::vector<TopicPartition> names_of(const std::vector<ByTopic<std::int32_t>>& topics) {
  std::vector<TopicPartition> names;
  for (const ByTopic<std::int32_t>& topic : topics) {
    for (const std::int32_t partition : topic.partitions)
      names.push_back({topic.topic, partition});
  }
  return names;
}

/// Checks each partition separately, as a partition's leader asks before a version 1 write.
void verify_partitions(Node& broker, Coordination& coordination,
                       const TransactionalProducer& producer, AddPartitionsToTxnResponse unverified,
                       const Reply<AddPartitionsToTxnResponse>& reply) {
  const auto response = std::make_shared<AddPartitionsToTxnResponse>(std::move(unverified));
  const auto left = std::make_shared<std::size_t>(1);
  const auto finish_one = [response, left, reply] {
    if (--*left == 0) reply(std::move(*response));
  };
  for (ByTopic<AddPartitionsToTxnResponse::Partition>& topic : response->topics) {
    for (AddPartitionsToTxnResponse::Partition& partition : topic.partitions) {
      ++*left;
      const auto verified = [&broker, &partition, finish_one](const Status& status) {
        partition.error =
            error_of(status, KafkaApi::kAddPartitionsToTxn, kVersionOfLeaders, broker.is_member());
        finish_one();
      };
      coordination.transactions()->verify(producer, {{topic.topic, partition.partition}},
                                          on_loop<Status>(broker.loop(), verified));
    }
  }
  finish_one();
}

AddPartitionsToTxnResponse all_with(const AddPartitionsToTxnRequest& request, KafkaError error) {
  return {answer_each(request.topics, [error](const std::string&, std::int32_t partition) {
    return AddPartitionsToTxnResponse::Partition{partition, error};
  })};
}

}  // namespace

void add_partitions(Node& broker, Coordination& coordination,
                    const AddPartitionsToTxnRequest& request, std::int16_t version,
                    const Reply<AddPartitionsToTxnResponse>& reply) {
  const int transaction_version = version >= kVersionOfLeaders ? 2 : 1;
  const KafkaError refused = coordination.check(KeyType::kTransaction, request.transactional_id);
  if (refused != KafkaError::kNone) return reply(all_with(request, refused));
  // All or none: when one is missing it is named, and the others were not attempted.
  bool all_exist = true;
  AddPartitionsToTxnResponse response;
  response.topics =
      answer_each(request.topics, [&](const std::string& topic, std::int32_t partition) {
        const bool allowed = request.verify_only || !is_internal(topic) ||
                             (transaction_version == 2 && topic == kOffsetsTopic);
        const bool exists = allowed && broker.topics().find(topic, partition) != nullptr;
        all_exist = all_exist && exists;
        if (!allowed && transaction_version == 1)
          return AddPartitionsToTxnResponse::Partition{partition,
                                                       KafkaError::kTopicAuthorizationFailed};
        return AddPartitionsToTxnResponse::Partition{
            partition,
            exists ? KafkaError::kOperationNotAttempted : KafkaError::kUnknownTopicOrPartition};
      });
  if (!all_exist) return reply(std::move(response));
  TransactionalProducer producer{request.transactional_id, request.producer, 1};
  if (request.verify_only)
    return verify_partitions(broker, coordination, producer, std::move(response), reply);
  producer.transaction_version = transaction_version;
  coordination.transactions()->add_partitions(
      producer, names_of(request.topics),
      on_loop<Status>(broker.loop(), [&broker, request, version, reply](const Status& added) {
        reply(all_with(
            request, error_of(added, KafkaApi::kAddPartitionsToTxn, version, broker.is_member())));
      }));
}

void add_partitions_for_leader(Node& broker, Coordination& coordination,
                               const AddPartitionsToTxnRequest& request,
                               const Reply<AddPartitionsToTxnResponse>& reply) {
  const std::optional<ClusterOptions>& cluster = broker.options().cluster;
  if (!cluster) return add_partitions(broker, coordination, request, kVersionOfLeaders, reply);
  // The other broker batches many producers' requests, so one that waits for its previous
  // transaction must not delay them for long. A retry finds an addition that completed meanwhile.
  const auto once = std::make_shared<Reply<AddPartitionsToTxnResponse>>(reply);
  const Loop::Timer timer =
      broker.loop().after(cluster->coordination.concurrent_wait_ms, [once, request] {
        std::exchange(*once, nullptr)(all_with(request, KafkaError::kConcurrentTransactions));
      });
  add_partitions(broker, coordination, request, kVersionOfLeaders,
                 [&loop = broker.loop(), once, timer](AddPartitionsToTxnResponse response) {
                   loop.cancel(timer);
                   if (*once) std::exchange(*once, nullptr)(std::move(response));
                 });
}

}  // namespace oncelog::tools::broker
