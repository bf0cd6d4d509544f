// A truncation to a log start offset inside a batch, which leaves only deleted records.
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class LogStartTruncation : public ::testing::Test {
 protected:
  static constexpr Offset kLogStart = 11;  // in the second batch

  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = CommitStrategy::kPerLog;
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}).value();
    ASSERT_OK(log_->truncate_fully(8));
    append_two_records();
  }
  void append_two_records() {
    RecordBatchBuilder builder;
    builder.add({.value = "first"});
    builder.add({.value = "second"});
    ASSERT_OK(log_->append(std::move(builder).finish()));
  }
  FetchPage pin(Offset offset) {
    return log_->fetch({.offset = offset, .file_ranges_only = true}, buffer_).value();
  }
  static std::vector<std::byte> read(const FileRange& range) {
    std::vector<std::byte> bytes(static_cast<std::size_t>(range.bytes));
    bytes.resize(range.file->read_at(range.position, bytes).value());
    return bytes;
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
  FetchBuffer buffer_;
};

TEST_F(LogStartTruncation, SucceedsOnAFullDiskWhileTheSegmentIsPinned) {
  append_two_records();
  ASSERT_OK(log_->delete_records(kLogStart));
  ASSERT_OK(machine_.store().checkpoint());  // this store has no reserve for that file
  machine_.run_until_idle();
  const FetchPage pinned = pin(kLogStart);
  ASSERT_FALSE(pinned.file_ranges().empty());
  machine_.disk().set_capacity(machine_.disk().used_bytes());
  ASSERT_OK(log_->truncate(kLogStart));
  EXPECT_EQ(log_->offsets().log_end, kLogStart);
}

TEST_F(LogStartTruncation, KeepsThePinnedBytesOfDeletedRecords) {
  const FetchPage pinned = pin(8);
  ASSERT_FALSE(pinned.file_ranges().empty());
  const std::vector<std::byte> before = read(pinned.file_ranges().front());
  append_two_records();
  ASSERT_OK(log_->delete_records(kLogStart));
  ASSERT_OK(log_->truncate(kLogStart));
  EXPECT_EQ(read(pinned.file_ranges().front()), before);
}

}  // namespace
}  // namespace oncelog::testing
