// Every invariant of the oracle is broken once: a history that promises something other than what
// a real log holds must be found out, by the right name.
#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/endian.h"
#include "storage/segment/file_names.h"
#include "tests/tools/torture/torture_world.h"

namespace oncelog::torture {
namespace {

using Kind = Event::Kind;

constexpr ProducerId kPlain = 10;
constexpr ProducerId kTransactional = 100;

/// What a test needs to have happened: a committed, an aborted and an open transaction among other
/// batches, everything shown.
class OracleFinds : public ::testing::Test {
 protected:
  OracleFinds() {
    (void)world_.data(0, kPlain, 2);
    (void)world_.data(0, kTransactional, 2);
    (void)world_.marker(0, kTransactional, true);
    (void)world_.data(0, kTransactional + 1, 1);
    (void)world_.marker(0, kTransactional + 1, false);
    (void)world_.plain(0, 3);
    (void)world_.data(0, kPlain, 1);
    world_.show();
    (void)world_.data(0, kTransactional, 2);
    (void)world_.plain(0, 1);
    end_ = world_.log().offsets().log_end;
  }

  /// The last event of a kind, or one before it.
  Event& last(Kind kind, std::size_t back = 0) {
    for (auto event = world_.events.rbegin(); event != world_.events.rend(); ++event) {
      if (event->kind == kind && back-- == 0) return *event;
    }
    std::abort();
  }
  /// A batch that the log never got.
  void promise(Kind answer, Durability durability = Durability::kDurable) {
    Event event = last(Kind::kSubmitted);
    event.batch += 1000;
    event.content += 1;
    world_.events.push_back(event);
    event = Event{};
    event.kind = answer;
    event.batch = last(Kind::kSubmitted).batch;
    event.offset = end_;
    event.durability = durability;
    world_.events.push_back(event);
  }
  std::string found(Crash crash = Crash::kPower) {
    return names_of(world_.check(world_.fold(world_.events), crash).violations);
  }
  /// `./test kafka` provides the loader.
  void expect_with_kafka(const std::string& names) {
    if (!kafka::has_loader()) return;
    EXPECT_EQ(names_of(world_.check_broker(world_.fold(world_.events), Crash::kPower)), names);
  }

  TortureWorld world_;
  Offset end_ = 0;
};

TEST_F(OracleFinds, NothingWhenNothingIsWrong) {
  EXPECT_EQ(found(), "");
  expect_with_kafka("");
}

TEST_F(OracleFinds, AnAcknowledgedBatchThatIsLost) {
  promise(Kind::kAcknowledged);

  EXPECT_EQ(found(), "acknowledged_lost");
  expect_with_kafka("broker_loses");
}

TEST_F(OracleFinds, NoLossOfWhatWasOnlyWrittenWhenPowerGoes) {
  promise(Kind::kAcknowledged, Durability::kWritten);

  EXPECT_EQ(found(Crash::kPower), "");
  EXPECT_EQ(found(Crash::kProcess), "acknowledged_lost");
}

TEST_F(OracleFinds, NoLossOfWhatFailed) {
  promise(Kind::kFailed);

  EXPECT_EQ(found(), "");
}

TEST_F(OracleFinds, AHoleBeforeWhatIsThere) {
  Event& batch = last(Kind::kSubmitted, 1);
  std::swap(batch.content, last(Kind::kSubmitted).content);

  EXPECT_EQ(found(), "hole");
}

TEST_F(OracleFinds, ABatchAtAnotherOffsetThanItWasAcknowledged) {
  last(Kind::kAcknowledged).offset += 1;

  EXPECT_EQ(found(), "hole");
}

TEST_F(OracleFinds, AnOffsetWithAnotherValue) {
  last(Kind::kSubmitted).content += 1;

  EXPECT_EQ(found(), "value_changed");
  expect_with_kafka("broker_loses");
}

TEST_F(OracleFinds, WhatCameBackAfterItWasCut) {
  History history = world_.fold(world_.events);
  CheckResult cut = world_.check(history, Crash::kPower);
  --cut.logs[0].batches;
  --cut.logs[0].log_end;
  history.settle(cut.logs, Crash::kPower);

  EXPECT_EQ(names_of(world_.check(history, Crash::kPower).violations), "came_back");
}

TEST_F(OracleFinds, WhatWasRefusedAndIsThere) {
  last(Kind::kAcknowledged).kind = Kind::kRefused;

  EXPECT_EQ(found(), "came_back");
}

TEST_F(OracleFinds, WhatReadersWereShownAndIsLost) {
  promise(Kind::kFailed);
  Event shown = last(Kind::kShown);
  shown.second = end_ + 1;
  world_.events.push_back(shown);

  EXPECT_EQ(found(), "read_lost watermark_back");
}

TEST_F(OracleFinds, ALogStartThatWentBack) {
  Event deleted;
  deleted.kind = Kind::kDeleting;
  deleted.offset = 4;
  world_.events.push_back(deleted);
  deleted.kind = Kind::kDeleted;
  world_.events.push_back(deleted);

  EXPECT_EQ(found(), "watermark_back");
  expect_with_kafka("watermark_back");
}

// The oracle took the answer of a retention pass for what was asked, so a pass that deleted more
// than its rules allow went unseen.
TEST_F(OracleFinds, ADeletionOfMoreThanWasAsked) {
  world_.delete_records(0, 3);
  EXPECT_EQ(found(), "");
  last(Kind::kDeleting).offset -= 1;

  EXPECT_EQ(found(), "acknowledged_lost");
}

TEST_F(OracleFinds, ALeaderEpochThatNoBatchHas) {
  ASSERT_TRUE(world_.log().assign_leader_epoch(5).ok());
  ASSERT_TRUE(world_.plain(0).ok());
  EXPECT_EQ(found(Crash::kNone), "");
  const std::string path =
      world_.log().directory() + '/' +
      file_name(FileKind::kLog, world_.log().state()->segments.back().base_offset);
  std::vector<std::byte> bytes = *world_.disk().read_file(path);
  std::size_t last_batch = 0;
  for (std::size_t at = 0; at < bytes.size(); at += 12 + load_be<std::uint32_t>(bytes, at + 8))
    last_batch = at;
  store_be<LeaderEpoch>(bytes, last_batch + 12, 4);
  ASSERT_TRUE(world_.disk().write_file(path, bytes).ok());

  EXPECT_EQ(found(Crash::kNone), "snapshot_differs");
}

TEST_F(OracleFinds, AnAbortedTransactionThatIsVisible) {
  Event& commit = *std::find_if(world_.events.begin(), world_.events.end(), [](const Event& event) {
    return event.batch_kind == BatchKind::kCommit;
  });
  commit.batch_kind = BatchKind::kAbort;

  EXPECT_EQ(found(), "aborted_visible snapshot_differs");
  expect_with_kafka("broker_shows_aborted");
}

TEST_F(OracleFinds, AProducerThatIsKnownOtherwise) {
  last(Kind::kSubmitted, 1).timestamp += 1;

  EXPECT_EQ(found(), "snapshot_differs");
}

TEST_F(OracleFinds, ALastStableOffsetAboveAnOpenTransaction) {
  world_.show();
  last(Kind::kShown).third = end_;

  EXPECT_EQ(found(Crash::kNone), "lso_wrong watermark_back");
}

TEST_F(OracleFinds, ATimestampThatLeadsElsewhere) {
  // Of nobody, so that no producer's last timestamp differs; many, so that samples meet them.
  for (int i = 0; i < 30; ++i)
    (void)world_.plain(0);
  for (Event& event : world_.events) {
    if (event.kind == Kind::kSubmitted && event.producer_id < 0) event.timestamp += 1000;
  }

  EXPECT_EQ(found(), "index_wrong");
}

TEST_F(OracleFinds, ARetryThatIsStoredAgainOrMoved) {
  (void)world_.retry(0, kPlain);
  ASSERT_TRUE(last(Kind::kAcknowledged).duplicate);
  EXPECT_EQ(found(), "");
  last(Kind::kAcknowledged).offset -= 1;
  EXPECT_EQ(found(), "retry_moved");
  last(Kind::kAcknowledged).duplicate = false;
  EXPECT_EQ(found(), "sequence_twice");
}

TEST_F(OracleFinds, AFencedEpochThatWrites) {
  (void)world_.marker(0, kTransactional, false, 1);
  (void)world_.send(0, world_.batch(kTransactional, 0, 4));
  ASSERT_EQ(world_.events.back().kind, Kind::kRefused);
  EXPECT_EQ(found(), "");
  world_.events.back().kind = Kind::kAcknowledged;
  world_.events.back().offset = end_ + 1;

  EXPECT_EQ(found(), "acknowledged_lost fenced_wrote");
}

TEST_F(OracleFinds, ASequenceThatLeavesAGap) {
  (void)world_.send(0, world_.batch(kPlain, 0, 4000));
  ASSERT_EQ(world_.events.back().kind, Kind::kRefused);
  world_.events.back().kind = Kind::kAcknowledged;
  world_.events.back().offset = end_;

  EXPECT_EQ(found(), "acknowledged_lost sequence_twice");
}

TEST_F(OracleFinds, AnAcknowledgementAfterAnError) {
  last(Kind::kAcknowledged, 1).kind = Kind::kFailed;

  EXPECT_EQ(found(), "ack_after_error");
}

TEST_F(OracleFinds, ALogThatDoesNotOpenUnlessItsDamageIsKnown) {
  const History history = world_.fold(world_.events);
  const std::vector<Error> errors{make_error(ErrorCode::kDamaged, "bad")};

  EXPECT_EQ(names_of(check_recovered({nullptr}, errors, history, {Crash::kPower, 0}).violations),
            "does_not_open");
  EXPECT_EQ(names_of(check_recovered({nullptr}, errors, history, {Crash::kPower, 1}).violations),
            "");
}

TEST_F(OracleFinds, DamageThatIsSilent) {
  promise(Kind::kAcknowledged);
  const History history = world_.fold(world_.events);

  EXPECT_EQ(names_of(check_recovered(world_.logs(), {}, history, {Crash::kPower, 1}).violations),
            "damage_silent");
}

}  // namespace
}  // namespace oncelog::torture
