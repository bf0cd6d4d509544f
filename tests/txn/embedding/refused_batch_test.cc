// After a retriable refusal, a producer that the log does not know cannot skip the refused batch.
#include <cerrno>
#include <optional>

#include <gtest/gtest.h>

#include "tests/txn/embedding/single_broker.h"
#include "tests/txn/log_support.h"
#include "txn/log/append/refused_sequences.h"

namespace oncelog::testing {
namespace {

constexpr int kStored = 0;
constexpr int kCorrupt = 2;
constexpr int kTimedOut = 7;
constexpr int kOutOfOrder = 45;
constexpr int kStorageError = 56;

class RefusedBatch : public SingleBroker {
 protected:
  static int code_of(const Result<AppendResult>& result) {
    return result.ok() ? kStored : kafka_error_of(result.error().code);
  }
  static Buffer corrupted(Buffer batch) {
    batch.mutable_bytes().back() ^= std::byte{1};
    return batch;
  }
  int wait_for_code(const std::function<void(AppendCallback)>& start) {
    std::optional<int> code;
    start([&code](const Result<AppendResult>& result) { code = code_of(result); });
    while (!code)
      machine_.store().poll(1'000'000);
    machine_.run_until_idle();
    return code.value_or(-1);
  }
  int append(Buffer batch, const AppendOptions& options = {}) {
    return wait_for_code(
        [&](AppendCallback done) { log_->append(std::move(batch), options, std::move(done)); });
  }
  int append(Sequence sequence, ProducerEpoch epoch = 0, ProducerId id = 7) {
    return append(make_batch({id, epoch, sequence}));
  }
  int produce(Buffer batch, const ProduceOptions& options) {
    return wait_for_code([&](AppendCallback done) {
      coordinator().produce(*log_, std::move(batch), options, std::move(done));
    });
  }
  static Buffer batch_of(const TransactionalProducer& producer, Sequence sequence) {
    return make_batch({producer.identity.id, producer.identity.epoch, sequence, 1, true});
  }
  void fill_queue() { log_->append(make_batch({.value = std::string(10'000, 'v')}), {}, nullptr); }
  void pass_ms(std::int64_t duration_ms) { machine_.io().clock().advance_ms(duration_ms); }
  /// Sequence 5 of producer 7 was refused.
  void expect_order_is_kept() {
    EXPECT_EQ(append(6), kOutOfOrder);
    EXPECT_EQ(append(5), kStored);
    EXPECT_EQ(append(6), kStored);
  }
};

TEST_F(RefusedBatch, ByTheQueueOfTheLog) {
  ASSERT_OK(log_->configure({{"queue.bytes.max", "4096"}}));
  fill_queue();
  ASSERT_EQ(append(5), kTimedOut);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByTheQueueOfTheLogBeforeItsValidation) {
  ASSERT_OK(log_->configure({{"queue.bytes.max", "4096"}}));
  const AppendOptions options{.validate_in_background = true};
  log_->append(make_batch({.codec = Codec::kLz4}), options, nullptr);
  fill_queue();
  ASSERT_EQ(append(make_batch({.producer_id = 7, .epoch = 0, .sequence = 5, .codec = Codec::kLz4}),
                   options),
            kTimedOut);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByTheQueueOfTheStore) {
  machine_.options().queue_memory_bytes = 4096;
  ASSERT_OK(restart());
  fill_queue();
  ASSERT_EQ(append(5), kTimedOut);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByTheQueueOfTheStoreBeforeItsVerification) {
  machine_.options().queue_memory_bytes = 4096;
  ASSERT_OK(restart());
  const TransactionalProducer producer = init();
  ASSERT_OK(coordinator().add_partitions(producer, {log_->name()}));
  fill_queue();
  ASSERT_EQ(produce(batch_of(producer, 0), {7, "shop"}), kTimedOut);

  EXPECT_EQ(produce(batch_of(producer, 1), {7, "shop"}), kOutOfOrder);
  EXPECT_EQ(produce(batch_of(producer, 0), {7, "shop"}), kStored);
  EXPECT_EQ(produce(batch_of(producer, 1), {7, "shop"}), kStored);
}

TEST_F(RefusedBatch, ByAWriteThatFindsTheDiskFull) {
  machine_.options().commit = CommitStrategy::kPerLog;
  ASSERT_OK(restart());
  ASSERT_OK(machine_.faults().add({.file = "*/t-0/*.log", .sys_errno = ENOSPC}));
  ASSERT_EQ(append(5), kStorageError);
  // Another producer shows when the reloaded log accepts appends again.
  while (append(0, 0, 8) != kStored)
    pass_ms(1000);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByARollWithoutDescriptors) {
  machine_.options().commit = CommitStrategy::kPerLog;
  ASSERT_OK(restart());
  ASSERT_OK(log_->configure({{"segment.bytes", "100"}}));
  ASSERT_EQ(append(0, 0, 8), kStored);
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kCreate, .file = "*/t-0/*.log", .times = -1, .sys_errno = EMFILE}));
  ASSERT_EQ(append(5), kStorageError);
  machine_.faults().clear();
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByALogThatHasResigned) {
  ASSERT_OK(log_->resign_leadership());
  ASSERT_EQ(append(5), kafka_error_of(ErrorCode::kNotLeader));
  ASSERT_OK(log_->assign_leader_epoch(3));
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByItsChecksumInABlockingAppend) {
  ASSERT_EQ(code_of(log_->append(corrupted(make_batch({7, 0, 5})))), kCorrupt);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByItsChecksumOnAWorker) {
  ASSERT_EQ(append(corrupted(make_batch(
                       {.producer_id = 7, .epoch = 0, .sequence = 5, .codec = Codec::kLz4})),
                   {.validate_in_background = true}),
            kCorrupt);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByItsChecksumBecauseItsSequenceWasLowered) {
  constexpr std::size_t kLastByteOfSequence = 56;
  Buffer batch = make_batch({7, 0, 5});
  batch.mutable_bytes()[kLastByteOfSequence] ^= std::byte{4};
  ASSERT_EQ(append(std::move(batch)), kCorrupt);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, ByTheBroker) {
  log_->note_refusal({7, 0}, 5);
  expect_order_is_kept();
}

TEST_F(RefusedBatch, MayBeSkippedIfClientsDoNotRetryIt) {
  ASSERT_OK(log_->configure({{"max.message.bytes", "1000"}}));
  ASSERT_EQ(append(make_batch(
                {.producer_id = 7, .epoch = 0, .sequence = 5, .value = std::string(2000, 'v')})),
            10);
  EXPECT_EQ(append(6), kStored);
}

TEST_F(RefusedBatch, HoldsBackOnlyLaterSequencesOfItsProducerAndEpoch) {
  for (const ProducerId id : {7, 8, 9})
    log_->note_refusal({id, 1}, 5);
  EXPECT_EQ(append(3, 1, 7), kStored);
  EXPECT_EQ(append(6, 2, 8), kStored);
  EXPECT_EQ(append(6, 1, 9), kOutOfOrder);
  EXPECT_EQ(append(6, 1, 10), kStored);
}

TEST_F(RefusedBatch, IsNotReplacedByALaterSequenceOrAnOlderEpoch) {
  log_->note_refusal({7, 1}, 6);
  log_->note_refusal({7, 1}, 5);
  log_->note_refusal({7, 1}, 7);
  log_->note_refusal({7, 0}, 9);
  EXPECT_EQ(append(6, 1), kOutOfOrder);
}

TEST_F(RefusedBatch, HoldsBackASequenceThatHasWrapped) {
  log_->note_refusal({7, 0}, INT32_MAX);
  EXPECT_EQ(append(0), kOutOfOrder);
  EXPECT_EQ(append(INT32_MAX), kStored);
}

TEST_F(RefusedBatch, KeepsItsPlaceInAVerificationWhoseSequencesWrap) {
  const TransactionalProducer producer = init();
  ASSERT_OK(coordinator().add_partitions(producer, {log_->name()}));
  ASSERT_OK(coordinator().begin_write(producer, log_->name(), INT32_MAX));

  EXPECT_EQ(produce(batch_of(producer, 0), {7, "shop"}), kOutOfOrder);
  EXPECT_EQ(produce(batch_of(producer, INT32_MAX), {7, "shop"}), kStored);
  EXPECT_EQ(produce(batch_of(producer, 0), {7, "shop"}), kStored);
}

TEST_F(RefusedBatch, IsForgottenTwoMinutesAfterItsOwnLastRefusal) {
  log_->note_refusal({7, 0}, 5);
  pass_ms(100'000);
  log_->note_refusal({7, 0}, 5);
  pass_ms(119'000);
  log_->note_refusal({7, 0}, 6);
  EXPECT_EQ(append(6), kOutOfOrder);
  pass_ms(1'000);
  EXPECT_EQ(append(6), kStored);
}

TEST_F(RefusedBatch, IsForgottenAtARestart) {
  log_->note_refusal({7, 0}, 5);
  ASSERT_OK(restart());
  EXPECT_EQ(append(6), kStored);
}

TEST_F(RefusedBatch, DoesNotOutliveItsRetryIfTheProducerThenExpires) {
  ASSERT_OK(log_->configure({{"producer.id.expiration.ms", "1000"}}));
  for (const Sequence sequence : {5, 6}) {  // first unknown, then known
    log_->note_refusal({7, 0}, sequence);
    ASSERT_EQ(append(sequence), kStored);
  }
  pass_ms(2000);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  EXPECT_EQ(append(7), kStored);
}

TEST_F(RefusedBatch, EndsWhenAReplicaReceivesIt) {
  ASSERT_OK(log_->configure({{"producer.id.expiration.ms", "1000"}}));
  log_->note_refusal({7, 0}, 5);
  ASSERT_OK(log_->append(numbered(make_batch({7, 0, 6}), 0), {.origin = AppendOrigin::kReplica}));
  pass_ms(2000);
  ASSERT_EQ(log_->expire_producers().value(), 1U);
  EXPECT_EQ(append(7), kStored);
}

TEST_F(RefusedBatch, IsNotOvertakenIfThereWasNoRoomForItsNote) {
  for (std::size_t i = 0; i < RefusedSequences::kNotesMax; ++i)
    log_->note_refusal({100 + static_cast<ProducerId>(i), 0}, 3);
  log_->note_refusal({7, 0}, 0);

  EXPECT_EQ(append(1), kTimedOut);
  EXPECT_EQ(append(0), kStored);
  EXPECT_EQ(append(3, 0, 100), kStored);
  pass_ms(120'000);
  EXPECT_EQ(append(9, 0, 8), kStored);
}

TEST_F(RefusedBatch, AnInvalidOneIsVerifiedFirst) {
  ASSERT_OK(log_->configure({{"max.message.bytes", "1000"}}));
  const TransactionalProducer fenced = init(2);
  const TransactionalProducer producer = init(2);
  const ProduceOptions options{.api_version = 12, .transactional_id = "shop"};
  EXPECT_EQ(produce(corrupted(batch_of(fenced, 0)), options), 47);

  EXPECT_EQ(code_of(coordinator().produce(*log_, corrupted(batch_of(producer, 0)), options)),
            kCorrupt);
  EXPECT_EQ(coordinator().describe("shop").value().partitions, std::vector{log_->name()});
  EXPECT_EQ(log_->offsets().log_end, 0);
}

TEST_F(RefusedBatch, ANegativeSequenceOrEpochIsAnInvalidRecord) {
  const auto [id, epoch] = init(2).identity;
  const ProduceOptions options{.api_version = 12, .transactional_id = "shop"};
  EXPECT_EQ(produce(make_batch({id, epoch, -2, 1, true}), options), 87);
  EXPECT_EQ(produce(make_batch({id, -1, 0, 1, true}), options), 87);
}

TEST_F(RefusedBatch, OneThatIsTooLargeCanBeSplit) {
  ASSERT_OK(log_->configure({{"max.message.bytes", "1000"}}));
  const TransactionalProducer producer = init();
  ASSERT_OK(coordinator().add_partitions(producer, {log_->name()}));
  const ProduceOptions options{.api_version = 7, .transactional_id = "shop"};
  const auto [id, epoch] = producer.identity;
  ASSERT_EQ(produce(make_batch({id, epoch, 0, 2, true, SimClock::kStartMs, std::string(600, 'v')}),
                    options),
            10);

  EXPECT_EQ(produce(batch_of(producer, 2), options), kOutOfOrder);
  for (const Sequence sequence : {0, 1, 2})
    EXPECT_EQ(produce(batch_of(producer, sequence), options), kStored);
}

}  // namespace
}  // namespace oncelog::testing
