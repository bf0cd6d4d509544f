// A broker with real threads, whose bucket holds requests until the test releases them.
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim_bucket.h"

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/broker/net/event_loop.h"

namespace oncelog::tools::broker {
namespace {

class LoopClient final : public MemoryConnection {
 public:
  explicit LoopClient(Broker& broker)
      : MemoryConnection(broker, broker.loop(), "10.0.0.1", {}, kAnonymous) {}

  template <class Request>
  void send_request(std::int16_t api, std::int16_t version, Request request) {
    const std::vector<std::byte> frame =
        encode_request({api, version, 1, "test"}, std::move(request));
    response.clear();
    receive({frame.begin() + 4, frame.end()});
  }

  std::vector<std::byte> response;

 private:
  void on_response(const Encoded& encoded) override { response = flatten_frame(encoded).value(); }
  void on_closed(const std::string&) override {}
};

/// The parameter is the store's driver, which `serve` chooses by the number of network threads.
class SlowBucket : public ::testing::TestWithParam<Driver> {
 protected:
  static constexpr std::int32_t kLongWaitMs = 1'000'000;

  void SetUp() override {
    BrokerOptions options{{directory_.string()}};
    options.driver = GetParam();
    options.internal_partitions = 1;
    options.commit = CommitStrategy::kPerLog;
    options.reserve_bytes = 0;
    options.retention_interval_ms = 5;
    options.remote.store = bucket_;
    options.remote.upload_wait_ms_max = -1;
    options.remote.interval_ms = 5;
    broker_ = Broker::open(*loop_, options).value();
    if (GetParam() == Driver::kCaller) {
      ASSERT_OK(
          loop_->drive(broker_->store().native_handle(), [this] { broker_->store().poll(); }));
    }
    client_ = std::make_unique<LoopClient>(*broker_);
    TopicConfig config = kTieredTopic;
    // By the real clock the records are old, so the active segment would roll and be uploaded.
    config["segment.ms"] = "1000000000000000";
    call<CreateTopicsResponse>(kCreateTopics, 4, creation_of("t", config, 3));
  }
  void TearDown() override {
    release();
    client_ = nullptr;
    static_cast<void>(broker_->close());
  }

  void run_until(const std::function<bool()>& done) {
    while (!done()) {
      loop_->after(1, [this] { loop_->stop(); });
      loop_->run();
    }
  }
  template <class Response>
  Response receive(LoopClient& client, std::int16_t api, std::int16_t version) {
    run_until([&] { return !client.response.empty(); });
    return decode_answer<Response>(api, version, client.response).value();
  }
  template <class Response, class Request>
  Response call(std::int16_t api, std::int16_t version, Request request) {
    client_->send_request(api, version, std::move(request));
    return receive<Response>(*client_, api, version);
  }
  void append(std::int32_t partition, Offset offset) {
    Buffer batch = batch_of({tiered_value(offset)});
    const auto response = call<ProduceResponse>(kProduce, 7, produce_to("t", partition, batch));
    ASSERT_EQ(response.topics.at(0).partitions.at(0).error, KafkaError::kNone);
  }
  /// Leaves offset 0 only in the bucket.
  void fill(std::int32_t partition) {
    append(partition, 0);
    append(partition, 1);
    const std::shared_ptr<Log> log = broker_->topics().find("t", partition)->log;
    run_until([&] { return log->offsets().local_start == 1; });
  }
  /// Holds requests for blocks until `release`. With kHang they then wait to be stopped.
  void hold(BucketRequest::Kind kind, BucketFault fault = BucketFault::kNone) {
    bucket_->on_request([this, kind, fault](const BucketRequest& request) {
      if (request.kind != kind || !request.key.ends_with(".log")) return BucketFault::kNone;
      ++held_;
      if (fault == BucketFault::kNone) is_released_.wait(false);
      return fault;
    });
  }
  void release() {
    is_released_ = true;
    is_released_.notify_all();
  }

  const test::TempDirectory directory_;
  std::atomic<int> held_ = 0;
  std::atomic<bool> is_released_ = false;
  const std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  const std::unique_ptr<EventLoop> loop_ = EventLoop::make().value();
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<LoopClient> client_;
};

TEST_P(SlowBucket, DownloadsOutlastFetchesAndDelayNoLocalPartition) {
  fill(0);
  fill(1);
  hold(BucketRequest::Kind::kGet);
  FetchPartitionsRequest request = fetch_from("t", 0, 5);
  for (const std::int32_t partition : {1, 2})
    request.topics[0].partitions.push_back({partition, kNoLeaderEpoch, 0, kNoOffset, 1 << 20});
  const auto fetch = [&] {
    return call<FetchPartitionsResponse>(kFetch, 11, request).topics.at(0).partitions;
  };
  for (int i = 0; i < 3; ++i) {
    const auto partitions = fetch();
    EXPECT_EQ(partitions.at(0).error, KafkaError::kNone);
    EXPECT_EQ(partitions.at(0).high_watermark, 2);
  }
  run_until([this] { return held_ == 2; });

  request.wait_ms_max = kLongWaitMs;
  append(2, 0);
  EXPECT_EQ(values_of(fetch().at(2)), std::vector{tiered_value(0)});

  LoopClient reader(*broker_);
  reader.send_request(kFetch, 11, fetch_from("t", 0, kLongWaitMs));
  append(0, 2);
  EXPECT_TRUE(reader.response.empty());
  release();
  const auto woken = receive<FetchPartitionsResponse>(reader, kFetch, 11);
  EXPECT_EQ(values_of(woken.topics.at(0).partitions.at(0)), std::vector{tiered_value(0)});
  EXPECT_EQ(held_, 2);
}

TEST_P(SlowBucket, SearchesTimeOutAndOccupyNoWorkerOfTheDisk) {
  fill(0);
  append(2, 0);
  hold(BucketRequest::Kind::kGet, BucketFault::kHang);
  const auto search = [this](std::int32_t partition) {
    ListOffsetsRequest request = search_for("t", 0, 5);
    request.topics[0].partitions[0].partition = partition;
    return call<ListOffsetsResponse>(kListOffsets, 10, request).topics.at(0).partitions.at(0);
  };
  for (int i = 0; i < 3 || held_ == 0; ++i)
    EXPECT_EQ(search(0).error, KafkaError::kRequestTimedOut);
  EXPECT_EQ(search(2).offset, 0);
}

TEST_P(SlowBucket, ALocalMaximumIsFoundWhileRemoteSearchesHang) {
  fill(0);
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = SimClock::kStartMs + 1, .value = "latest"});
  Buffer batch = std::move(builder).finish();
  call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch));
  hold(BucketRequest::Kind::kGet, BucketFault::kHang);
  for (int i = 0; i < 3 || held_ == 0; ++i)
    call<ListOffsetsResponse>(kListOffsets, 10, search_for("t", 0, 5));

  const auto found = call<ListOffsetsResponse>(kListOffsets, 10, search_for("t", kMaxTimestamp, 5));

  EXPECT_EQ(found.topics.at(0).partitions.at(0).offset, 2);
}

TEST_P(SlowBucket, AHangingUploadBlocksNeitherAppendsNorTheStop) {
  hold(BucketRequest::Kind::kPut, BucketFault::kHang);
  append(0, 0);
  append(0, 1);
  run_until([this] { return held_ > 0; });
  append(0, 2);
  EXPECT_OK(broker_->close());
  const Result<std::vector<RemoteLog>> logs = list_remote_logs(*bucket_);
  ASSERT_FALSE(logs.value().empty());
  for (const RemoteLog& log : *logs)
    EXPECT_TRUE(log.manifest.value().segments.empty());
}

INSTANTIATE_TEST_SUITE_P(Drivers, SlowBucket,
                         ::testing::Values(Driver::kOwnThread, Driver::kCaller));

}  // namespace
}  // namespace oncelog::tools::broker
