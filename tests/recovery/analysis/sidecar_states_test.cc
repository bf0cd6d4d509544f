// What a sidecar proves that is equal to its log, stale, damaged, or older than another writer.
#include <algorithm>

#include <gtest/gtest.h>

#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

// Retention deleted the segment that the sidecar's checkpoint was in, and the sidecar was ignored
// as one of another history: the same loss was a gap again. Found by `torture sim`.
TEST(CrashState, ASidecarWhoseSegmentsWereDeletedStillTellsOfTheWriter) {
  LogImage image;
  image.checkpoint(kUnsyncedUnlimited);
  image.add();
  image.roll();
  image.add();
  const Placed lost = image.add();
  image.roll();
  image.add();
  image.log(1).resize(static_cast<std::size_t>(lost.position));
  image.remove(0);
  CheckpointedState root = root_at(1);
  root.log_start = 1;

  const auto log = recover_on(image, root);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kHoledTail);
  EXPECT_EQ(log->log_end, lost.first_offset);
  EXPECT_FALSE(log->sidecar_covers);
}

TEST(CrashState, ASidecarThatIsEqualSavesTheScanAndKeepsFiveBatches) {
  LogImage image;
  for (int i = 0; i < 4; ++i)
    image.add({.producer_id = 7, .sequence = i});
  image.roll();
  image.add({.producer_id = 7, .sequence = 4});
  image.checkpoint(kWindow);
  image.add({.producer_id = 7, .sequence = 5});

  const auto log = recover_on(image, root_at(5));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_TRUE(log->report.sidecar_used);
  EXPECT_TRUE(log->sidecar_covers);
  EXPECT_EQ(log->report.batches_scanned, 1);
  EXPECT_EQ(log->unsynced_bytes_max, kWindow);
  const std::optional<ProducerEntry> entry = log->producers.find(7);
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->batch_count, 5);
  EXPECT_EQ(entry->cached().front().last_sequence, 1);
  EXPECT_EQ(log->segments[1].summary, image.sidecar(kWindow).active.segment);
}

TEST(CrashState, ASidecarOfAnotherHistoryIsStaleAndIgnored) {
  LogImage other;
  other.add();
  other.add({.value_bytes = 300});
  other.checkpoint(kWindow);
  LogImage image;
  image.add();
  image.add({.value_bytes = 20});
  image.add({.value_bytes = 400});
  image.file(std::string(kSidecarFile)) = other.file(std::string(kSidecarFile));

  const auto log = recover_on(image, root_at(0));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_FALSE(log->report.sidecar_used);
  EXPECT_EQ(log->log_end, 3);
  EXPECT_EQ(log->report.durable_floor, 0);
  EXPECT_EQ(log->unsynced_bytes_max, kUnsyncedUnlimited);
}

TEST(CrashState, ALogThatABrokerCutMakesTheSidecarStale) {
  LogImage image;
  image.add();
  const Placed cut = image.add();
  image.checkpoint(kWindow, 2);
  image.log(0).resize(static_cast<std::size_t>(cut.position));

  const auto with_trace = recover_on(image, root_at(1));
  const auto without = recover_on(image, root_at(2));

  ASSERT_TRUE(with_trace.ok()) << to_string(with_trace.error());
  EXPECT_EQ(with_trace->log_end, 1);
  ASSERT_FALSE(without.ok());
  EXPECT_EQ(without.error().code, ErrorCode::kDamaged);
}

TEST(CrashState, ASidecarThatDamageContradictsStaysTrustedForTheFloor) {
  LogImage image;
  image.add();
  const Placed vouched = image.add();
  image.checkpoint(kWindow);
  image.add();
  flip(image.log(0), vouched.end - 1);
  flip(image.log(0), vouched.position + 30);

  const auto log = recover_on(image, root_at(0));

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().offset, vouched.first_offset);
}

TEST(CrashState, ADamagedSidecarIsIgnoredAndNamed) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  flip(image.file(std::string(kSidecarFile)), 30);

  const auto log = recover_on(image, root_at(0));

  ASSERT_TRUE(log.ok());
  EXPECT_FALSE(log->report.sidecar_used);
  EXPECT_EQ(log->report.durable_floor, 0);
}

// Retention had removed the segment of the checkpoint, and no sidecar was written since. It was
// taken for one of another history, so nothing told the window any more, and a hole in durable
// bytes was cut as a tail that nobody had been promised. Found by `torture sim`.
TEST(CrashState, ASidecarWhoseCheckpointRetentionTookStillTellsTheWindow) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  image.add();
  image.roll();
  const Placed hole = image.add({.value_bytes = 3000});
  for (int i = 0; i < 20; ++i)
    image.add({.value_bytes = 3000});
  zero(image.log(2), hole.position, hole.end);
  const std::shared_ptr<SimDisk> disk = image.disk();
  const std::string directory = std::string(LogImage::kDirectory) + "/";
  ASSERT_TRUE(disk->remove_file(directory + log_name(0)).ok());
  CheckpointedState root = root_at(2);
  root.log_start = 2;

  const auto log = recover_on(*disk, root, small_options());

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
  EXPECT_EQ(log.error().offset, hole.first_offset);
}

// Nothing is left of what the sidecar describes, so nothing but a trace tells that it is another
// writer's log by now.
TEST(CrashState, ASidecarBelowTheLogOfAnotherWriterTellsNothing) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  image.add();
  image.roll();
  const Placed hole = image.add({.value_bytes = 3000});
  for (int i = 0; i < 20; ++i)
    image.add({.value_bytes = 3000});
  zero(image.log(2), hole.position, hole.end);
  image.file(file_name(FileKind::kOffsetIndex, 2)).resize(4096);
  const std::shared_ptr<SimDisk> disk = image.disk();
  const std::string directory = std::string(LogImage::kDirectory) + "/";
  ASSERT_TRUE(disk->remove_file(directory + log_name(0)).ok());
  CheckpointedState root = root_at(2);
  root.log_start = 2;

  const auto log = recover_on(*disk, root, small_options());

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kHoledTail);
  EXPECT_FALSE(log->sidecar_covers);
}

// A broker opened our directory, appended, rolled, and was killed: what it wrote has no window, and
// its rolls prove nothing.
TEST(CrashState, ABrokerThatAppendedAndRolledAfterUsLeavesAHoledTail) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  const Placed lost = image.add({.value_bytes = 3000});
  image.roll();
  for (int i = 0; i < 20; ++i)
    image.add({.value_bytes = 3000});
  image.file(file_name(FileKind::kOffsetIndex, image.log(2).empty() ? 0 : 2)).resize(4096);
  zero(image.log(0), lost.position, lost.end);

  const auto log = recover_on(image, root_at(1));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kHoledTail);
  EXPECT_EQ(log->log_end, lost.first_offset);
  EXPECT_EQ(log->report.durable_floor, 1);
  EXPECT_FALSE(log->sidecar_covers);
}

TEST(CrashState, ABrokerThatClosedTheLogAfterUsIsSeenByItsRecoveryPoint) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  image.add();
  image.roll();
  image.add();

  const auto log = recover_on(image, root_at(3, true));

  ASSERT_TRUE(log.ok());
  EXPECT_FALSE(log->sidecar_covers);
  EXPECT_EQ(log->log_end, 3);
  EXPECT_EQ(log->recovery_point, 3);
}

TEST(CrashState, ASegmentThatRetentionLeftBehindIsNoSignOfAnotherWriter) {
  LogImage image;
  image.add();
  const std::vector<std::byte> leftover = image.log(0);
  image.roll();
  image.add();
  image.remove(0);
  image.checkpoint(kWindow);
  image.file(log_name(0)) = leftover;
  CheckpointedState root = root_at(1);
  root.log_start = 1;

  const auto log = recover_on(image, root);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->unsynced_bytes_max, kWindow);
}

TEST(CrashState, ZeroFillAfterTwoHolesDoesNotCountAgainstTheWindow) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  const Placed first = image.add();
  image.add();
  const Placed second = image.add();
  flip(image.log(0), first.end - 2);
  flip(image.log(0), second.end - 2);
  image.log(0).resize(200'000);

  const auto log = recover_on(image, root_at(0));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kHoledTail);
  EXPECT_EQ(log->log_end, first.first_offset);
}

TEST(CrashState, ATornBatchAboveTheSearchLimitIsATornTail) {
  LogImage image;
  image.add();
  image.checkpoint(kWindow);
  const Placed torn = image.add({.value_bytes = 65 << 20});
  image.log(0).resize(static_cast<std::size_t>(torn.end - 100));

  const auto log = recover_on(image, root_at(0));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->report.verdict, Verdict::kTornTail);
}

}  // namespace
}  // namespace oncelog::test
