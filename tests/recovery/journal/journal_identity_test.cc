// Journal replay into a log whose topic id or segments are missing or corrupt.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/sidecar.h"
#include "index/text_files.h"
#include "recovery/journal/journal_replay.h"
#include "storage/segment/file_names.h"
#include "tests/storage/journal/journal_logs.h"
#include "tests/support/assert_ok.h"

namespace oncelog::test {
namespace {

using Bytes = std::vector<std::byte>;

constexpr const char* kMetadata = "data/t-0/partition.metadata";

std::string segment_path(Offset base) {
  return "data/t-0/" + file_name(FileKind::kLog, base);
}

class JournalIdentity : public ::testing::Test {
 protected:
  /// Leaves two acknowledged batches only in the journal, optionally after one synced batch.
  void lose_power(bool after_synced_batch) {
    {
      JournalledLogs logs(disk_, 1, 1, 256 << 10);
      if (after_synced_batch) logs.log(0).append(5000, 0);  // too large for the journal
      logs.settle();
      synced_ = logs.log(0).bytes();
      for (std::uint64_t tag = 1; tag <= 2; ++tag) {
        logs.log(0).append(100, tag);
        logs.settle();
      }
      acknowledged_ = logs.log(0).bytes();
    }
    disk_->power_cut(PowerCut::kNoneKept, 1);
    ASSERT_EQ(log_bytes(*disk_, 0), synced_);
  }

  void write_metadata(const std::string& text) {
    ASSERT_OK(disk_->write_file(kMetadata, std::as_bytes(std::span(text))));
  }

  /// Replays the journal and loses power again, so that only durable results remain.
  void replay() {
    const Result<JournalReplay> replayed = replay_on(disk_);
    ASSERT_OK(replayed);
    ASSERT_EQ(replayed->logs.size(), 1U);
    result_ = replayed->logs[0];
    disk_->power_cut(PowerCut::kNoneKept, 2);
  }

  Bytes journaled() const {
    return {acknowledged_.begin() + std::ssize(synced_), acknowledged_.end()};
  }

  Bytes saved() const {
    for (const std::string& path : disk_->paths()) {
      if (path.contains("/oncelog-damaged-")) return disk_->read_file(path).value();
    }
    return {};
  }

  bool notes(const std::string& text) const { return result_.note.contains(text); }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  Bytes synced_;
  Bytes acknowledged_;
  ReplayedLog result_;
};

TEST_F(JournalIdentity, RestoresEntriesThatContinueALogWithoutMetadata) {
  lose_power(true);
  ASSERT_OK(disk_->remove_file(kMetadata));

  replay();

  EXPECT_EQ(log_bytes(*disk_, 0), acknowledged_);
  EXPECT_EQ(result_.durable_end, 3);
  EXPECT_TRUE(saved().empty());
  EXPECT_TRUE(notes("partition.metadata is missing or invalid")) << result_.note;
}

TEST_F(JournalIdentity, RestoresEntriesThatContinueALogWithInvalidMetadata) {
  lose_power(true);
  write_metadata("version: 0\ntopic_");

  replay();

  EXPECT_EQ(log_bytes(*disk_, 0), acknowledged_);
  EXPECT_EQ(result_.durable_end, 3);
}

TEST_F(JournalIdentity, SavesEntriesThatNothingLinksToALogWithoutMetadata) {
  lose_power(false);
  ASSERT_OK(disk_->remove_file(kMetadata));

  replay();

  EXPECT_TRUE(log_bytes(*disk_, 0).empty());
  EXPECT_EQ(saved(), journaled());
  EXPECT_EQ(result_.durable_end, 0);
  EXPECT_TRUE(notes("oncelog-damaged-")) << result_.note;
}

TEST_F(JournalIdentity, NeverOverwritesOtherDataInALogWithoutMetadata) {
  lose_power(true);
  ASSERT_OK(disk_->remove_file(kMetadata));
  Bytes other = synced_;
  other.resize(other.size() + 80, std::byte{7});
  ASSERT_OK(disk_->write_file(segment_path(0), other));

  replay();

  EXPECT_EQ(log_bytes(*disk_, 0), other);
  EXPECT_EQ(saved(), journaled());
}

TEST_F(JournalIdentity, SavesEntriesThatContinueALogWithAnotherTopicId) {
  lose_power(true);
  write_metadata(encode_partition_metadata(Uuid{{1, 2, 3}}));

  replay();

  EXPECT_EQ(log_bytes(*disk_, 0), synced_);
  EXPECT_EQ(saved(), journaled());
  EXPECT_TRUE(notes("another topic id")) << result_.note;
}

TEST_F(JournalIdentity, SavesEntriesOfAnEmptyLogWhoseTopicIdHasOneWrongCharacter) {
  lose_power(false);
  Bytes metadata = disk_->read_file(kMetadata).value();
  std::byte& character = metadata[metadata.size() - 10];
  character = character == std::byte{'x'} ? std::byte{'y'} : std::byte{'x'};
  ASSERT_OK(disk_->write_file(kMetadata, metadata));

  replay();

  EXPECT_EQ(saved(), journaled());
}

TEST_F(JournalIdentity, SkipsEntriesOfALogThatWasRecreated) {
  lose_power(true);
  write_metadata(encode_partition_metadata(Uuid{{1, 2, 3}}));
  ASSERT_OK(disk_->write_file(segment_path(0), {}));

  replay();

  EXPECT_TRUE(log_bytes(*disk_, 0).empty());
  EXPECT_TRUE(saved().empty());
  EXPECT_EQ(result_.note, "");
}

TEST_F(JournalIdentity, SavesEntriesOfALogThatLostAllSegments) {
  lose_power(true);
  ASSERT_OK(disk_->remove_file(segment_path(0)));

  replay();

  EXPECT_EQ(saved(), journaled());
  EXPECT_EQ(result_.durable_end, 3);
}

TEST_F(JournalIdentity, SavesEntriesOfALostFirstSegment) {
  lose_power(true);
  ASSERT_OK(disk_->remove_file(segment_path(0)));
  ASSERT_OK(disk_->write_file(segment_path(3), {}));

  replay();

  EXPECT_EQ(saved(), journaled());
}

TEST_F(JournalIdentity, SkipsEntriesOfASegmentBelowTheSidecarsLogStart) {
  lose_power(true);
  ASSERT_OK(disk_->remove_file(segment_path(0)));
  ASSERT_OK(disk_->write_file(segment_path(3), {}));
  Sidecar sidecar;
  sidecar.log_start = sidecar.active.offset = sidecar.active.segment.base_offset = 3;
  ASSERT_OK(disk_->write_file("data/t-0/" + std::string(kSidecarFile), encode_sidecar(sidecar)));

  replay();

  EXPECT_TRUE(saved().empty());
  EXPECT_EQ(result_.note, "");
}

}  // namespace
}  // namespace oncelog::test
