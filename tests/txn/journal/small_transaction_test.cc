// A transaction of which nothing has been sent is committed in one message and one frame, without
// an Ongoing record. Whenever that is not possible, the record is written as usual.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/producer.h"

#include "tests/txn/journal/journal_machine.h"
#include "txn/coordinator/transaction_rules.h"
#include "txn/records/txn_log_records.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

constexpr int kJobOutputs = 2;  // t-0 and t-1; the next log is the input
constexpr int kJobInputs = 12;

/// The states that the transaction log has for the job's id, in order.
std::vector<TransactionState> stored_states(Store& store) {
  const TopicPartition name{"__transaction_state", 0};
  Result<std::shared_ptr<Log>> log = store.find_log(name);
  if (!log.ok()) log = store.open_log(name, LogOptions{.retention_ms = -1});
  const std::string key = encode_txn_log_key("job");
  std::vector<TransactionState> states;
  FetchBuffer buffer;
  for (FetchRequest request; request.offset < log.value()->offsets().high_watermark;) {
    const FetchPage page = log.value()->fetch(request, buffer).value();
    std::vector<Records> storage;
    const auto records = visible_records(page, request.offset, request.isolation, storage);
    for (const VisibleRecord& visible : records.value()) {
      if (visible.record.key_string() == key)
        states.push_back(decode_txn_log_value(*visible.record.value)->state);
    }
    request.offset = page.next_offset;
  }
  return states;
}

/// Ends any open transaction, and returns how many steps are committed. The outputs and the group's
/// position must agree on that.
std::int64_t count_job_steps(JournalMachine& machine) {
  const Backend backend = machine.open_backend();
  EXPECT_OK(Producer::open(backend, {.transactional_id = "job"}));
  const std::vector<GroupOffset> offsets = backend.offsets->stable_offsets("g").value();
  const std::int64_t steps = offsets.empty() ? 0 : offsets.front().offset;
  for (std::size_t i = 0; i < kJobOutputs; ++i) {
    EXPECT_EQ(numbers_in(machine.log(i), Isolation::kReadCommitted), numbers_below(steps)) << i;
    EXPECT_EQ(machine.log(i).offsets().last_stable, machine.log(i).offsets().log_end) << i;
  }
  return steps;
}

void expect_whole_steps(JournalMachine& crashed, std::int64_t acknowledged) {
  ASSERT_NO_FATAL_FAILURE(crashed.start(kJobOutputs + 1));
  EXPECT_GE(count_job_steps(crashed), acknowledged);
}

/// Kafka ends only the transactions that the transaction log shows as unfinished.
void expect_open_transactions_listed(JournalMachine& crashed, std::int64_t /*acknowledged*/) {
  ASSERT_NO_FATAL_FAILURE(crashed.start(kJobOutputs + 1));
  const TransactionState last = stored_states(crashed.store()).back();
  if (last == TransactionState::kOngoing || last == TransactionState::kPrepareCommit) return;
  for (std::size_t i = 0; i < kJobOutputs; ++i)
    EXPECT_EQ(crashed.log(i).offsets().last_stable, crashed.log(i).offsets().log_end) << i;
}

class SmallJob : public ::testing::Test {
 protected:
  void start(ProducerOptions options = {}) {
    machine_.log_options().zero_ahead_commits = kUnlimited;
    machine_.start(kJobOutputs + 1);
    append_records(machine_.log(kJobOutputs), kJobInputs);
    backend_ = machine_.open_backend();
    options.transactional_id = "job";
    options.linger_ms = kUnlimited;
    options.batch_bytes = 1 << 20;
    options.delivery_timeout_ms = 1'000;
    producer_ = Producer::open(backend_, options).value();
    consumer_ = open_consumer();
  }
  std::unique_ptr<Consumer> open_consumer() {
    return Consumer::open(backend_, {{"t", kJobOutputs}},
                          {.group = "g", .fail_on_data_loss = false, .records_max = 1})
        .value();
  }
  /// Copies the number of the next input to each output.
  static void send_step(Producer& producer, Consumer& consumer, std::size_t padding = 0) {
    const Offset input = consumer.poll(0).value().front().record.offset;
    ASSERT_OK(producer.begin_with(consumer));
    const std::string value = std::to_string(input) + std::string(padding, ' ');
    for (int i = 0; i < kJobOutputs; ++i)
      ASSERT_OK(producer.send({"t", i}, {.value = value}));
  }
  Status step(std::size_t padding = 0) {
    send_step(*producer_, *consumer_, padding);
    ONCELOG_TRY(producer_->commit());
    ++steps_;
    return {};
  }
  std::vector<JournalMachine::Moment> record(const std::function<void()>& action) {
    return machine_.record(action, [this] { return steps_; });
  }
  std::uint64_t single_frame_commits() { return machine_.store().metrics().single_frame_commits; }
  std::int64_t ongoing_records() {
    return std::ranges::count(stored_states(machine_.store()), TransactionState::kOngoing);
  }

  JournalMachine machine_;
  Backend backend_;
  std::unique_ptr<Producer> producer_;
  std::unique_ptr<Consumer> consumer_;
  std::int64_t steps_ = 0;  // acknowledged
};

TEST_F(SmallJob, TakesOneFrameAndNoOngoingRecordForEachStep) {
  start();
  ASSERT_OK(step());
  machine_.forget_operations();

  for (int i = 0; i < 5; ++i)
    ASSERT_OK(step());

  EXPECT_EQ(machine_.count(SimOperationKind::kSync), 5);
  EXPECT_EQ(machine_.count(SimOperationKind::kWrite), 5);
  EXPECT_EQ(single_frame_commits(), 6U);
  EXPECT_EQ(ongoing_records(), 0);
  EXPECT_EQ(backend_.offsets->stable_offsets("g").value().at(0).offset, 6);
  EXPECT_EQ(backend_.coordinator->describe("job")->state, TransactionState::kCompleteCommit);
}

TEST_F(SmallJob, IsWholeOrAbsentInEveryCrashState) {
  start();

  const auto moments = record([&] {
    for (int i = 0; i < 3; ++i)
      ASSERT_OK(step(3000));  // the frame has several blocks
  });

  EXPECT_EQ(single_frame_commits(), 3U);
  machine_.for_each_crash(moments, expect_whole_steps);
  machine_.for_each_crash(moments, expect_open_transactions_listed);
}

// A second roll has to wait for the first, so its batch cannot join the decision's frame.
TEST_F(SmallJob, WritesTheOngoingRecordIfABatchWaitsForARoll) {
  machine_.log_options().segment_bytes = 1024;
  start();

  const auto moments = record([&] {
    for (int i = 0; i < 5; ++i)
      ASSERT_OK(step(i == 3 ? 940 : 500));  // not even the marker fits after the larger one
  });

  EXPECT_GT(single_frame_commits(), 0U);
  EXPECT_GT(ongoing_records(), 0);
  EXPECT_EQ(ongoing_records(), steps_ - static_cast<std::int64_t>(single_frame_commits()));
  machine_.for_each_crash(moments, expect_whole_steps);
  machine_.for_each_crash(moments, expect_open_transactions_listed);
}

TEST_F(SmallJob, WritesTheOngoingRecordIfTheBatchesExceedAFrame) {
  start();

  const auto moments = record([&] { ASSERT_OK(step(40'000)); });  // a frame has up to 60 KiB

  EXPECT_EQ(single_frame_commits(), 0U);
  EXPECT_EQ(ongoing_records(), 1);
  machine_.for_each_crash(moments, expect_whole_steps);
  machine_.for_each_crash(moments, expect_open_transactions_listed);
}

TEST_F(SmallJob, CanBeAbortedAfterALogHasRefusedItsBatch) {
  start();
  ASSERT_OK(machine_.log(1).resign_leadership());

  const auto moments = record([&] { EXPECT_ERROR(ErrorCode::kNotLeader, step()); });

  EXPECT_EQ(machine_.log(0).offsets().log_end, 1) << "the accepted batch is stored once";
  EXPECT_EQ(ongoing_records(), 1);
  machine_.for_each_crash(moments, expect_open_transactions_listed);
  ASSERT_OK(machine_.log(1).assign_leader_epoch(1));
  ASSERT_OK(producer_->abort());
  ASSERT_OK(step());
  EXPECT_EQ(numbers_in(machine_.log(0), Isolation::kReadCommitted), numbers_below(1));
  EXPECT_EQ(numbers_in(machine_.log(1), Isolation::kReadCommitted), numbers_below(1));
}

TEST_F(SmallJob, TakesTheUsualStepsForARecordWithACallback) {
  start();
  Offset delivered = kNoOffset;
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send({"t", 0}, {.value = "0"},
                            [&](const Result<Offset>& offset) { delivered = offset.value(); }));

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(delivered, 0);
  EXPECT_EQ(single_frame_commits(), 0U);
}

TEST_F(SmallJob, StoresNothingOfAFencedProducer) {
  start();
  ASSERT_OK(step());
  const Offset end = machine_.log(0).offsets().log_end;
  ASSERT_OK(Producer::open(backend_, {.transactional_id = "job"}));

  EXPECT_ERROR(ErrorCode::kProducerFenced, step());

  EXPECT_EQ(machine_.log(0).offsets().log_end, end);
}

TEST_F(SmallJob, ConflictsWithASecondWorkerOfItsGroup) {
  start();
  const auto other =
      Producer::open(backend_, {.transactional_id = "other", .linger_ms = kUnlimited}).value();
  const auto others_input = open_consumer();
  send_step(*other, *others_input);
  ASSERT_OK(step());

  EXPECT_ERROR(ErrorCode::kTransactionAbortable, other->commit());

  ASSERT_OK(other->abort());
  EXPECT_EQ(numbers_in(machine_.log(0), Isolation::kReadCommitted), numbers_below(1));
}

TEST_F(SmallJob, GetsANewProducerIdAfterTheLastEpoch) {
  machine_.options().journal_bytes_max = 8 << 20;
  start();
  const ProducerId first = producer_->identity().id;
  std::uint64_t commits = 0;

  for (; producer_->identity().id == first; ++commits) {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send({"t", 0}, {.value = "0"}));
    ASSERT_OK(producer_->commit());
    machine_.forget_operations();
  }

  EXPECT_EQ(commits, kProducerEpochMax + 1U);
  EXPECT_LT(single_frame_commits(), commits);
  EXPECT_EQ(numbers_in(machine_.log(0), Isolation::kReadCommitted).size(), commits);
}

TEST_F(SmallJob, KeepsNoLogOfAStoreThatItsRetryReplaces) {
  std::weak_ptr<LogCore> first_log;
  int reopens = 0;
  start({.reopen = [&](const Error&) -> Result<Backend> {
    if (++reopens == 1) {
      static_cast<void>(std::exchange(backend_, {}).close());
      machine_.start(1);  // t-1 is not open, so another retry follows
      return backend_ = machine_.open_backend();
    }
    EXPECT_TRUE(first_log.expired());
    ONCELOG_TRY(machine_.store().open_log({"t", 1}, machine_.log_options()));
    return backend_;
  }});
  consumer_.reset();
  first_log = StoreCore::of(machine_.store())->find({"t", 0}).open;
  ASSERT_OK(producer_->begin());
  for (int i = 0; i < kJobOutputs; ++i)
    ASSERT_OK(producer_->send({"t", i}, {.value = "0"}));
  ASSERT_OK(machine_.log(1).close());

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(reopens, 2);
  EXPECT_EQ(numbers_in(machine_.log(0), Isolation::kReadCommitted), numbers_below(1));
}

/// The frame fails, and then the given write or sync of a segment, with the given error.
class SmallJobFault : public SmallJob,
                      public ::testing::WithParamInterface<std::tuple<FaultPoint, int, int>> {};

TEST_P(SmallJobFault, IsCommittedOnceByAProducerThatReopensTheLogs) {
  const auto [point, nth, sys_errno] = GetParam();
  start({.reopen = [this](const Error&) -> Result<Backend> {
    static_cast<void>(backend_.coordinator->close());  // its log may have failed
    machine_.reopen_logs();
    return backend_ = machine_.open_backend();
  }});
  ASSERT_OK(step());
  ASSERT_OK(machine_.faults().add({.on = point, .file = "oncelog.journal"}));
  ASSERT_OK(
      machine_.faults().add({.on = point, .file = "*.log", .nth = nth, .sys_errno = sys_errno}));

  const auto moments = record([&] { ASSERT_OK(step()); });

  EXPECT_EQ(machine_.faults().hits(), 2);
  EXPECT_EQ(numbers_in(machine_.log(1), Isolation::kReadCommitted), numbers_below(2));
  machine_.for_each_crash(moments, expect_whole_steps);
}

INSTANTIATE_TEST_SUITE_P(
    Faults, SmallJobFault,
    ::testing::Combine(::testing::Values(FaultPoint::kWrite, FaultPoint::kFsync),
                       ::testing::Range(1, 8), ::testing::Values(EIO, ENOSPC)));

}  // namespace
}  // namespace oncelog::testing
