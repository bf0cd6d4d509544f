// Tiered storage with real threads and files.
#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

class RemoteThreads : public ::testing::Test {
 protected:
  void open(const std::shared_ptr<ObjectStore>& bucket, std::uint32_t copier_threads = 10) {
    StoreOptions options{.data_dirs = {temp_.path("data")}, .retention_interval_ms = 1};
    options.remote = {.store = bucket,
                      .cache_bytes = 8000,
                      .interval_ms = 1,
                      .block_bytes = 300,
                      .upload_wait_ms_max = -1};
    options.close_maintenance_ms = 20;
    options.remote.copier_threads = copier_threads;
    store_ = Store::open(options).value();
    LogOptions log = tiered_options();
    log.segment_bytes = 1000;
    log_ = store_->open_log(kTieredLog.name, log).value();
  }
  void append(int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_OK(log_->append(batch_of(std::to_string(log_->offsets().log_end))));
  }
  void hang(BucketRequest::Kind kind) {
    bucket_->on_request([this, kind](const BucketRequest& request) {
      if (request.kind != kind || !request.key.ends_with(".log")) return BucketFault::kNone;
      is_hanging_ = true;
      return BucketFault::kHang;
    });
  }

  test::TempDirectory temp_;
  std::atomic<bool> is_hanging_{false};
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

TEST_F(RemoteThreads, AHangingUploadBlocksNoAppendTruncationOrClose) {
  hang(BucketRequest::Kind::kPut);
  open(bucket_);
  append(30);
  ASSERT_TRUE(test::eventually([this] { return is_hanging_.exchange(false); }));

  append(30);
  ASSERT_OK(log_->truncate(50));
  ASSERT_TRUE(test::eventually([this] { return is_hanging_.load(); }));
  ASSERT_OK(store_->close());

  EXPECT_EQ(list_remote_logs(*bucket_).value().at(0).manifest->segments.size(), 0U);
}

TEST_F(RemoteThreads, AHangingDeletionBlocksNoUpload) {
  hang(BucketRequest::Kind::kRemove);
  open(bucket_, 1);
  append(30);
  ASSERT_TRUE(test::eventually([this] { return log_->offsets().local_start > 0; }));
  ASSERT_OK(log_->delete_records(30));
  ASSERT_TRUE(test::eventually([this] { return is_hanging_.load(); }));

  append(30);

  EXPECT_TRUE(test::eventually([this] { return log_->offsets().local_start > 30; }));
  EXPECT_OK(store_->close());
}

TEST_F(RemoteThreads, ACloseEndsTheFetchesThatWaitForTheBucket) {
  open(bucket_);
  append(30);
  ASSERT_TRUE(test::eventually([this] { return log_->offsets().local_start > 0; }));
  hang(BucketRequest::Kind::kGet);
  FetchBuffer buffer;
  Status outcome;
  EXPECT_FALSE(log_->fetch_async({}, buffer, [&](const auto& page) { outcome = page.status(); }));
  std::thread reader([this] { EXPECT_EQ(read_values(*log_, 0), Values{"NOT_OPEN"}); });
  EXPECT_TRUE(test::eventually([this] { return is_hanging_.load(); }));

  EXPECT_OK(store_->close());

  reader.join();
  EXPECT_ERROR(ErrorCode::kNotOpen, outcome);
}

TEST_F(RemoteThreads, ReadersSeeEveryRecordWhileSegmentsMoveToADirectory) {
  std::filesystem::create_directory(temp_.path("bucket"));
  open(make_file_object_store(temp_.path("bucket")).value());
  std::atomic<bool> is_done{false};
  const auto read = [&] {
    for (bool is_last = false; !is_last;) {
      is_last = is_done;
      const Offset end = log_->offsets().last_stable;
      const Values values = read_values(*log_, 0);
      ASSERT_GE(std::ssize(values), end);
      for (std::size_t i = 0; i < values.size(); ++i)
        ASSERT_EQ(values[i], std::to_string(i) + ':' + std::to_string(i));
    }
  };
  std::thread first(read);
  std::thread second(read);

  append(200);
  EXPECT_TRUE(test::eventually([this] { return log_->offsets().local_start > 180; }));

  is_done = true;
  first.join();
  second.join();
}

TEST_F(RemoteThreads, RetentionGivesUpOnAHangingBucketAndBlocksNothing) {
  StoreOptions options{.data_dirs = {temp_.path("data")}};
  options.remote = {.store = bucket_, .interval_ms = 0, .upload_wait_ms_max = -1};
  store_ = Store::open(options).value();
  log_ = store_->open_log(kTieredLog.name, tiered_options()).value();
  append(2);
  ASSERT_OK(log_->roll());
  ASSERT_OK(log_->sync_remote());
  ASSERT_OK(log_->close());
  bucket_->on_request([](const BucketRequest&) { return BucketFault::kHang; });
  log_ = store_->open_log(kTieredLog.name).value();

  EXPECT_EQ(log_->apply_retention().value(), 0U);

  append(2);
  EXPECT_OK(log_->truncate(3));
  EXPECT_OK(store_->close());
}

}  // namespace
}  // namespace oncelog::testing
