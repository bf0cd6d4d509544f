// The journal's bytes: what a reader takes for a frame, and what it must not.
#include "storage/journal/journal_format.h"

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"
#include "oncelog/sim.h"

#include "storage/base/endian.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_frame.h"
#include "storage/journal/journal_reader.h"
#include "tests/storage/format/hex.h"

namespace oncelog {
namespace {

constexpr std::uint64_t kGeneration = 77;

JournalEntry entry_of(Offset end_offset) {
  JournalEntry entry;
  entry.topic_id.fill(9);
  entry.partition = 3;
  entry.topic = "orders";
  entry.segment_base = 100;
  entry.position = 4000;
  entry.previous_position = 3900;
  entry.previous_crc = 0xdeadbeef;
  entry.recovery_point = 90;
  entry.end_offset = end_offset;
  return entry;
}

Buffer text_batches(const std::string& text) {
  return Buffer::copy_of(std::as_bytes(std::span(text)));
}

std::vector<std::byte> frame_of(std::uint64_t sequence, const std::string& text,
                                std::uint64_t generation = kGeneration) {
  JournalFrame frame;
  std::vector<Buffer> batches;
  batches.push_back(text_batches(text));
  frame.add(entry_of(static_cast<Offset>(sequence)), batches);
  const Buffer bytes = frame.finish(generation, sequence);
  return {bytes.bytes().begin(), bytes.bytes().end()};
}

/// A journal with frames at given blocks, and what a reader finds.
class JournalFrames : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(io_.files().make_directory("data").ok());
    JournalHeader header;
    header.generation = kGeneration;
    file_ = create_journal_file(io_.files(), "data", header,
                                kJournalDataBegin + std::int64_t{64} * 4096)
                .value();
  }
  void put(std::int64_t block, const std::vector<std::byte>& frame) {
    ASSERT_TRUE(file_->write_at(kJournalDataBegin + block * 4096, frame).ok());
  }
  void begin_at(std::int64_t block, std::uint64_t sequence, std::uint64_t version) {
    JournalHeader header;
    header.generation = kGeneration;
    header.version = version;
    header.start_position = kJournalDataBegin + block * 4096;
    header.start_sequence = sequence;
    const auto at = static_cast<std::int64_t>(version % 2) * 4096;
    ASSERT_TRUE(file_->write_at(at, encode_journal_header(header)).ok());
  }
  /// The texts of all entries; "lost N" behind them when frames are missing.
  std::string read() {
    auto reader = JournalReader::open(file_);
    if (!reader.ok()) return to_string(reader.error().code).data();
    std::string out;
    for (;;) {
      const auto entry = reader->next();
      if (!entry.ok()) return out + "error";
      if (!*entry) break;
      for (const std::byte byte : (*entry)->batches)
        out.push_back(static_cast<char>(byte));
      out += ' ';
    }
    if (reader->lost_frames() > 0) out += "lost " + std::to_string(reader->lost_frames());
    return out;
  }

  SimIo io_{std::make_shared<SimDisk>()};
  std::shared_ptr<File> file_;
};

TEST(JournalFormat, ReadsBackAnEntry) {
  JournalFrame frame;
  std::vector<Buffer> batches;
  batches.push_back(text_batches("abc"));
  batches.push_back(text_batches("def"));
  frame.add(entry_of(123), batches);
  JournalEntry barrier = entry_of(5);
  barrier.kind = JournalEntry::Kind::kVoid;
  frame.add(barrier, {});
  const Buffer bytes = frame.finish(kGeneration, 8);

  ASSERT_TRUE(journal_frame_checksum_matches(bytes.bytes()));
  const JournalFrameHeader header = decode_journal_frame_header(bytes.bytes());
  EXPECT_EQ(header.generation, kGeneration);
  EXPECT_EQ(header.sequence, 8U);
  EXPECT_EQ(header.bytes, 4096);
  JournalEntryCursor entries(bytes.bytes());
  const JournalEntry entry = entries.next().value();
  EXPECT_EQ(entry.topic_id, entry_of(0).topic_id);
  EXPECT_EQ(entry.partition, 3);
  EXPECT_EQ(entry.topic, "orders");
  EXPECT_EQ(entry.segment_base, 100);
  EXPECT_EQ(entry.position, 4000);
  EXPECT_EQ(entry.previous_position, 3900);
  EXPECT_EQ(entry.previous_crc, 0xdeadbeefU);
  EXPECT_EQ(entry.recovery_point, 90);
  EXPECT_EQ(entry.end_offset, 123);
  EXPECT_EQ(entry.batches.size(), 6U);
  EXPECT_EQ(entries.next()->kind, JournalEntry::Kind::kVoid);
  EXPECT_EQ(entries.left(), 0U);
}

TEST(JournalFormat, AnEntryThatReachesBeyondItsFrameIsRefused) {
  std::vector<std::byte> frame = frame_of(1, "abc");
  // The length of the batches, the last field before the topic.
  frame[kJournalFrameHeaderBytes + kJournalEntryBytes - 3] = std::byte{0xff};
  seal_journal_frame(frame, kGeneration, 1, 1);

  JournalEntryCursor entries(frame);

  EXPECT_EQ(entries.next().error().code, ErrorCode::kDamaged);
}

TEST(JournalFormat, AHeaderWithAnyOtherBitIsNone) {
  JournalHeader header;
  header.generation = 5;
  const std::vector<std::byte> good = encode_journal_header(header);
  ASSERT_EQ(decode_journal_header(good).value(), header);
  for (const std::size_t at : {0U, 9U, 13U, 25U, 40U, 51U, 4095U}) {
    std::vector<std::byte> bad = good;
    bad[at] ^= std::byte{1};
    EXPECT_EQ(decode_journal_header(bad).error().code, ErrorCode::kDamaged) << at;
  }
}

TEST(JournalFormat, WritesFormatTwoAndRefusesALaterOne) {
  std::vector<std::byte> block = encode_journal_header({.generation = 5});
  EXPECT_EQ(load_be<std::int32_t>(block, 8), 2);

  for (const std::int32_t format : {0, 3}) {
    store_be(std::span(block), 8, format);  // the checksum does not cover this field
    EXPECT_EQ(decode_journal_header(block).error().code, ErrorCode::kDamaged) << format;
  }
}

TEST(JournalFormat, StoresANewSegmentAsKindThreeAndRefusesKindFour) {
  JournalEntry written = entry_of(123);
  written.kind = JournalEntry::Kind::kNewSegment;
  written.position = 0;
  written.previous_position = -1;
  std::vector<Buffer> batches;
  batches.push_back(text_batches("abc"));
  JournalFrame building;
  building.add(written, batches);
  const Buffer finished = building.finish(kGeneration, 1);
  std::vector<std::byte> frame(finished.bytes().begin(), finished.bytes().end());

  EXPECT_EQ(frame[kJournalFrameHeaderBytes], std::byte{3});
  const JournalEntry entry = JournalEntryCursor(frame).next().value();
  EXPECT_EQ(entry.kind, JournalEntry::Kind::kNewSegment);
  EXPECT_EQ(entry.segment_base, 100);
  EXPECT_EQ(entry.batches.size(), 3U);

  frame[kJournalFrameHeaderBytes] = std::byte{4};
  seal_journal_frame(frame, kGeneration, 1, 1);
  EXPECT_EQ(JournalEntryCursor(frame).next().error().code, ErrorCode::kDamaged);
}

// Assembled from the tables in docs/internals/recovery.md#journal-format, with the checksums of the
// xxHash library.
TEST_F(JournalFrames, OfFormatOneAreStillRead) {
  std::vector<std::byte> header = test::from_hex(
      "4f4e43454c4f474a 00000001 a9275b9398df2343 000000000000004d 0000000000000000 "
      "0000000000002000 0000000000000001 01");
  std::vector<std::byte> frame = test::from_hex(
      "74fc72d56e382b86 000000000000004d 0000000000000001 00001000 00000001 01 06 "
      "09090909090909090909090909090909 00000003 000000000000007b 0000000000000064 "
      "0000000000000fa0 0000000000000f3c deadbeef 000000000000005a 00000003 6f7264657273 616263");
  header.resize(4096);
  frame.resize(4096);
  ASSERT_TRUE(file_->write_at(0, header).ok());
  ASSERT_TRUE(file_->write_at(4096, header).ok());
  put(0, frame);

  EXPECT_EQ(read(), "abc ");
  const JournalEntry entry = JournalEntryCursor(frame).next().value();
  EXPECT_EQ(entry.kind, JournalEntry::Kind::kBatches);
  EXPECT_EQ(entry.topic, "orders");
  EXPECT_EQ(entry.end_offset, 123);
  EXPECT_EQ(entry.position, 4000);
}

TEST_F(JournalFrames, AreReadInOrderAndOverTheEndOfTheRing) {
  put(10, frame_of(4, "four"));
  put(11, frame_of(5, "five"));
  put(0, frame_of(6, "six"));
  put(1, frame_of(7, "seven"));
  begin_at(10, 4, 1);

  EXPECT_EQ(read(), "four five six seven ");
}

/// Frames of so many blocks, one after the other from `start` on and then from the ring's
/// beginning, and what a reader makes of them: parts of 1, 4 and 16 MiB.
class LongJournal : public JournalFrames {
 protected:
  void write(std::int64_t start, const std::vector<std::int64_t>& blocks, std::int64_t ring) {
    std::int64_t at = start;
    for (const std::int64_t size : blocks) {
      if (at + size > ring) at = 0;
      ++frames_;
      put(at, frame_of(frames_, text(frames_, size)));
      at += size;
    }
    begin_at(start, 1, 1);
  }
  /// Each entry is compared when the next part has been read, as a replay still needs it then.
  void expect_all(bool ahead) {
    auto reader = JournalReader::open(file_);
    ASSERT_TRUE(reader.ok());
    std::uint64_t read = 0;
    std::vector<JournalEntry> last;
    for (bool more = true; more;) {
      more = reader->next_chunk().value();
      if (ahead) reader->read_ahead();
      for (const JournalEntry& entry : std::exchange(last, {})) {
        ++read;
        ASSERT_EQ(entry.end_offset, static_cast<Offset>(read));
        const auto letter = static_cast<std::byte>('a' + read % 26);
        ASSERT_EQ(std::count(entry.batches.begin(), entry.batches.end(), letter),
                  static_cast<std::ptrdiff_t>(entry.batches.size()));
      }
      while (more) {
        const auto entry = reader->next_in_chunk();
        ASSERT_TRUE(entry.ok());
        if (!*entry) break;
        last.push_back(**entry);
      }
    }
    EXPECT_EQ(read, frames_);
    EXPECT_EQ(reader->lost_frames(), 0U);
  }

 private:
  static std::string text(std::uint64_t frame, std::int64_t blocks) {
    constexpr std::int64_t kWithout = kJournalFrameHeaderBytes + kJournalEntryBytes + 6;
    return std::string(static_cast<std::size_t>(blocks * kJournalBlockBytes - kWithout),
                       static_cast<char>('a' + frame % 26));
  }
  std::uint64_t frames_ = 0;
};

class RandomJournal : public LongJournal, public ::testing::WithParamInterface<int> {};

INSTANTIATE_TEST_SUITE_P(Seeds, RandomJournal, ::testing::Range(1, 9));

TEST_P(RandomJournal, IsReadWholeWhereverAPartEnds) {
  std::mt19937_64 random(static_cast<std::uint64_t>(GetParam()));
  constexpr std::int64_t kRing = 6000;
  const auto start = static_cast<std::int64_t>(random() % kRing);
  std::vector<std::int64_t> blocks;
  for (std::int64_t left = kRing - 512; left > 0; left -= blocks.back())
    blocks.push_back(static_cast<std::int64_t>(random() % 256) + 1);
  write(start, blocks, kRing);

  expect_all(false);
  expect_all(true);
}

// What was read before the ring's end passed for what was read ahead of its beginning.
TEST_F(LongJournal, GoesOnAtTheRingsBeginningWhereAnEarlierPartBegan) {
  std::vector<std::int64_t> blocks{128, 192};  // from 512 KiB to 1 MiB, and over the first part
  blocks.resize(26, 64);
  blocks.resize(30, 16);
  write(128, blocks, 128 + 128 + 192 + 24 * 64);

  expect_all(false);
  expect_all(true);
}

/// `file` of a disk that fails for those reads.
std::shared_ptr<File> on_bad_disk(File& file, std::int64_t nth, std::int64_t times) {
  const auto plan = std::make_shared<FaultPlan>();
  EXPECT_TRUE(plan->add({.on = FaultPoint::kRead, .nth = nth, .times = times}).ok());
  FaultIo faulty(std::make_shared<SimIo>(std::make_shared<SimDisk>()), plan);
  auto copy = faulty.files().open("copy", OpenMode::kCreate).value();
  std::vector<std::byte> bytes(static_cast<std::size_t>(file.stat()->size));
  EXPECT_TRUE(file.read_at(0, bytes).ok());
  EXPECT_TRUE(copy->write_at(0, bytes).ok());
  return copy;
}

// A disk fails for all that was asked for when one sector behind the journal's end is bad.
TEST_F(LongJournal, IsReadInSmallerPiecesWhenALargeOneFails) {
  write(0, std::vector<std::int64_t>(20, 64), 1300);
  file_ = on_bad_disk(*file_, 3, 2);  // behind the header and the first part

  expect_all(false);
}

// A frame of which only a part was read passed for the journal's end.
TEST_F(JournalFrames, WhoseBlocksCannotBeReadAreAnError) {
  put(0, frame_of(1, std::string(30'000, 'x')));
  file_ = on_bad_disk(*file_, 2, -1);

  EXPECT_EQ(read(), "error");
}

TEST_F(JournalFrames, EndAtTheFirstThatIsTorn) {
  put(0, frame_of(1, "one"));
  std::vector<std::byte> torn = frame_of(2, std::string(5000, 'x'));
  std::fill(torn.begin() + 4096, torn.end(), std::byte{0});
  put(1, torn);

  EXPECT_EQ(read(), "one ");
}

TEST_F(JournalFrames, OfAnEarlierLapOrAnotherJournalDoNotCount) {
  put(0, frame_of(101, "new"));
  put(1, frame_of(2, "old lap"));
  begin_at(0, 101, 1);
  EXPECT_EQ(read(), "new ");

  put(1, frame_of(102, "old file", kGeneration + 1));

  EXPECT_EQ(read(), "new ");
}

TEST_F(JournalFrames, ABadOneWithALaterOneBehindItIsDamage) {
  put(0, frame_of(1, "one"));
  std::vector<std::byte> bad = frame_of(2, "two");
  bad[100] ^= std::byte{4};
  put(1, bad);
  put(2, frame_of(3, "three"));

  EXPECT_EQ(read(), "one three lost 1");
}

TEST_F(JournalFrames, TheNewerHeaderHoldsAndATornOneDoesNot) {
  put(0, frame_of(1, "one"));
  put(1, frame_of(2, "two"));
  put(2, frame_of(3, "three"));
  begin_at(1, 2, 1);
  begin_at(2, 3, 2);
  ASSERT_EQ(read(), "three ");

  ASSERT_TRUE(file_->write_at(0, std::vector<std::byte>(4096)).ok());

  EXPECT_EQ(read(), "two three ");
}

// With a good checksum, as of a file that was cut short or made up.
TEST_F(JournalFrames, AHeaderThatPointsBehindTheEndDoesNotHold) {
  put(0, frame_of(1, "one"));
  begin_at((INT64_MAX - kJournalDataBegin) / 4096, 9, 1);

  EXPECT_EQ(read(), "one ");
}

TEST_F(JournalFrames, WithoutAGoodHeaderNothingIsRead) {
  ASSERT_TRUE(file_->write_at(0, std::vector<std::byte>(8192)).ok());

  EXPECT_EQ(read(), "DAMAGED");
}

}  // namespace
}  // namespace oncelog
