// Fetches and searches across both tiers.
#include <optional>

#include <gtest/gtest.h>

#include "oncelog/consumer.h"
#include "oncelog/read_only_store.h"

#include "tests/txn/remote/tiered_node.h"
#include "txn/log/remote/remote_cache.h"

namespace oncelog::testing {
namespace {

class RemoteRead : public ::testing::Test {
 protected:
  std::uint64_t requests_of_fetch(Offset offset) {
    const std::uint64_t before = bucket_->request_count();
    EXPECT_OK(
        node_.log->fetch({.offset = offset, .isolation = Isolation::kReadCommitted}, buffer_));
    node_.machine.run_until_idle();
    return bucket_->request_count() - before;
  }

  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  TieredNode node_{bucket_};
  FetchBuffer buffer_;
};

TEST_F(RemoteRead, ContinuesFromTheBucketIntoTheLocalSegments) {
  node_.append_segments(2);
  node_.append("4");
  node_.tier();

  const LogOffsets offsets = node_.log->offsets();
  EXPECT_EQ((std::vector{offsets.log_start, offsets.local_start, offsets.remote_end}),
            (std::vector<Offset>{0, 4, 4}));
  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3", "4:4"}));
  EXPECT_EQ(node_.log->append(batch_of("5")).value().log_start, 0);
  EXPECT_EQ(node_.log->fetch({.offset = 4}, buffer_).value().log_start, 0);
}

TEST_F(RemoteRead, HidesAnAbortedTransactionThatSpansTheRemoteEndFromEveryOffset) {
  node_.append_in_transaction(7, "aborted");
  node_.append_in_transaction(8, "a");
  node_.roll();
  node_.append_in_transaction(7, "aborted");
  node_.append("b");
  node_.roll();
  node_.append_in_transaction(7, "aborted");
  node_.end_transaction(8, ControlType::kCommit);
  node_.end_transaction(7, ControlType::kAbort);
  node_.append_in_transaction(7, "c");
  node_.end_transaction(7, ControlType::kCommit);
  std::vector<Values> untiered;
  for (Offset from = 0; from < 9; ++from)
    untiered.push_back(read_values(*node_.log, from));
  ASSERT_EQ(untiered[0], (Values{"1:a", "3:b", "7:c"}));

  node_.tier();

  ASSERT_EQ(node_.log->offsets().local_start, 4);
  for (std::size_t from = 0; from < 9; ++from)
    EXPECT_EQ(read_values(*node_.log, static_cast<Offset>(from)), untiered[from]) << from;
  EXPECT_EQ(node_.log->fetch({.offset = 2, .verdicts = true}, buffer_).value().verdicts()[0],
            BatchVerdict::kAborted);
}

TEST_F(RemoteRead, TheFirstPageAmongAThousandSegmentsTakesTwoRequests) {
  node_.append_in_transaction(7, "aborted");
  for (int i = 0; i < 1000; ++i) {
    node_.append_segments(1);
    if (i == 0) node_.end_transaction(7, ControlType::kAbort);
    if (i % 50 == 49) node_.tier();
  }
  ASSERT_EQ(node_.log->remote_state().manifest->segments.size(), 1000U);

  EXPECT_EQ(requests_of_fetch(0), 2U);
  EXPECT_EQ(requests_of_fetch(1001), 2U);
  EXPECT_EQ(requests_of_fetch(1500), 2U);
}

TEST_F(RemoteRead, ASequentialReaderFindsItsBlocksInTheCache) {
  for (int i = 0; i < 60; ++i) {
    node_.append("x");
    if (i % 20 == 19) node_.roll();
  }
  node_.tier();
  const std::uint64_t requests = requests_of_fetch(0);

  const std::uint64_t before = bucket_->request_count();
  for (Offset offset = 1; offset < 60; ++offset) {
    ASSERT_TRUE(node_.log->try_fetch({.offset = offset}, buffer_)) << offset;
    node_.machine.run_until_idle();
  }

  EXPECT_EQ(requests + bucket_->request_count() - before, 3U * (1 + 3));
}

TEST_F(RemoteRead, AnEventLoopAdvancesEvenWithoutACache) {
  node_.append_segments(3);
  node_.tier();
  node_.machine.options().remote.cache_bytes = 0;
  ASSERT_OK(node_.reopen());

  for (Offset offset = 0; offset < 6; ++offset) {
    ASSERT_FALSE(node_.log->try_fetch({.offset = offset}, buffer_));
    std::optional<Status> loaded;
    node_.log->load_remote(offset, [&](const Status& status) { loaded = status; });
    node_.machine.run_until_idle();
    ASSERT_OK(loaded.value());
    EXPECT_EQ(node_.log->try_fetch({.offset = offset}, buffer_).value()->next_offset, offset + 1);
  }
  EXPECT_LT(node_.machine.store().metrics().remote.cache_bytes, 2000U);
}

TEST_F(RemoteRead, AnAsynchronousFetchOfFileRangesGetsBatches) {
  node_.append_segments(1);
  node_.tier();
  std::size_t batches = 0;

  EXPECT_FALSE(node_.log->fetch_async({.file_ranges_only = true}, buffer_,
                                      [&](const auto& page) { batches = page->batches().size(); }));
  node_.machine.run_until_idle();

  EXPECT_EQ(batches, 1U);
}

TEST_F(RemoteRead, RespectsTheSizeLimit) {
  node_.append_segments(1);
  node_.tier();

  const FetchPage page =
      node_.log->fetch({.bytes_max = 10, .at_least_one = false}, buffer_).value();

  EXPECT_EQ(page.next_offset, 0);
  EXPECT_EQ(page.bytes_needed, std::ssize(batch_of("0").bytes()));
}

TEST_F(RemoteRead, SearchesTimestampsInBothTiers) {
  constexpr TimestampMs kBase = SimClock::kStartMs;
  for (const TimestampMs delta : {10, 30, 20, 90, 40, 50}) {
    node_.append("x", kBase + delta);
    if (delta == 30 || delta == 90) node_.roll();
  }
  node_.tier();
  const auto find = [&](TimestampMs timestamp) {
    return node_.log->offset_for_timestamp(timestamp, Isolation::kReadCommitted).value().offset;
  };

  EXPECT_EQ((std::vector{find(0), find(kBase + 15), find(kBase + 35), find(kBase + 91)}),
            (std::vector<Offset>{0, 1, 3, -1}));
  EXPECT_EQ(
      (std::vector{find(kEarliestTimestamp), find(kMaxTimestamp), find(kEarliestLocalTimestamp),
                   find(kLatestTieredTimestamp), find(kEarliestPendingTimestamp)}),
      (std::vector<Offset>{0, 3, 4, 3, 4}));
  node_.append("x", kBase + 95);
  ASSERT_OK(node_.log->delete_records(2));
  EXPECT_EQ((std::vector{find(0), find(kBase + 91), find(kMaxTimestamp)}),
            (std::vector<Offset>{2, 6, 6}));
}

TEST_F(RemoteRead, ADeletedMaximumGivesTheSameResultAsWithoutTiering) {
  for (const TimestampMs delta : {90, 80, 10}) {
    node_.append("x", SimClock::kStartMs + delta);
    if (delta == 80) node_.roll();
  }
  ASSERT_OK(node_.log->sync_remote());
  ASSERT_OK(node_.log->delete_records(1));
  const Offset local = node_.log->offset_for_timestamp(kMaxTimestamp, Isolation::kLogEnd)->offset;

  node_.tier();

  ASSERT_EQ(node_.log->offsets().local_start, 2);
  EXPECT_EQ(node_.log->offset_for_timestamp(kMaxTimestamp, Isolation::kLogEnd)->offset, local);
}

TEST_F(RemoteRead, AnEmptyAppendReportsTheStartOfBothTiers) {
  node_.append_segments(1);
  node_.tier();
  EXPECT_EQ(node_.log->append(Buffer(), {.origin = AppendOrigin::kReplica}).value().log_start, 0);
}

TEST_F(RemoteRead, AReadOnlyLogRefusesWhatIsOnlyInTheBucket) {
  node_.append_segments(1);
  node_.append("2", SimClock::kStartMs + 1);
  const std::shared_ptr<Io> io(std::shared_ptr<Io>(), &node_.machine.io());
  const auto store = ReadOnlyStore::open({{"/data"}, io}).value();
  const auto early = store->open_log(kTieredLog.name).value();
  node_.tier();
  ASSERT_OK(early->refresh());
  const auto log = store->open_log(kTieredLog.name).value();
  const auto visit = [](const RecordView&) { return true; };

  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, early->read({.from = 1}, visit));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, log->read({}, visit));
  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, log->offset_for_time(0));
  EXPECT_EQ(log->offsets().log_start, 0);
  EXPECT_EQ(log->state().value().log_start, 0);
  EXPECT_EQ(log->read({.from = log->offsets().local_start}, visit).value(), 3);
  EXPECT_EQ(log->offset_for_time(SimClock::kStartMs + 1).value(), 2);
}

TEST(RemoteCache, ReadAheadDisplacesUnreadBlocksOnlyAsReadersFinishOthers) {
  constexpr std::int64_t kBlockBytes = 10'000;
  SimClock clock;
  RemoteCache cache(clock, 100 * kBlockBytes);
  std::size_t count = 0;
  const auto read_ahead = [&] {
    const std::size_t before = count;
    clock.advance_ms(60'000);
    for (; cache.expect({"s", count}, kBlockBytes); ++count)
      cache.finish({"s", count}, cache.make_block(std::vector<std::byte>(kBlockBytes)));
    return count - before;
  };

  EXPECT_EQ(read_ahead(), 47U);  // half of the cache
  EXPECT_EQ(read_ahead(), 12U);  // an eighth
  EXPECT_EQ(read_ahead(), 0U);
  for (std::size_t i = count - 8; i < count; ++i)
    cache.release({"s", i});
  EXPECT_EQ(read_ahead(), 8U + 2U);
}

TEST_F(RemoteRead, WrongBytesAreReadAgain) {
  node_.append_segments(1);
  node_.tier();
  int gets = 0;
  bucket_->on_request([&](const BucketRequest&) {
    return ++gets % 2 == 1 ? BucketFault::kWrongBytes : BucketFault::kNone;
  });

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1"}));
  EXPECT_EQ(node_.machine.store().metrics().remote.errors, 2U);
}

TEST_F(RemoteRead, ACorruptOrMissingObjectIsNotLocalDamage) {
  node_.append_segments(3);
  node_.tier();
  const std::vector<RemoteSegment> segments = node_.log->remote_state().manifest->segments;
  std::vector<std::byte> bytes = bucket_->read(kTieredPrefix + segments[0].name + ".log").value();
  bytes.back() ^= std::byte{1};
  bucket_->write(kTieredPrefix + segments[0].name + ".log", bytes);
  bucket_->write(kTieredPrefix + segments[1].name + ".blocks", std::nullopt);

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "REMOTE_CORRUPT"}));
  EXPECT_EQ(read_values(*node_.log, 2), Values{"REMOTE_CORRUPT"});
  EXPECT_EQ(read_values(*node_.log, 4), (Values{"4:4", "5:5"}));
  EXPECT_OK(node_.log->integrity());
  EXPECT_EQ(verify_remote_log(*bucket_, *node_.log->remote_state().manifest).value().size(), 2U);
}

TEST_F(RemoteRead, ARestartDuringAnOutageServesLocalDataAndKeepsTheStart) {
  node_.append_segments(1);
  node_.append("2");
  node_.tier();
  bucket_->on_request([](const BucketRequest&) { return BucketFault::kOutage; });

  ASSERT_OK(node_.reopen());
  node_.append("3");

  EXPECT_EQ(node_.log->offsets().log_start, 0);
  EXPECT_EQ(read_values(*node_.log, 0), Values{"REMOTE_UNAVAILABLE"});
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:3"}));
}

TEST_F(RemoteRead, AStoreWithoutABucketNamesTheSetting) {
  node_.append_segments(1);
  node_.tier();
  node_.machine.options().remote = {};
  ASSERT_OK(node_.reopen());

  const Result<FetchPage> page = node_.log->fetch({}, buffer_);

  EXPECT_ERROR(ErrorCode::kRemoteUnavailable, page);
  EXPECT_NE(page.error().message.find("remote.storage.url"), std::string::npos);
}

TEST_F(RemoteRead, AMovedLogAndABackupKeepTheirHistory) {
  ASSERT_OK(node_.machine.start({"/data", "/second"}));
  node_.log = node_.machine.store().open_log(kTieredLog.name).value();
  node_.append_segments(1);
  node_.tier();

  ASSERT_OK(node_.machine.store().move_log(kTieredLog.name, "/second"));
  ASSERT_OK(node_.log->checkpoint_to("/backup"));

  for (const Values& directories : {Values{"/data", "/second"}, Values{"/backup"}}) {
    ASSERT_OK(node_.machine.start(directories));
    EXPECT_EQ(read_values(*node_.machine.store().open_log(kTieredLog.name).value(), 0),
              (Values{"0:0", "1:1"}));
  }
}

TEST_F(RemoteRead, ANewConsumerStartsInTheBucket) {
  node_.append_segments(2);
  node_.append("4");
  node_.tier();
  const auto consumer = Consumer::open({node_.machine.shared_store()}, {{"orders", 0}}, {}).value();

  std::size_t records = 0;
  while (const std::size_t count = consumer->poll().value().size())
    records += count;

  EXPECT_EQ(records, 5U);
}

}  // namespace
}  // namespace oncelog::testing
