// The transaction APIs of producers.
//
// A version 1 producer adds each partition before it writes and keeps its epoch. With version 2
// (KIP-890), Produce and TxnOffsetCommit add the partition, and EndTxn returns a new epoch.
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/handlers.h"

namespace oncelog::tools::broker {
namespace {

/// PRODUCER_FENCED is newer than some versions; what they know for it ends the producer as well.
KafkaError error_for(const Status& status, const RequestContext& context,
                     std::int16_t fenced_from) {
  const KafkaError error = error_of(status);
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
      const auto verified = [&partition, finish_one](const Status& status) {
        partition.error = error_of(status);
        finish_one();
      };
      broker.coordinator().verify(producer, {{topic.topic, partition.partition}},
                                  on_loop<Status>(broker.loop(), verified));
    }
  }
  finish_one();
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void init_producer_id(Broker& broker, const RequestContext& context, InitProducerIdRequest request,
                      Reply<InitProducerIdResponse> reply) {
  constexpr std::int16_t kFencedFrom = 4;
  InitProducer wanted;
  wanted.transactional_id = std::move(request.transactional_id);
  wanted.timeout_ms = request.timeout_ms;
  if (request.producer.id != kNoProducerId) wanted.expected = request.producer;
  if (wanted.transactional_id && wanted.transactional_id->empty()) {
    return reply({KafkaError::kInvalidRequest, {}});
  }
  const auto respond = [context, reply](const Result<ProducerIdentity>& producer) {
    InitProducerIdResponse response;
    response.error = error_for(producer.status(), context, kFencedFrom);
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
  // All or none: when one is missing it is named, and the others were not attempted.
  bool all_exist = true;
  AddPartitionsToTxnResponse response;
  response.topics =
      answer_each(request.topics, [&](const std::string& topic, std::int32_t partition) {
        const bool allowed = request.verify_only || !is_internal(topic);
        const bool exists = allowed && broker.topics().find(topic, partition) != nullptr;
        all_exist = all_exist && exists;
        return AddPartitionsToTxnResponse::Partition{
            partition,
            exists ? KafkaError::kOperationNotAttempted : KafkaError::kUnknownTopicOrPartition};
      });
  if (!all_exist) return reply(std::move(response));
  if (request.verify_only)
    return verify_partitions(broker, producer_of(request), std::move(response), reply);
  broker.coordinator().add_partitions(
      producer_of(request), names_of(request.topics),
      on_loop<Status>(broker.loop(), [context, response, reply](const Status& added) mutable {
        for (ByTopic<AddPartitionsToTxnResponse::Partition>& topic : response.topics) {
          for (AddPartitionsToTxnResponse::Partition& partition : topic.partitions)
            partition.error = error_for(added, context, kFencedFrom);
        }
        reply(std::move(response));
      }));
}

void add_offsets_to_txn(Broker& broker, const RequestContext& context,
                        AddOffsetsToTxnRequest request, Reply<AddOffsetsToTxnResponse> reply) {
  constexpr std::int16_t kFencedFrom = 2;
  broker.coordinator().add_offsets(
      producer_of(request), request.group,
      on_loop<Result<TopicPartition>>(broker.loop(),
                                      [context, reply](const Result<TopicPartition>& added) {
                                        reply({error_for(added.status(), context, kFencedFrom)});
                                      }));
}

void end_txn(Broker& broker, const RequestContext& context, EndTxnRequest request,
             Reply<EndTxnResponse> reply) {
  constexpr std::int16_t kFencedFrom = 2;
  constexpr std::int16_t kNewEpochFrom = 5;
  TransactionalProducer producer = producer_of(request);
  if (context.version >= kNewEpochFrom) producer.transaction_version = 2;
  const auto decided = [context, reply](const Result<TransactionEnd>& end) {
    EndTxnResponse response;
    response.error = error_for(end.status(), context, kFencedFrom);
    if (end.ok()) response.producer = end->next;
    reply(response);
  };
  // The response does not wait for the markers; the producer's next transaction does.
  broker.coordinator().end(producer, {request.commit, false},
                           on_loop<Result<TransactionEnd>>(broker.loop(), decided));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
