// Reads of a log whose newest batches are only in memory.
#include <sys/sendfile.h>
#include <unistd.h>

#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

using StoredBytes = std::vector<std::byte>;

StoredBytes fetch_bytes(const Log& log, FetchRequest request) {
  FetchBuffer buffer;
  const FetchPage page = log.fetch(request, buffer).value();
  StoredBytes bytes;
  for (const RecordBatchView& batch : page.batches())
    bytes.insert(bytes.end(), batch.bytes().begin(), batch.bytes().end());
  return bytes;
}

StoredBytes read_ranges(const FetchPage& page) {
  StoredBytes bytes;
  for (const FileRange& range : page.file_ranges()) {
    StoredBytes part(static_cast<std::size_t>(range.bytes));
    EXPECT_EQ(range.file->read_at(range.position, part).value(), part.size());
    bytes.insert(bytes.end(), part.begin(), part.end());
  }
  return bytes;
}

/// Ten batches in the segment file and ten in memory.
class TailFetch : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.start();
    append_records(machine_.log(), 10, 1000);
    ASSERT_OK(machine_.log().flush());
    append_records(machine_.log(), 10, 1000);
    machine_.settle();
    ASSERT_EQ(machine_.log().file_end(), 10);
  }

  JournalMachine machine_;
};

TEST_F(TailFetch, CanStopAtTheEndOfTheFilesAndStillMakesProgress) {
  FetchBuffer buffer;
  for (const bool as_ranges : {false, true}) {
    for (const auto& [from, end] : {std::pair(0, 10), {9, 10}, {10, 20}, {15, 20}}) {
      const Result<FetchPage> page = machine_.log().fetch(
          {.offset = from, .file_ranges_only = as_ranges, .stop_at_file_end = true}, buffer);
      ASSERT_OK(page);
      EXPECT_EQ(page->next_offset, end) << from;
    }
  }
}

TEST_F(TailFetch, ReturnsTheSameBytesBeforeAndAfterTheTailIsWritten) {
  std::vector<StoredBytes> before;
  for (Offset offset = 0; offset < 20; ++offset)
    before.push_back(fetch_bytes(machine_.log(), {.offset = offset, .bytes_max = 5000}));
  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(20));

  ASSERT_OK(machine_.log().flush());

  EXPECT_EQ(machine_.log().file_end(), 20);
  for (Offset offset = 0; offset < 20; ++offset) {
    EXPECT_EQ(fetch_bytes(machine_.log(), {.offset = offset, .bytes_max = 5000}),
              before[static_cast<std::size_t>(offset)]);
  }
}

TEST_F(TailFetch, OfATailingConsumerMakesNoFileOperation) {
  FetchBuffer buffer;
  ASSERT_EQ(machine_.log().fetch({}, buffer)->next_offset, 20);
  for (Offset offset = 20; offset < 25; ++offset) {
    append_records(machine_.log(), 1, 1000);
    machine_.forget_operations();

    EXPECT_EQ(machine_.log().fetch({.offset = offset}, buffer)->next_offset, offset + 1);

    EXPECT_TRUE(machine_.operations().empty());
  }
}

TEST_F(TailFetch, OmitsBatchesWhoseFrameIsNotDurable) {
  AsyncAppends appends;
  FetchBuffer buffer;
  appends.start(machine_.log());
  while (appends.pending() > 0) {
    const Offset end = machine_.log().fetch({.isolation = Isolation::kLogEnd}, buffer)->next_offset;
    const std::shared_ptr<SimDisk> disk = machine_.disk().clone();
    JournalMachine crashed(1, disk);
    crashed.lose_power();
    crashed.start();
    ASSERT_GE(crashed.log().offsets().log_end, end);
    machine_.store().poll();
  }
}

TEST_F(TailFetch, ReturnsFileRangesWithTheSameBytes) {
  for (const std::int64_t bytes_max : {1, 3500, 1 << 20}) {
    for (Offset offset = 0; offset < 20; ++offset) {
      FetchBuffer buffer;
      const FetchRequest request{
          .offset = offset, .bytes_max = bytes_max, .file_ranges_only = true};
      EXPECT_EQ(read_ranges(machine_.log().fetch(request, buffer).value()),
                fetch_bytes(machine_.log(), {.offset = offset, .bytes_max = bytes_max}))
          << "offset " << offset << ", bytes_max " << bytes_max;
    }
  }
}

TEST_F(TailFetch, FindsTimestampsInTheFileAndInMemory) {
  const auto find = [&](TimestampMs timestamp) {
    return machine_.log().offset_for_timestamp(timestamp, Isolation::kReadUncommitted)->offset;
  };
  for (Offset offset = 0; offset < 20; ++offset)
    EXPECT_EQ(find(kNow + offset), offset);
  EXPECT_EQ(find(kMaxTimestamp), 19);
  EXPECT_EQ(find(kNow + 20), kNoOffset);
}

TEST_F(TailFetch, FileEndFollowsATruncationAndAReplay) {
  ASSERT_OK(machine_.log().truncate(15));
  EXPECT_EQ(machine_.log().file_end(), 15);
  append_records(machine_.log(), 2);
  EXPECT_EQ(machine_.log().file_end(), 15);

  machine_.start();

  EXPECT_EQ(machine_.log().file_end(), 17);
  EXPECT_EQ(numbers_in(machine_.log()), numbers_below(17));
}

TEST(FileEnd, IsTheLogEndWithoutAJournal) {
  JournalMachine machine;
  machine.options().commit = CommitStrategy::kPerLog;
  machine.start();
  append_records(machine.log(), 3);

  EXPECT_EQ(machine.log().file_end(), 3);
}

/// Copies the ranges with sendfile to the file at `path`, and checks that pread agrees.
StoredBytes send_ranges(const FetchPage& page, FileSystem& files, const std::string& path) {
  const std::shared_ptr<File> out = files.open(path, OpenMode::kCreate).value();
  StoredBytes read;
  for (const FileRange& range : page.file_ranges()) {
    StoredBytes part(static_cast<std::size_t>(range.bytes));
    const int descriptor = range.file->native_handle();
    off_t position = range.position;
    EXPECT_EQ(::pread(descriptor, part.data(), part.size(), position), range.bytes);
    EXPECT_EQ(::sendfile(out->native_handle(), descriptor, &position, part.size()), range.bytes);
    read.insert(read.end(), part.begin(), part.end());
  }
  StoredBytes sent(read.size());
  EXPECT_EQ(out->read_at(0, sent).value(), sent.size());
  EXPECT_EQ(sent, read);
  return sent;
}

TEST(TailRanges, WorkWithSendfileEvenAfterATruncation) {
  const test::TempDirectory directory;
  const std::shared_ptr<Io> io = make_system_io({}).value();
  const auto store = Store::open({.data_dirs = {directory.path("data")},
                                  .io = io,
                                  .background = false,
                                  .commit = CommitStrategy::kSharedJournal})
                         .value();
  const auto log = store->open_log({"t", 0}, {}).value();
  // Appends sync their segment until the journal is created.
  do
    append_records(*log, 1, 1000);
  while (log->file_end() == log->offsets().log_end && !HasFailure());
  ASSERT_OK(log->flush());
  const Offset first = log->file_end() - 1;
  append_records(*log, 10, 1000);
  ASSERT_EQ(log->file_end(), first + 1);
  const StoredBytes expected = fetch_bytes(*log, {.offset = first});
  FetchBuffer buffer;
  const FetchPage page = log->fetch({.offset = first, .file_ranges_only = true}, buffer).value();

  EXPECT_EQ(send_ranges(page, io->files(), directory.path("before")), expected);
  ASSERT_OK(log->truncate(first));
  append_records(*log, 3, 2000);
  ASSERT_OK(log->flush());
  EXPECT_EQ(send_ranges(page, io->files(), directory.path("after")), expected);
}

}  // namespace
}  // namespace oncelog::testing
