// Replay of the entries of a deferred roll, whose segment file may not exist.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "storage/format/batch_header.h"
#include "storage/journal/journal_frame.h"
#include "storage/segment/file_names.h"
#include "tests/storage/journal/journal_logs.h"
#include "tests/support/assert_ok.h"

namespace oncelog::test {
namespace {

/// The log t-0 with an empty segment 0, and a journal that the test assembles.
class NewSegmentReplay : public ::testing::Test {
 protected:
  using Kind = JournalEntry::Kind;

  void SetUp() override { const JournalledLogs logs(disk_, 1, 1); }
  static std::vector<std::byte> batch_at(Offset offset) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    Buffer batch = std::move(builder).finish();
    set_base_offset(batch.mutable_bytes(), offset);
    return {batch.bytes().begin(), batch.bytes().end()};
  }
  /// Adds the batch at `offset`, as the first or second one of its segment.
  void add(Kind kind, Offset segment_base, Offset offset) {
    const std::vector<std::byte> batch = batch_at(offset);
    JournalEntry entry;
    entry.kind = kind;
    entry.topic_id = JournalledLog::name_of(0).topic_id;
    entry.topic = "t";
    entry.segment_base = segment_base;
    entry.end_offset = offset + 1;
    if (offset > segment_base) {
      entry.position = std::ssize(batch);
      entry.previous_position = 0;
      entry.previous_crc = decode_header(batch)->crc;
    }
    std::vector<Buffer> batches;
    if (kind != Kind::kVoid) batches.push_back(Buffer::copy_of(batch));
    frame_.add(entry, batches);
  }
  void save_journal() {
    const std::vector<std::byte> header = encode_journal_header({.generation = 7});
    std::vector<std::byte> journal = header;
    journal.insert(journal.end(), header.begin(), header.end());
    const Buffer frame = frame_.finish(7, 1);
    journal.insert(journal.end(), frame.bytes().begin(), frame.bytes().end());
    ASSERT_OK(disk_->write_file("data/oncelog.journal", journal));
  }
  static Result<std::vector<std::byte>> segment(const SimDisk& disk, Offset base) {
    return disk.read_file("data/t-0/" + file_name(FileKind::kLog, base));
  }

  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  JournalFrame frame_;
};

TEST_F(NewSegmentReplay, CreatesTheSegmentsDurablyEvenAfterACrashInAnEarlierReplay) {
  add(Kind::kBatches, 0, 0);
  add(Kind::kNewSegment, 1, 1);
  add(Kind::kNewSegment, 2, 2);
  save_journal();

  bool has_crashed = true;
  for (std::uint64_t run = 0; has_crashed; ++run) {
    SCOPED_TRACE(run);
    const std::shared_ptr<SimDisk> disk = disk_->clone();
    {
      SimIo io(disk);
      io.crash_at(run / 2);
      has_crashed = !replay_journal(io.files(), kJournalRoot, [](const TopicPartition&) {
                       return CheckpointedState();
                     }).ok();
    }
    if (run % 2 == 0) disk->power_cut(PowerCut::kSubset, run);

    const auto replay = replay_on(disk);

    ASSERT_OK(replay);
    EXPECT_EQ(replay->logs.at(0).note.find("oncelog-damaged-"), std::string::npos);
    EXPECT_EQ(replay->logs.at(0).durable_end, 3);
    disk->power_cut(PowerCut::kNoneKept, run);
    for (const Offset base : {0, 1, 2}) {
      ASSERT_OK(segment(*disk, base));
      EXPECT_EQ(*segment(*disk, base), batch_at(base));
    }
  }
}

TEST_F(NewSegmentReplay, CreatesNoSegmentAfterAnEntryThatWasSetAside) {
  add(Kind::kBatches, 0, 1);  // the segment lacks the batch before it
  add(Kind::kNewSegment, 2, 2);
  save_journal();

  const auto replay = replay_on(disk_);

  ASSERT_OK(replay);
  EXPECT_NE(replay->logs.at(0).note.find("oncelog-damaged-"), std::string::npos);
  EXPECT_ERROR(ErrorCode::kNotFound, segment(*disk_, 2));
}

TEST_F(NewSegmentReplay, CreatesNoSegmentForAnOrdinaryEntry) {
  add(Kind::kBatches, 0, 0);
  add(Kind::kBatches, 1, 1);
  save_journal();

  const auto replay = replay_on(disk_);

  ASSERT_OK(replay);
  EXPECT_NE(replay->logs.at(0).note.find("oncelog-damaged-"), std::string::npos);
  EXPECT_ERROR(ErrorCode::kNotFound, segment(*disk_, 1));
}

TEST_F(NewSegmentReplay, CreatesNoSegmentForAVoidedEntry) {
  add(Kind::kNewSegment, 1, 1);
  add(Kind::kVoid, 1, 1);
  save_journal();

  ASSERT_OK(replay_on(disk_));

  EXPECT_ERROR(ErrorCode::kNotFound, segment(*disk_, 1));
}

}  // namespace
}  // namespace oncelog::test
