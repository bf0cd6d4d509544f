// Folding events: what is promised at each moment.
#include "tools/torture/check/history.h"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog::torture {
namespace {

using Kind = Event::Kind;

Event event_of(Kind kind, Offset offset = kNoOffset) {
  Event event;
  event.kind = kind;
  event.offset = offset;
  return event;
}

/// Submissions of one record each, at offsets 0, 1, ...
class TortureHistory : public ::testing::Test {
 protected:
  TortureHistory() { open(Durability::kDurable, Visibility::kDurable); }
  void open(Durability durability, Visibility visibility) {
    Event event = event_of(Kind::kOpened);
    event.durability = durability;
    event.visibility = visibility;
    history_.record(event);
  }
  BatchNumber submit(std::int32_t records = 1) {
    Event event = event_of(Kind::kSubmitted);
    event.batch = ++last_;
    event.content = 1000 + last_;
    event.records = records;
    history_.record(event);
    return last_;
  }
  void answer(BatchNumber batch, Kind kind, Offset offset = kNoOffset,
              Durability durability = Durability::kDurable) {
    Event event = event_of(kind, offset);
    event.batch = batch;
    event.durability = durability;
    history_.record(event);
  }
  void show(Offset high_watermark) {
    Event event = event_of(Kind::kShown, 0);
    event.second = high_watermark;
    event.third = high_watermark;
    history_.record(event);
  }
  std::size_t promised(Crash crash) const { return history_.guaranteed(0, crash).most(); }
  const History::Log& log() const { return history_.log(0); }

  History history_{1};
  BatchNumber last_ = 0;
};

TEST_F(TortureHistory, LetsCompactionTakeWhatALaterBatchOfTheKeyReplaced) {
  for (int i = 0; i < 5; ++i)
    submit();
  Replay memory;
  EXPECT_TRUE(log().taken_by_compaction(memory).empty());

  history_.record(event_of(Kind::kCompacting, 3));

  EXPECT_EQ(log().taken_by_compaction(memory),
            (std::vector<bool>{true, true, false, false, false}));
}

TEST_F(TortureHistory, PromisesWhatIsAcknowledgedAndAllBeforeIt) {
  submit();
  const BatchNumber second = submit();
  submit();
  answer(second, Kind::kAcknowledged, 1);

  EXPECT_EQ(promised(Crash::kPower), 2U);
  EXPECT_EQ(log().batches.size(), 3U);
  EXPECT_EQ(log().end, 3);
}

TEST_F(TortureHistory, PromisesWhatIsOnlyWrittenOverTheEndOfAProcess) {
  answer(submit(), Kind::kAcknowledged, 0, Durability::kDurable);
  answer(submit(), Kind::kAcknowledged, 1, Durability::kWritten);

  EXPECT_EQ(promised(Crash::kProcess), 2U);
  EXPECT_EQ(promised(Crash::kPower), 1U);
  history_.record(event_of(Kind::kFlushed));
  EXPECT_EQ(promised(Crash::kPower), 2U);
}

TEST_F(TortureHistory, PromisesWhatReadersWereShown) {
  submit();
  submit();
  show(2);

  EXPECT_EQ(history_.guaranteed(0, Crash::kPower).acknowledged, 0U);
  EXPECT_EQ(history_.guaranteed(0, Crash::kPower).shown, 2U);
}

TEST_F(TortureHistory, PromisesReadersNothingOfWhatIsOnlyWrittenWhenPowerGoes) {
  open(Durability::kWritten, Visibility::kWritten);
  submit();
  show(1);

  EXPECT_EQ(promised(Crash::kProcess), 1U);
  EXPECT_EQ(promised(Crash::kPower), 0U);
  // Shown before the log became one that shows durable offsets only.
  open(Durability::kDurable, Visibility::kDurable);
  EXPECT_EQ(promised(Crash::kPower), 0U);
}

TEST_F(TortureHistory, PromisesOnlyWhatAnUnansweredTruncationLeaves) {
  for (Offset offset = 0; offset < 4; ++offset)
    answer(submit(), Kind::kAcknowledged, offset);
  history_.record(event_of(Kind::kTruncating, 2));
  EXPECT_EQ(promised(Crash::kPower), 2U);
  EXPECT_EQ(log().batches.size(), 4U);

  history_.record(event_of(Kind::kTruncated, 2));

  EXPECT_EQ(log().batches.size(), 2U);
  EXPECT_EQ(log().gone.size(), 2U);
  EXPECT_EQ(log().end, 2);
}

TEST_F(TortureHistory, GivesALongTruncatedBatchAwayWholeAndTheOffsetAskedForNext) {
  answer(submit(3), Kind::kAcknowledged, 0);
  history_.record(event_of(Kind::kTruncating, 1));
  history_.record(event_of(Kind::kTruncated, 1));
  submit();

  EXPECT_EQ(log().batches.size(), 1U);
  EXPECT_EQ(log().batches.front().first_offset, 1);
}

TEST_F(TortureHistory, MovesWhatIsBehindARefusedBatchUp) {
  const BatchNumber first = submit(5);
  submit();
  answer(first, Kind::kRefused);

  EXPECT_EQ(log().batches.size(), 1U);
  EXPECT_EQ(log().batches.front().first_offset, 0);
  EXPECT_EQ(log().refused.size(), 1U);
}

TEST_F(TortureHistory, SettlesTheUnknownByWhatRecoveryLeft) {
  answer(submit(), Kind::kAcknowledged, 0);
  submit();
  answer(submit(), Kind::kFailed);
  RecoveredLog left;
  left.open = true;
  left.batches = 2;
  left.log_end = left.high_watermark = left.last_stable = 2;

  history_.settle({left}, Crash::kPower);

  EXPECT_EQ(log().batches.size(), 2U);
  EXPECT_EQ(log().gone.size(), 1U);
  EXPECT_EQ(promised(Crash::kPower), 2U);
  EXPECT_FALSE(log().failed);
}

TEST_F(TortureHistory, SettlesWhatADeadProcessOnlyWroteAsWritten) {
  open(Durability::kWritten, Visibility::kWritten);
  submit();
  RecoveredLog left;
  left.open = true;
  left.batches = 1;
  left.log_end = left.high_watermark = left.last_stable = 1;

  history_.settle({left}, Crash::kProcess);

  EXPECT_EQ(promised(Crash::kProcess), 1U);
  EXPECT_EQ(promised(Crash::kPower), 0U);
}

TEST_F(TortureHistory, ACopyKeepsItsMoment) {
  const BatchNumber first = submit();
  const History before = history_;

  answer(first, Kind::kAcknowledged, 0);

  EXPECT_EQ(before.guaranteed(0, Crash::kPower).most(), 0U);
  EXPECT_EQ(promised(Crash::kPower), 1U);
}

// A producer whose batch was truncated used its sequence again, for other bytes, and then sent the
// old ones once more. A log tells a retry by its sequence and not by its bytes, also of a batch
// that lies below the log start by now; the oracle knew the latter by its bytes only (`torture
// sim`).
TEST_F(TortureHistory, ARetryOfASequenceBelowTheLogStartMayHaveOtherBytes) {
  const auto submit_first_sequence = [&] {
    Event event = event_of(Kind::kSubmitted);
    event.batch = ++last_;
    event.content = 1000 + last_;
    event.records = 1;
    event.producer_id = 7;
    event.epoch = 0;
    event.base_sequence = 0;
    history_.record(event);
    return last_;
  };
  answer(submit_first_sequence(), Kind::kAcknowledged, 0);
  history_.record(event_of(Kind::kDeleting, 1));
  history_.record(event_of(Kind::kDeleted, 1));
  Event duplicate = event_of(Kind::kAcknowledged, 0);
  duplicate.batch = submit_first_sequence();
  duplicate.duplicate = true;

  history_.record(duplicate);

  EXPECT_TRUE(history_.violations().empty());
  EXPECT_EQ(log().batches.size(), 1U);
}

// While the files of a log are cut it shows the LSO that it had, and the cut takes the marker that
// had raised it. A process that died in between was told that its LSO went back (`torture sim`).
TEST_F(TortureHistory, KeepsNoLastStableOffsetThatATruncationUnderWayWillLower) {
  const auto submit_of = [&](BatchKind kind) {
    Event event = event_of(Kind::kSubmitted);
    event.batch = ++last_;
    event.content = 1000 + last_;
    event.records = 1;
    event.batch_kind = kind;
    event.transactional = true;
    event.producer_id = 7;
    event.epoch = 0;
    event.base_sequence = kind == BatchKind::kData ? 0 : kNoSequence;
    history_.record(event);
    return last_;
  };
  answer(submit_of(BatchKind::kData), Kind::kAcknowledged, 0);
  answer(submit_of(BatchKind::kCommit), Kind::kAcknowledged, 1);
  show(2);
  history_.record(event_of(Kind::kTruncating, 1));
  show(1);

  EXPECT_EQ(log().shown.high_watermark, 1);
  EXPECT_EQ(log().shown.last_stable, 0);
  EXPECT_TRUE(history_.violations().empty());
}

// A retention pass was told to take what it likes below the high watermark, so one that took more
// than its limit was right.
TEST_F(TortureHistory, LetsRetentionBySizeTakeNoMoreThanItsLimitAllows) {
  for (Offset offset = 0; offset < 4; ++offset) {
    Event event = event_of(Kind::kSubmitted);
    event.batch = ++last_;
    event.records = 1;
    event.bytes = 100;
    history_.record(event);
    answer(last_, Kind::kAcknowledged, offset);
  }
  Event retention = event_of(Kind::kDeleting, 4);
  retention.second = 150;

  history_.record(retention);
  EXPECT_EQ(log().log_start_requested, 2);
  history_.record(event_of(Kind::kDeleted, 2));
  EXPECT_TRUE(history_.violations().empty());
  history_.record(event_of(Kind::kDeleted, 3));

  ASSERT_EQ(history_.violations().size(), 1U);
  EXPECT_EQ(history_.violations().front().invariant, Invariant::kAcknowledgedLost);
}

// A deletion that failed when its checkpoint had its name already may be what a crash leaves, also
// after another one was answered (`torture sim`).
TEST_F(TortureHistory, ADeletionThatFailedMayBeOnTheDisk) {
  for (Offset offset = 0; offset < 4; ++offset)
    answer(submit(), Kind::kAcknowledged, offset);
  history_.record(event_of(Kind::kDeleting, 3));
  history_.record(event_of(Kind::kDeleting, 1));
  history_.record(event_of(Kind::kDeleted, 1));

  EXPECT_EQ(log().log_start, 1);
  EXPECT_EQ(log().log_start_requested, 3);
}

TEST_F(TortureHistory, PromisesNothingWhileALogBeginsAnewAndKnowsItsNewStart) {
  for (Offset offset = 0; offset < 4; ++offset)
    answer(submit(), Kind::kAcknowledged, offset);
  show(4);

  history_.record(event_of(Kind::kRestarting, 50));
  EXPECT_EQ(promised(Crash::kPower), 0U);
  history_.record(event_of(Kind::kRestarted, 50));

  EXPECT_EQ(log().gone.size(), 4U);
  EXPECT_EQ(log().log_start, 50);
  answer(submit(), Kind::kAcknowledged, 50);
  EXPECT_TRUE(history_.violations().empty());
}

TEST_F(TortureHistory, TellsWhenAWatermarkGoesBackInARunningLog) {
  answer(submit(), Kind::kAcknowledged, 0);
  show(1);
  show(0);

  ASSERT_FALSE(history_.violations().empty());
  EXPECT_EQ(history_.violations().front().invariant, Invariant::kWatermarkBack);
}

}  // namespace
}  // namespace oncelog::torture
