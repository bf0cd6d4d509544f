// Reads the broker's state files that releases 0.1.3 and 0.1.4 wrote, from tests/compat.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tools/broker/cluster/damaged_copies.h"
#include "tools/broker/cluster/health_table.h"
#include "tools/broker/cluster/moves_file.h"
#include "tools/broker/replication/in_sync_times.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/common/metadata/member_file.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::broker::earlier_files {
namespace {

/// Every id in the stored files has consecutive bytes.
constexpr TopicId id_from(std::uint8_t first_byte) {
  TopicId id{};
  std::iota(id.begin(), id.end(), first_byte);
  return id;
}

constexpr TopicId kOrdersId = id_from(1);
constexpr TopicId kTieredId = id_from(17);
constexpr TopicId kGoneId = id_from(33);
constexpr TopicId kFirstIncarnation = id_from(49);
constexpr TopicId kSecondIncarnation = id_from(65);

class EarlierStateFiles : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(machine_.start({"/a"})); }
  FileSystem& files() { return machine_.io().files(); }

  /// Copies the release's files into the data directory "/a".
  void copy_files_of(const std::string& release) {
    const std::filesystem::path folder =
        std::filesystem::path(ONCELOG_SOURCE_DIR) / "tests/compat" / release / "broker";
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      if (!entry.is_regular_file()) continue;
      std::ifstream file(entry.path(), std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(file), {});
      const std::string path = "/a/" + entry.path().lexically_relative(folder).string();
      ASSERT_OK(machine_.disk().write_file(path, std::as_bytes(std::span(bytes))));
    }
  }

  oncelog::testing::SimMachine machine_;
};

TEST_F(EarlierStateFiles, TopicsWithoutAChecksum) {
  copy_files_of("0.1.4");
  TopicFile expected;
  expected.topics["found"] = {.partitions = 1, .retention_known = false, .adopted = true};
  expected.topics["orders"] = {.partitions = 3,
                               .config = {{"retention.ms", "-1"}, {"segment.bytes", "1048576"}},
                               .id = kOrdersId,
                               .kafka_config = TopicConfig{{"retention.ms", "-1"}}};
  expected.topics["tiered"] = {.partitions = 2,
                               .config = {{"remote.storage.enable", "true"}},
                               .deleting = true,
                               .id = kTieredId};
  expected.creating["orders"] = 4;
  expected.metadata_end = 42;
  expected.deleted = {{"gone", kGoneId}};
  expected.history = {{"first", 2}, {"second", 5}};
  expected.groups["billing"]["consumer.session.timeout.ms"] = "50000";
  expected.kafka_groups["billing"]["consumer.session.timeout.ms"] = "46000";

  bool is_checked = true;
  const Result<TopicFile> loaded = load_topics(files(), "/a", &is_checked);

  ASSERT_OK(loaded);
  EXPECT_FALSE(is_checked);
  EXPECT_TRUE(*loaded == expected) << encode_topics(*loaded) << encode_topics(expected);
}

TEST_F(EarlierStateFiles, RepairsWithoutAChecksum) {
  copy_files_of("0.1.4");
  const std::map<TopicPartition, ReplicaHealth> expected{
      {{"orders", 0}, {.is_damaged = true}},
      {{"orders", 1}, {.completeness = Completeness::kIncomplete, .is_damaged = true}},
      {{"orders", 2}, {.completeness = Completeness::kIncomplete}}};

  HealthTable table;
  ASSERT_OK(table.load(files(), "/a"));

  EXPECT_EQ(table.entries(), expected);
}

TEST_F(EarlierStateFiles, MovesWithoutAChecksum) {
  copy_files_of("0.1.4");

  EXPECT_EQ(load_moves(files(), "/a"), (std::set<TopicPartition>{{"orders", 0}, {"orders", 2}}));
}

TEST_F(EarlierStateFiles, RepairNoteWithoutAChecksum) {
  copy_files_of("0.1.4");

  const auto sizes = measure_damaged_copies(machine_.store(), files());

  ASSERT_EQ(sizes.size(), 1U);
  const auto& [name, topic_id] = sizes.begin()->first;
  EXPECT_EQ(to_string(name), "orders-1");
  EXPECT_EQ(topic_id, kOrdersId);
}

TEST_F(EarlierStateFiles, InSyncTimesWithALeadingChecksum) {
  copy_files_of("0.1.4");

  const InSyncTimes::Entries entries = read_in_sync_times(files(), "/a");

  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(entries.at("orders-0").high_watermark, 12);
  EXPECT_EQ(entries.at("orders-0").time_ms, 1'798'502'400'000);
  EXPECT_EQ(entries.at("orders-2").high_watermark, 34);
  EXPECT_EQ(entries.at("orders-2").time_ms, 1'798'502'460'000);
}

TEST_F(EarlierStateFiles, DeletionNoteWithoutOwners) {
  copy_files_of("0.1.4");

  const Result<std::vector<DeletedRemoteLog>> logs =
      load_deletion_note(files(), "/a/oncelog.remote-deletion.f58d829211f269b6");

  ASSERT_OK(logs);
  ASSERT_EQ(logs->size(), 2U);
  EXPECT_EQ(to_string(logs->front().name), "tiered-0");
  EXPECT_EQ(to_string(logs->back().name), "tiered-1");
  for (const DeletedRemoteLog& log : *logs) {
    EXPECT_EQ(log.topic_id, format_topic_id(kTieredId));
    // Such a note claims the objects of every leader epoch.
    EXPECT_EQ(log.owner.epoch, INT32_MAX);
    EXPECT_TRUE(log.owner.has_manifest);
  }
}

TEST_F(EarlierStateFiles, MemberWithALeadingChecksum) {
  copy_files_of("0.1.4");

  const Result<MemberFile> member = load_member_file(files(), "/a");

  ASSERT_OK(member);
  EXPECT_EQ(member->incarnations, (std::vector<TopicId>{kFirstIncarnation, kSecondIncarnation}));
  EXPECT_EQ(member->broker_epoch, 7);
}

TEST_F(EarlierStateFiles, MemberWithOnlyIncarnations) {
  copy_files_of("0.1.3");

  const Result<MemberFile> member = load_member_file(files(), "/a");

  ASSERT_OK(member);
  EXPECT_EQ(member->incarnations, (std::vector<TopicId>{kFirstIncarnation, kSecondIncarnation}));
  EXPECT_EQ(member->broker_epoch, -1);
}

}  // namespace
}  // namespace oncelog::tools::broker::earlier_files
