// Directories of deleted topics that return to the data directory.
#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/metadata/metadata_log.h"

namespace oncelog::tools::broker {
namespace {

class StrayPartitions : public ::testing::Test {
 protected:
  /// Returns the id that the topic had.
  TopicId delete_topic() {
    const TopicId id = sim_.broker().topics().all().at("t").id;
    SimClient(sim_).call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
    return id;
  }
  void create(std::int32_t partitions) {
    SimClient client(sim_);
    create_topic(client, "t", partitions);
  }
  /// Returns the broker's log lines.
  std::string restart_with(const std::string& directory, const TopicId& id) {
    EXPECT_OK(sim_.broker().close());
    sim_.end_process();
    put_partition(*log_.disk, directory, id);
    ::testing::internal::CaptureStderr();
    EXPECT_OK(sim_.start());
    return ::testing::internal::GetCapturedStderr();
  }
  const auto& partitions() { return sim_.broker().topics().all().at("t").partitions; }
  std::ptrdiff_t stray_segments() const {
    return std::ranges::count_if(log_.disk->paths(), [](const std::string& path) {
      return path.ends_with("-stray/00000000000000000000.log");
    });
  }

  MetadataLog log_;
  SimBroker sim_{{}, log_.disk};
};

TEST_F(StrayPartitions, DoNotExtendTheNewTopic) {
  create(2);
  const TopicId deleted = delete_topic();
  create(1);

  const std::string lines = restart_with("t-1", deleted);

  EXPECT_NE(lines.find("level=warn event=partition_stray about=t-1"), std::string::npos) << lines;
  EXPECT_EQ(partitions().size(), 1U);
  const CreatePartitionsRequest request{{{"t", 2, {}}}, 9, false};
  SimClient(sim_).call<CreatePartitionsResponse>(kCreatePartitions, 1, request);
  sim_.restart();
  EXPECT_EQ(partitions().at(1)->log->offsets().log_end, 0);
  EXPECT_EQ(stray_segments(), 1);
}

TEST_F(StrayPartitions, DoNotReplaceAPartitionOfTheNewTopic) {
  create(2);
  const TopicId deleted = delete_topic();
  create(2);

  restart_with("t-1", deleted);

  EXPECT_EQ(partitions().at(1)->log, nullptr);
  EXPECT_EQ(stray_segments(), 1);
}

TEST_F(StrayPartitions, IncludeThoseOfATopicThatKafkaDeleted) {
  log_.create("t", {1}, 2);
  log_.remove({1});
  log_.create("t", {2}, 2);
  restart_with("t-0", {2});

  restart_with("t-1", {1});

  EXPECT_EQ(partitions().at(1)->log, nullptr);
  EXPECT_EQ(stray_segments(), 1);
}

TEST_F(StrayPartitions, IncludePartitionsThatHadAnIdOfTheirOwn) {
  restart_with("t-0", {1});
  restart_with("t-1", {2});
  delete_topic();
  create(1);

  restart_with("t-1", {2});

  EXPECT_EQ(partitions().size(), 1U);
}

TEST_F(StrayPartitions, ExcludeARestoredTopicWithoutASuccessor) {
  restart_with("t-0", {1});
  restart_with("t-1", {2});
  delete_topic();

  put_partition(*log_.disk, "t-0", {1});
  restart_with("t-1", {2});
  sim_.restart();

  EXPECT_EQ(partitions().at(1)->log->offsets().log_end, 1);
  EXPECT_EQ(stray_segments(), 0);
}

TEST_F(StrayPartitions, ExcludeAnUnknownIdButWarnOfIt) {
  create(1);

  const std::string lines = restart_with("t-1", {7});

  EXPECT_NE(lines.find("event=topic_id_mismatch about=t-1"), std::string::npos) << lines;
  EXPECT_EQ(partitions().size(), 2U);
}

TEST(DeletedTopics, AreRememberedUpToALimit) {
  TopicFile file;
  for (std::size_t i = 0; i <= kDeletedTopicsMax; ++i)
    remember_deleted(file, {std::to_string(i), {1}});

  EXPECT_EQ(file.deleted.size(), kDeletedTopicsMax);
  EXPECT_EQ(file.deleted.front().name, "1");
  EXPECT_TRUE(decode_topics(encode_topics(file)).value() == file);
}

}  // namespace
}  // namespace oncelog::tools::broker
