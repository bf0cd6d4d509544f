// The coordinator's rules: epochs, retries, and what a fenced producer is told.
#include "txn/coordinator/transaction_rules.h"

#include <optional>

#include <gtest/gtest.h>

#include "txn/records/name_partition.h"

namespace oncelog {
namespace {

using State = TransactionState;

constexpr ProducerId kId = 4000;
constexpr ProducerId kNewId = 7000;
constexpr TimestampMs kNow = 1'700'000'000'000;

TxnLogValue record_of(State state, ProducerEpoch epoch, int version = 2) {
  TxnLogValue record;
  record.producer_id = kId;
  record.producer_epoch = epoch;
  record.timeout_ms = 1000;
  record.state = state;
  record.client_transaction_version = static_cast<std::int16_t>(version);
  if (state != State::kEmpty) record.topics.emplace();
  return record;
}

TransactionalProducer caller(ProducerEpoch epoch, int version = 2, ProducerId id = kId) {
  return {"tx", {id, epoch}, version};
}

Decision commit(int version = 2) {
  return {.commit = true, .transaction_version = version};
}

TEST(TransactionRules, StoreVersionOneSoThatJavaCanTakeOverAtFeatureLevelZero) {
  const TxnLogValue ongoing = with_partitions(record_of(State::kEmpty, 5), {{"a", 0}}, 1, kNow);
  const TxnLogValue decided = prepared(ongoing, commit(1), kNow);

  EXPECT_EQ(ongoing.client_transaction_version, 0);
  EXPECT_EQ(decided.client_transaction_version, 0);
  EXPECT_EQ(completed(decided, kNow).client_transaction_version, 0);
  EXPECT_EQ(prepared(ongoing, commit(2), kNow).client_transaction_version, 2);
}

TEST(TransactionRules, RaiseTheEpochAtEveryEndOfVersionTwo) {
  const TxnLogValue ongoing =
      with_partitions(record_of(State::kEmpty, 5), {{"a", 0}, {"a", 1}, {"b", 0}}, 2, kNow);

  const TxnLogValue decided = prepared(ongoing, commit(), kNow + 1);
  const TxnLogValue done = completed(decided, kNow + 2);

  EXPECT_EQ(ongoing.producer_epoch, 5);
  EXPECT_EQ(decided.state, State::kPrepareCommit);
  EXPECT_EQ(decided.producer_epoch, 6);
  EXPECT_EQ(partitions_of(decided), partitions_of(ongoing));
  EXPECT_EQ(next_identity(decided), (ProducerIdentity{kId, 6}));
  EXPECT_EQ(done.state, State::kCompleteCommit);
  EXPECT_EQ(identity_of(done), (ProducerIdentity{kId, 6}));
  EXPECT_TRUE(partitions_of(done).empty());
  EXPECT_EQ(done.start_ms, kNow);
}

TEST(TransactionRules, KeepTheEpochOfVersionOne) {
  const TxnLogValue decided = prepared(record_of(State::kOngoing, 5, 1), commit(1), kNow);

  EXPECT_EQ(decided.producer_epoch, 5);
  EXPECT_EQ(identity_of(completed(decided, kNow)), (ProducerIdentity{kId, 5}));
}

TEST(TransactionRules, GoOnWithANewProducerIdWhenTheEpochsAreUsedUp) {
  const TxnLogValue last = record_of(State::kOngoing, kProducerEpochMax);
  ASSERT_TRUE(needs_producer_id(last, commit()));
  Decision decision = commit();
  decision.next_producer_id = kNewId;

  const TxnLogValue decided = prepared(last, decision, kNow);
  const TxnLogValue done = completed(decided, kNow);

  EXPECT_EQ(identity_of(decided), (ProducerIdentity{kId, 32767})) << "the markers' epoch";
  EXPECT_EQ(next_identity(decided), (ProducerIdentity{kNewId, 0}));
  EXPECT_EQ(identity_of(done), (ProducerIdentity{kNewId, 0}));
  EXPECT_EQ(done.previous_producer_id, kId);
  // The answer was lost: the same call again.
  EXPECT_EQ(decide_end(done, caller(kProducerEpochMax), true).value(), EndStep::kRepeat);
  EXPECT_EQ(decide_init(done, kNoProducerEpoch, ProducerIdentity{kId, kProducerEpochMax}).value(),
            InitStep::kRepeat);
}

TEST(TransactionRules, AnswerTheRetryOfAnEndAsTheFirstCall) {
  const TxnLogValue committed = completed(prepared(record_of(State::kOngoing, 5), commit(), 0), 0);

  EXPECT_EQ(decide_end(committed, caller(5), true).value(), EndStep::kRepeat);
  EXPECT_EQ(decide_end(committed, caller(5), false).error().code, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(decide_end(committed, caller(4), true).error().code, ErrorCode::kProducerFenced);
  const TxnLogValue old = completed(prepared(record_of(State::kOngoing, 5, 1), commit(1), 0), 0);
  EXPECT_EQ(decide_end(old, caller(5, 1), true).value(), EndStep::kRepeat);
  EXPECT_EQ(decide_end(old, caller(5, 1), false).error().code, ErrorCode::kInvalidTxnState);
}

TEST(TransactionRules, NeverLetALateEndReachTheNextTransaction) {
  const TxnLogValue committed = completed(prepared(record_of(State::kOngoing, 5), commit(), 0), 0);
  const TxnLogValue next = with_partitions(committed, {{"a", 0}}, 2, kNow);

  for (const bool commits : {true, false}) {
    EXPECT_EQ(decide_end(next, caller(5), commits).error().code, ErrorCode::kProducerFenced);
  }
}

TEST(TransactionRules, AbortNothingForItsEpochAndCommitNothingNever) {
  for (const State state : {State::kEmpty, State::kCompleteCommit, State::kCompleteAbort}) {
    const TxnLogValue record = record_of(state, 5);
    EXPECT_EQ(decide_end(record, caller(5), false).value(), EndStep::kDecide);
    EXPECT_EQ(decide_end(record, caller(5), true).error().code, ErrorCode::kInvalidTxnState);
    const Decision abort{.commit = false};
    EXPECT_EQ(prepared(record, abort, kNow).producer_epoch, 6);
    EXPECT_EQ(prepared(record, abort, kNow).start_ms, kNow);
  }
  EXPECT_EQ(decide_end(record_of(State::kEmpty, 5, 1), caller(5, 1), false).error().code,
            ErrorCode::kInvalidTxnState);
}

// A fence that raised the epoch by one would look like the end of the producer's own transaction:
// it would be given the next epoch and go on.
TEST(TransactionRules, FenceSoThatTheOldProducerCannotTakeItForItsOwnEnd) {
  for (const int version : {1, 2}) {
    for (const ProducerEpoch epoch : {ProducerEpoch{0}, ProducerEpoch{32765}, kProducerEpochMax}) {
      SCOPED_TRACE(epoch);
      const Decision fence{.commit = false, .transaction_version = version, .fences = true};
      const TxnLogValue aborted =
          completed(prepared(record_of(State::kOngoing, epoch, version), fence, 0), 0);

      EXPECT_GT(aborted.producer_epoch, epoch);
      for (const bool commits : {true, false}) {
        EXPECT_EQ(decide_end(aborted, caller(epoch, version), commits).error().code,
                  ErrorCode::kProducerFenced);
      }
      EXPECT_EQ(decide_init(aborted, kNoProducerEpoch, ProducerIdentity{kId, epoch}).error().code,
                ErrorCode::kProducerFenced);
    }
  }
}

TEST(TransactionRules, GiveANewHolderTheNextEpochOrANewId) {
  EXPECT_EQ(decide_init(record_of(State::kEmpty, 3), -1, {}).value(), InitStep::kNextEpoch);
  EXPECT_EQ(decide_init(record_of(State::kOngoing, 3), -1, {}).value(), InitStep::kAbortFirst);
  for (const ProducerEpoch used_up : {kProducerEpochMax, ProducerEpoch{32767}}) {
    EXPECT_EQ(decide_init(record_of(State::kCompleteAbort, used_up), -1, {}).value(),
              InitStep::kNewProducerId);
  }
}

TEST(TransactionRules, LetAProducerThatSaysWhoItIsGoOnOnce) {
  const TxnLogValue record = record_of(State::kCompleteAbort, 3, 1);
  const ProducerIdentity me{kId, 3};
  ASSERT_EQ(decide_init(record, -1, me).value(), InitStep::kNextEpoch);
  const TxnLogValue next = initialised(record, {kId, 4}, 500, kNow);

  EXPECT_EQ(decide_init(next, 3, me).value(), InitStep::kRepeat) << "the answer was lost";
  EXPECT_EQ(decide_init(next, kNoProducerEpoch, me).error().code, ErrorCode::kProducerFenced)
      << "another one took the id";
  const TxnLogValue ongoing = with_partitions(next, {{"a", 0}}, 1, kNow);
  EXPECT_EQ(decide_init(ongoing, 3, me).error().code, ErrorCode::kProducerFenced)
      << "a late call must not end what was begun since";
}

TEST(TransactionRules, TellAnotherProducerIdFromAnotherEpoch) {
  const TxnLogValue record = record_of(State::kOngoing, 5);

  EXPECT_EQ(check_producer(record, caller(5, 2, 1)).error().code,
            ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(check_producer(record, caller(4)).error().code, ErrorCode::kProducerFenced);
  EXPECT_EQ(check_producer(record, caller(6)).error().code, ErrorCode::kProducerFenced);
  EXPECT_TRUE(check_producer(record, caller(5)).ok());
}

TEST(TransactionRules, BeginAnewWithThePartitionsOfThisTransactionOnly) {
  const TxnLogValue first = with_partitions(record_of(State::kEmpty, 0), {{"a", 0}}, 2, kNow);
  const TxnLogValue more = with_partitions(first, {{"a", 0}, {"b", 3}}, 2, kNow + 5);
  const TxnLogValue next =
      with_partitions(completed(prepared(more, commit(), kNow), kNow), {{"c", 1}}, 2, kNow + 9);

  EXPECT_EQ(partitions_of(more), (std::vector<TopicPartition>{{"a", 0}, {"b", 3}}));
  EXPECT_EQ(more.start_ms, kNow);
  EXPECT_TRUE(has_partitions(more, {{"b", 3}}));
  EXPECT_FALSE(has_partitions(more, {{"b", 3}, {"b", 0}}));
  EXPECT_EQ(partitions_of(next), (std::vector<TopicPartition>{{"c", 1}}));
  EXPECT_EQ(next.start_ms, kNow + 9);
}

TEST(TransactionRules, TimeOutOpenTransactionsAndExpireIdleIds) {
  TxnLogValue record = record_of(State::kOngoing, 0);
  record.start_ms = kNow;
  record.last_update_ms = kNow;

  EXPECT_FALSE(is_timed_out(record, kNow + 1000));
  EXPECT_TRUE(is_timed_out(record, kNow + 1001));
  EXPECT_FALSE(is_idle(record, 1, kNow + 5000));
  record.state = State::kCompleteCommit;
  EXPECT_FALSE(is_timed_out(record, kNow + 5000));
  EXPECT_TRUE(is_idle(record, 5000, kNow + 5000));
  EXPECT_FALSE(is_idle(record, 5001, kNow + 5000));
}

TEST(NamePartition, FollowsJavasHashOfUtf16) {
  EXPECT_EQ(java_hash(""), 0);
  EXPECT_EQ(java_hash("hello"), 99162322);
  EXPECT_EQ(java_hash("\xC3\xA9"), 0xE9);
  EXPECT_EQ(java_hash("\xF0\x9F\x98\x80"), 31 * 0xD83D + 0xDE00) << "two units";
  EXPECT_EQ(java_hash("polygenelubricants"), INT32_MIN);
  EXPECT_EQ(partition_of_name("polygenelubricants", 50), 0);
  EXPECT_EQ(partition_of_name("hello", 50), 22);
}

TEST(NamePartition, RefusesWhatIsNoUtf8) {
  for (const char* text : {"\x80", "\xC3", "\xC0\x80", "\xE2\x82", "\xED\xA0\x80",
                           "\xF5\x80\x80\x80", "\xF4\x90\x80\x80", "\xFF", "a\xC3("}) {
    EXPECT_EQ(java_hash(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace oncelog
