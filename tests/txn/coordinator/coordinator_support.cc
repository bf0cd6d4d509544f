// The machine and the producers of coordinator tests.
#include "tests/txn/coordinator/coordinator_support.h"

#include <utility>

#include <gtest/gtest.h>

#include "txn/records/name_partition.h"

namespace oncelog::testing {
namespace {

std::string text_of(OptionalBytes bytes) {
  if (!bytes) return "null";
  return {reinterpret_cast<const char*>(bytes->data()), bytes->size()};
}

}  // namespace

TopicPartition partition(const std::string& topic) {
  return {topic, 0};
}

ErrorCode code_of(const Status& status) {
  EXPECT_FALSE(status.ok());
  return status.ok() ? ErrorCode::kUnsupported : status.error().code;
}

CoordinatorOptions Machine::options() {
  CoordinatorOptions options;
  options.partitions = 2;
  options.offsets_partitions = 2;
  return options;
}

Machine::Machine(std::shared_ptr<SimDisk> disk, bool with_coordinator) : store_(std::move(disk)) {
  open_logs();
  if (!with_coordinator) return;
  const Status opened = open_coordinator();
  EXPECT_TRUE(opened.ok()) << to_string(opened.error());
}

void Machine::open_logs() {
  for (const std::string& topic : kTopics)
    open_log(topic);
}

Status Machine::open_coordinator() {
  Result<std::shared_ptr<TransactionCoordinator>> opened = TransactionCoordinator::open(
      std::shared_ptr<Store>(&store_.store(), [](Store*) {}), options());
  if (opened.ok()) coordinator_ = *opened;
  return opened.status();
}

void Machine::open() {
  store_.open();
  open_logs();
  const Status opened = open_coordinator();
  ASSERT_TRUE(opened.ok()) << to_string(opened.error());
}

void Machine::close() {
  coordinator_.reset();
  logs_.clear();
  const Status closed = store_.store().close();
  EXPECT_TRUE(closed.ok()) << to_string(closed.error());
}

void Machine::kill_and_reopen() {
  coordinator_.reset();
  logs_.clear();
  store_.kill();
  open();
}

void Machine::open_log(const std::string& topic) {
  LogOptions options;
  options.zero_ahead_commits = kUnlimited;  // fewer operations to crash at
  logs_[topic] = store_.open_log(options, topic);
}

void Machine::close_log(const std::string& topic) {
  const Status closed = log(topic).close();
  EXPECT_TRUE(closed.ok()) << to_string(closed.error());
}

std::vector<std::string> Machine::values(const std::string& topic, Isolation isolation) {
  std::vector<std::string> values;
  FetchBuffer buffer;
  FetchRequest request;
  request.isolation = isolation;
  while (true) {
    const Result<FetchPage> page = log(topic).fetch(request, buffer);
    EXPECT_TRUE(page.ok()) << to_string(page.error());
    if (!page.ok()) return values;
    std::vector<Records> storage;
    const Result<std::vector<VisibleRecord>> records =
        visible_records(*page, request.offset, isolation, storage);
    EXPECT_TRUE(records.ok()) << to_string(records.error());
    if (!records.ok()) return values;
    for (const VisibleRecord& visible : *records)
      values.push_back(text_of(visible.record.value));
    if (page->next_offset == request.offset) return values;
    request.offset = page->next_offset;
  }
}

bool Machine::is_settled(const std::string& topic) {
  const LogOffsets offsets = log(topic).offsets();
  return offsets.last_stable == offsets.log_end;
}

void Machine::store_record(const std::string& transactional_id, const TxnLogValue& value) {
  const std::int32_t partition =
      partition_of_name(transactional_id, options().partitions).value_or(0);
  const Result<std::shared_ptr<Log>> log =
      store_.store().open_log({std::string(kTransactionLogTopic), partition}, {});
  ASSERT_TRUE(log.ok()) << to_string(log.error());
  RecordBatchBuilder batch;
  const std::string key = encode_txn_log_key(transactional_id);
  const std::string bytes = encode_txn_log_value(value);
  batch.add({.timestamp_ms = kNow, .key = key, .value = bytes});
  must_append(**log, std::move(batch).finish(), as_coordinator());
  ASSERT_TRUE((*log)->close().ok());
}

TxnProducer::TxnProducer(Machine& machine, std::string transactional_id, int transaction_version)
    : machine_(machine) {
  who_.transactional_id = std::move(transactional_id);
  who_.transaction_version = transaction_version;
}

void TxnProducer::init(std::int32_t timeout_ms) {
  InitProducer request;
  request.transactional_id = who_.transactional_id;
  request.timeout_ms = timeout_ms;
  const Result<ProducerIdentity> identity = machine_.coordinator().init_producer(request);
  ASSERT_TRUE(identity.ok()) << to_string(identity.error());
  who_.identity = *identity;
  next_sequences_.clear();
}

Status TxnProducer::send(const std::string& topic, const std::string& value) {
  if (who_.transaction_version == 1) {
    ONCELOG_TRY(machine_.coordinator().add_partitions(who_, {partition(topic)}));
  }
  ONCELOG_TRY_ASSIGN(
      const VerificationToken guard,
      machine_.log(topic).start_verification(who_.identity.id, who_.identity.epoch,
                                             next_sequences_[topic], who_.transaction_version));
  ONCELOG_TRY(machine_.coordinator().add_partitions(who_, {partition(topic)}));
  return append(topic, value, guard);
}

Status TxnProducer::append(const std::string& topic, const std::string& value,
                           VerificationToken guard) {
  RecordBatchBuilder batch(
      {.producer = who_.identity, .base_sequence = next_sequences_[topic], .transactional = true});
  batch.add({.timestamp_ms = kNow, .value = value});
  AppendOptions options;
  options.guard = guard;
  ONCELOG_TRY(machine_.log(topic).append(std::move(batch).finish(), options).status());
  ++next_sequences_[topic];
  return {};
}

Status TxnProducer::end(bool commit) {
  EndTransaction how;
  how.commit = commit;
  how.until_complete = true;
  ONCELOG_TRY_ASSIGN(const TransactionEnd end, machine_.coordinator().end(who_, how));
  EXPECT_TRUE(end.complete);
  if (!(who_.identity == end.next)) next_sequences_.clear();
  who_.identity = end.next;
  return {};
}

}  // namespace oncelog::testing
