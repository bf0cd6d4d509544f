// Replaying Kafka's metadata log.
#include "tools/common/metadata/cluster_metadata.h"

#include <filesystem>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/support/golden.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/system_files.h"

namespace oncelog::tools {
namespace {

Result<std::optional<ClusterMetadata>> replay(const MetadataLog& log) {
  return read_cluster_metadata(SimIo(log.disk).files(), "/data");
}

TEST(ClusterMetadata, MatchesKafkaFromEverySnapshotAndFromTheLogAlone) {
  const test::TempDirectory directory;
  const std::filesystem::path data = directory.path("data");
  test::copy_broker_directory(data);
  const auto io = system_io().value();
  const nlohmann::json topics = test::broker_expectations()["topics"];
  auto snapshots = io->files().list(data / "__cluster_metadata-0").value();
  std::erase_if(snapshots,
                [](const DirEntry& file) { return !file.name.ends_with(".checkpoint"); });
  ASSERT_GE(snapshots.size(), 2U);  // the first is the empty bootstrap snapshot

  for (; !snapshots.empty(); snapshots.pop_back()) {
    const ClusterMetadata cluster = read_cluster_metadata(io->files(), data).value().value();
    EXPECT_EQ(cluster.topics.size(), topics.size() + 2);
    EXPECT_EQ(cluster.next_producer_id, 1000);
    for (const nlohmann::json& expected : topics) {
      const ClusterTopic& topic = cluster.topics.at(expected["name"].get<std::string>());
      EXPECT_EQ(format_topic_id(topic.id), expected["id"].get<std::string>());
      EXPECT_EQ(topic.partitions.size(), expected["partitions"].get<std::size_t>());
      EXPECT_EQ(topic.config, expected["config"].get<TopicConfig>());
    }
    const std::filesystem::path newest = data / "__cluster_metadata-0" / snapshots.back().name;
    std::filesystem::resize_file(newest, std::filesystem::file_size(newest) - 1);
    EXPECT_EQ(read_cluster_metadata(io->files(), data).ok(), snapshots.size() == 1);
    std::filesystem::remove(newest);
  }
}

TEST(ClusterMetadata, AppliesOnlyCompletedTransactions) {
  MetadataLog log;
  log.add(MetadataType::kBeginTransaction);
  log.create("aborted", {1});
  log.add(MetadataType::kAbortTransaction);
  log.add(MetadataType::kBeginTransaction);
  log.create("committed", {2});
  log.add(MetadataType::kEndTransaction);
  log.add(MetadataType::kBeginTransaction);
  log.remove({2});

  const ClusterMetadata cluster = replay(log).value().value();

  EXPECT_EQ(cluster.topics.size(), 1U);
  EXPECT_TRUE(cluster.topics.contains("committed"));
}

TEST(ClusterMetadata, FollowsRemovalsAndPartitionChanges) {
  MetadataLog log;
  log.create("t", {1}, 3);
  log.configure("t", "retention.ms", "1");
  log.remove({1});
  log.create("t", {2});
  // Tag 0 is the ISR, tag 1 the leader, and tag 99 unknown.
  log.add(MetadataType::kPartitionChange, MetadataLog::about({2}, 0), {1, 0, 5, 2, 0, 0, 0, 2});
  log.add(MetadataType::kPartitionChange, MetadataLog::about({2}, 0), {2, 1, 4, 0, 0, 0, 2, 99, 0});

  const ClusterTopic topic = replay(log).value().value().topics.at("t");

  EXPECT_TRUE(topic.config.empty());
  ASSERT_EQ(topic.partitions.size(), 1U);
  EXPECT_EQ(topic.partitions.at(0).replicas, (std::vector{1, 2}));
  EXPECT_EQ(topic.partitions.at(0).isr, std::vector{2});
  EXPECT_EQ(topic.partitions.at(0).leader, 2);
  EXPECT_EQ(topic.partitions.at(0).leader_epoch, 6);
}

TEST(ClusterMetadata, DistinguishesATornTailFromCorruptionAndGaps) {
  MetadataLog log;
  log.create("t", {1});
  log.configure("t", "retention.ms", "1");
  MetadataLog broken = log;
  broken.bytes.pop_back();
  broken.save();
  EXPECT_EQ(replay(broken).value().value().log_end, 2);

  broken.bytes.at(70) ^= std::byte{1};
  broken.save();
  EXPECT_EQ(replay(broken).error().path, kMetadataSegment);

  const std::int64_t position = std::ssize(log.bytes);
  ++log.end;
  log.remove({1});
  EXPECT_EQ(replay(log).error().position, position);
}

TEST(MetadataRecord, RejectsTruncatedValuesAndUnknownVersions) {
  std::string value{1, 4, 0, 2, 2, 't', 2, 'k', 0, 0};
  const auto bytes = std::as_bytes(std::span(value));
  EXPECT_EQ(to_text(decode_metadata_record(bytes)->fields),
            R"({"resourceType":2,"resourceName":"t","name":"k","value":null})");
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(decode_metadata_record(bytes.first(size)).error().code, ErrorCode::kInvalidRecord);
  value[2] = 1;
  EXPECT_EQ(decode_metadata_record(bytes).error().code, ErrorCode::kUnsupportedFormat);
  value[1] = 100;
  EXPECT_EQ(decode_metadata_record(bytes)->name, "UNKNOWN");
}

TEST(ClusterMetadata, GivesASingleNodeTheGroupOverridesThatChangedInKafka) {
  MetadataLog log;
  for (const char* const group : {"same", "changed", "removed"})
    log.configure(group, "k", "1", 32);
  log.save();
  SimIo io(log.disk);
  TopicCatalog stored = read_topic_catalog(io.files(), "/data").value();
  stored.groups.at("same")["k"] = "own";
  ASSERT_TRUE(save_topics(io.files(), "/data", stored).ok());
  log.configure("changed", "k", "2", 32);
  log.configure("removed", "k", std::nullopt, 32);
  log.save();

  EXPECT_EQ(read_topic_catalog(io.files(), "/data").value().groups,
            (GroupConfigs{{"same", {{"k", "own"}}}, {"changed", {{"k", "2"}}}}));
}

}  // namespace
}  // namespace oncelog::tools
