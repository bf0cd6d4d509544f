// The error code for each request and version.
#include "oncelog/response_error.h"

#include <gtest/gtest.h>

#include "tests/txn/embedding/single_broker.h"

namespace oncelog::testing {
namespace {

TEST(ResponseErrors, DependOnTheRequestAndItsVersion) {
  using enum ErrorCode;
  using enum KafkaApi;
  struct Row {
    ErrorCode code;
    KafkaApi api;
    std::int16_t version;
    int alone;
    int replicated;
  };
  const std::vector<Row> rows{{kProducerFenced, kProduce, 12, 47, 47},
                              {kProducerFenced, kInitProducerId, 3, 47, 47},
                              {kProducerFenced, kInitProducerId, 4, 90, 90},
                              {kProducerFenced, kEndTxn, 1, 47, 47},
                              {kProducerFenced, kEndTxn, 2, 90, 90},
                              {kProducerFenced, kTxnOffsetCommit, 5, 47, 47},
                              {kTransactionAbortable, kTxnOffsetCommit, 3, 48, 48},
                              {kTransactionAbortable, kTxnOffsetCommit, 4, 120, 120},
                              {kConcurrentTransactions, kTxnOffsetCommit, 4, 14, 14},
                              {kConcurrentTransactions, kTxnOffsetCommit, 5, 51, 51},
                              {kMessageTooLarge, kOffsetCommit, 7, 28, 28},
                              {kMessageTooLarge, kProduce, 7, 10, 10},
                              {kDiskFull, kOffsetCommit, 7, 56, 16},
                              {kBusy, kOffsetCommit, 7, 7, 15},
                              {kNotOpen, kProduce, 7, 6, 6},
                              {kNotOpen, KafkaApi{1}, 11, 6, 6},
                              {kIo, KafkaApi{1}, 4, 6, 6},
                              {kDamaged, KafkaApi{1}, 5, 6, 6},
                              {kIo, KafkaApi{1}, 6, 56, 56},
                              {kOffsetOutOfRange, KafkaApi{1}, 4, 1, 1},
                              {kNotOpen, kDeleteGroups, 2, 16, 16},
                              {kNotOpen, kListGroups, 4, 15, 15}};
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows.data());
    EXPECT_EQ(response_error_of(row.code, row.api, row.version), row.alone);
    EXPECT_EQ(response_error_of(row.code, row.api, row.version, true), row.replicated);
  }
}

TEST_F(SingleBroker, AClosedStoreIsRetriableInEveryCoordinatorRequest) {
  const auto expect_retriable = [](KafkaApi api, const Status& status) {
    ASSERT_FALSE(status.ok()) << "API " << static_cast<int>(api);
    const int code = response_error_of(status.error().code, api, 3);
    // A coordinator that outlives its store finds no log, which producers retry too.
    const bool is_unknown = api == KafkaApi::kTxnOffsetCommit && code == 3;
    EXPECT_TRUE((code >= 14 && code <= 16) || is_unknown)
        << "API " << static_cast<int>(api) << ": " << to_string(status.error());
  };
  for (const bool closes_coordinator : {true, false}) {
    SCOPED_TRACE(closes_coordinator);
    ASSERT_OK(restart());
    const TransactionalProducer producer = init();
    ASSERT_OK(coordinator().add_partitions(producer, {log_->name()}));
    ASSERT_OK(backend_.offsets->commit("g", {{log_->name(), 0}}));
    const TopicPartition group_log = backend_.offsets->log_of("g").value();

    ASSERT_OK(closes_coordinator ? backend_.close() : backend_.store->close());

    expect_retriable(KafkaApi::kOffsetCommit, backend_.offsets->commit("g", {{log_->name(), 1}}));
    expect_retriable(KafkaApi::kDeleteGroups, backend_.offsets->remove("g"));
    expect_retriable(KafkaApi::kTxnOffsetCommit,
                     coordinator().begin_write(producer, group_log, 0).status());
    expect_retriable(KafkaApi::kAddOffsetsToTxn, coordinator().add_offsets(producer, "g").status());
    expect_retriable(KafkaApi::kAddPartitionsToTxn,
                     coordinator().add_partitions(producer, {group_log}));
    expect_retriable(KafkaApi::kEndTxn, coordinator().end(producer).status());
    expect_retriable(KafkaApi::kInitProducerId, coordinator().init_producer({"shop"}).status());
  }
}

}  // namespace
}  // namespace oncelog::testing
