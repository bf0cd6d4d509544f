// A broker with several data directories, of which one fails, is missing or is added.
#include "tools/broker/topics/data_directories.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/status/broker_status.h"
#include "tools/common/metadata/expected_partitions.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kPartitionCount = 6;

class SeveralDirectories : public ::testing::Test {
 protected:
  void SetUp() override {
    CreateTopicsRequest request;
    request.topics = {{"t", kPartitionCount, 1, {}, {{"retention.ms", "123456789"}}}};
    SimClient(sim_).call<CreateTopicsResponse>(kCreateTopics, 4, request);
    for (std::int32_t i = 0; i < kPartitionCount; ++i) {
      ASSERT_EQ(produce(i), KafkaError::kNone);
      homes_.push_back(home_of("t", i));
    }
    ASSERT_GT(std::ranges::count(homes_, "/a"), 0);
    ASSERT_GT(std::ranges::count(homes_, "/b"), 0);
  }

  std::string home_of(const std::string& topic, std::int32_t partition) {
    return data_dir_of(sim_.broker().topics().find(topic, partition)->log->directory());
  }
  KafkaError produce(std::int32_t partition, const RecordBatchOptions& how = {}) {
    Buffer batch = batch_of({"v"}, how);
    return SimClient(sim_)
        .call<ProduceResponse>(kProduce, 7, produce_to("t", partition, batch))
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  KafkaError create(const std::string& name) {
    CreateTopicsRequest request;
    request.topics = {{name, 4, 1, {}, {}}};
    return SimClient(sim_).call<CreateTopicsResponse>(kCreateTopics, 4, request).topics.at(0).error;
  }
  void break_disk(const std::string& path) {
    for (const std::string& glob : {path, path + "/*"})
      ASSERT_OK(faults_->add({.on = FaultPoint::kAny, .file = glob, .times = -1}));
  }
  void start_with(std::vector<std::string> data_dirs) {
    sim_.end_process();
    sim_.options().data_dirs = std::move(data_dirs);
    ASSERT_OK(sim_.start());
  }
  /// Renames a directory while no broker runs.
  void rename(const std::string& from, const std::string& to) {
    sim_.end_process();
    SimIo io(disk_);
    ASSERT_OK(io.files().rename(from, to));
  }

  /// The partitions in `offline` report errors, and all others have their first record.
  void expect_offline(const std::string& offline) {
    SimClient client(sim_);
    MetadataRequest all;
    all.topics = {"t"};
    const auto metadata = client.call<MetadataResponse>(kMetadata, 9, all).topics.at(0).partitions;
    ASSERT_EQ(std::ssize(metadata), kPartitionCount);
    for (const MetadataResponse::Partition& one : metadata) {
      SCOPED_TRACE(one.partition);
      const bool is_offline = homes_.at(static_cast<std::size_t>(one.partition)) == offline;
      const KafkaError error = is_offline ? KafkaError::kKafkaStorageError : KafkaError::kNone;
      EXPECT_EQ(one.error, is_offline ? KafkaError::kLeaderNotAvailable : KafkaError::kNone);
      EXPECT_EQ(one.offline.size(), is_offline ? 1U : 0U);
      FetchPartitionsRequest request = fetch_from("t", 0);
      request.topics[0].partitions[0].partition = one.partition;
      const auto found =
          client.call<FetchPartitionsResponse>(kFetch, 11, request).topics.at(0).partitions.at(0);
      EXPECT_EQ(found.error, error);
      EXPECT_EQ(values_of(found).empty(), is_offline);
      EXPECT_EQ(produce(one.partition), error);
    }
    EXPECT_EQ(sim_.broker().topics().find("t")->config.at("retention.ms"), "123456789");
  }
  void expect_reported(const std::string& offline) {
    constexpr std::int16_t kDescribeLogDirs = 35;
    const auto described = SimClient(sim_).call<DescribeLogDirsResponse>(kDescribeLogDirs, 4,
                                                                         DescribeLogDirsRequest{});
    ASSERT_EQ(described.directories.size(), 2U);
    for (const DescribeLogDirsResponse::Directory& one : described.directories) {
      EXPECT_EQ(one.error == KafkaError::kKafkaStorageError, one.path == offline) << one.path;
      EXPECT_EQ(one.topics.empty(), one.path == offline) << one.path;
    }
    std::string json;
    std::string metrics;
    collect_status(sim_.broker(), [&](const BrokerStatus& status) {
      json = to_text(to_json(status)["offlineDirectories"]);
      metrics = metrics_text(status);
    });
    ASSERT_TRUE(sim_.run_until([&] { return !json.empty(); }));
    EXPECT_EQ(json, text("[\"{}\"]", offline));
    const auto count = std::ranges::count(homes_, offline) + (offline == "/a" ? 2 : 0);
    EXPECT_NE(metrics.find(text("\noncelog_offline_partitions {}\n", count)), std::string::npos);
  }
  InitProducerIdResponse init(const std::optional<std::string>& transactional_id) {
    return SimClient(sim_).call<InitProducerIdResponse>(
        kInitProducerId, 4, InitProducerIdRequest{transactional_id, 60'000, {}});
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  SimBroker sim_{[](BrokerOptions& options) {
                   options.data_dirs = {"/a", "/b"};
                   options.shards = 2;
                 },
                 disk_, faults_};
  std::vector<std::string> homes_;  // of the partitions of "t"
};

TEST_F(SeveralDirectories, KeepInternalTopicsTogether) {
  EXPECT_EQ(home_of("__consumer_offsets", 0), "/a");
  EXPECT_EQ(home_of("__transaction_state", 0), "/a");
}

TEST_F(SeveralDirectories, CanBeReorderedAndAdded) {
  start_with({"/c", "/b", "/a"});
  expect_offline("");
  ASSERT_EQ(create("u"), KafkaError::kNone);
  EXPECT_EQ(home_of("u", 0), "/c");
  EXPECT_EQ(disk_->read_file("/c/oncelog.topics").value(),
            disk_->read_file("/a/oncelog.topics").value());
}

TEST_F(SeveralDirectories, ContinueWhenADiskFailsWhileRunning) {
  break_disk("/b");
  const auto on_b = static_cast<std::int32_t>(std::ranges::find(homes_, "/b") - homes_.begin());
  EXPECT_EQ(produce(on_b), KafkaError::kKafkaStorageError);
  ASSERT_TRUE(sim_.run_until([&] { return !sim_.broker().offline_directories().empty(); }));
  expect_offline("/b");
  expect_reported("/b");
  EXPECT_EQ(init("id").error, KafkaError::kNone);
  ASSERT_EQ(create("u"), KafkaError::kNone);
  for (std::int32_t i = 0; i < 4; ++i)
    EXPECT_EQ(home_of("u", i), "/a");

  faults_->clear();
  start_with({"/b", "/a"});
  expect_offline("");
  EXPECT_FALSE(sim_.broker().topics().find("u")->config.contains("retention.ms"));
}

TEST_F(SeveralDirectories, ServeNewTopicsWhenTheDiskOfTheCoordinatorsFails) {
  break_disk("/a");
  const auto on_a = static_cast<std::int32_t>(std::ranges::find(homes_, "/a") - homes_.begin());
  EXPECT_EQ(produce(on_a), KafkaError::kKafkaStorageError);
  ASSERT_TRUE(sim_.run_until([&] { return !sim_.broker().offline_directories().empty(); }));
  expect_offline("/a");
  EXPECT_EQ(init(std::nullopt).error, KafkaError::kNone);
  EXPECT_EQ(create("u"), KafkaError::kNone);
}

TEST_F(SeveralDirectories, StartWithAnUnreadableDisk) {
  break_disk("/b");
  start_with({"/a", "/b"});
  expect_offline("/b");
  expect_reported("/b");
  EXPECT_EQ(init("id").error, KafkaError::kNone);
  // The topic may exist on that disk, unless the operator leaves it out.
  EXPECT_EQ(create("u"), KafkaError::kKafkaStorageError);
  start_with({"/a"});
  expect_offline("/b");
  EXPECT_EQ(create("u"), KafkaError::kNone);
}

TEST_F(SeveralDirectories, StartWithoutTheDiskOfTheCoordinators) {
  constexpr std::int16_t kOffsetCommit = 8;
  constexpr std::int16_t kFindCoordinator = 10;
  const ProducerIdentity before = init("id").producer;
  rename("/a", "/unplugged");
  start_with({"/a", "/b"});
  expect_offline("/a");
  expect_reported("/a");
  {
    SimClient client(sim_);
    EXPECT_EQ(
        client.call<FindCoordinatorResponse>(kFindCoordinator, 4, FindCoordinatorRequest{{"g"}})
            .coordinators.at(0)
            .error,
        KafkaError::kCoordinatorNotAvailable);
    const OffsetCommitRequest commit{"g", {}, -1, {{"t", {{0, 1, -1, ""}}}}};
    EXPECT_EQ(client.call<OffsetCommitResponse>(kOffsetCommit, 8, commit)
                  .topics.at(0)
                  .partitions.at(0)
                  .error,
              KafkaError::kCoordinatorNotAvailable);
    EXPECT_EQ(client.call<EndTxnResponse>(kEndTxn, 3, EndTxnRequest{"id", before, true}).error,
              KafkaError::kCoordinatorNotAvailable);
  }
  EXPECT_EQ(init("id").error, KafkaError::kCoordinatorNotAvailable);
  const auto on_b = static_cast<std::int32_t>(std::ranges::find(homes_, "/b") - homes_.begin());
  const InitProducerIdResponse idempotent = init(std::nullopt);
  EXPECT_GE(idempotent.producer.id, ProducerId{1} << 52);
  EXPECT_EQ(produce(on_b, {.producer = idempotent.producer, .base_sequence = 0}),
            KafkaError::kNone);

  start_with({"/b", "/unplugged"});
  expect_offline("");
  EXPECT_EQ(init("id").producer.id, before.id);
}

TEST_F(SeveralDirectories, FinishADeletionWhenTheDiskReturns) {
  rename("/a", "/unplugged");
  start_with({"/a", "/b"});
  SimClient(sim_).call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
  EXPECT_EQ(create("t"), KafkaError::kKafkaStorageError);
  start_with({"/unplugged", "/b"});
  EXPECT_EQ(sim_.broker().topics().find("t"), nullptr);
  ASSERT_EQ(create("t"), KafkaError::kNone);
  for (const auto& partition : sim_.broker().topics().find("t")->partitions)
    EXPECT_EQ(partition->log->offsets().log_end, 0);
}

TEST_F(SeveralDirectories, FollowAMovedPartition) {
  const std::string to = homes_[0] == "/a" ? "/b" : "/a";
  ASSERT_OK(sim_.broker().store().move_log({"t", 0}, to));
  homes_[0] = to;
  start_with({"/a"});
  expect_offline("/b");
  start_with({"/a", "/b"});
  expect_offline("");
  EXPECT_EQ(home_of("t", 0), to);
}

TEST_F(SeveralDirectories, DoNotExpectEachOthersPartitionsInABackup) {
  const ExpectedPartitions expected = read_expected_partitions(sim_.io().files(), "/a");
  EXPECT_TRUE(expected.partitions.empty());
}

TEST(OneDirectory, KeepsItsTopicsWhenAnotherIsAddedAndThenUsedAlone) {
  SimBroker sim;
  {
    SimClient client(sim);
    create_topic(client, "t", 2);
  }
  EXPECT_TRUE(load_topics(sim.io().files(), "/data")->history.empty());
  const TopicId id = sim.broker().topics().find("t")->id;
  sim.options().data_dirs = {"/added", "/data"};
  sim.restart();
  EXPECT_NE(sim.broker().topics().find("t", 1)->log, nullptr);
  sim.options().data_dirs = {"/added"};
  sim.restart();
  EXPECT_EQ(sim.broker().topics().find("t")->id, id);
  EXPECT_EQ(sim.broker().topics().find("t", 1)->log, nullptr);
}

}  // namespace
}  // namespace oncelog::tools::broker
