// A consumer that is part of a transaction through Producer::begin_with or Producer::send_offsets.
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

class SentPositions : public JoinedConsumer {
 protected:
  Status send_positions() const {
    ONCELOG_TRY(producer_->begin());
    return producer_->send_offsets("g", consumer_->positions());
  }
  void send_next() const {
    ASSERT_NE(poll(*consumer_), "");
    ASSERT_OK(send_positions());
  }
  void abort_next() const {
    send_next();
    ASSERT_OK(producer_->abort());
  }
  static bool is_refused(Consumer& consumer) {
    const auto polled = consumer.poll();
    return !polled.ok() && polled.error().code == ErrorCode::kInvalidTxnState;
  }
};

TEST_F(SentPositions, FailEachPollAfterAnAbortUntilARewind) {
  const auto records = consumer_->poll().value();
  ASSERT_OK(send_positions());
  ASSERT_OK(producer_->abort());

  EXPECT_EQ(consumer_->poll().error().path, "in-0");
  EXPECT_ERROR(ErrorCode::kInvalidTxnState, consumer_->prefetch());
  EXPECT_TRUE(is_refused(*consumer_));
  EXPECT_EQ(consumer_->positions().at(0).offset, 1);
  EXPECT_EQ(records.front().record.value_string(), "a");

  ASSERT_OK(consumer_->rewind());
  EXPECT_EQ(poll(*consumer_), "a");
}

TEST_F(SentPositions, CanBeCommittedInAnyWayAfterAnAbort) {
  feed({{.value = "d"}, {.value = "e"}});
  abort_next();
  ASSERT_OK(send_positions());
  ASSERT_OK(producer_->commit());
  abort_next();
  ASSERT_OK(producer_->begin_with(*consumer_));
  ASSERT_OK(producer_->commit());
  abort_next();
  ASSERT_OK(consumer_->commit());
  abort_next();
  ASSERT_OK(backend_.offsets->commit("g", consumer_->positions()));

  EXPECT_EQ(poll(*consumer_), "e");
}

TEST_F(SentPositions, AreNotSettledByALowerCommit) {
  ASSERT_EQ(poll(*consumer_), "a");
  abort_next();

  ASSERT_OK(consumer_->commit({"in", 0}, 1));

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, AreNotSettledByACommitBeforeASeek) {
  ASSERT_OK(consumer_->commit({"in", 0}, 3));
  ASSERT_OK(consumer_->seek({"in", 0}, 0));

  abort_next();

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, NeedASeekInEachAbortedPartition) {
  ASSERT_OK(open_producer("")->send({"out", 0}, {.value = "x"}));
  consumer_ = Consumer::open(backend_, {{"in", 0}, {"out", 0}}, {.group = "g"}).value();
  ASSERT_EQ(poll(*consumer_).size(), 4U);
  ASSERT_OK(send_positions());
  ASSERT_OK(producer_->abort());

  ASSERT_OK(consumer_->seek({"in", 0}, 2));
  EXPECT_EQ(consumer_->poll().error().path, "out-0");
  ASSERT_OK(consumer_->seek({"out", 0}, 1));
  EXPECT_EQ(poll(*consumer_), "c");
}

TEST_F(SentPositions, AllowPollsWhileTheirTransactionIsOpen) {
  send_next();

  EXPECT_EQ(poll(*consumer_), "b");
  ASSERT_OK(producer_->commit());
  EXPECT_EQ(poll(*consumer_), "c");
}

TEST_F(SentPositions, FailAPollOnceTheirProducerIsDestroyed) {
  send_next();

  producer_.reset();

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, FailAPollOnceTheirProducerIsFencedWithoutItsKnowledge) {
  send_next();
  ASSERT_OK(producer_->flush());

  const auto successor = open_producer();

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, FailAPollIfTheyWereRefused) {
  ASSERT_EQ(poll(*consumer_), "a");
  const auto successor = open_producer();

  ASSERT_FALSE(send_positions().ok());

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, FailAPollAfterAFailedCommit) {
  send_next();
  ASSERT_OK(producer_->send({"absent", 0}, {}));

  ASSERT_FALSE(producer_->commit().ok());

  EXPECT_TRUE(is_refused(*consumer_));
}

TEST_F(SentPositions, FollowAPreparedTransactionThatAnotherProducerCompletes) {
  const ProducerOptions options{.transactional_id = "p", .two_phase = true};
  producer_ = Producer::open(backend_, options).value();
  PreparedToken stored;
  for (const bool commits : {true, false}) {
    send_next();
    const PreparedToken token = producer_->prepare().value();
    if (commits) stored = token;
    producer_ = Producer::open(backend_, options).value();

    ASSERT_OK(producer_->complete(stored));

    EXPECT_EQ(consumer_->prefetch().ok(), commits);
  }
}

TEST_F(SentPositions, ConcernEachConsumerOfTheTransactionAndNoOther) {
  const auto second = Consumer::open(backend_, {{"in", 0}}, {.group = "h"}).value();
  const auto unrelated = Consumer::open(backend_, {{"in", 0}}, {.group = "i"}).value();
  const auto idle = open_consumer();
  ASSERT_EQ(poll(*second) + poll(*unrelated), "abcabc");
  send_next();
  ASSERT_OK(producer_->send_offsets("h", {{{"in", 0}, 2}}));

  ASSERT_OK(producer_->abort());

  EXPECT_TRUE(is_refused(*consumer_));
  EXPECT_TRUE(is_refused(*second));
  EXPECT_EQ(poll(*unrelated), "");
  EXPECT_EQ(poll(*idle), "a");
}

TEST_F(SentPositions, DoNotConcernAConsumerThatWasRewoundBeforeTheirProducerEnds) {
  send_next();
  ASSERT_OK(producer_->flush());
  const auto successor = open_producer();
  ASSERT_OK(consumer_->rewind());
  ASSERT_EQ(poll(*consumer_), "a");

  producer_.reset();

  EXPECT_EQ(poll(*consumer_), "b");
}

TEST_F(SentPositions, CoverAnAbortThatPrecedesThemInALaterTransaction) {
  send_next();
  ASSERT_OK(producer_->commit());
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->abort());
  ASSERT_EQ(poll(*consumer_), "b") << "that transaction had no input";

  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->abort());

  EXPECT_TRUE(is_refused(*consumer_));
  ASSERT_OK(consumer_->rewind());
  EXPECT_EQ(poll(*consumer_), "b");
}

TEST_F(SentPositions, EndAWaitWhenTheyAreAborted) {
  ASSERT_EQ(poll(*consumer_), "a");
  ASSERT_EQ(poll(*consumer_), "b");
  send_next();
  int wakes = 0;
  consumer_->when([&](const Status&) { ++wakes; });
  backend_.store->poll();
  ASSERT_EQ(wakes, 0);

  ASSERT_OK(producer_->abort());
  backend_.store->poll();
  EXPECT_EQ(wakes, 1);

  consumer_->when([&](const Status&) { ++wakes; });
  backend_.store->poll();
  EXPECT_EQ(wakes, 2);
}

}  // namespace
}  // namespace oncelog::testing
