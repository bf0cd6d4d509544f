// The coordinator's calls for InitProducerId and Produce.
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/response_error.h"

#include "tests/txn/embedding/single_broker.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

Buffer batch_from(const TransactionalProducer& producer, Sequence sequence) {
  return make_batch({producer.identity.id, producer.identity.epoch, sequence, 1, true});
}

/// The parameter selects the form with a callback.
class ProduceCall : public SingleBroker, public ::testing::WithParamInterface<bool> {
 protected:
  Result<AppendResult> produce(Buffer batch, const ProduceOptions& options, Log* log = nullptr) {
    Log& target = log != nullptr ? *log : *log_;
    if (!GetParam()) return coordinator().produce(target, std::move(batch), options);
    std::optional<Result<AppendResult>> outcome;
    coordinator().produce(target, std::move(batch), options,
                          [&](const Result<AppendResult>& result) { outcome = result; });
    while (!outcome)
      machine_.store().poll(1'000'000);
    return *outcome;
  }
  int kafka_code(Buffer batch, const ProduceOptions& options, Log* log = nullptr) {
    const Result<AppendResult> result = produce(std::move(batch), options, log);
    return result.ok() ? 0 : kafka_error_of(result.error().code);
  }
};

TEST_P(ProduceCall, RunsTransactionsOfTheOlderProtocolInOneEpoch) {
  const TransactionalProducer producer =
      init(transaction_version_of(TransactionRequest::kEndTxn, 4));
  for (const Sequence sequence : {0, 1}) {
    ASSERT_OK(coordinator().add_partitions(producer, {log_->name()}));
    ASSERT_OK(produce(batch_from(producer, sequence), {11, "shop"}));
    ASSERT_OK(coordinator().end(producer, {.commit = sequence == 1, .until_complete = true}));
  }

  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), Offsets{2});
}

TEST_P(ProduceCall, AddsThePartitionInTheNewerProtocol) {
  const TransactionalProducer producer =
      init(transaction_version_of(TransactionRequest::kEndTxn, 5));
  ASSERT_OK(produce(batch_from(producer, 0), {12, "shop"}));
  EXPECT_TRUE(produce(batch_from(producer, 0), {12, "shop"}).value().duplicate);
  ASSERT_OK(coordinator().end(producer, {.until_complete = true}));

  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), Offsets{0});
}

TEST_P(ProduceCall, AppendsOtherBatchesWithoutATransactionalId) {
  const ProducerIdentity idempotent = coordinator().init_producer({}).value();

  EXPECT_EQ(produce(make_batch({}), {3}).value().first_offset, 0);
  EXPECT_EQ(produce(make_batch({idempotent.id, 0, 0}), {3}).value().first_offset, 1);
  EXPECT_EQ(kafka_code(make_batch({idempotent.id, 0, 5}), {3}), 45);
}

TEST_P(ProduceCall, ReturnsTheCodesOfTheRequestsVersion) {
  const TransactionalProducer fenced = init();
  const TransactionalProducer producer = init();

  EXPECT_EQ(kafka_code(batch_from(producer, 0), {10, "shop"}), 48);
  EXPECT_EQ(kafka_code(batch_from(producer, 0), {11, "shop"}), 120);
  EXPECT_EQ(kafka_code(batch_from(producer, 0), {12}), 48);
  EXPECT_EQ(kafka_code(batch_from(producer, 0), {12, "unknown"}), 49);
  EXPECT_EQ(kafka_code(batch_from(fenced, 0), {12, "shop"}), 47);
  EXPECT_EQ(kafka_code(make_batch({.codec = Codec::kZstd}), {6}), 76);
  ASSERT_OK(coordinator().close());
  EXPECT_EQ(kafka_code(batch_from(producer, 0), {12, "shop"}), 19);
  EXPECT_EQ(log_->offsets().log_end, 0);
}

TEST_P(ProduceCall, AddsThePartitionOfACorruptBatchAsKafkaDoes) {
  Buffer batch = batch_from(init(2), 0);
  batch.mutable_bytes().back() ^= std::byte{1};

  EXPECT_EQ(kafka_code(std::move(batch), {12, "shop"}), 2);
  EXPECT_EQ(coordinator().describe("shop").value().partitions, std::vector{log_->name()});
  EXPECT_EQ(log_->offsets().log_end, 0);
}

TEST_P(ProduceCall, RefusesTheInternalTopics) {
  for (const char* const topic : {"__consumer_offsets", "__transaction_state"}) {
    const auto log = machine_.store().find_log({topic, 0}).value();
    EXPECT_EQ(kafka_code(make_batch({}), {7}, log.get()), 17);
  }
}

TEST_P(ProduceCall, RefusesAMissingVersionAndAForeignLog) {
  SimMachine other;
  ASSERT_OK(other.start({"data"}));
  const auto foreign = other.store().open_log({"t", 0}).value();

  EXPECT_ERROR(ErrorCode::kInvalidArgument, produce(make_batch({}), {}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, produce(make_batch({}), {2, "shop"}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, produce(make_batch({}), {7}, foreign.get()));
}

TEST_P(ProduceCall, ConvertsAMessageSetOnlyForTheVersionsThatSendOne) {
  const auto message_set = [] {
    // Magic 0 with a null key and a null value.
    const std::vector<unsigned char> bytes{0,    0,    0,    0,    0,    0,    0,    0,   0,
                                           0,    0,    14,   0xa7, 0xec, 0x68, 0x03, 0,   0,
                                           0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    return Buffer::copy_of(std::as_bytes(std::span(bytes)));
  };

  EXPECT_FALSE(produce(message_set(), {3}).ok());
  EXPECT_OK(produce(message_set(), {2}));
  EXPECT_EQ(log_->offsets().log_end, 1);
}

INSTANTIATE_TEST_SUITE_P(Forms, ProduceCall, ::testing::Bool());

TEST_F(SingleBroker, PipelinedBatchesOfATransactionKeepTheirOrder) {
  const TransactionalProducer producer = init(2);
  Offsets offsets;
  for (Sequence sequence = 0; sequence < 5; ++sequence) {
    coordinator().produce(*log_, batch_from(producer, sequence), {12, "shop"},
                          [&](const Result<AppendResult>& result) {
                            offsets.push_back(result.ok() ? result->first_offset : kNoOffset);
                          });
    machine_.store().poll(0);
  }
  while (offsets.size() < 5)
    machine_.store().poll(1'000'000);

  EXPECT_EQ(offsets, (Offsets{0, 1, 2, 3, 4}));
}

TEST(ProduceErrors, AnOlderClientRetriesWhileItsLastTransactionCompletes) {
  EXPECT_EQ(response_error_of(ErrorCode::kConcurrentTransactions, KafkaApi::kProduce, 11), 19);
  EXPECT_EQ(response_error_of(ErrorCode::kConcurrentTransactions, KafkaApi::kProduce, 12), 51);
}

TEST_F(SingleBroker, TheIdentityOfANewProducerIsNeverFenced) {
  const InitProducer request{.transactional_id = "shop", .expected = ProducerIdentity{-1, -1}};
  const ProducerIdentity first = coordinator().init_producer(request).value();

  EXPECT_EQ(coordinator().init_producer(request).value().epoch, first.epoch + 1);
  EXPECT_ERROR(ErrorCode::kProducerFenced, coordinator().init_producer({"shop", 1000, first}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               coordinator().init_producer({"shop", 1000, ProducerIdentity{first.id, -1}}));
}

}  // namespace
}  // namespace oncelog::testing
