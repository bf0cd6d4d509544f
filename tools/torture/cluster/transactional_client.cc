// The requests of a transaction in versions 1 and 2, one after another.
#include "tools/torture/cluster/transactional_client.h"

#include <algorithm>
#include <array>

#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int32_t kTransactionTimeoutMs = 1500;

template <class Response>
KafkaError top_level_error(const Response& response) {
  return response.error;
}

KafkaError first_addition_error(const AddPartitionsToTxnResponse& response) {
  for (const auto& topic : response.topics) {
    for (const AddPartitionsToTxnResponse::Partition& partition : topic.partitions) {
      if (partition.error != KafkaError::kOperationNotAttempted) return partition.error;
    }
  }
  return KafkaError::kUnknownServerError;
}

}  // namespace

TransactionalClient::TransactionalClient(RunContext& run, Ledger& ledger, CommitSteps& steps,
                                         Options options)
    : run_(run),
      ledger_(ledger),
      steps_(steps),
      options_(std::move(options)),
      client_(run, text("producer {} (version {})", options_.id, options_.version)) {
  init();
}

/// A timeout, a delayed request or a former coordinator can end a transaction with one of these
/// errors. The client then starts again with a new epoch.
bool TransactionalClient::succeeded(std::int16_t api, KafkaError error) {
  using enum KafkaError;
  if (error == kNone) return true;
  constexpr std::array kEnding{kProducerFenced,           kInvalidProducerEpoch,
                               kInvalidTxnState,          kTransactionAbortable,
                               kInvalidProducerIdMapping, kOutOfOrderSequenceNumber};
  client_.check_error(api, error, std::ranges::count(kEnding, error) > 0);
  run_.trace().line("{}: error {} for API key {}", client_.name(), static_cast<int>(error), api);
  run_.note("transactions_failed");
  client_.back_off(coordinator(), error, [this] { init(); });
  return false;
}

void TransactionalClient::init() {
  client_.call<InitProducerIdResponse>(
      {coordinator(), api::kInitProducerId, 5},
      InitProducerIdRequest{options_.id, kTransactionTimeoutMs, {}},
      top_level_error<InitProducerIdResponse>,
      [this](KafkaError error, const InitProducerIdResponse& response) {
        if (!succeeded(api::kInitProducerId, error)) return;
        identity_ = response.producer;
        sequences_.clear();
        failures_at_init_ = client_.wire().failures();
        run_.trace().line("{}: is producer {} epoch {}", client_.name(), identity_.id,
                          identity_.epoch);
        read_offset();
      });
}

void TransactionalClient::read_offset() {
  client_.fetch_offset(options_.id, [this](Offset offset) {
    const Offset latest = std::ssize(transactions_) - 1;
    const bool is_open = latest >= 0 && !transactions_.back().has_offset;
    run_.check(Invariant::kOffsetRegressed,
               offset == group_offset_ || (is_open && offset == latest), [&] {
                 return text("group {} has offset {} after {}; the latest transaction is {}",
                             options_.id, offset, group_offset_, latest);
               });
    group_offset_ = offset;
    if (is_open) transactions_.back().has_offset = offset == latest;
    // Some clients disappear with an open transaction, which only its timeout can end.
    has_stopped_ = has_committed_after_faults_ && run_.random().percent(85);
    if (!has_stopped_)
      run_.after(0, run_.is_calm() ? 0 : options_.pause_ms_max, [this] { begin(); });
  });
}

void TransactionalClient::begin() {
  Transaction& transaction = transactions_.emplace_back();
  transaction.is_after_faults = run_.is_calm();
  if (!run_.is_calm() && run_.random().percent(20))
    transaction.ending = run_.random().percent(75) ? Ending::kAbort : Ending::kAbandon;
  if (has_committed_after_faults_) transaction.ending = Ending::kAbandon;
  for (std::int64_t left = run_.between(1, 3); left > 0; --left)
    transaction.partitions.push_back(run_.any_of(options_.partitions));
  std::vector<TopicPartition> involved;
  if (transaction.ending == Ending::kCommit) {
    involved = {client_.coordinator_partition(coordinator()),
                client_.coordinator_partition(group_route(options_.id))};
    involved.insert(involved.end(), transaction.partitions.begin(), transaction.partitions.end());
  }
  steps_.begin(identity_.id, std::move(involved));
  run_.trace().line("{}: begins transaction {} with epoch {}", client_.name(),
                    transactions_.size() - 1, identity_.epoch);
  steps_.reached(CommitStep::kAddPartitions, identity_.id);
  if (uses_version_2()) return produce();
  add_partitions();
}

void TransactionalClient::add_partitions() {
  std::vector<std::int32_t> indexes;
  for (const TopicPartition& name : transactions_.back().partitions) {
    if (std::ranges::count(indexes, name.partition) == 0) indexes.push_back(name.partition);
  }
  client_.call<AddPartitionsToTxnResponse>(
      {coordinator(), api::kAddPartitionsToTxn, 3},
      AddPartitionsToTxnRequest{options_.id, identity_, {{kOrdersTopic, indexes}}},
      first_addition_error, [this](KafkaError error, const AddPartitionsToTxnResponse&) {
        if (succeeded(api::kAddPartitionsToTxn, error)) produce();
      });
}

void TransactionalClient::produce() {
  Transaction& transaction = transactions_.back();
  if (transaction.batches.size() == transaction.partitions.size())
    return uses_version_2() ? commit_offset() : add_offsets();
  const TopicPartition name = transaction.partitions[transaction.batches.size()];
  auto [id, bytes] = ledger_.new_batch(
      name.topic,
      {.producer = identity_, .base_sequence = sequences_[name], .transactional = true});
  sequences_[name] += RecordBatchView::parse(bytes)->header().record_count;
  transaction.batches.push_back(id);
  ProduceRequest request = produce_request(name, std::move(bytes));
  request.transactional_id = options_.id;
  if (transaction.batches.size() == transaction.partitions.size())
    steps_.reached(CommitStep::kProduce, identity_.id);
  const std::int16_t version = uses_version_2() ? 12 : 11;
  client_.call<ProduceResponse>({leader_route(name), api::kProduce, version}, request,
                                sole_error<ProduceResponse>,
                                [this, name](KafkaError error, const ProduceResponse& response) {
                                  if (!succeeded(api::kProduce, error)) return;
                                  ledger_.acknowledge(name, transactions_.back().batches.back(),
                                                      response.topics[0].partitions[0].base_offset);
                                  produce();
                                });
}

void TransactionalClient::add_offsets() {
  client_.call<AddOffsetsToTxnResponse>({coordinator(), api::kAddOffsetsToTxn, 4},
                                        AddOffsetsToTxnRequest{options_.id, identity_, options_.id},
                                        top_level_error<AddOffsetsToTxnResponse>,
                                        [this](KafkaError error, const AddOffsetsToTxnResponse&) {
                                          if (succeeded(api::kAddOffsetsToTxn, error))
                                            commit_offset();
                                        });
}

void TransactionalClient::commit_offset() {
  TxnOffsetCommitRequest request;
  request.transactional_id = request.group = options_.id;
  request.producer_id = identity_.id;
  request.producer_epoch = identity_.epoch;
  request.topics = {{kEventsTopic, {{0, std::ssize(transactions_) - 1, kNoLeaderEpoch, ""}}}};
  steps_.reached(CommitStep::kCommitOffsets, identity_.id);
  const std::int16_t version = uses_version_2() ? 5 : 4;
  client_.call<TxnOffsetCommitResponse>({group_route(options_.id), api::kTxnOffsetCommit, version},
                                        request, sole_error<TxnOffsetCommitResponse>,
                                        [this](KafkaError error, const TxnOffsetCommitResponse&) {
                                          if (succeeded(api::kTxnOffsetCommit, error)) end();
                                        });
}

void TransactionalClient::end() {
  Transaction& transaction = transactions_.back();
  if (transaction.ending == Ending::kAbandon) {
    run_.trace().line("{}: abandons its transaction", client_.name());
    run_.note("transactions_abandoned");
    has_stopped_ = has_committed_after_faults_;
    if (!has_stopped_) run_.after(0, 300, [this] { init(); });
    return;
  }
  const bool commit = transaction.ending == Ending::kCommit;
  if (commit) transaction.is_committed.reset();
  run_.trace().line("{}: requests {}", client_.name(), commit ? "a commit" : "an abort");
  steps_.reached(CommitStep::kEndTxn, identity_.id);
  const auto ended = [this, commit](KafkaError error, const EndTxnResponse& response) {
    if (!succeeded(api::kEndTxn, error)) return;
    run_.trace().line("{}: {}", client_.name(), commit ? "committed" : "aborted");
    run_.note(commit ? "transactions_committed" : "transactions_aborted");
    transactions_.back().is_committed = commit;
    has_committed_after_faults_ = commit && transactions_.back().is_after_faults;
    if (uses_version_2()) {
      identity_ = response.producer;
      sequences_.clear();
    } else if (client_.wire().failures() != failures_at_init_) {
      return init();  // in version 1, a delayed request could affect the next transaction
    }
    read_offset();
  };
  const std::int16_t version = uses_version_2() ? 5 : 4;
  client_.call<EndTxnResponse>({coordinator(), api::kEndTxn, version},
                               EndTxnRequest{options_.id, identity_, commit},
                               top_level_error<EndTxnResponse>, ended);
}

std::string TransactionalClient::unfinished() {
  return has_stopped_ ? "" : text("{} cannot commit; {}", client_.name(), client_.last_error());
}

void TransactionalClient::verify() {
  for (std::size_t number = 0; number < transactions_.size(); ++number)
    verify_transaction(number);
}

void TransactionalClient::verify_transaction(std::size_t number) {
  const Transaction& transaction = transactions_[number];
  std::string committed;  // the evidence for each outcome
  std::string aborted;
  const auto add = [&](std::optional<bool> outcome, const std::string& source) {
    if (!outcome) return;
    std::string& sources = *outcome ? committed : aborted;
    sources += (sources.empty() ? "" : ", ") + source;
  };
  add(transaction.is_committed, "the client");
  add(transaction.has_offset, "the group offset");
  for (std::size_t i = 0; i < transaction.batches.size(); ++i) {
    const TopicPartition& name = transaction.partitions[i];
    const std::optional<BatchVerdict> verdict = ledger_.verdict_of(name, transaction.batches[i]);
    if (verdict != BatchVerdict::kOpen) add(verdict == BatchVerdict::kCommitted, to_string(name));
  }
  run_.check(Invariant::kTransactionSplit, committed.empty() || aborted.empty(), [&] {
    return text("transaction {} of {} is committed according to {}, but not according to {}",
                number, client_.name(), committed, aborted);
  });
}

}  // namespace oncelog::tools::broker::simulation
