// Offsets that no segment holds: what may leave them, and what must not be served.
#include <algorithm>

#include <gtest/gtest.h>

#include "index/producer_snapshot.h"
#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

// A log that acknowledges before it syncs: the later segment is there, the last batch of the one
// before it is not, and its file ends where that batch began.
TEST(CrashState, AGapThatTheSidecarDoesNotListIsAHoledTailOfAWrittenLog) {
  LogImage image;
  image.add();
  image.checkpoint(kUnsyncedUnlimited);
  image.add();
  const Placed lost = image.add();
  image.roll();
  image.add();
  image.log(0).resize(static_cast<std::size_t>(lost.position));

  const auto log = recover_on(image, root_at(1));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kHoledTail);
  EXPECT_EQ(log->log_end, lost.first_offset);
  EXPECT_EQ(log->segments.size(), 1U);
  EXPECT_EQ(log->report.kept_files.size(), 1U);  // the later segment
}

// Where a roll proves the segments before it durable, such a loss is no crash's doing.
TEST(CrashState, TheSameGapInALogWithAWindowIsDamage) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  const Placed lost = image.add();
  image.roll();
  image.add();
  image.log(0).resize(static_cast<std::size_t>(lost.position));

  const auto log = recover_on(image, root_at(0));

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
  EXPECT_EQ(log.error().offset, lost.first_offset);
}

// Our writer begins a segment behind a gap: a sidecar that lists it, then its first byte.
TEST(CrashState, AGapThatTheSidecarListsIsNone) {
  for (const std::int64_t window : {kUnsyncedUnlimited, kWindow}) {
    LogImage begun;
    begun.add();
    Sidecar sidecar = begun.sidecar(window);
    sidecar.sealed.push_back(sidecar.active.segment);
    sidecar.active.segment = {};
    sidecar.active.segment.base_offset = 5;
    sidecar.active.offset = 5;
    begun.skip_to(5);
    begun.roll();
    begun.file(std::string(kSidecarFile)) = encode_sidecar(sidecar);
    LogImage written = begun;
    written.add();
    // The first write met a full disk, and the log was cut back to what was acknowledged.
    LogImage taken_back;
    taken_back.add();
    taken_back.file(std::string(kSidecarFile)) = encode_sidecar(sidecar);

    const auto empty = recover_on(begun, root_at(0));
    const auto log = recover_on(written, root_at(0));
    const auto back = recover_on(taken_back, root_at(0));

    ASSERT_TRUE(empty.ok()) << to_string(empty.error());
    EXPECT_EQ(empty->report.verdict, Verdict::kNone);
    EXPECT_EQ(empty->log_end, 5);
    ASSERT_TRUE(log.ok()) << to_string(log.error());
    EXPECT_EQ(log->report.verdict, Verdict::kNone);
    EXPECT_EQ(log->log_end, 6);
    EXPECT_EQ(log->segments.size(), 2U);
    ASSERT_TRUE(back.ok()) << to_string(back.error());
    EXPECT_EQ(back->report.verdict, Verdict::kNone);
    EXPECT_EQ(back->log_end, 1);
    EXPECT_FALSE(back->sidecar_covers);
  }
}

// Retention has removed segment 0 from the sidecar, but has failed to delete its file.
TEST(CrashState, AListedEmptySegmentAfterAGapSurvivesInterruptedRetention) {
  LogImage image;
  image.add();
  image.roll();
  image.add();
  Sidecar sidecar = image.sidecar(kWindow);
  sidecar.log_start = 1;
  sidecar.sealed = {sidecar.active.segment};
  sidecar.active.segment = {};
  sidecar.active.segment.base_offset = 5;
  sidecar.active.offset = 5;
  image.skip_to(5);
  image.roll();
  image.file(std::string(kSidecarFile)) = encode_sidecar(sidecar);
  CheckpointedState checkpointed = root_at(5, true);
  checkpointed.log_start = 1;

  const auto log = recover_on(image, checkpointed);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kNone);
  EXPECT_EQ(log->log_start, 1);
  EXPECT_EQ(log->log_end, 5);
}

// Power went between the creation of a segment where the sidecar ends and the sidecar that was to
// list it. The next opening writes that one before anything is appended.
TEST(CrashState, AnEmptySegmentWhereTheSidecarEndsIsOursAndIsListedNext) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  image.roll();
  LogImage written = image;
  written.add();

  const auto log = recover_on(image, root_at(0));
  const auto other = recover_on(written, root_at(0));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kNone);
  EXPECT_TRUE(log->report.sidecar_used);
  EXPECT_EQ(log->unsynced_bytes_max, kWindow);
  EXPECT_FALSE(log->sidecar_covers);
  ASSERT_TRUE(other.ok());
  EXPECT_EQ(other->unsynced_bytes_max, kUnsyncedUnlimited);  // another writer's
}

// A broker that follows a compacted leader leaves gaps, and closed the log. The process that opened
// it next removed the clean marker and died: its recovery point still tells.
TEST(CrashState, AGapBelowTheRecoveryPointOfAnotherWriterIsNone) {
  LogImage image;
  image.add();
  image.checkpoint(kUnsyncedUnlimited);
  image.skip_to(7);
  image.roll();
  image.add();

  const auto log = recover_on(image, root_at(8));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kNone);
  EXPECT_EQ(log->log_end, 8);
}

// The missing segment held the marker of a transaction that began before it. The snapshot behind
// the gap knows that it ended, of a producer that has been idle for long: once it was passed over
// for its age, and the transaction stayed open for ever.
TEST(CrashState, ASnapshotEndsTransactionsOfExpiredProducersToo) {
  LogImage image;
  image.add({.producer_id = 7, .transactional = true});
  image.roll();
  image.add_marker(7, 0, true);
  image.roll();
  image.add();
  ProducerState known;
  ProducerEntry entry;
  entry.epoch = 0;
  entry.last_timestamp = 1000;
  entry.add({0, 0, 0, 1000});
  known.restore(7, entry);
  image.file(file_name(FileKind::kSnapshot, 2)) = encode_producer_snapshot(known);
  image.remove(1);
  RecoverOptions options = small_options();
  options.now_ms = 10 * options.producers.expiration_ms;

  const auto log = recover_on(image, root_at(0), options);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.gaps.size(), 1U);
  EXPECT_EQ(log->last_stable_floor, 3);
}

}  // namespace
}  // namespace oncelog::test
