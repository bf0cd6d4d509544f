// Filling batches, sending them until they are stored, and transactions around them.
#include "txn/client/producer_core.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/format/sequence.h"
#include "txn/log/append_together.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::int64_t kLingerMsMax = INT64_MAX / kNsPerMs;  // longer than any program runs
/// More than a record takes besides its key, its value and its headers' bytes.
constexpr std::size_t kRecordOverheadBytes = 32;
constexpr std::size_t kHeaderOverheadBytes = 10;

/// Failures that pass by themselves.
constexpr std::array kPassing{ErrorCode::kBusy, ErrorCode::kDiskFull,
                              ErrorCode::kConcurrentTransactions, ErrorCode::kCoordinatorLoading,
                              ErrorCode::kCoordinatorNotAvailable};
/// Those that last until somebody opens the store or the log again.
constexpr std::array kLasting{ErrorCode::kNotOpen, ErrorCode::kIo, ErrorCode::kNotCoordinator};

template <std::size_t N>
bool is_one_of(const std::array<ErrorCode, N>& codes, const Error& error) {
  return std::find(codes.begin(), codes.end(), error.code) != codes.end();
}

std::size_t bytes_of(const RecordInput& record) {
  const auto size = [](const auto& text) { return text ? text->size() : 0; };
  std::size_t bytes = kRecordOverheadBytes + size(record.key) + size(record.value);
  for (const RecordHeaderInput& header : record.headers)
    bytes += kHeaderOverheadBytes + header.key.size() + size(header.value);
  return bytes;
}

Error no_offset_store() {
  return make_error(ErrorCode::kInvalidArgument, "send_offsets requires Backend::offsets");
}

Error no_transaction() {
  return make_error(ErrorCode::kInvalidTxnState, "no transaction is open");
}

}  // namespace

ProducerCore::ProducerCore(Backend backend, ProducerOptions options)
    : backend_(std::move(backend)), options_(std::move(options)) {}

Status ProducerCore::init() {
  ONCELOG_TRY_ASSIGN(identity_, new_identity());
  return {};
}

Result<ProducerIdentity> ProducerCore::new_identity() {
  InitProducer request;
  request.timeout_ms = options_.transaction_timeout_ms;
  if (is_transactional()) request.transactional_id = options_.transactional_id;
  ProducerIdentity identity;
  ONCELOG_TRY(persist([&]() -> Status {
    ONCELOG_TRY_ASSIGN(identity, backend_.coordinator->init_producer(request));
    return {};
  }));
  return identity;
}

bool ProducerCore::may_retry(const Error& error) const {
  return is_one_of(kPassing, error) || (options_.reopen && is_one_of(kLasting, error));
}

void ProducerCore::pause() const {
  store().clock().sleep_ns(std::min(options_.retry_ms, kLingerMsMax) * kNsPerMs);
}

Status ProducerCore::persist(const std::function<Status()>& attempt) {
  // Pauses are counted, not measured: a clock may jump.
  for (std::int64_t paused_ms = 0;; paused_ms += options_.retry_ms) {
    Status status = attempt();
    if (status.ok() || !may_retry(status.error())) return status;
    if (paused_ms >= options_.delivery_timeout_ms) return status;
    pause();
    if (!options_.reopen) continue;
    Result<Backend> open_now = options_.reopen(status.error());
    if (!open_now.ok()) continue;
    if (open_now->store == nullptr || open_now->coordinator == nullptr) {
      return make_error(ErrorCode::kInvalidArgument, "reopen returned a null store or coordinator");
    }
    backend_ = std::move(open_now).value();
    // The logs may have lost what they were told of a transaction without data.
    for (auto& [name, partition] : partitions_)
      partition.in_transaction = false;
  }
}

Result<ProducerCore::Partition*> ProducerCore::partition_of(const TopicPartition& name) {
  const auto [found, is_new] = partitions_.try_emplace(name);
  Partition& partition = found->second;
  if (is_new) {
    partition.name = name;
    partition.identity = identity_;
  }
  if (partition.identity.id == kNoProducerId) {
    ONCELOG_TRY_ASSIGN(partition.identity, new_identity());
    partition.next_sequence = 0;
  }
  return &partition;
}

Status ProducerCore::check_transaction() const {
  ONCELOG_TRY(failure_);
  if (is_transactional() == in_transaction_) return {};
  return no_transaction();
}

Status ProducerCore::send(const TopicPartition& name, const RecordInput& record, Callback done) {
  const Result<Partition*> partition = room_for(name, record);
  if (!partition.ok()) {
    if (done) done(partition.error());
    return partition.error();
  }
  fill(**partition, record, std::move(done));
  return send_due(false);
}

/// The partition, whose batch was sent when the record does not fit into it.
Result<ProducerCore::Partition*> ProducerCore::room_for(const TopicPartition& name,
                                                        const RecordInput& record) {
  ONCELOG_TRY(check_transaction());
  ONCELOG_TRY_ASSIGN(Partition* const partition, partition_of(name));
  if (!partition->filling ||
      partition->filling->size_bytes() + bytes_of(record) <= options_.batch_bytes) {
    return partition;
  }
  deliver({partition});
  ONCELOG_TRY(failure_);
  return partition_of(name);  // it may need another identity now
}

void ProducerCore::fill(Partition& partition, const RecordInput& record, Callback done) {
  if (!partition.filling) {
    partition.filling.emplace(RecordBatchOptions{.producer = partition.identity,
                                                 .base_sequence = partition.next_sequence,
                                                 .transactional = is_transactional(),
                                                 .codec = options_.codec});
    partition.filling_since_ns = now_ns();
  }
  RecordInput stamped = record;
  if (stamped.timestamp_ms == kNoTimestamp) stamped.timestamp_ms = store().clock().wall_ms();
  partition.filling->add(stamped);
  partition.callbacks.push_back(std::move(done));
}

Status ProducerCore::flush() {
  ONCELOG_TRY(failure_);
  return send_due(true);
}

/// Sends what is full or has waited long enough, or all; returns why records were given up.
Status ProducerCore::send_due(bool all) {
  std::vector<Partition*> due;
  const std::int64_t linger_ms = std::clamp<std::int64_t>(options_.linger_ms, 0, kLingerMsMax);
  const std::int64_t lingered_ns = now_ns() - linger_ms * kNsPerMs;
  for (auto& [name, partition] : partitions_) {
    if (!partition.filling) continue;
    const bool full = partition.filling->size_bytes() >= options_.batch_bytes;
    if (all || full || partition.filling_since_ns <= lingered_ns) due.push_back(&partition);
  }
  if (!due.empty()) deliver(due);
  return std::exchange(lost_, {});
}

/// Returns when each batch is stored or given up.
void ProducerCore::deliver(const std::vector<Partition*>& due) {
  std::vector<Sending> left;
  left.reserve(due.size());
  for (Partition* const partition : due) {
    left.push_back({partition, std::move(*partition->filling).finish()});
    partition->filling.reset();
  }
  const Status status = persist([&] { return try_to_send(left); });
  for (const Sending& sending : left)
    give_up(*sending.partition, status.error());
}

/// Sends what is left, and leaves in `left` what may be tried again. The error: why it may.
Status ProducerCore::try_to_send(std::vector<Sending>& left) {
  if (is_transactional()) ONCELOG_TRY(join_transaction(left));
  std::vector<LogAppend> appends;
  appends.reserve(left.size());
  for (const Sending& sending : left) {
    // A copy: the log patches what it gets, and may still write it when it answers that it failed.
    appends.push_back({store().find(sending.partition->name).open,
                       Buffer::copy_of(sending.batch.bytes()),
                       {.guard = sending.guard}});
  }
  const std::vector<Result<AppendResult>> answers =
      append_together(store().shard(), std::move(appends));
  Status again;
  std::vector<Sending> tried = std::exchange(left, {});
  for (std::size_t i = 0; i < tried.size(); ++i) {
    if (answers[i].ok()) {
      on_stored(*tried[i].partition, *answers[i]);
    } else if (may_retry(answers[i].error())) {
      again = answers[i].status();
      left.push_back(std::move(tried[i]));
    } else {
      give_up(*tried[i].partition, answers[i].error());
    }
  }
  return again;
}

/// Has the partitions in the transaction before anything is written to them.
Status ProducerCore::join_transaction(std::vector<Sending>& sendings) {
  std::vector<TopicPartition> joining;
  for (Sending& sending : sendings) {
    const Partition& partition = *sending.partition;
    if (partition.in_transaction) continue;
    joining.push_back(partition.name);
    const std::shared_ptr<LogCore> log = store().find(partition.name).open;
    if (log == nullptr) continue;  // the append says so
    ONCELOG_TRY_ASSIGN(sending.guard, ask<VerificationToken>(store().shard(), [&] {
                         return log->start_verification(identity_.id, identity_.epoch,
                                                        partition.next_sequence, 2);
                       }));
  }
  if (joining.empty()) return {};
  coordinator_knows_ = true;  // perhaps, whatever the answer is
  return backend_.coordinator->add_partitions(who(), joining);
}

void ProducerCore::on_stored(Partition& partition, const AppendResult& result) {
  partition.in_transaction = is_transactional();
  const std::vector<Callback> callbacks = std::exchange(partition.callbacks, {});
  partition.next_sequence =
      increment_sequence(partition.next_sequence, static_cast<std::int32_t>(callbacks.size()));
  for (std::size_t i = 0; i < callbacks.size(); ++i) {
    if (callbacks[i]) callbacks[i](result.first_offset + static_cast<Offset>(i));
  }
}

void ProducerCore::give_up(Partition& partition, const Error& why) {
  if (lost_.ok()) lost_ = why;
  if (!is_transactional()) {
    partition.identity = {};
  } else if (failure_.ok()) {
    failure_ = why;
  }
  for (const Callback& callback : std::exchange(partition.callbacks, {})) {
    if (callback) callback(why);
  }
}

Status ProducerCore::begin() {
  if (!is_transactional() || in_transaction_) {
    return make_error(ErrorCode::kInvalidTxnState, is_transactional()
                                                       ? "a transaction is already open"
                                                       : "the producer has no transactional id");
  }
  in_transaction_ = true;
  return {};
}

Status ProducerCore::send_offsets(const std::string& group,
                                  const std::vector<GroupOffset>& offsets) {
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(failure_);
  if (backend_.offsets == nullptr) return no_offset_store();
  // Committing the same offsets again is harmless.
  Status sent = persist([&]() -> Status {
    if (backend_.offsets == nullptr) return no_offset_store();  // `reopen` replaced the backend
    ONCELOG_TRY_ASSIGN(const VerificationToken guard,
                       backend_.offsets->start_verification(group, identity_));
    coordinator_knows_ = true;
    ONCELOG_TRY(backend_.coordinator->add_offsets(who(), group));
    return backend_.offsets->commit(group, offsets, {.producer = identity_, .guard = guard});
  });
  if (!sent.ok()) failure_ = sent;
  return sent;
}

Status ProducerCore::commit() {
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(flush());
  return end(true);
}

Status ProducerCore::abort() {
  if (!in_transaction_) return no_transaction();
  const Error aborted = make_error(ErrorCode::kInvalidTxnState, "the transaction is aborted");
  for (auto& [name, partition] : partitions_) {
    partition.filling.reset();
    give_up(partition, aborted);
  }
  return end(false);
}

Status ProducerCore::try_end(bool commit) {
  ONCELOG_TRY_ASSIGN(const TransactionEnd ended,
                     backend_.coordinator->end(who(), {.commit = commit, .until_complete = true}));
  if (!ended.complete) {
    return make_error(ErrorCode::kConcurrentTransactions,
                      "the transaction is decided, but a marker cannot be written yet; retry");
  }
  identity_ = ended.next;
  return {};
}

Status ProducerCore::end(bool commit) {
  if (coordinator_knows_) {
    ONCELOG_TRY(persist([&] { return try_end(commit); }));
  }
  partitions_.clear();
  in_transaction_ = false;
  coordinator_knows_ = false;
  failure_ = {};
  lost_ = {};
  return {};
}

}  // namespace oncelog
