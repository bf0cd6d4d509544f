// Reads of records, fetches with an end offset, and the user's data in a tiered log.
#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "tests/txn/read/record_read_support.h"
#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing::remote_records_test {
namespace {

class RemoteRecords : public ::testing::Test {
 protected:
  /// Offsets 0 to 5 are only in the bucket, and 2 is aborted. 6 and 7 are local.
  void SetUp() override {
    node_.append_segments(1);
    node_.append_in_transaction(7, "aborted");
    node_.end_transaction(7, ControlType::kAbort);
    node_.append_segments(1);
    node_.append("6");
    node_.append("7");
    node_.tier();
    ASSERT_EQ(log().offsets().local_start, 6);
  }
  Log& log() { return *node_.log; }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
  FetchBuffer buffer_;
};

TEST_F(RemoteRecords, AReadSelectsAcrossBothTiers) {
  EXPECT_EQ(outcome_of_read(log(), {}), (ReadOutcome{{0, 1, 4, 5, 6, 7}, 8}));
  EXPECT_EQ(outcome_of_read(log(), {.last = 5}), (ReadOutcome{{1, 4, 5, 6, 7}, 8}));
  EXPECT_EQ(outcome_of_read(log(), {.end = 5, .last = 2}), (ReadOutcome{{1, 4}, 5}));
}

TEST_F(RemoteRecords, LocalLastRecordsAndEmptyRangesNeedNoRequest) {
  const std::uint64_t before = bucket_->request_count();

  EXPECT_EQ(outcome_of_read(log(), {.last = 2}), (ReadOutcome{{6, 7}, 8}));
  EXPECT_EQ(outcome_of_read(log(), {.from = 1, .end = 1}), (ReadOutcome{{}, 1}));

  EXPECT_EQ(bucket_->request_count(), before);
}

TEST_F(RemoteRecords, AFetchFromTheBucketStopsAtItsEndOffset) {
  std::optional<Offset> next;
  const auto done = [&](const Result<FetchPage>& page) {
    EXPECT_EQ(page.value().batches().size(), 1U);
    next = page->next_offset;
  };

  ASSERT_FALSE(log().fetch_async({.offset = 0, .end_offset = 1}, buffer_, done));
  node_.machine.run_until_idle();

  EXPECT_EQ(next, 1);
}

TEST_F(RemoteRecords, ACallbackCannotWaitForADownload) {
  ReadOutcome outcome;

  log().flush([&](const Status&) { outcome = outcome_of_read(log(), {}); });
  node_.machine.run_until_idle();

  EXPECT_EQ(outcome.error, ErrorCode::kInvalidArgument);
}

TEST_F(RemoteRecords, AReadOnlyLogReadsTheLastRecordsOnlyIfTheyAreAllLocal) {
  const std::shared_ptr<Io> io(std::shared_ptr<Io>(), &node_.machine.io());
  const auto store = ReadOnlyStore::open({.data_dirs = {"/data"}, .io = io}).value();
  const auto view = store->open_log(kTieredLog.name).value();
  const ReadOutcome unavailable{.error = ErrorCode::kRemoteUnavailable};

  EXPECT_EQ(outcome_of_read(*view, {.last = 2}), (ReadOutcome{{6, 7}, 8}));
  EXPECT_EQ(outcome_of_read(*view, {.count = 1, .last = 3}), unavailable);
  EXPECT_EQ(outcome_of_read(*view, {.end = 5, .last = 1}), unavailable);
}

TEST_F(RemoteRecords, TheManifestOmitsTheUsersData) {
  ASSERT_OK(log().configure({{"user.data", "\nserial=x\n"}}));
  node_.append_segments(1);
  node_.tier();

  ASSERT_OK(node_.reopen());
  ASSERT_OK(log().sync_remote());

  EXPECT_EQ(log().options().user_data, "\nserial=x\n");
  const RemoteState state = log().remote_state();
  ASSERT_TRUE(state.manifest);
  EXPECT_EQ(state.manifest->end, 10);
  EXPECT_FALSE(state.manifest->settings.contains("user.data"));
}

}  // namespace
}  // namespace oncelog::testing::remote_records_test
