// A consumer that is part of a transaction through Producer::begin_with.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing {
namespace {

class JoinedConsumer : public BackendFixture {
 protected:
  void SetUp() override {
    BackendFixture::SetUp();
    feed({{.value = "a"}, {.value = "b"}, {.value = "c"}});
  }
  /// Leaves a transaction open that copies the next record.
  void copy_next() {
    const std::string value = poll(*consumer_);
    ASSERT_OK(producer_->begin_with(*consumer_));
    ASSERT_OK(producer_->send({"out", 0}, {.value = value}));
  }
  static void copy_all(const Backend& backend) {
    const auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
    const auto consumer = Consumer::open(backend, {{"in", 0}}, {.group = "g"}).value();
    ASSERT_OK(producer->begin_with(*consumer));
    ASSERT_OK(producer->send({"out", 0}, {.value = poll(*consumer)}));
    ASSERT_OK(producer->commit());
  }
};

TEST_F(JoinedConsumer, CommitsThePollsBeforeAndAfterTheBeginningButNoPrefetch) {
  copy_next();
  EXPECT_EQ(poll(*consumer_), "b");
  ASSERT_TRUE(consumer_->prefetch().value());
  consumer_.reset();

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(poll(*open_consumer()), "c");
}

TEST_F(JoinedConsumer, IsRewoundByAnAbort) {
  for (Offset offset = 0; offset < 3; ++offset) {
    copy_next();
    ASSERT_OK(consumer_->prefetch());
    ASSERT_OK(producer_->abort());
    EXPECT_EQ(consumer_->positions().at(0).offset, offset);
    copy_next();
    ASSERT_OK(producer_->commit());
  }
  EXPECT_EQ(committed(backend_, "out"), "abc");
}

TEST_F(JoinedConsumer, IsWokenByAnAbort) {
  copy_next();
  while (!poll(*consumer_).empty()) {
  }
  bool is_ready = false;
  consumer_->when([&](const Status&) { is_ready = true; });
  backend_.store->poll();
  ASSERT_FALSE(is_ready);

  ASSERT_OK(producer_->abort());
  backend_.store->poll();

  EXPECT_TRUE(is_ready);
}

TEST_F(JoinedConsumer, RefusesPollsAndCommitsUntilItsRewindSucceeds) {
  copy_next();
  const auto other = open_producer("other");
  ASSERT_OK(other->begin());
  ASSERT_OK(other->send_offsets("g", consumer_->positions()));
  ASSERT_OK(other->flush());
  ASSERT_OK(producer_->abort());

  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, consumer_->poll());
  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, consumer_->prefetch());
  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, consumer_->commit());
  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, consumer_->commit({"in", 0}, 1));
  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, producer_->begin_with(*consumer_));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, backend_.offsets->commit("g", consumer_->positions()));

  ASSERT_OK(other->abort());
  EXPECT_EQ(poll(*consumer_), "a");
}

TEST_F(JoinedConsumer, WaitsUntilItsFencedProducerIsDestroyed) {
  copy_next();
  ASSERT_OK(producer_->flush());
  const auto successor = open_producer();
  EXPECT_ERROR(ErrorCode::kProducerFenced, producer_->abort());
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer_->poll());
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, successor->begin_with(*consumer_));

  producer_.reset();

  EXPECT_EQ(poll(*consumer_), "a");
}

TEST_F(JoinedConsumer, CannotCommitOutputForTheRecordsOfAnAbortedPoll) {
  const auto records = consumer_->poll().value();
  ASSERT_OK(producer_->begin_with(*consumer_));
  ASSERT_OK(producer_->abort());
  ASSERT_OK(producer_->begin_with(*consumer_));
  ASSERT_OK(producer_->send({"out", 0}, records.front().record.to_input()));

  EXPECT_ERROR(ErrorCode::kInvalidTxnState, producer_->commit());
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, producer_->commit());
}

TEST_F(JoinedConsumer, CanSkipARecordAfterAnAbort) {
  copy_next();
  ASSERT_OK(producer_->abort());

  ASSERT_OK(consumer_->seek({"in", 0}, 1));
  ASSERT_OK(producer_->begin_with(*consumer_));
  ASSERT_OK(producer_->commit());

  EXPECT_EQ(poll(*open_consumer()), "b");
}

TEST_F(JoinedConsumer, CannotBeMovedOrCommittedInAnotherWay) {
  copy_next();

  EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer_->commit());
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer_->rewind());
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer_->seek({"in", 0}, 2));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, producer_->send_offsets("g", consumer_->positions()));
  EXPECT_OK(producer_->commit());
}

TEST_F(JoinedConsumer, NeedsAGroupAndTheProducersStore) {
  SimMachine other;
  const Backend foreign = Backend::open(options_on(other)).value();

  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               producer_->begin_with(*Consumer::open(backend_, {}).value()));
  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               producer_->begin_with(*Consumer::open(foreign, {}, {.group = "g"}).value()));
  EXPECT_OK(producer_->begin_with(*consumer_));
}

TEST_F(JoinedConsumer, FollowsAPreparedTransactionThatAnotherProducerCommits) {
  const ProducerOptions options{.transactional_id = "p", .two_phase = true};
  producer_ = Producer::open(backend_, options).value();
  copy_next();
  const PreparedToken token = producer_->prepare().value();
  producer_ = Producer::open(backend_, options).value();
  EXPECT_ERROR(ErrorCode::kUnstableOffsetCommit, consumer_->poll());

  ASSERT_OK(producer_->complete(token));

  EXPECT_EQ(poll(*consumer_), "b");
}

TEST_F(JoinedConsumer, SurvivesARepeatedCommitThatWasAlreadyDecided) {
  copy_next();
  ASSERT_OK(producer_->flush());
  ASSERT_OK(log({"out", 0})->close());
  EXPECT_ERROR(ErrorCode::kConcurrentTransactions, producer_->commit());
  ASSERT_OK(backend_.store->open_log({"out", 0}));

  ASSERT_OK(producer_->commit());

  EXPECT_EQ(committed(backend_, "out"), "a");
  EXPECT_EQ(poll(*consumer_), "b");
}

TEST_F(JoinedConsumer, ASendDoesNotHideACommitThatWasAlreadyDecided) {
  copy_next();
  ASSERT_OK(producer_->flush());
  ASSERT_OK(log({"out", 0})->close());
  EXPECT_ERROR(ErrorCode::kConcurrentTransactions, producer_->commit());
  ASSERT_OK(backend_.store->open_log({"out", 0}));

  EXPECT_ERROR(ErrorCode::kInvalidTxnState, producer_->send({"out", 0}, {.value = "late"}));

  ASSERT_OK(producer_->commit());
  EXPECT_EQ(committed(backend_, "out"), "a");
}

TEST_F(JoinedConsumer, IsExactAfterACrashAtAnyPoint) {
  machine_.for_each_crash_state([&] { copy_all(backend_); },
                                [](SimMachine& crashed) {
                                  const Backend backend =
                                      Backend::open(options_on(crashed)).value();
                                  copy_all(backend);
                                  EXPECT_EQ(committed(backend, "out"), "abc");
                                });
}

}  // namespace
}  // namespace oncelog::testing
