// Opening by path, subscribing to topics, and sending to them.
#include "tests/support/temp_directory.h"
#include "tests/txn/client/backend_fixture.h"
#include "txn/client/partitioner.h"
#include "txn/client/record_collector.h"
#include "txn/store/store_core.h"

namespace oncelog::testing::topics_test {
namespace {

class WholeTopics : public BackendFixture {
 protected:
  void SetUp() override {
    ASSERT_OK(reopen({{"in", 20}, {"out"}}));
    producer_ = open_producer("");
    consumer_ =
        Consumer::subscribe(backend_, {"in", "out"}, {.reset = OffsetReset::kLatest}).value();
  }
  /// Lets the consumer find that its partitions are idle.
  void idle() const {
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(poll(*consumer_), "");
      backend_.store->poll();
    }
  }
};

TEST(KeyHash, IsThatOfKafkasJavaClient) {
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("")), 275646681);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("21")), -973932308);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("abc")), 479470107);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("abcd")), -1323649548);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("foobar")), -790332482);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("größe")), 588164084);
  EXPECT_EQ(static_cast<std::int32_t>(kafka_key_hash("a-little-bit-long-string!")), 57481913);
}

TEST_F(WholeTopics, AKeySelectsThePartition) {
  ASSERT_OK(producer_->send_to("in", {.key = "21"}));

  EXPECT_EQ(consumer_->poll().value().front().partition->partition,
            (-973'932'308 & INT32_MAX) % 20);
}

TEST_F(WholeTopics, RecordsWithoutAKeyFillEachPartitionInTurn) {
  const std::string value(9000, 'x');
  for (int i = 0; i < 40; ++i)
    ASSERT_OK(producer_->send_to("in", {.value = value}));

  for (std::int32_t partition = 0; partition < 20; ++partition)
    EXPECT_EQ(log({"in", partition})->offsets().log_end, 2);
}

TEST_F(WholeTopics, MustExistAndBeOpen) {
  producer_ = open_producer();
  ASSERT_OK(producer_->begin());
  ASSERT_OK(log({"in", 3})->close());

  EXPECT_ERROR(ErrorCode::kNotFound, producer_->send_to("inn", {}));
  EXPECT_ERROR(ErrorCode::kNotFound, producer_->commit());
  EXPECT_ERROR(ErrorCode::kNotFound, Consumer::subscribe(backend_, {"out", "i"}));
  EXPECT_ERROR(ErrorCode::kNotOpen, Consumer::subscribe(backend_, {"in"}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, Consumer::subscribe(backend_, {}));
}

TEST_F(WholeTopics, APollHasAtMost500Records) {
  feed(std::vector<RecordInput>(501, {.value = "v"}));

  EXPECT_EQ(poll(*consumer_).size(), 500U);
}

TEST_F(WholeTopics, ALaterPartitionEndsAWaitAndIsReadFromItsStart) {
  bool is_ready = false;
  consumer_->when([&is_ready](const Status&) { is_ready = true; });
  ASSERT_OK(backend_.store->open_log({"out", 1}));
  ASSERT_OK(producer_->send({"out", 1}, {.value = "a"}));
  backend_.store->poll();

  EXPECT_TRUE(is_ready);
  EXPECT_EQ(poll(*consumer_), "a");
}

TEST_F(WholeTopics, AnIdlePartitionIsReadAfterAnAppendASeekOrATruncation) {
  for (std::int32_t partition = 0; partition < 20; ++partition) {
    idle();
    ASSERT_OK(producer_->send({"in", partition}, {.value = "a"}));
    EXPECT_EQ(poll(*consumer_), "a");
  }
  for (std::int32_t partition = 0; partition < 20; ++partition) {
    idle();
    ASSERT_OK(consumer_->seek({"in", partition}, 0));
    EXPECT_EQ(poll(*consumer_), "a");
  }
  for (std::int32_t partition = 0; partition < 20; ++partition) {
    idle();
    ASSERT_OK(log({"in", partition})->truncate(0));
    EXPECT_ERROR(ErrorCode::kOffsetOutOfRange, consumer_->poll());
    ASSERT_OK(consumer_->seek({"in", partition}, 0));
  }
}

TEST_F(WholeTopics, APollVisitsAtMostEightIdlePartitions) {
  const ConsumerOptions options;
  const std::shared_ptr<StoreCore>& store = StoreCore::of(*backend_.store);
  const auto active = std::make_shared<ActivePartitions>(options.isolation);
  AssignedPartitions partitions;
  for (std::int32_t partition = 0; partition < 20; ++partition) {
    active->activate(partitions.size());
    partitions.push_back(std::make_unique<AssignedPartition>(store->find({"in", partition}).open,
                                                             store, options, [] {}));
  }
  RecordCollector collector(partitions, *active, options);
  for (int round = 0; round < 3; ++round) {
    ASSERT_OK(collector.collect());
    backend_.store->poll();
  }

  EXPECT_EQ(collector.visited().size(), 8U);
}

TEST(BackendAtAPath, DeletesOnlyByANamedRetention) {
  const test::TempDirectory temp;
  const std::vector<TopicOptions> topics{{"kept"}, {"expiring", 1, {{"retention.ms", "1000"}}}};
  Backend backend = Backend::open_at(temp.string(), topics).value();
  for (const TopicOptions& topic : topics) {
    ASSERT_OK(Producer::open(backend).value()->send_to(topic.name, {.timestamp_ms = 1}));
    ASSERT_OK(backend.store->find_log({topic.name, 0}).value()->roll());
  }
  for (int run = 0; run < 2; ++run) {
    ASSERT_OK(backend.close());
    backend = Backend::open_at(temp.string()).value();
  }

  EXPECT_EQ(backend.store->find_log({"kept", 0}).value()->offsets().log_start, 0);
  EXPECT_EQ(backend.store->find_log({"expiring", 0}).value()->offsets().log_start, 1);
}

TEST(BackendAtAPath, PrintsOnlyProblemsAndOnlyWithoutAListener) {
  const test::TempDirectory temp;
  const auto drop_a_record = [&temp](const std::function<void(const StoreEvent&)>& listener) {
    ::testing::internal::CaptureStderr();
    const Backend backend = Backend::open_at(temp.string(), {{"t"}}, listener).value();
    auto producer = Producer::open(backend, {.transactional_id = "p"}).value();
    EXPECT_OK(producer->begin());
    EXPECT_OK(producer->send_to("t", {}));
    producer.reset();
    EXPECT_OK(backend.close());
    return ::testing::internal::GetCapturedStderr();
  };

  const std::string printed = drop_a_record(nullptr);

  EXPECT_NE(printed.find("dropped 1 unsent record"), std::string::npos);
  EXPECT_EQ(printed.find("level=info"), std::string::npos);
  EXPECT_EQ(drop_a_record([](const StoreEvent&) {}), "");
}

}  // namespace
}  // namespace oncelog::testing::topics_test
