// The transaction APIs of producers.
//
// A version 1 producer adds each partition before it writes and keeps its epoch. With version 2
// (KIP-890), Produce and TxnOffsetCommit add the partition, and EndTxn returns a new epoch.
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/coordinator_cluster.h"

#include "tools/broker/broker.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/no_coordinator.h"

namespace oncelog::tools::broker {
namespace {

/// PRODUCER_FENCED is newer than some versions; what they know for it ends the producer as well.
KafkaError for_version(KafkaError error, const RequestContext& context, std::int16_t fenced_from) {
  const bool is_known = context.version >= fenced_from;
  return error == KafkaError::kProducerFenced && !is_known ? KafkaError::kInvalidProducerEpoch
                                                           : error;
}

template <class Request>
TransactionalProducer producer_of(const Request& request) {
  return {request.transactional_id, request.producer, 1};
}

std::vector<TopicPartition> names_of(const std::vector<ByTopic<std::int32_t>>& topics) {
  std::vector<TopicPartition> names;
  for (const ByTopic<std::int32_t>& topic : topics) {
    for (const std::int32_t partition : topic.partitions)
      names.push_back({topic.topic, partition});
  }
  return names;
}

/// Checks each partition separately, as a partition's leader asks before a version 1 write.
void verify_partitions(Broker& broker, const TransactionalProducer& producer,
                       AddPartitionsToTxnResponse unverified,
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
        partition.error = coordinator_error(broker, status);
        finish_one();
      };
      broker.coordinator().verify(producer, {{topic.topic, partition.partition}},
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

/// A version 1 producer adds its partitions itself. With version 2 their leaders do, including
/// those of __consumer_offsets.
void add_partitions(Broker& broker, const AddPartitionsToTxnRequest& request,
                    int transaction_version, const Reply<AddPartitionsToTxnResponse>& reply) {
  const KafkaError refused =
      broker.coordination().check(KeyType::kTransaction, request.transactional_id);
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
  TransactionalProducer producer = producer_of(request);
  if (request.verify_only) return verify_partitions(broker, producer, std::move(response), reply);
  producer.transaction_version = transaction_version;
  broker.coordinator().add_partitions(
      producer, names_of(request.topics),
      on_loop<Status>(broker.loop(), [&broker, request, reply](const Status& added) {
        reply(all_with(request, coordinator_error(broker, added)));
      }));
}

}  // namespace

void add_partitions_for_leader(Broker& broker, const AddPartitionsToTxnRequest& request,
                               const Reply<AddPartitionsToTxnResponse>& reply) {
  const std::optional<ClusterOptions>& cluster = broker.options().cluster;
  if (!cluster) return add_partitions(broker, request, 2, reply);
  // The other broker batches many producers' requests, so one that waits for its previous
  // transaction must not delay them for long. A retry finds an addition that completed meanwhile.
  const auto once = std::make_shared<Reply<AddPartitionsToTxnResponse>>(reply);
  const Loop::Timer timer =
      broker.loop().after(cluster->coordination.concurrent_wait_ms, [once, request] {
        std::exchange(*once, nullptr)(all_with(request, KafkaError::kConcurrentTransactions));
      });
  add_partitions(broker, request, 2,
                 [&loop = broker.loop(), once, timer](AddPartitionsToTxnResponse response) {
                   loop.cancel(timer);
                   if (*once) std::exchange(*once, nullptr)(std::move(response));
                 });
}

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void init_producer_id(Broker& broker, const RequestContext& context, InitProducerIdRequest request,
                      Reply<InitProducerIdResponse> reply) {
  constexpr std::int16_t kFencedFrom = 4;
  InitProducer wanted;
  wanted.transactional_id = std::move(request.transactional_id);
  wanted.timeout_ms = request.timeout_ms;
  if (request.producer.id != kNoProducerId) wanted.expected = request.producer;
  const bool is_half_given =
      (request.producer.id == kNoProducerId) != (request.producer.epoch == kNoProducerEpoch);
  if (is_half_given || (wanted.transactional_id && wanted.transactional_id->empty())) {
    return reply({KafkaError::kInvalidRequest, {}});
  }
  const auto respond = [&broker, context, reply](const Result<ProducerIdentity>& producer) {
    InitProducerIdResponse response;
    response.error =
        for_version(coordinator_error(broker, producer.status()), context, kFencedFrom);
    if (producer.ok()) response.producer = *producer;
    reply(response);
  };
  if (!wanted.transactional_id)
    return broker.coordination().init_idempotent_producer(wanted, respond);
  const KafkaError error =
      broker.coordination().check(KeyType::kTransaction, *wanted.transactional_id);
  if (error != KafkaError::kNone) return reply({error, {}});
  broker.coordinator().init_producer(wanted,
                                     on_loop<Result<ProducerIdentity>>(broker.loop(), respond));
}

void add_partitions_to_txn(Broker& broker, const RequestContext& context,
                           AddPartitionsToTxnRequest request,
                           Reply<AddPartitionsToTxnResponse> reply) {
  constexpr std::int16_t kFencedFrom = 2;
  if (context.version >= AddPartitionsBatchRequest::kBrokersFrom)
    return add_partitions_for_leader(broker, request, reply);
  add_partitions(broker, request, 1, [context, reply](AddPartitionsToTxnResponse response) {
    for (ByTopic<AddPartitionsToTxnResponse::Partition>& topic : response.topics) {
      for (AddPartitionsToTxnResponse::Partition& partition : topic.partitions)
        partition.error = for_version(partition.error, context, kFencedFrom);
    }
    reply(std::move(response));
  });
}

void add_offsets_to_txn(Broker& broker, const RequestContext& context,
                        AddOffsetsToTxnRequest request, Reply<AddOffsetsToTxnResponse> reply) {
  constexpr std::int16_t kFencedFrom = 2;
  const std::string name(kOffsetsTopic);
  const Topic* const topic = broker.topics().find(name);
  if (topic == nullptr || topic->partitions.empty()) {
    // A producer looks for the group's coordinator only after this request.
    static_cast<void>(broker.coordination().find(KeyType::kGroup, request.group));
    return reply({KafkaError::kCoordinatorLoadInProgress});
  }
  const Result<std::int32_t> partition =
      coordinator_partition(request.group, static_cast<std::int32_t>(topic->partitions.size()));
  if (!partition.ok()) return reply({error_of(partition.error())});
  const auto added = [&broker, context, reply](const Status& status) {
    reply({for_version(coordinator_error(broker, status), context, kFencedFrom)});
  };
  broker.coordinator().add_partitions(producer_of(request), {{name, *partition}},
                                      on_loop<Status>(broker.loop(), added));
}

void end_txn(Broker& broker, const RequestContext& context, EndTxnRequest request,
             Reply<EndTxnResponse> reply) {
  constexpr std::int16_t kFencedFrom = 2;
  constexpr std::int16_t kNewEpochFrom = 5;
  TransactionalProducer producer = producer_of(request);
  if (context.version >= kNewEpochFrom) producer.transaction_version = 2;
  const auto decided = [&broker, context, reply](const Result<TransactionEnd>& end) {
    EndTxnResponse response;
    response.error = for_version(coordinator_error(broker, end.status()), context, kFencedFrom);
    if (end.ok()) response.producer = end->next;
    reply(response);
  };
  // The response does not wait for the markers; the producer's next transaction does.
  broker.coordinator().end(producer, {request.commit, false},
                           on_loop<Result<TransactionEnd>>(broker.loop(), decided));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
