// Script operations of the transaction coordinator.
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "tools/cli/script/engine.h"
#include "tools/common/partition/partition.h"

namespace oncelog::tools::script {
namespace {

/// `transactionVersion` is 1 where it is not given, as everywhere in scripts.
TransactionalProducer producer_of(const Json& fields) {
  TransactionalProducer producer;
  producer.transactional_id = std::string(fields["transactionalId"].as_string());
  producer.identity.id = fields["producerId"].as_integer(-1);
  producer.identity.epoch = static_cast<ProducerEpoch>(fields["producerEpoch"].as_integer(-1));
  producer.transaction_version = static_cast<int>(fields["transactionVersion"].as_integer(1));
  return producer;
}

Json identity_json(const ProducerIdentity& identity) {
  return Json::object({{"producerId", identity.id}, {"producerEpoch", identity.epoch}});
}

Json info_json(const TransactionInfo& info) {
  Json::Array partitions;
  for (const TopicPartition& partition : info.partitions)
    partitions.emplace_back(to_string(partition));
  return Json::object({{"transactionalId", info.transactional_id},
                       {"state", to_string(info.state)},
                       {"producerId", info.identity.id},
                       {"producerEpoch", info.identity.epoch},
                       {"partitions", std::move(partitions)},
                       {"startMs", info.start_ms}});
}

Result<Json> run_init_producer(TransactionCoordinator& coordinator, const Json& fields) {
  InitProducer request;
  if (const Json& id = fields["transactionalId"]; id.is_string())
    request.transactional_id = std::string(id.as_string());
  request.timeout_ms = static_cast<std::int32_t>(fields["timeoutMs"].as_integer(60'000));
  if (fields["producerId"].is_integer()) request.expected = producer_of(fields).identity;
  ONCELOG_TRY_ASSIGN(const ProducerIdentity identity, coordinator.init_producer(request));
  return identity_json(identity);
}

Result<Json> run_add_partitions(TransactionCoordinator& coordinator, const Json& fields) {
  std::vector<TopicPartition> partitions;
  for (const Json& log : fields["logs"].items()) {
    const auto partition = parse_partition_name(log.as_string());
    if (!partition) {
      return make_error(ErrorCode::kInvalidArgument,
                        to_text(log) + " is not of the form <topic>-<partition>");
    }
    partitions.push_back(*partition);
  }
  ONCELOG_TRY(coordinator.add_partitions(producer_of(fields), partitions));
  return Json::object();
}

Result<Json> run_add_offsets(TransactionCoordinator& coordinator, const Json& fields) {
  ONCELOG_TRY_ASSIGN(
      const TopicPartition log,
      coordinator.add_offsets(producer_of(fields), std::string(fields["group"].as_string())));
  return Json::object({{"log", to_string(log)}});
}

Result<Json> run_end_txn(TransactionCoordinator& coordinator, const Json& fields) {
  EndTransaction how;
  how.commit = fields["commit"].as_bool();
  how.until_complete = true;
  ONCELOG_TRY_ASSIGN(const TransactionEnd end, coordinator.end(producer_of(fields), how));
  Json result = identity_json(end.next);
  result.set("complete", end.complete);
  return result;
}

Result<Json> run_timeouts(TransactionCoordinator& coordinator, const Json&) {
  ONCELOG_TRY_ASSIGN(const std::size_t aborted, coordinator.abort_timed_out());
  return Json::object({{"transactions", aborted}});
}

Result<Json> run_expire_ids(TransactionCoordinator& coordinator, const Json&) {
  ONCELOG_TRY_ASSIGN(const std::size_t expired, coordinator.expire_idle());
  return Json::object({{"ids", expired}});
}

Result<Json> run_describe_txn(TransactionCoordinator& coordinator, const Json& fields) {
  ONCELOG_TRY_ASSIGN(const TransactionInfo info,
                     coordinator.describe(std::string(fields["transactionalId"].as_string())));
  return info_json(info);
}

Result<Json> run_list_txns(TransactionCoordinator& coordinator, const Json&) {
  ONCELOG_TRY_ASSIGN(const std::vector<TransactionInfo> all, coordinator.list());
  Json::Array transactions;
  for (const TransactionInfo& info : all)
    transactions.push_back(info_json(info));
  return Json::object({{"transactions", std::move(transactions)}});
}

struct CoordinatorOperation {
  std::string_view name;
  Result<Json> (*run)(TransactionCoordinator&, const Json&);
};

constexpr std::array kCoordinatorOperations{
    CoordinatorOperation{"init_producer", run_init_producer},
    CoordinatorOperation{"add_partitions", run_add_partitions},
    CoordinatorOperation{"add_offsets", run_add_offsets},
    CoordinatorOperation{"end_txn", run_end_txn},
    CoordinatorOperation{"timeouts", run_timeouts},
    CoordinatorOperation{"expire_ids", run_expire_ids},
    CoordinatorOperation{"describe_txn", run_describe_txn},
    CoordinatorOperation{"list_txns", run_list_txns}};

/// What a broker answers a producer whose transaction its coordinator does not confirm.
Error refused_write(Error error) {
  if (error.code == ErrorCode::kProducerFenced) error.code = ErrorCode::kInvalidProducerEpoch;
  if (error.code == ErrorCode::kTransactionAbortable) error.code = ErrorCode::kInvalidTxnState;
  return error;
}

}  // namespace

Result<Json> run_on_coordinator(TransactionCoordinator& coordinator, std::string_view op,
                                const Json& fields) {
  for (const CoordinatorOperation& operation : kCoordinatorOperations) {
    if (operation.name == op) return operation.run(coordinator, fields);
  }
  return make_error(ErrorCode::kInvalidArgument, "unknown operation");
}

Result<VerificationToken> verify_as_broker(TransactionCoordinator& coordinator, Log& log,
                                           const Json& fields) {
  const TransactionalProducer named = producer_of(fields);
  const auto sequence = static_cast<Sequence>(fields["baseSequence"].as_integer(-1));
  ONCELOG_TRY_ASSIGN(const std::vector<TransactionInfo> all, coordinator.list());
  for (const TransactionInfo& info : all) {
    if (info.identity.id != named.identity.id) continue;
    const TransactionalProducer producer{info.transactional_id, named.identity, 1};
    Result<VerificationToken> guard = coordinator.begin_write(producer, log.name(), sequence);
    if (!guard.ok()) return refused_write(std::move(guard).error());
    return guard;
  }
  return make_error(ErrorCode::kInvalidProducerIdMapping, "no transactional id has this producer");
}

}  // namespace oncelog::tools::script
