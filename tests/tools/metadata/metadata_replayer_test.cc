// The effect of metadata records on the image and its delta.
#include "tools/common/metadata/metadata_replayer.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/metadata/metadata_log.h"

namespace oncelog::tools {
namespace {

using Changed = std::map<std::string, std::set<std::int32_t>>;

Status replay_all(std::span<const std::byte> bytes, MetadataReplayer& replayer) {
  while (!bytes.empty()) {
    ONCELOG_TRY_ASSIGN(const RecordBatchView batch, RecordBatchView::parse(bytes));
    ONCELOG_TRY_ASSIGN(const Records records, read_records(batch));
    ONCELOG_TRY(replayer.replay(batch.header(), records, 0));
    bytes = bytes.subspan(batch.bytes().size());
  }
  return {};
}

struct MetadataReplay : testing::Test {
  /// Applies the records that were added since the previous call.
  MetadataDelta step() {
    EXPECT_TRUE(replay_all(std::exchange(log.bytes, {}), replayer).ok());
    return replayer.take_delta();
  }
  MetadataLog log;
  MetadataReplayer replayer{UnknownRecords::kRefuse};
  const ClusterMetadata& image = replayer.image();
};

TEST_F(MetadataReplay, DecodesEveryRecordOfARealKafkaLog) {
  const test::TempDirectory directory;
  const std::filesystem::path data = directory.path("data");
  test::copy_broker_directory(data);
  std::ifstream file(data / "__cluster_metadata-0/00000000000000000000.log", std::ios::binary);
  const std::string contents(std::istreambuf_iterator<char>(file), {});

  ASSERT_TRUE(replay_all(std::as_bytes(std::span(contents)), replayer).ok());

  EXPECT_GT(image.feature_level("metadata.version"), 20);
  EXPECT_EQ(image.feature_level("transaction.version"), 2);
  ASSERT_EQ(image.brokers.size(), 1U);
  EXPECT_GT(image.brokers.begin()->second.endpoints.at("PLAINTEXT").port, 0);
  EXPECT_EQ(image.brokers.begin()->second.directories.size(), 1U);
  EXPECT_TRUE(image.controllers.begin()->second.contains("CONTROLLER"));
  EXPECT_EQ(image.topic_names.size(), image.topics.size());
}

TEST_F(MetadataReplay, FollowsABrokerFromRegistrationToRemoval) {
  log.register_broker(3, {9});
  EXPECT_TRUE(step().brokers_changed);
  EXPECT_EQ(*image.find_broker(3),
            (ClusterBroker{0, {9}, true, false, {{"PLAINTEXT", {"broker", 40'000}}}, "r"}));

  // Tag 0 is the fencing, where -1 unfences, and tag 1 the controlled shutdown.
  log.add(MetadataType::kBrokerRegistrationChange, MetadataLog::about_broker(3), {1, 0, 1, '\xff'});
  log.add(MetadataType::kBrokerRegistrationChange, MetadataLog::about_broker(3), {1, 1, 1, 1});
  step();
  EXPECT_FALSE(image.find_broker(3)->is_fenced);
  EXPECT_TRUE(image.find_broker(3)->in_controlled_shutdown);

  log.add(MetadataType::kFenceBroker, MetadataLog::about_broker(3));
  step();
  EXPECT_TRUE(image.find_broker(3)->is_fenced);

  log.add(MetadataType::kUnregisterBroker, MetadataLog::about_broker(3));
  step();
  EXPECT_EQ(image.find_broker(3), nullptr);
  log.add(MetadataType::kNoOp);
  EXPECT_FALSE(step().brokers_changed);
}

TEST_F(MetadataReplay, EachChangeAndEachClearedElrRaisesThePartitionEpoch) {
  log.create("t", {1}, 2);
  step();
  // Tag 5 is the recovery state, and tag 6 the ELR.
  log.add(MetadataType::kPartitionChange, MetadataLog::about({1}, 1),
          {2, 5, 1, 1, 6, 5, 2, 0, 0, 0, 2});
  step();
  const ClusterPartition& changed = *image.find_partition("t", 1);
  EXPECT_EQ(changed.partition_epoch, 1);
  EXPECT_EQ(changed.leader_epoch, 5);
  EXPECT_TRUE(changed.is_recovering);
  EXPECT_EQ(changed.eligible_leaders, std::vector{2});

  log.add(MetadataType::kClearElr, MetadataLog::writer(), {1, 0});  // an empty name: all topics
  EXPECT_EQ(step().changed_partitions, (Changed{{"t", {1}}}));
  EXPECT_EQ(changed.partition_epoch, 2);
  EXPECT_TRUE(changed.eligible_leaders.empty());
  EXPECT_EQ(image.find_partition("t", 0)->partition_epoch, 0);
}

TEST_F(MetadataReplay, TheDeltaOfRecordsEqualsTheComparisonOfImages) {
  log.create("kept", {1}, 2);
  log.create("recreated", {2}, 3);
  log.set_feature("share.version", 1);
  step();
  const ClusterMetadata before = image;
  log.configure("recreated", "retention.ms", "1");
  log.add(MetadataType::kPartitionChange, MetadataLog::about({2}, 2));
  log.remove({2});
  log.create("recreated", {3});
  log.configure("new", "retention.ms", "2");  // before the topic's record
  log.create("new", {4});
  log.add(MetadataType::kPartitionChange, MetadataLog::about({1}, 1));
  log.set_feature("share.version", 0);

  const MetadataDelta replayed = step();

  for (const MetadataDelta& delta : {replayed, compare_images(before, image)}) {
    EXPECT_EQ(delta.deleted_topics, (std::vector<DeletedTopic>{{"recreated", {2}}}));
    EXPECT_EQ(delta.changed_partitions, (Changed{{"kept", {1}}, {"new", {0}}, {"recreated", {0}}}));
    EXPECT_EQ(delta.reconfigured_topics, std::set<std::string>{"new"});
    EXPECT_TRUE(delta.features_changed && !delta.brokers_changed && delta.security.empty());
  }
  EXPECT_TRUE(image.features.empty());
  EXPECT_EQ(image.topics.at("new").config.at("retention.ms"), "2");
}

TEST_F(MetadataReplay, CountsAclsAndHidesCredentials) {
  const std::string id(16, 'i');
  log.add_value(std::string{1, 18, 0} + id + std::string{2, 2, 't', 3, 2, 'u', 2, '*', 3, 3, 0});
  EXPECT_EQ(step().security.acls.size(), 1U);
  EXPECT_EQ(image.acls.size(), 1U);
  log.add_value(std::string{1, 19, 0} + id + '\0');
  step();
  EXPECT_TRUE(image.acls.empty());

  const std::string scram{1, 11, 0, 2, 'u', 1, 2, 's', 2, 'k', 2, 'k', 0, 0, 16, 0, 0};
  EXPECT_EQ(to_text(decode_metadata_record(std::as_bytes(std::span(scram)))->fields),
            R"({"name":"u","mechanism":1,"salt":"[hidden]","storedKey":"[hidden]",)"
            R"("serverKey":"[hidden]","iterations":4096})");
}

TEST(MetadataReplayer, OnlyABrokerRefusesUnknownRecords) {
  for (const auto& [value, message] : std::map<std::string, std::string>{
           {{1, 99, 2, 0}, "unknown metadata record type 99, version 2"},
           {{1, 0, 5, 0}, "unsupported version 5 of REGISTER_BROKER_RECORD"}}) {
    MetadataLog log;
    log.add(MetadataType::kNoOp);
    log.add_value(value);
    MetadataReplayer tool(UnknownRecords::kSkip);
    MetadataReplayer member(UnknownRecords::kRefuse);

    EXPECT_TRUE(replay_all(log.bytes, tool).ok());
    const Error error = replay_all(log.bytes, member).error();
    EXPECT_EQ(error.message, message);
    EXPECT_EQ(error.offset, 1);
  }
}

}  // namespace
}  // namespace oncelog::tools
