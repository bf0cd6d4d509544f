// The calls for event loops: fetches that never block, background validation and completion queues.
#include <fcntl.h>

#include <algorithm>
#include <set>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/completion_queue.h"

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {

namespace {

constexpr AppendOptions kInBackground{.validate_in_background = true};

class LoopCalls : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(machine_.start({"data"}));
    log_ = machine_.store().open_log({"t", 0}).value();
  }
  void append(Buffer batch) {
    log_->append(std::move(batch), kInBackground,
                 [this, index = offsets_.size()](const Result<AppendResult>& result) {
                   offsets_.at(index) = result.ok() ? result->first_offset : kNoOffset;
                   if (!result.ok()) errors_.push_back(result.error().code);
                 });
    offsets_.push_back(-2);
  }

  Offsets offsets_;
  std::vector<ErrorCode> errors_;
  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(LoopCalls, AFetchReadsNoUncachedFileOnItsCaller) {
  must_append(*log_, make_batch({}));
  ASSERT_OK(log_->roll());
  must_append(*log_, make_batch({}));
  for (const bool as_ranges : {false, true}) {
    const FetchRequest request{.file_ranges_only = as_ranges, .range_check = RangeCheck::kNever};
    machine_.io().drop_caches();
    const std::uint64_t before = machine_.io().cold_reads();
    FetchBuffer buffer;
    Offset next = 0;
    EXPECT_FALSE(log_->fetch_async(
        request, buffer, [&](const Result<FetchPage>& page) { next = page->next_offset; }));
    EXPECT_EQ(machine_.io().cold_reads(), before);
    while (next == 0)
      machine_.store().poll(1'000'000);
    EXPECT_EQ(next, 2);
    EXPECT_GT(machine_.io().cold_reads(), before);
    EXPECT_EQ(log_->try_fetch(request, buffer).value()->next_offset, 2);
  }
}

TEST_F(LoopCalls, LaterCallsWaitForBackgroundValidation) {
  ASSERT_OK(log_->assign_leader_epoch(1));
  Buffer corrupt = make_batch({.codec = Codec::kLz4});
  corrupt.mutable_bytes().back() ^= std::byte{1};
  append(make_batch({.value = std::string(9 << 20, 'x'), .codec = Codec::kZstd}));
  append(std::move(corrupt));
  append(make_batch({}));
  append(make_batch({.codec = Codec::kGzip}));
  log_->resign_leadership(nullptr);
  append(make_batch({}));
  ASSERT_OK(log_->close());
  EXPECT_EQ(offsets_, (Offsets{0, -1, 1, 2, -1}));
  EXPECT_EQ(errors_, (std::vector{ErrorCode::kCorruptBatch, ErrorCode::kNotLeader}));
}

TEST_F(LoopCalls, ADeletionFailsTheAppendsThatWaitForValidation) {
  for (int i = 0; i < 50; ++i)
    append(make_batch({.codec = Codec::kGzip}));
  ASSERT_OK(machine_.store().delete_log({"t", 0}));
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(std::ranges::count(offsets_, -2), 0);
  EXPECT_EQ(errors_.at(0), ErrorCode::kNotOpen);
}

TEST_F(LoopCalls, FileRangesOfTheTailShareOneFile) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  SetUp();
  while (log_->file_end() == log_->offsets().log_end) {
    machine_.run_until_idle();
    must_append(*log_, make_batch({}));
  }
  std::set<std::shared_ptr<File>> files;
  for (int i = 0; i < 5; ++i) {
    const Offset offset = must_append(*log_, make_batch({}));
    FetchBuffer buffer;
    const FileRange range =
        log_->fetch({.offset = offset, .file_ranges_only = true}, buffer)->file_ranges()[0];
    std::vector<std::byte> bytes(static_cast<std::size_t>(range.bytes));
    ASSERT_OK(range.file->read_at(range.position, bytes));
    EXPECT_EQ(RecordBatchView::parse(bytes)->header().base_offset, offset);
    files.insert(range.file);
  }
  EXPECT_EQ(files.size(), 1U);
}

void fetch_after_eviction(Log& log, PolledQueue& queue) {
  FetchBuffer buffer;
  const FileRange range = log.fetch({.file_ranges_only = true}, buffer)->file_ranges()[0];
  ::posix_fadvise(range.file->native_handle(), 0, 0, POSIX_FADV_DONTNEED);
  const bool is_resident = range.file->is_resident(0, range.bytes);  // as on tmpfs
  std::optional<Result<FetchPage>> page;
  page = log.fetch_async(
      {}, buffer,
      on_queue<Result<FetchPage>>(queue, [&](Result<FetchPage> read) { page = std::move(read); }));
  EXPECT_EQ(page.has_value(), is_resident);
  while (!page)
    queue.poll(-1);
  EXPECT_EQ((*page)->batches().size(), 40U);
}

void run_loop(Store& store, std::int32_t partition) {
  const std::unique_ptr<PolledQueue> queue = PolledQueue::create().value();
  std::shared_ptr<Log> log;
  store.create_logs_async({{{"t", partition}}},
                          on_queue<std::vector<OpenOutcome>>(*queue, [&](const auto& created) {
                            log = created.at(0).log.value();
                          }));
  while (!log)
    queue->poll(-1);
  Offset next = 0;
  for (Offset i = 0; i < 40; ++i) {
    log->append(
        make_batch(
            {.value = std::string(5000, 'x'), .codec = i % 3 == 0 ? Codec::kGzip : Codec::kNone}),
        kInBackground,
        on_queue<Result<AppendResult>>(*queue, [&next, i](const Result<AppendResult>& result) {
          EXPECT_EQ(result->first_offset, i);
          EXPECT_EQ(next++, i);
        }));
  }
  while (next < 40)
    queue->poll(-1);
  fetch_after_eviction(*log, *queue);
}

TEST(SeveralLoops, ShareAStoreWhoseOwnCallbacksNobodyPolls) {
  const test::TempDirectory directory;
  const auto store =
      Store::open(
          {.data_dirs = {directory.string()}, .driver = Driver::kCaller, .shards_per_directory = 2})
          .value();
  {
    const std::jthread first(run_loop, std::ref(*store), 0);
    const std::jthread second(run_loop, std::ref(*store), 1);
  }
  std::vector<Status> deleted;
  store->delete_logs_async({{"t", 0}, {"t", 1}, {"t", 2}},
                           [&](std::vector<Status> outcomes) { deleted = std::move(outcomes); });
  ASSERT_OK(store->close());
  ASSERT_OK(deleted.at(1));
  EXPECT_EQ(deleted.at(2).error().code, ErrorCode::kNotFound);
}

}  // namespace

}  // namespace oncelog::testing
