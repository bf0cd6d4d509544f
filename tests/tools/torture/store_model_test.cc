// The model of the simulated store accepts what a crash may leave, and nothing else.
#include "tools/torture/store/store_model.h"

#include <optional>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/store/timeline.h"

namespace oncelog::torture::store_level {
namespace {

std::string_view verdict_of(const std::optional<Violation>& finding) {
  return finding ? to_string(finding->invariant) : "accepted";
}

/// Records 1 to 3 at offsets 1 to 3, with one key. The first is durable, the others are written.
class StoreModel : public ::testing::Test {
 protected:
  StoreModel() {
    for (RecordId id = 1; id <= 3; ++id) {
      log().records.push_back({.id = id, .value_bytes = 5});
      log().acknowledge(id, id, id == 1);
    }
  }

  Incarnation& log() { return name_.candidates.back(); }

  std::string_view judge(const std::vector<RecordId>& ids, const std::string& topic_id = "old") {
    ObservedLog observed{topic_id};
    for (const RecordId id : ids)
      observed.records.push_back({.id = id, .value_bytes = 5, .offset = id});
    NameModel copy = name_;
    return verdict_of(reconcile(copy, observed, outcomes_));
  }

  NameModel name_{{{.topic_id = "old"}}, false};
  Outcomes outcomes_;
};

TEST_F(StoreModel, RequiresWrittenRecordsAfterAKill) {
  EXPECT_EQ(judge({1, 2, 3}), "accepted");
  EXPECT_EQ(judge({1, 2}), "acknowledged_lost");
}

TEST_F(StoreModel, RequiresDurableRecordsAndNoHoleAfterAPowerLoss) {
  name_.lose_power();

  EXPECT_EQ(judge({1}), "accepted");
  EXPECT_EQ(judge({}), "acknowledged_lost");
  EXPECT_EQ(judge({1, 3}), "hole");
}

TEST_F(StoreModel, LetsOnlyOtherWritersOvertakeASentRecordAndOnlyUntilItsFlush) {
  for (RecordId id = 4; id <= 6; ++id)
    log().records.push_back({.id = id, .value_bytes = 5});
  log().begin_send(4);
  log().begin_send(5);
  log().settle_sends();
  log().records.push_back({.id = 7, .value_bytes = 5});

  EXPECT_EQ(judge({1, 2, 3, 4, 5, 6, 7}), "accepted");
  EXPECT_EQ(judge({1, 2, 3, 6, 4, 5, 7}), "accepted");
  EXPECT_EQ(judge({1, 2, 3, 6, 4}), "accepted");
  EXPECT_EQ(judge({1, 2, 3, 5, 4, 6, 7}), "value_changed");
  EXPECT_EQ(judge({1, 2, 3, 4, 6, 7, 5}), "value_changed");
  EXPECT_EQ(judge({1, 2, 3, 4, 6, 4, 5}), "value_changed");
}

TEST_F(StoreModel, RejectsTruncatedRecordsOnlyOnceTheTruncationSucceeded) {
  log().begin_truncation(2);
  EXPECT_EQ(judge({1, 2}), "accepted");

  log().end_truncation(2);
  EXPECT_EQ(judge({1, 2}), "came_back");
}

TEST_F(StoreModel, RequiresTheNewestRecordOfAKeyAfterCompaction) {
  log().allow_compaction(outcomes_);

  EXPECT_EQ(judge({3}), "accepted");
  EXPECT_EQ(judge({1, 2}), "acknowledged_lost");
}

TEST_F(StoreModel, RejectsALogThatRestartedEmptyOrVanished) {
  EXPECT_EQ(judge({}, "new"), "acknowledged_lost");
  EXPECT_EQ(verdict_of(reconcile_absent(name_)), "acknowledged_lost");
}

TEST_F(StoreModel, AcceptsAWholeLogOrNoneAfterAFailedDeletion) {
  name_.may_be_absent = true;

  EXPECT_EQ(judge({1, 2, 3}), "accepted");
  EXPECT_EQ(judge({1}), "acknowledged_lost");
  EXPECT_EQ(verdict_of(reconcile_absent(name_)), "accepted");
  EXPECT_EQ(judge({1, 2, 3}), "came_back");
}

TEST_F(StoreModel, RejectsRecordsOfAnEarlierIncarnationWithTheSameTopicId) {
  name_ = {{{.topic_id = "old"}}, false};

  EXPECT_EQ(judge({1}), "came_back");
}

TEST_F(StoreModel, RequiresOneOutcomeOfACommitInDoubt) {
  outcomes_ = {Outcome::kInDoubt};
  log().records = {{.id = 1, .transaction = 0}};
  const ObservedLog committed{.topic_id = "old",
                              .records = {{.id = 1, .verdict = BatchVerdict::kCommitted}}};
  Register group{{.acknowledged = true}, {7, 0, true}};

  EXPECT_EQ(verdict_of(reconcile(name_, committed, outcomes_)), "accepted");
  EXPECT_EQ(verdict_of(reconcile(group, -1, outcomes_)), "transaction_split");
  EXPECT_EQ(verdict_of(reconcile(group, 7, outcomes_)), "accepted");
}

TEST_F(StoreModel, RequiresOnlyTheEndOfALogThatWasNotRead) {
  NameModel copy = name_;
  EXPECT_EQ(verdict_of(reconcile(copy, {.topic_id = "old", .end = 4, .read_from = 4}, outcomes_)),
            "accepted");
  EXPECT_EQ(verdict_of(reconcile(name_, {.topic_id = "old", .end = 3, .read_from = 3}, outcomes_)),
            "acknowledged_lost");
}

/// After a flushed record at offset 0, a `Producer` sends record 2. Record 3, which has its key, is
/// appended before the commit.
class OvertakenSend : public ::testing::Test {
 protected:
  OvertakenSend() {
    log_.acknowledge(1, 0, true);
    log_.begin_send(2);
    log_.settle_sends();
  }

  std::string_view judge(const std::vector<ObservedRecord>& records, Offset read_from = 0) {
    NameModel name{{log_}, false};
    return verdict_of(
        reconcile(name, {.end = 3, .records = records, .read_from = read_from}, outcomes_));
  }
  static ObservedRecord sent_at(Offset offset) { return {2, 5, offset, BatchVerdict::kCommitted}; }

  Outcomes outcomes_{Outcome::kCommitted};
  Incarnation log_{.records = {{1, 0, 5}, {2, 1, 5, kNoOffset, 0}, {3, 1, 5}}};
  const ObservedRecord first_{1, 5, 0};
};

TEST_F(OvertakenSend, IsPlacedByAPartialRead) {
  log_.acknowledge(3, 1, true);

  EXPECT_EQ(judge({{3, 5, 1}, sent_at(2)}, 1), "accepted");
  EXPECT_EQ(judge({sent_at(2)}, 1), "acknowledged_lost");
}

TEST_F(OvertakenSend, KeepsItsPlaceIfAPartialReadDoesNotSeeIt) {
  log_.acknowledge(3, 2, true);
  NameModel name{{log_}, false};

  ASSERT_EQ(
      verdict_of(reconcile(name, {.end = 3, .records = {{3, 5, 2}}, .read_from = 2}, outcomes_)),
      "accepted");

  log_ = name.candidates.at(0);
  EXPECT_EQ(judge({first_, sent_at(1), {3, 5, 2}}), "accepted");
}

TEST_F(OvertakenSend, ReplacesTheOtherRecordOnlyAfterACompaction) {
  log_.acknowledge(3, 1, true);
  EXPECT_EQ(judge({first_, sent_at(2)}), "acknowledged_lost");

  log_.allow_compaction(outcomes_);
  EXPECT_EQ(judge({first_, sent_at(2)}), "accepted");
}

TEST_F(OvertakenSend, ReplacesTheOtherRecordInAnUncommittedReadingUnlessItWasAborted) {
  log_.acknowledge(3, 1, true);
  log_.allow_compaction(outcomes_);
  const auto judge_reading = [&](Outcome outcome) {
    Timeline timeline;
    timeline.add({{log_}, false}, {outcome});
    return verdict_of(timeline.check({.records = {first_, {2, 5, 2}}}));
  };

  EXPECT_EQ(judge_reading(Outcome::kCommitted), "accepted");
  EXPECT_EQ(judge_reading(Outcome::kNotCommitted), "acknowledged_lost");
}

TEST_F(OvertakenSend, DoesNotReplaceALaterRecord) {
  log_.acknowledge(3, 2, true);
  log_.allow_compaction(outcomes_);

  EXPECT_EQ(judge({first_, sent_at(1)}), "acknowledged_lost");
}

TEST_F(OvertakenSend, IsNotRemovedTogetherWithTheOtherRecord) {
  log_.acknowledge(3, 1, true);
  log_.allow_compaction(outcomes_);

  EXPECT_EQ(judge({first_}), "acknowledged_lost");
}

TEST_F(OvertakenSend, ReplacesNothingIfItsCommitInDoubtHasFailed) {
  outcomes_ = {Outcome::kInDoubt};
  log_.acknowledge(3, 1, true);
  log_.allow_compaction(outcomes_);

  EXPECT_EQ(judge({first_, {2, 5, 2, BatchVerdict::kAborted}}), "acknowledged_lost");
}

/// Offsets 0 to 3 of a compacted log: a value, its tombstone, a committed record and an open one.
class CommittedReading : public ::testing::Test {
 protected:
  CommittedReading() {
    for (RecordId id = 1; id <= 4; ++id)
      log_.acknowledge(id, Offset{id} - 1, true);
    log_.allow_compaction(outcomes_);
  }

  std::string_view judge(const std::vector<ObservedRecord>& records) const {
    const ObservedLog reading{.end = 3, .records = records};
    const std::optional<Violation> wrong = check_shown(log_, reading, outcomes_);
    return verdict_of(wrong ? wrong : check_complete(log_, reading, outcomes_));
  }

  const Outcomes outcomes_{Outcome::kCommitted, Outcome::kNotCommitted};
  Incarnation log_{
      .records = {{1, 0, 5}, {2, 0, 0}, {3, 1, 5, kNoOffset, 0}, {4, 1, 5, kNoOffset, 1}}};
  const ObservedRecord value_{1, 5, 0};
  const ObservedRecord tombstone_{0, 0, 1};
  const ObservedRecord committed_{3, 5, 2};
  const ObservedRecord open_{4, 5, 3};
};

TEST_F(CommittedReading, MayLackCompactedRecords) {
  EXPECT_EQ(judge({committed_}), "accepted");
}

TEST_F(CommittedReading, NeedsEveryCommit) {
  EXPECT_EQ(judge({value_, tombstone_}), "acknowledged_lost");
}

TEST_F(CommittedReading, HasNoValueThatOutlivesItsTombstone) {
  EXPECT_EQ(judge({value_, committed_}), "came_back");
}

TEST_F(CommittedReading, HasNoRecordOfAnOpenTransaction) {
  EXPECT_EQ(judge({committed_, open_}), "aborted_visible");
}

}  // namespace
}  // namespace oncelog::torture::store_level
