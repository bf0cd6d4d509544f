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

#include "tools/broker/coordination/add_partitions.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"

namespace oncelog::tools::broker {
namespace {

template <class Request>
TransactionalProducer producer_of(const Request& request) {
  return {request.transactional_id, request.producer, 1};
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void init_producer_id(CoordinatorServices& broker, const RequestContext& context,
                      InitProducerIdRequest request, Reply<InitProducerIdResponse> reply) {
  InitProducer wanted;
  wanted.transactional_id = std::move(request.transactional_id);
  wanted.timeout_ms = request.timeout_ms;
  wanted.expected = request.producer;
  const bool is_half_given =
      (request.producer.id == kNoProducerId) != (request.producer.epoch == kNoProducerEpoch);
  if (is_half_given || (wanted.transactional_id && wanted.transactional_id->empty())) {
    return reply({KafkaError::kInvalidRequest, {}});
  }
  const auto respond = [&broker, context, reply](const Result<ProducerIdentity>& producer) {
    InitProducerIdResponse response;
    response.error =
        error_of(producer.status(), KafkaApi::kInitProducerId, context.version, broker.is_member());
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

void add_partitions_to_txn(CoordinatorServices& broker, const RequestContext& context,
                           AddPartitionsToTxnRequest request,
                           Reply<AddPartitionsToTxnResponse> reply) {
  if (context.version >= AddPartitionsBatchRequest::kBrokersFrom)
    return add_partitions_for_leader(broker, broker.coordination(), request, reply);
  add_partitions(broker, broker.coordination(), request, context.version, reply);
}

void add_offsets_to_txn(CoordinatorServices& broker, const RequestContext& context,
                        AddOffsetsToTxnRequest request, Reply<AddOffsetsToTxnResponse> reply) {
  const std::string name(kOffsetsTopic);
  const std::int32_t count = broker.coordination().partition_count(KeyType::kGroup);
  if (count == 0) {
    // A producer looks for the group's coordinator only after this request.
    static_cast<void>(broker.coordination().find(KeyType::kGroup, request.group));
    return reply({KafkaError::kCoordinatorLoadInProgress});
  }
  const Result<std::int32_t> partition = coordinator_partition(request.group, count);
  if (!partition.ok()) return reply({error_of(partition.error())});
  const auto added = [&broker, context, reply](const Status& status) {
    reply({error_of(status, KafkaApi::kAddOffsetsToTxn, context.version, broker.is_member())});
  };
  broker.coordinator().add_partitions(producer_of(request), {{name, *partition}},
                                      on_loop<Status>(broker.loop(), added));
}

void end_txn(CoordinatorServices& broker, const RequestContext& context, EndTxnRequest request,
             Reply<EndTxnResponse> reply) {
  TransactionalProducer producer = producer_of(request);
  producer.transaction_version =
      transaction_version_of(TransactionRequest::kEndTxn, context.version);
  const auto decided = [&broker, context, reply](const Result<TransactionEnd>& end) {
    EndTxnResponse response;
    response.error = error_of(end.status(), KafkaApi::kEndTxn, context.version, broker.is_member());
    if (end.ok()) response.producer = end->next;
    reply(response);
  };
  // The response does not wait for the markers; the producer's next transaction does.
  broker.coordinator().end(producer, {request.commit, false},
                           on_loop<Result<TransactionEnd>>(broker.loop(), decided));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
