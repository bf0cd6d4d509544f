// Which offsets a consumer's commits write, and which commits of others they respect.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::group_progress_test {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

class GroupCommits : public BackendFixture {
 protected:
  Status commit_with(Consumer& consumer) const {
    ONCELOG_TRY(producer_->begin_with(consumer));
    return producer_->commit();
  }
  std::unique_ptr<Consumer> subscribe() const {
    return Consumer::subscribe(backend_, {"in"}, {.group = "g", .records_max = 1}).value();
  }
  Offset stored() const {
    const std::vector<GroupOffset> offsets = backend_.offsets->offsets("g").value();
    return offsets.empty() ? kNoOffset : offsets.front().offset;
  }
  /// The records in the offsets log since the last call.
  Offset written() {
    const Offset end = log({"__consumer_offsets", 0})->offsets().log_end;
    return end - std::exchange(end_, end);
  }
  void feed_transaction(bool commits) const {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(producer_->send_to("in", {.value = "t"}));
    ASSERT_OK(producer_->flush());
    ASSERT_OK(commits ? producer_->commit() : producer_->abort());
  }

  Offset end_ = 0;
};

TEST_F(GroupCommits, FailAfterAnotherConsumersCommitUntilTheAbort) {
  feed({{.value = "a"}, {.value = "b"}});
  const auto other = open_consumer();
  ASSERT_EQ(poll(*consumer_) + poll(*other), "aa");
  ASSERT_EQ(consumer_->positions().at(0).offset, 1);
  ASSERT_OK(other->commit());

  EXPECT_ERROR(ErrorCode::kTransactionAbortable, commit_with(*consumer_));
  EXPECT_ERROR(ErrorCode::kTransactionAbortable, producer_->commit());

  ASSERT_OK(producer_->abort());
  EXPECT_EQ(poll(*consumer_), "b");
  EXPECT_OK(commit_with(*consumer_));
}

TEST_F(GroupCommits, FailWhileAnotherCommitIsQueued) {
  feed({{.value = "a"}});
  const auto other = open_consumer();
  ASSERT_EQ(poll(*consumer_) + poll(*other), "aa");
  other->commit(nullptr);

  EXPECT_ERROR(ErrorCode::kTransactionAbortable, commit_with(*consumer_));
}

TEST_F(GroupCommits, FailWhileAnotherTransactionHasTheOffsetButNotAfterItsAbort) {
  const auto other = open_producer("other");
  ASSERT_OK(other->begin());
  ASSERT_OK(other->send_offsets("g", {{{"in", 0}, 5}}));

  EXPECT_ERROR(ErrorCode::kTransactionAbortable, commit_with(*consumer_));
  ASSERT_OK(other->abort());
  EXPECT_OK(producer_->commit());
}

TEST_F(GroupCommits, AcceptTheirOwnPositionsAndThoseOfOtherPartitions) {
  feed({{.value = "a"}, {.value = "b"}, {.value = "c"}});
  ASSERT_EQ(poll(*consumer_), "a");
  consumer_->commit(nullptr);
  ASSERT_OK(commit_with(*consumer_));
  ASSERT_EQ(poll(*consumer_), "b");
  ASSERT_OK(backend_.offsets->commit("g", consumer_->positions()));
  ASSERT_OK(backend_.offsets->commit("g", {{{"out", 0}, 9}}));
  ASSERT_EQ(poll(*consumer_), "c");

  EXPECT_OK(commit_with(*consumer_));
  EXPECT_EQ(stored(), 3);
}

TEST_F(GroupCommits, WriteOnlyChangedOldAndExplicitOffsets) {
  ASSERT_OK(reopen({{"in", 20}}));
  producer_ = open_producer();
  consumer_ = subscribe();
  EXPECT_EQ(written(), 20);
  feed({{.value = "a"}});
  ASSERT_EQ(poll(*consumer_), "a");
  EXPECT_EQ(written(), 20);  // the starts replace the provisional ones

  ASSERT_OK(commit_with(*consumer_));
  EXPECT_EQ(written(), 2);  // with the marker
  ASSERT_OK(subscribe()->commit());
  EXPECT_EQ(written(), 0);
  ASSERT_OK(consumer_->commit({"in", 0}, 1));
  EXPECT_EQ(written(), 1);
  machine_.io().clock().advance_ms(7 * kDayMs / 10);
  ASSERT_OK(consumer_->commit());
  EXPECT_EQ(written(), 20);
}

TEST_F(GroupCommits, JoinTheTransactionInOneRecordWithTheOutput) {
  const std::shared_ptr<Log> state = log({"__transaction_state", 0});
  const Offset before = state->offsets().log_end;

  ASSERT_OK(producer_->begin_with(*consumer_));
  ASSERT_OK(producer_->send_to("out", {}));
  ASSERT_OK(producer_->commit());

  ASSERT_OK(state->flush());
  // The decision and completion. Without a journal, the partition list and its sync come first.
  const bool has_journal = options_on(machine_).commit == CommitStrategy::kSharedJournal;
  EXPECT_EQ(state->offsets().log_end - before, has_journal ? 2 : 4);
}

TEST_F(GroupCommits, WriteAnUnchangedPositionThatWasDeletedOrReplaced) {
  ASSERT_OK(consumer_->commit());
  ASSERT_OK(backend_.offsets->remove("g"));
  ASSERT_OK(consumer_->commit());
  EXPECT_EQ(stored(), 0);

  ASSERT_OK(backend_.offsets->commit("g", {{{"in", 0}, 9}}));
  ASSERT_OK(consumer_->commit());
  EXPECT_EQ(stored(), 0);
}

TEST_F(GroupCommits, NoticeADeletionBeforeTheFirstOne) {
  ASSERT_EQ(poll(*consumer_), "");
  EXPECT_EQ(stored(), kNoOffset);  // without fail_on_data_loss
  subscribe();
  feed({{.value = "a"}});
  ASSERT_OK(log({"in", 0})->delete_records(1));

  EXPECT_ERROR(ErrorCode::kOffsetOutOfRange, subscribe()->poll());
}

TEST_F(GroupCommits, PassMarkersAndAbortedRecordsOnlyOnceTheRecordsAreCommitted) {
  consumer_ = subscribe();
  feed_transaction(true);
  feed_transaction(false);
  ASSERT_EQ(poll(*consumer_), "t");
  ASSERT_EQ(poll(*consumer_), "");
  EXPECT_EQ(stored(), 0);

  ASSERT_OK(consumer_->commit({"in", 0}, 1));
  ASSERT_EQ(poll(*consumer_), "");
  EXPECT_EQ(stored(), 4);
}

TEST_F(GroupCommits, StoreNoAdvanceOverAnothersCommit) {
  consumer_ = subscribe();
  feed_transaction(false);
  ASSERT_OK(backend_.offsets->commit("g", {{{"in", 0}, 1}}));

  ASSERT_EQ(poll(*consumer_), "");
  EXPECT_EQ(stored(), 1);
}

TEST_F(GroupCommits, StoreAndDoNotUndoASeekBeforeTheFirstPoll) {
  feed({{.value = "a"}});
  consumer_ = subscribe();
  ASSERT_OK(consumer_->seek({"in", 0}, 1));
  ASSERT_OK(consumer_->rewind());

  EXPECT_EQ(poll(*consumer_), "");
  EXPECT_EQ(stored(), 1);
}

TEST_F(GroupCommits, DoNotStoreASeekPastTheLogEnd) {
  feed({{.value = "a"}});
  consumer_ = subscribe();
  ASSERT_OK(consumer_->seek({"in", 0}, 5000));
  ASSERT_FALSE(consumer_->poll().ok());

  EXPECT_EQ(poll(*subscribe()), "a");
}

TEST_F(GroupCommits, HideAProvisionalStartButResumeAtIt) {
  const SubscribeOptions latest{.group = "g", .reset = OffsetReset::kLatest};
  ASSERT_OK(Consumer::subscribe(backend_, {"in"}, latest));
  feed({{.value = "a"}});
  ASSERT_OK(reopen());

  EXPECT_EQ(stored(), kNoOffset);
  EXPECT_TRUE(backend_.offsets->groups().value().empty());
  EXPECT_EQ(poll(*Consumer::subscribe(backend_, {"in"}, latest).value()), "a");
}

TEST_F(GroupCommits, StoreTheStartWhenTheConsumerWaits) {
  feed({{.value = "a"}});
  consumer_ = subscribe();
  ASSERT_OK(consumer_->seek({"in", 0}, 1));

  consumer_->when([](const Status&) {});
  ASSERT_OK(backend_.offsets->commit("other", {{{"in", 0}, 0}}));  // drives the store

  EXPECT_EQ(stored(), 1);
}

TEST_F(GroupCommits, LetASeekOutrankTheStartOfAnEarlierRunButNoCommit) {
  feed({{.value = "a"}, {.value = "b"}, {.value = "c"}});
  ASSERT_EQ(poll(*subscribe()), "a");
  consumer_ = subscribe();
  ASSERT_OK(consumer_->seek({"in", 0}, 1));
  ASSERT_OK(consumer_->rewind());
  EXPECT_EQ(poll(*consumer_), "b");

  ASSERT_OK(consumer_->commit());
  ASSERT_OK(consumer_->seek({"in", 0}, 0));
  ASSERT_OK(consumer_->rewind());
  EXPECT_EQ(poll(*consumer_), "c");
}

TEST_F(GroupCommits, AcceptOnlyTheirOwnProducersOffsets) {
  feed({{.value = "a"}, {.value = "b"}});
  const auto send = [](Producer& producer, Offset offset) -> Status {
    ONCELOG_TRY(producer.begin());
    ONCELOG_TRY(producer.send_offsets("g", {{{"in", 0}, offset}}));
    return producer.commit();
  };
  ASSERT_EQ(poll(*consumer_), "a");
  ASSERT_OK(send(*producer_, 1));
  EXPECT_OK(commit_with(*consumer_));

  ASSERT_EQ(poll(*consumer_), "b");
  ASSERT_OK(send(*open_producer("other"), consumer_->positions().at(0).offset));
  ASSERT_EQ(poll(*consumer_), "");
  EXPECT_ERROR(ErrorCode::kTransactionAbortable, commit_with(*consumer_));
}

TEST_F(GroupCommits, OfAnotherWorkerEndTheReportOfATruncation) {
  feed({{.value = "a"}});
  consumer_ = subscribe();
  ASSERT_EQ(poll(*consumer_), "a");
  ASSERT_OK(log({"in", 0})->truncate(0));
  feed({{.value = "b"}, {.value = "c"}});
  const auto other = subscribe();
  ASSERT_EQ(poll(*other), "b");
  ASSERT_EQ(poll(*other), "c");
  ASSERT_OK(other->commit());

  ASSERT_OK(consumer_->rewind());

  EXPECT_EQ(poll(*consumer_), "");
}

TEST_F(GroupCommits, ShowThatAPartitionWasAddedUntilItIsRead) {
  const auto read_latest = [this] {
    const SubscribeOptions latest{.group = "g", .reset = OffsetReset::kLatest};
    return poll(*Consumer::subscribe(backend_, {"in"}, latest).value());
  };
  ASSERT_EQ(read_latest(), "");
  ASSERT_OK(reopen({{"in", 2}}));
  ASSERT_OK(backend_.offsets->commit("g", {{{"in", 0}, 0}}));  // a reset keeps the evidence
  ASSERT_OK(open_producer("")->send({"in", 1}, {.value = "a"}));

  EXPECT_EQ(read_latest(), "a");
  ASSERT_OK(backend_.offsets->remove("g", {{"in", 1}}));
  EXPECT_EQ(read_latest(), "");
}

TEST_F(GroupCommits, OfAJobMayExceedTheSizeLimitOfOthers) {
  ASSERT_OK(backend_.close());
  const BackendOptions small{.offsets = {.log_config = {{"max.message.bytes", "500"}}}};
  backend_ = Backend::open(options_on(machine_), {{"in", 20}}, small).value();
  producer_ = open_producer();
  consumer_ = subscribe();
  const std::shared_ptr<Log> offsets = log({"__consumer_offsets", 0});
  FetchBuffer buffer;
  EXPECT_EQ(offsets->fetch({}, buffer).value().batches().size(), 1U);

  EXPECT_OK(commit_with(*consumer_));
  EXPECT_EQ(backend_.offsets->offsets("g").value().size(), 20U);
  EXPECT_ERROR(ErrorCode::kMessageTooLarge, backend_.offsets->commit("g", consumer_->positions()));
}

TEST_F(GroupCommits, OfOthersDoNotExpireOnceAJobHasPolled) {
  ASSERT_OK(reopen());
  ASSERT_OK(
      backend_.offsets->commit("g", {{.partition = {"in", 0}, .offset = 0, .metadata = "m"}}));
  ASSERT_EQ(poll(*open_consumer()), "");
  machine_.io().clock().advance_ms(8 * kDayMs);

  EXPECT_EQ(backend_.offsets->expire().value(), 0U);
  EXPECT_EQ(backend_.offsets->offsets("g").value().at(0).metadata, "m");
}

TEST_F(GroupCommits, OfTheLibraryOutlastTheExpiryEvenAfterAReset) {
  ASSERT_OK(consumer_->commit());
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_offsets("g", {{{"out", 0}, 1}}));
  ASSERT_OK(producer_->commit());
  ASSERT_OK(reopen());
  ASSERT_OK(backend_.offsets->commit("g", {{{"in", 0}, 7}, {{"of-kafka", 0}, 7}}));
  machine_.io().clock().advance_ms(8 * kDayMs);

  EXPECT_EQ(backend_.offsets->expire().value(), 1U);
  EXPECT_EQ(stored(), 7);
}

TEST_F(GroupCommits, OfAJobExpireOnlyOnceItsInputIsDeleted) {
  ASSERT_OK(consumer_->commit());
  consumer_.reset();
  machine_.io().clock().advance_ms(8 * kDayMs);
  ASSERT_OK(log({"in", 0})->close());
  EXPECT_EQ(backend_.offsets->expire().value(), 0U);

  ASSERT_OK(backend_.store->delete_log({"in", 0}));

  EXPECT_EQ(backend_.offsets->expire().value(), 1U);
}

TEST_F(GroupCommits, OfAJobWhoseInputIsElsewhereDoNotExpire) {
  ASSERT_OK(producer_->begin());
  ASSERT_OK(producer_->send_offsets("g", {{{"of-a-database", 0}, 7}}));
  ASSERT_OK(producer_->commit());
  machine_.io().clock().advance_ms(8 * kDayMs);

  EXPECT_EQ(backend_.offsets->expire().value(), 0U);
  EXPECT_EQ(stored(), 7);
}

}  // namespace
}  // namespace oncelog::testing::group_progress_test
