// Callbacks that call their producer.
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

class DeliveryCallbacks : public ::testing::Test {
 protected:
  using Callback = std::function<void(Result<Offset>)>;

  void open(ProducerOptions options) {
    options.linger_ms = kUnlimited;
    const bool is_transactional = !options.transactional_id.empty();
    producer_ = Producer::open(client_.backend(), std::move(options)).value();
    if (is_transactional) {
      ASSERT_OK(producer_->begin());
    }
  }
  Callback record_offset() {
    return [this](const Result<Offset>& offset) { offsets_.push_back(offset.ok() ? *offset : -1); };
  }
  Callback send_to(const TopicPartition& partition, const std::string& value) {
    return [this, partition, value](const Result<Offset>&) {
      EXPECT_OK(producer_->send(partition, {.value = value}, record_offset()));
    };
  }
  Values values(const std::string& topic) { return client_.machine().values(topic); }

  ClientMachine client_;
  std::unique_ptr<Producer> producer_;
  Offsets offsets_;
};

TEST_F(DeliveryCallbacks, CanSendToAPartitionOfTheSameFlush) {
  open({});
  ASSERT_OK(producer_->send(kA, {.value = "first"}, send_to(kB, "added")));
  ASSERT_OK(producer_->send(kB, {.value = "second"}, record_offset()));

  ASSERT_OK(producer_->flush());
  ASSERT_OK(producer_->flush());

  EXPECT_EQ(values("b"), (Values{"second", "added"}));
  EXPECT_EQ(offsets_, (Offsets{0, 1}));
}

TEST_F(DeliveryCallbacks, GetTheirOwnOffsetsAmongRecordsWithoutOne) {
  open({});

  for (int batch = 0; batch < 2; ++batch) {
    for (int i = 0; i < 6; ++i)
      ASSERT_OK(producer_->send(kA, {.value = "v"}, i == 1 || i == 3 ? record_offset() : nullptr));
    ASSERT_OK(producer_->flush());
  }

  EXPECT_EQ(offsets_, (Offsets{1, 3, 7, 9}));
  EXPECT_EQ(values("a"), Values(12, "v"));
}

TEST_F(DeliveryCallbacks, AddTheirRecordsToTheTransactionThatIsCommitting) {
  open({.transactional_id = "tx"});
  ASSERT_OK(producer_->send(kA, {.value = "first"}, send_to(kB, "added")));

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(values("b"), Values{"added"});
  EXPECT_EQ(offsets_, Offsets{0});
}

TEST_F(DeliveryCallbacks, AddTheirRecordsToTheTransactionThatIsBeingPrepared) {
  open({.transactional_id = "tx", .two_phase = true});
  ASSERT_OK(producer_->send(kA, {.value = "first"}, send_to(kB, "added")));

  const PreparedToken token = producer_->prepare().value();
  client_.kill_and_reopen();
  producer_ =
      Producer::open(client_.backend(), {.transactional_id = "tx", .two_phase = true}).value();
  ASSERT_OK(producer_->complete(token));

  EXPECT_EQ(values("b"), Values{"added"});
}

TEST_F(DeliveryCallbacks, CannotCommitATransactionWithAFailedBatch) {
  open({.transactional_id = "tx"});
  client_.machine().close_log("b");
  Status committed;
  ASSERT_OK(producer_->send(kA, {.value = "stored"},
                            [&](const Result<Offset>&) { committed = producer_->commit(); }));
  ASSERT_OK(producer_->send(kB, {.value = "failed"}));

  EXPECT_EQ(code_of(producer_->flush()), ErrorCode::kNotOpen);

  EXPECT_EQ(code_of(committed), ErrorCode::kNotOpen);
  ASSERT_OK(producer_->abort());
  EXPECT_EQ(values("a"), Values{});
}

TEST_F(DeliveryCallbacks, FailTheCommitOfATransactionThatTheyReplace) {
  open({.transactional_id = "tx"});
  ASSERT_OK(producer_->send(kA, {.value = "aborted"}, [this](const Result<Offset>&) {
    EXPECT_OK(producer_->abort());
    EXPECT_OK(producer_->begin());
    EXPECT_OK(producer_->send(kA, {.value = "next"}));
  }));
  ASSERT_OK(producer_->send(kB, {.value = "aborted"}));

  EXPECT_EQ(code_of(producer_->commit()), ErrorCode::kInvalidTxnState);

  EXPECT_EQ(values("a"), Values{});
  ASSERT_OK(producer_->commit());
  EXPECT_EQ(values("a"), Values{"next"});
  EXPECT_EQ(values("b"), Values{});
}

TEST_F(DeliveryCallbacks, OfDiscardedRecordsCanBeginTheNextTransaction) {
  open({.transactional_id = "tx"});
  ASSERT_OK(producer_->send(kA, {.value = "discarded"}, [this](const Result<Offset>& offset) {
    EXPECT_FALSE(offset.ok());
    EXPECT_OK(producer_->begin());
    EXPECT_OK(producer_->send(kA, {.value = "again"}));
  }));
  ASSERT_OK(producer_->send(kB, {.value = "discarded"}, record_offset()));

  ASSERT_OK(producer_->abort());
  ASSERT_OK(producer_->commit());

  EXPECT_EQ(offsets_, Offsets{-1});
  EXPECT_EQ(values("a"), Values{"again"});
  EXPECT_EQ(values("b"), Values{});
}

TEST_F(DeliveryCallbacks, GetTheNameOfALogThatIsNotOpen) {
  open({});
  std::string named;
  ASSERT_OK(producer_->send({"odrers", 3}, {.value = "v"},
                            [&](const Result<Offset>& sent) { named = sent.error().path; }));

  EXPECT_EQ(producer_->flush().error().path, "odrers-3");
  EXPECT_EQ(named, "odrers-3");
}

TEST_F(DeliveryCallbacks, DoNotTakeTheErrorOfTheCallThatRunsThem) {
  open({});
  client_.machine().close_log("b");
  ASSERT_OK(producer_->send(kB, {.value = "failed"}, send_to(kA, "dead letter")));

  EXPECT_EQ(code_of(producer_->flush()), ErrorCode::kNotOpen);

  ASSERT_OK(producer_->flush());
  EXPECT_EQ(values("a"), Values{"dead letter"});
}

TEST_F(DeliveryCallbacks, ReportAFailureIfReopenThrows) {
  open({.transactional_id = "tx",
        .reopen = [](const Error&) -> Result<Backend> { throw std::runtime_error("reopen"); }});
  client_.machine().close_log("b");
  ASSERT_OK(producer_->send(kA, {.value = "stored"}));
  ASSERT_OK(producer_->send(kB, {.value = "failed"}, record_offset()));

  EXPECT_THROW(static_cast<void>(producer_->flush()), std::runtime_error);

  client_.machine().open_log("b");
  EXPECT_EQ(offsets_, Offsets{-1});
  EXPECT_FALSE(producer_->commit().ok());
  EXPECT_EQ(values("a"), Values{});
}

TEST_F(DeliveryCallbacks, ReopenCannotCallTheProducerWhoseBatchItRetries) {
  const auto reopen = [this](const Error&) -> Result<Backend> {
    client_.machine().open_log("b");
    for (const Status& refused : {producer_->send(kB, {.value = "overtakes"}), producer_->flush(),
                                  producer_->commit(), producer_->abort()}) {
      EXPECT_EQ(code_of(refused), ErrorCode::kInvalidArgument);
    }
    return client_.backend();
  };
  open({.transactional_id = "tx", .reopen = reopen});
  client_.machine().close_log("b");
  ASSERT_OK(producer_->send(kB, {.value = "retried"}));

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(values("b"), Values{"retried"});
}

}  // namespace
}  // namespace oncelog::testing
