// Index files that are wrong or missing when a log is opened: one test per trap, named by its
// number.
#include <gtest/gtest.h>

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

/// Two segments with indexes, the first sealed.
LogImage with_indexes() {
  LogImage image;
  for (int i = 0; i < 8; ++i)
    image.add({.value_bytes = 100, .timestamp = 1000 + i});
  image.roll();
  image.add({.value_bytes = 100, .timestamp = 2000});
  image.write_indexes();
  return image;
}

TEST(RecoveryTrap, H050AnOffsetIndexThatPointsElsewhereIsBuiltAgain) {
  const LogImage good = with_indexes();
  const std::string name = file_name(FileKind::kOffsetIndex, 0);
  for (const std::int32_t position : {1 << 30, 7, -5}) {
    LogImage image = good;
    store_be<std::int32_t>(image.file(name), 4, position);

    const auto log = recover_on(image, root_at(9, true));

    ASSERT_TRUE(log.ok());
    EXPECT_EQ(log->report.rebuilt, std::vector<std::string>{name}) << position;
    ASSERT_NE(log->segments[0].offset_index, nullptr);
    LogImage untouched = good;
    EXPECT_EQ(log->segments[0].offset_index->encode(), untouched.file(name));
  }
}

TEST(RecoveryTrap, H051OneEntryOfZerosIsCountedWhenItIsTrue) {
  LogImage image;
  image.add();
  image.roll();
  image.add();
  image.write_indexes();
  const std::string name = file_name(FileKind::kOffsetIndex, 0);
  image.file(name).assign(8, std::byte{0});  // last offset 0 at position 0: an older broker's

  const auto log = recover_on(image, root_at(2, true));

  ASSERT_TRUE(log.ok());
  EXPECT_TRUE(log->report.rebuilt.empty());
}

TEST(RecoveryTrap, H052MissingIndexesAreBuiltAgainWithoutAScanOfOtherSegments) {
  LogImage image = with_indexes();
  image.checkpoint(8192);
  const std::shared_ptr<SimDisk> disk = image.disk();
  const std::string directory = std::string(LogImage::kDirectory) + "/";
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex}) {
    ASSERT_TRUE(disk->remove_file(directory + file_name(kind, 0)).ok());
  }
  CheckpointedState root = root_at(9);

  const auto log = recover_on(*disk, root, small_options());

  ASSERT_TRUE(log.ok());
  EXPECT_TRUE(log->report.sidecar_used);
  EXPECT_EQ(log->report.batches_scanned, 8);
  EXPECT_EQ(log->report.rebuilt, (std::vector<std::string>{file_name(FileKind::kOffsetIndex, 0),
                                                           file_name(FileKind::kTimeIndex, 0)}));
}

// Below the sidecar's checkpoint nothing is checked at open, so a damaged header there may claim
// any offset. An index built anew took it, and the next batch, rightly lower, ended the process by
// an assertion on bytes from the disk. Found by `torture sim`: a misdirected block, and no index
// file.
TEST(RecoveryTrap, AnOffsetTooHighBelowTheCheckpointIsNotIndexed) {
  LogImage image;
  image.add({.value_bytes = 600});
  const Placed damaged = image.add({.value_bytes = 600});
  image.add({.value_bytes = 600});
  image.checkpoint(8192);
  image.add({.value_bytes = 600});
  image.add({.value_bytes = 600});
  store_be<std::int64_t>(
      std::span(image.log(0)).subspan(static_cast<std::size_t>(damaged.position)),
      batch_field::kBaseOffset.offset, 100);

  const auto log = recover_on(image, root_at(0));

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_end, 5);
  ASSERT_NE(log->segments[0].offset_index, nullptr);
  ASSERT_TRUE(log->segments[0].offset_index->last().has_value());
  EXPECT_EQ(log->segments[0].offset_index->last()->offset, 4);
}

TEST(RecoveryTrap, ACorruptTimestampBelowTheCheckpointLeavesTheTimeIndexInOrder) {
  for (const TimestampMs corrupt : {5, 1'000'000}) {
    LogImage image;
    image.add({.value_bytes = 600, .timestamp = 1000});
    const Placed largest = image.add({.value_bytes = 600, .timestamp = 3000});
    image.add({.value_bytes = 600, .timestamp = 2000});
    image.checkpoint(8192);
    image.add({.value_bytes = 600, .timestamp = 2500});
    image.add({.value_bytes = 600, .timestamp = 4000});
    store_be<TimestampMs>(
        std::span(image.log(0)).subspan(static_cast<std::size_t>(largest.position)),
        batch_field::kMaxTimestamp.offset, corrupt);

    const auto log = recover_on(image, root_at(0));

    ASSERT_TRUE(log.ok()) << to_string(log.error());
    ASSERT_NE(log->segments[0].time_index, nullptr);
    const TimeIndex& times = *log->segments[0].time_index;
    EXPECT_EQ(times.lookup(3500).timestamp, 3000) << corrupt;
    EXPECT_EQ(times.lookup(3500).offset, 1) << corrupt;
    EXPECT_EQ(times.last().timestamp, 4000) << corrupt;
  }
}

// A crash left the index of a segment as it was at the checkpoint, though the log had rolled since,
// and no aborted index. The first recovery had to read everything, found each entry of the index
// true and kept it. The second one had the aborted index that the first had written, began at the
// checkpoint and wrote the index to its end. Found by `torture sim`: a recovery that changes what
// another one left. Whichever way it is read now, the same is written.
TEST(RecoveryTrap, AnIndexIsLeftTheSameByARecoveryFromTheStartAndOneFromTheCheckpoint) {
  LogImage image;
  image.add({.value_bytes = 100, .producer_id = 1, .transactional = true});
  image.add_marker(1, 0, false);
  image.add({.value_bytes = 300});
  image.add({.value_bytes = 300});
  image.checkpoint(8192);
  const std::string name = file_name(FileKind::kOffsetIndex, 0);
  for (int i = 0; i < 6; ++i)
    image.add({.value_bytes = 300});
  image.roll();
  image.add();
  image.write_indexes();
  const std::vector<std::byte> whole = image.file(name);
  image.file(name).resize(2 * kOffsetIndexEntryBytes);
  const std::shared_ptr<SimDisk> disk = image.disk();
  const std::string directory = std::string(LogImage::kDirectory) + "/";
  ASSERT_TRUE(disk->remove_file(directory + file_name(FileKind::kTxnIndex, 0)).ok());
  SimIo io(disk);
  const auto recover = [&] {
    auto plan = analyse(io.files(), LogImage::kDirectory, root_at(0), small_options());
    return plan.ok() ? apply(io.files(), std::move(plan).value()) : plan.error();
  };

  const auto first = recover();
  ASSERT_TRUE(first.ok()) << to_string(first.error());
  const auto by_first = disk->read_file(directory + name);
  const auto second = recover();
  ASSERT_TRUE(second.ok()) << to_string(second.error());
  const auto by_second = disk->read_file(directory + name);

  EXPECT_FALSE(first->report.sidecar_used);
  EXPECT_TRUE(second->report.sidecar_used);
  EXPECT_EQ(*by_first, *by_second);
  EXPECT_EQ(*by_first, whole);
}

TEST(RecoveryTrap, H056ZerosAtTheEndOfATimeIndexAreNoEntry) {
  const LogImage good = with_indexes();
  const std::string name = file_name(FileKind::kTimeIndex, 0);
  for (const std::size_t zeros : {12U, 1200U}) {
    LogImage image = good;
    std::vector<std::byte>& bytes = image.file(name);
    bytes.resize(bytes.size() + zeros);

    const auto log = recover_on(image, root_at(9, true));

    ASSERT_TRUE(log.ok());
    EXPECT_EQ(log->segments[0].summary.largest_timestamp, 1007);
    ASSERT_NE(log->segments[0].time_index, nullptr);
    EXPECT_EQ(log->segments[0].time_index->last().timestamp, 1007);
  }
}

}  // namespace
}  // namespace oncelog::test
