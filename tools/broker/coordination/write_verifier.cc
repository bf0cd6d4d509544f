// The partition leader's half of verification, and Kafka's mapping of the coordinator's errors.
#include "tools/broker/coordination/write_verifier.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include "tools/broker/coordination/add_partitions.h"
#include "tools/broker/coordination/guard_collector.h"
#include "tools/broker/coordination/routing.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kBackoffMsMax = 20;

/// An error that says nothing about the transaction becomes one that the client retries.
ErrorCode code_of(KafkaError error) {
  using enum KafkaError;
  if (error == kProducerFenced || error == kInvalidProducerEpoch) return ErrorCode::kProducerFenced;
  if (error == kInvalidProducerIdMapping) return ErrorCode::kInvalidProducerIdMapping;
  if (error == kConcurrentTransactions) return ErrorCode::kConcurrentTransactions;
  if (error == kTransactionAbortable) return ErrorCode::kTransactionAbortable;
  if (error == kInvalidTxnState || error == kClusterAuthorizationFailed)
    return ErrorCode::kInvalidTxnState;
  if (error == kInvalidRequest) return ErrorCode::kInvalidArgument;
  if (error == kCoordinatorLoadInProgress) return ErrorCode::kCoordinatorLoading;
  return ErrorCode::kCoordinatorNotAvailable;
}

Error refusal(KafkaError error) {
  return make_error(code_of(error), text("the transaction coordinator did not verify the write: {}",
                                         error_name(error)));
}

std::map<TopicPartition, KafkaError> errors_of(const AddPartitionsToTxnResponse& response) {
  std::map<TopicPartition, KafkaError> errors;
  for (const auto& topic : response.topics) {
    for (const AddPartitionsToTxnResponse::Partition& partition : topic.partitions)
      errors[{topic.topic, partition.partition}] = partition.error;
  }
  return errors;
}

}  // namespace

AddPartitionsBatchRequest OutgoingVerification::request_of(
    const std::vector<OutgoingVerification>& items) {
  AddPartitionsBatchRequest batch;
  batch.transactions.reserve(items.size());
  for (const OutgoingVerification& item : items)
    batch.transactions.push_back(item.request);
  return batch;
}

void OutgoingVerification::complete(const std::vector<OutgoingVerification>& items,
                                    const Response& response) {
  std::map<std::string, const AddPartitionsToTxnResponse*> parts;
  for (const AddPartitionsToTxnResponse& part : response.transactions)
    parts.emplace(part.transactional_id, &part);
  for (const OutgoingVerification& item : items) {
    const auto part = parts.find(item.request.transactional_id);
    if (response.error != KafkaError::kNone) {
      item.fail(refusal(response.error));
    } else {
      item.done(part == parts.end() ? AddPartitionsToTxnResponse() : *part->second);
    }
  }
}

struct WriteVerifier::Call {
  std::string transactional_id;
  int transaction_version = 1;
  std::vector<TransactionalWrite> writes;
  std::function<void(Coordination::Guards)> done;
  Coordination::Guards guards = {};
  std::size_t pending_parts = 0;
  std::int64_t backoff_ms = 0;  // the sum so far
  std::int64_t start_ms = 0;
};

WriteVerifier::WriteVerifier(Node& broker, Coordination& coordination, ChannelContext channel)
    : broker_(broker), coordination_(coordination), channel_(std::move(channel)) {}

void WriteVerifier::verify(const std::string& transactional_id, int transaction_version,
                           std::vector<TransactionalWrite> writes,
                           std::function<void(Coordination::Guards)> done) {
  const auto call = std::make_shared<Call>(
      Call{transactional_id, transaction_version, std::move(writes), std::move(done)});
  call->guards.assign(call->writes.size(), VerificationToken{0});
  call->start_ms = broker_.loop().now_ms();
  Indexes all(call->writes.size());
  std::iota(all.begin(), all.end(), 0);
  take_guards(call, all);
}

void WriteVerifier::take_guards(const std::shared_ptr<Call>& call, const Indexes& indexes) {
  const auto taken = [this, call, indexes](Coordination::Guards guards) {
    for (std::size_t i = 0; i < indexes.size(); ++i)
      call->guards[indexes[i]] = std::move(guards[i]);
    ask_for_guarded(call, indexes);
  };
  const auto collector =
      std::make_shared<GuardCollector>(broker_.loop(), indexes.size(), guard(lifetime_, taken));
  for (std::size_t i = 0; i < indexes.size(); ++i) {
    const TransactionalWrite& write = call->writes[indexes[i]];
    write.log->start_verification(write.producer.id, write.producer.epoch, write.first_sequence,
                                  call->transaction_version, collector->slot(i));
  }
  collector->release();
}

/// A guard of 0 means that the transaction is already open in the partition.
void WriteVerifier::ask_for_guarded(const std::shared_ptr<Call>& call, const Indexes& indexes) {
  std::map<std::pair<ProducerId, ProducerEpoch>, Indexes> by_producer;
  for (const std::size_t index : indexes) {
    const ProducerIdentity& producer = call->writes[index].producer;
    const Result<VerificationToken>& guard = call->guards[index];
    if (guard.ok() && *guard != 0) by_producer[{producer.id, producer.epoch}].push_back(index);
  }
  call->pending_parts = by_producer.size() + 1;
  for (const auto& entry : by_producer)
    ask(call, entry.second);
  finish_part(call);
}

void WriteVerifier::ask(const std::shared_ptr<Call>& call, const Indexes& indexes) {
  std::set<TopicPartition> names;
  for (const std::size_t index : indexes)
    names.insert(call->writes[index].partition);
  OutgoingVerification item;
  item.request.transactional_id = call->transactional_id;
  item.request.producer = call->writes[indexes.front()].producer;
  item.request.verify_only = call->transaction_version < 2;
  for (const TopicPartition& name : names)
    add_partition(item.request.topics, name);
  const auto done = [this, call, indexes](const Result<AddPartitionsToTxnResponse>& response) {
    const auto errors = errors_of(response.ok() ? *response : AddPartitionsToTxnResponse());
    for (const std::size_t index : indexes) {
      const auto error = errors.find(call->writes[index].partition);
      if (!response.ok()) {
        call->guards[index] = response.error();
      } else if (error == errors.end()) {
        call->guards[index] = refusal(KafkaError::kUnknownServerError);
      } else if (error->second != KafkaError::kNone) {
        call->guards[index] = refusal(error->second);
      }
    }
    finish_part(call);
  };
  item.done = guard(lifetime_, done);
  send(std::move(item));
}

void WriteVerifier::send(OutgoingVerification item) {
  const Result<KeyPlace> place = place_of(broker_.image(), coordination_, KeyType::kTransaction,
                                          item.request.transactional_id);
  if (!place.ok()) {
    Error error = place.error();
    if (error.code == ErrorCode::kNotFound) error.code = ErrorCode::kCoordinatorNotAvailable;
    return item.fail(error);
  }
  if (place->leader != broker_.options().node_id)
    return channel_.send(place->leader, std::move(item));
  add_partitions_for_leader(broker_, coordination_, item.request, item.done);
}

/// A producer's next transaction often starts before all markers of the previous one are written.
/// Waiting here is much faster than the client's retry.
void WriteVerifier::finish_part(const std::shared_ptr<Call>& call) {
  if (--call->pending_parts != 0) return;
  Indexes concurrent;
  for (std::size_t i = 0; i < call->guards.size(); ++i) {
    const Result<VerificationToken>& guard = call->guards[i];
    if (!guard.ok() && guard.error().code == ErrorCode::kConcurrentTransactions)
      concurrent.push_back(i);
  }
  // The wall clock can jump backwards, and the backoff alone misses the coordinator's waits.
  const std::int64_t waited_ms =
      std::max(call->backoff_ms, broker_.loop().now_ms() - call->start_ms);
  if (concurrent.empty() || waited_ms >= cluster_options(broker_).coordination.concurrent_wait_ms)
    return call->done(std::move(call->guards));
  const std::int64_t backoff_ms = std::min(1 + call->backoff_ms / 4, kBackoffMsMax);
  call->backoff_ms += backoff_ms;
  broker_.loop().after(
      backoff_ms, guard(lifetime_, [this, call, concurrent] { take_guards(call, concurrent); }));
}

}  // namespace oncelog::tools::broker
