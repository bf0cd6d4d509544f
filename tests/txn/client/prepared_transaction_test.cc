// Two-phase commit with Producer::prepare and Producer::complete.
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

class PreparedTransaction : public ::testing::Test {
 protected:
  static constexpr std::int64_t kYearMs = 365 * 86'400'000LL;

  std::unique_ptr<Producer> open() {
    return Producer::open(clients_.backend(), {.transactional_id = "p", .two_phase = true}).value();
  }
  static PreparedToken prepare(Producer& producer, const std::string& value) {
    EXPECT_OK(producer.begin());
    EXPECT_OK(producer.send(kA, {.value = value}));
    EXPECT_OK(producer.send(kB, {.value = value}));
    return producer.prepare().value();
  }
  void expect_committed(const Values& values) {
    for (const char* const topic : {"a", "b"}) {
      EXPECT_EQ(machine_.values(topic), values);
      EXPECT_TRUE(machine_.is_settled(topic));
    }
  }
  void restart_a_year_later() {
    clients_.kill_and_reopen();
    machine_.advance_ms(kYearMs);
    EXPECT_OK(machine_.coordinator().abort_timed_out());
    EXPECT_OK(machine_.coordinator().expire_idle());
  }
  void store_identity(ProducerId id, ProducerEpoch epoch) {
    EXPECT_OK(machine_.coordinator().close());
    machine_.drop_coordinator();
    machine_.store_record("p",
                          {.producer_id = id, .producer_epoch = epoch, .last_update_ms = kNow});
    clients_.kill_and_reopen();
  }

  ClientMachine clients_;
  Machine& machine_ = clients_.machine();
};

TEST_F(PreparedTransaction, AndItsOutcomeSurviveRestartsAndTimeouts) {
  const PreparedToken token = prepare(*open(), "x");
  restart_a_year_later();
  EXPECT_TRUE(machine_.coordinator().describe("p")->prepared);
  EXPECT_EQ(machine_.values("a"), Values{});

  EXPECT_OK(open()->complete(token));
  restart_a_year_later();
  EXPECT_OK(open()->complete(token));

  expect_committed({"x"});
}

TEST_F(PreparedTransaction, IsAbortedByThePreviousToken) {
  const auto producer = open();
  const PreparedToken stored = prepare(*producer, "x");
  ASSERT_OK(producer->complete(stored));
  prepare(*producer, "y");

  EXPECT_OK(open()->complete(stored));

  expect_committed({"x"});
}

TEST_F(PreparedTransaction, CanBeEndedOnlyByTheNewestProducer) {
  const auto first = open();
  const PreparedToken token = prepare(*first, "x");
  const auto second = open();
  const auto third = open();

  EXPECT_EQ(code_of(first->abort()), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(second->abort()), ErrorCode::kProducerFenced);
  EXPECT_OK(third->complete(token));
  EXPECT_EQ(code_of(first->complete(token)), ErrorCode::kProducerFenced);
  EXPECT_OK(third->complete(prepare(*third, "y")));

  expect_committed({"x", "y"});
}

TEST_F(PreparedTransaction, IsCountedInTheMetricsUntilItEnds) {
  const auto count = [&] {
    const std::string name = "\noncelog_prepared_transactions ";
    const std::string page = clients_.store()->metrics_text().value();
    return std::stoi(page.substr(page.find(name) + name.size()));
  };
  const PreparedToken token = prepare(*open(), "x");
  EXPECT_EQ(count(), 1);

  ASSERT_OK(open()->complete(token));

  EXPECT_EQ(count(), 0);
}

TEST_F(PreparedTransaction, RefusesWrites) {
  const auto producer = open();
  const PreparedToken token = prepare(*producer, "x");

  EXPECT_EQ(code_of(producer->send(kA, {.value = "y"})), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code_of(producer->send_offsets("g", {{kA, 1}})), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code_of(machine_.coordinator().add_partitions({"p", token}, {{"c", 0}})),
            ErrorCode::kInvalidTxnState);
  EXPECT_EQ(producer->prepare().value(), token);
  EXPECT_EQ(code_of(open()->begin()), ErrorCode::kInvalidTxnState);
}

TEST_F(PreparedTransaction, ThatWasForcedToAbortIsReported) {
  const PreparedToken token = prepare(*open(), "x");
  ASSERT_OK(machine_.coordinator().force_abort("p"));
  const auto producer = open();

  EXPECT_EQ(code_of(producer->complete(token)), ErrorCode::kInvalidTxnState);
  EXPECT_OK(producer->complete(prepare(*producer, "again")));

  expect_committed({"again"});
}

TEST_F(PreparedTransaction, IsAbortedByOpenOnlyOnRequest) {
  prepare(*open(), "x");

  EXPECT_EQ(code_of(Producer::open(clients_.backend(), {.transactional_id = "p"}).status()),
            ErrorCode::kInvalidTxnState);
  EXPECT_FALSE(machine_.is_settled("a"));
  EXPECT_OK(Producer::open(clients_.backend(), {.transactional_id = "p", .keep_prepared = false}));

  expect_committed({});
}

TEST_F(PreparedTransaction, ThatIsEmptyHasItsOwnToken) {
  auto producer = open();
  ASSERT_OK(producer->begin());
  const PreparedToken empty = producer->prepare().value();
  ASSERT_OK(producer->complete(empty));
  prepare(*producer, "x");

  EXPECT_OK(open()->complete(empty));

  expect_committed({});
}

TEST_F(PreparedTransaction, CommitsInTheLastEpoch) {
  Values expected;
  for (const bool is_taken_over : {false, true}) {
    store_identity(kFirstLocalProducerId + std::ssize(expected), 32'765);
    auto producer = open();
    const PreparedToken token = prepare(*producer, expected.emplace_back("x"));
    ASSERT_EQ(token.epoch, 32'766);
    if (is_taken_over) producer = open();

    EXPECT_OK(producer->complete(token));
    EXPECT_OK(open()->complete(token));

    expect_committed(expected);
  }
}

TEST_F(PreparedTransaction, CommitsWhileALogIsClosed) {
  const PreparedToken token = prepare(*open(), "x");
  machine_.close_log("b");

  EXPECT_OK(open()->complete(token));

  machine_.open_log("b");
  expect_committed({"x"});
}

TEST_F(PreparedTransaction, HoldsBackRetentionUntilItEnds) {
  store_identity(7, 0);  // as Kafka would have issued it
  const PreparedToken token = prepare(*open(), "x");
  Log& log = machine_.log("a");
  LogOptions options = log.options();
  options.retention_ms = 1000;
  ASSERT_OK(log.set_options(options));
  ASSERT_OK(log.roll());
  machine_.advance_ms(kYearMs);

  ASSERT_OK(log.flush());
  ASSERT_OK(log.apply_retention());
  ASSERT_OK(open()->complete(token));
  expect_committed({"x"});

  // The rolled segment can be deleted once its indexes are saved, which happens in the background.
  for (int i = 0; i < 20 && log.offsets().log_start == 0; ++i) {
    machine_.sim().store().poll(0);
    ASSERT_OK(log.apply_retention());
  }
  EXPECT_EQ(log.offsets().log_start, 1);
}

TEST_F(PreparedTransaction, NeedsTheOptionAndAnOpenTransaction) {
  const auto plain = Producer::open(clients_.backend(), {.transactional_id = "q"}).value();
  ASSERT_OK(plain->begin());

  EXPECT_EQ(code_of(plain->prepare().status()), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(plain->complete({})), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(Producer::open(clients_.backend(), {.two_phase = true}).status()),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(code_of(open()->prepare().status()), ErrorCode::kInvalidTxnState);
}

TEST(PreparedRecord, HasItsTokensAndSuccessorInTaggedFields) {
  const TxnLogValue value{
      .next_producer_epoch = 1, .prepared_token = {5, 6}, .committed_token = {7, 8}};
  const std::string tags("\2\3\2\0\1\x82\x7d\x14\0\0\0\0\0\0\0\5\0\6\0\0\0\0\0\0\0\7\0\x08", 28);

  const std::string bytes = encode_txn_log_value(value);

  EXPECT_TRUE(bytes.ends_with(tags));
  EXPECT_EQ(decode_txn_log_value(std::as_bytes(std::span(bytes))).value(), value);
}

}  // namespace
}  // namespace oncelog::testing
