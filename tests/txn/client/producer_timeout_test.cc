// CoordinatorOptions::resume_after_timeout.
#include <memory>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/client/backend_fixture.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

class TimedOutProducer : public ::testing::TestWithParam<ProducerEpoch> {
 protected:
  void SetUp() override {
    TxnLogValue stored;
    stored.producer_id = ProducerId{1} << 41;
    stored.producer_epoch = static_cast<ProducerEpoch>(GetParam() - 1);
    machine_.store_record("tx", stored);
    backend_.store = {&machine_.sim().store(), [](Store*) {}};
    backend_.coordinator = TransactionCoordinator::open(
                               backend_.store, {.partitions = 2, .resume_after_timeout = true})
                               .value();
    producer_ = Producer::open(backend_, {.transactional_id = "tx", .batch_bytes = 1}).value();
    ASSERT_TRUE(producer_->begin().ok());
    ASSERT_TRUE(producer_->send(kA, {.value = "timed out"}).ok());
    ASSERT_TRUE(producer_->flush().ok());
    machine_.advance_ms(60'001);
    ASSERT_EQ(backend_.coordinator->abort_timed_out().value(), 1U);
  }

  Machine machine_{nullptr, false};
  Backend backend_;
  std::unique_ptr<Producer> producer_;
};

TEST_P(TimedOutProducer, ContinuesOnlyAfterItAborts) {
  EXPECT_FALSE(producer_->commit().ok());
  EXPECT_FALSE(producer_->send(kB, {.value = "late"}).ok());

  ASSERT_TRUE(producer_->abort().ok());
  ASSERT_TRUE(producer_->begin().ok());
  ASSERT_TRUE(producer_->send(kA, {.value = "next"}).ok());
  ASSERT_TRUE(producer_->commit().ok());

  EXPECT_EQ(machine_.values("a"), Values{"next"});
  EXPECT_EQ(machine_.log("b").offsets().log_end, 0);
}

TEST_P(TimedOutProducer, CannotContinueOnceItHasASuccessor) {
  ASSERT_TRUE(Producer::open(backend_, {.transactional_id = "tx"}).ok());

  EXPECT_FALSE(producer_->abort().ok());
}

INSTANTIATE_TEST_SUITE_P(Epochs, TimedOutProducer,
                         ::testing::Values(ProducerEpoch{1}, ProducerEpoch{32'766}));

using RefusedCommit = BackendFixture;

TEST_F(RefusedCommit, DoesNotLeaveAFencedProducerInDoubt) {
  ASSERT_OK(backend_.close());
  StoreOptions options = options_on(machine_);
  options.commit = CommitStrategy::kSharedJournal;
  backend_ = Backend::open(options, {{"in"}}).value();
  producer_ = open_producer();
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_offsets("g", {{{"in", 0}, 1}}));
  const auto successor = open_producer();
  ASSERT_FALSE(producer_->commit().ok());

  const Status sent = producer_->send_offsets("g", {{{"in", 0}, 2}});

  ASSERT_FALSE(sent.ok());
  EXPECT_TRUE(sent.error().code == ErrorCode::kProducerFenced ||
              sent.error().code == ErrorCode::kInvalidProducerEpoch)
      << to_string(sent.error());
}

}  // namespace
}  // namespace oncelog::testing
