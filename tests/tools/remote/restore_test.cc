// `oncelog remote restore`.
#include <filesystem>
#include <fstream>
#include <future>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "tests/tools/remote/tiered_node.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {
namespace {

constexpr const char* kUploadedValues = "plain0 committed0 plain1 committed1 ";

class RemoteRestore : public TieredNode {
 protected:
  static TopicEntry restored_topic(const std::string& data_dir = "new") {
    const std::string stored = read_text_file(kStoredTopics.path_in(data_dir)).value();
    return decode_topics(kStoredTopics.decode(stored)->lines)->topics.at("orders");
  }
  /// Leaves `new` with orders-0 restored, and orders-1 created but empty.
  void interrupt_restore() const {
    write_log({"orders", 0}, kId, {{"retention.ms", "604800000"}});
    write_log({"orders", 1}, kId, {{"retention.ms", "604800000"}});
    const std::string snapshot = object("orders-1", ".snapshot");
    // Without the batches, the snapshot cannot be rebuilt.
    const auto batches = std::filesystem::path(snapshot).replace_extension(".log");
    std::filesystem::rename(snapshot, "hidden");
    std::filesystem::rename(batches, "hidden.log");
    expect_output("remote restore new", "unfinished", 1);
    std::filesystem::rename("hidden.log", batches);
    std::filesystem::rename("hidden", snapshot);
  }
};

TEST_F(RemoteRestore, ServesTheUploadedCommittedRecords) {
  write_log({"orders", 0}, kId, {{"max.message.bytes", "5000"}, {"producers.max", "77"}});
  write_log({"orders", 1}, kId, {{"max.message.bytes", "5000"}, {"producers.max", "77"}});
  expect_refusal("remote restore new --dry-run", "orders-1: offsets 0 to 5", 0);
  expect_output("remote restore new", "lost: records that were not uploaded");
  EXPECT_EQ(read_whole_log("new", {"orders", 1}), kUploadedValues);
  const TopicEntry topic = restored_topic();
  EXPECT_EQ(topic.partitions, 2);
  EXPECT_EQ(format_topic_id(topic.id), kId);
  EXPECT_EQ(topic.config.at("max.message.bytes"), "5000");
  EXPECT_EQ(topic.config.at("remote.storage.enable"), "true");
  EXPECT_EQ(topic.config.at("message.timestamp.type"), "CreateTime");  // a broker's may differ
  EXPECT_FALSE(topic.config.contains("producers.max"));
  EXPECT_EQ(run_json("state new/orders-0")["lastStableOffset"], Json(8));
  EXPECT_EQ(std::filesystem::status("new").permissions() & std::filesystem::perms::others_all,
            std::filesystem::perms::none);
  run("verify new");
}

TEST_F(RemoteRestore, FencesTheLostNode) {
  write_log({"orders", 0});
  run("remote restore new");
  const auto store = open_with_bucket("data");
  EXPECT_ERROR(ErrorCode::kFencedLeaderEpoch,
               store->open_log({"orders", 0}).value()->sync_remote());
}

TEST_F(RemoteRestore, RefusesWhileTheHeartbeatAdvancesUnlessForced) {
  write_log({"orders", 0});
  const auto store = open_with_bucket("data");
  const auto renew = [&store] {
    const auto renewed = std::make_shared<std::promise<Status>>();
    store->renew_remote_heartbeat({"node 7"},
                                  [renewed](const Status& status) { renewed->set_value(status); });
    EXPECT_OK(renewed->get_future().get());
  };
  renew();
  const std::jthread broker([&renew](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(50)))
      renew();
  });
  expect_output("remote restore new", "node 7 is using the bucket", 2);
  EXPECT_FALSE(std::filesystem::exists("new"));
  run("remote restore new --force");
}

TEST_F(RemoteRestore, SuspendsRetentionUnlessAskedToKeepIt) {
  write_log({"orders", 0}, kId, {{"retention.ms", "86400000"}, {"retention.bytes", "99999"}});
  expect_output("remote restore new", "was retention.bytes=99999,retention.ms=86400000");
  const TopicConfig config = restored_topic().config;
  EXPECT_EQ(config.at("retention.ms"), "-1");
  EXPECT_EQ(config.at("retention.bytes"), "-1");
  EXPECT_EQ(config.at("local.retention.ms"), "86400000");
  EXPECT_EQ(open_with_bucket("new")->stored_options({"orders", 0})->retention_ms, -1);
  run("remote restore kept --keep-retention");
  EXPECT_EQ(restored_topic("kept").config.at("retention.ms"), "86400000");
}

TEST_F(RemoteRestore, NeverKeepsRetentionOnWhichTheManifestsDisagree) {
  write_log({"orders", 0}, kId, {{"retention.ms", "-1"}});
  write_log({"orders", 1}, kId, {{"retention.ms", "86400000"}});
  expect_output("remote restore new --keep-retention", "differ in retention.ms");
  EXPECT_EQ(restored_topic().config.at("retention.ms"), "-1");
}

TEST_F(RemoteRestore, DoesNotChooseBetweenTopicIds) {
  write_log({"orders", 0});
  write_log({"orders", 0}, kOtherId, {}, "recreated");
  expect_refusal("remote restore new", text("several topic ids ({}, {})", kId, kOtherId));
  expect_refusal(text("remote restore new --topic-id {} --topic-id {}", kId, kOtherId),
                 "two logs of orders-0");
  expect_refusal("remote restore new --topic-id other", "--topic-id other: not in the bucket");
  run(text("remote restore new --topic-id {}", kOtherId));
  EXPECT_EQ(format_topic_id(restored_topic().id), kOtherId);
}

TEST_F(RemoteRestore, RestoresPartitionsWithIdsOfTheirOwnIfAllAreChosen) {
  write_log({"orders", 0});
  write_log({"orders", 1}, kOtherId);
  expect_refusal("remote restore new", "several topic ids");
  run(text("remote restore new --topic-id {} --topic-id {}", kId, kOtherId));
  EXPECT_EQ(read_whole_log("new", {"orders", 1}), kUploadedValues);
}

TEST_F(RemoteRestore, StartsAMissingPartitionEmptyOnlyIfToldTo) {
  write_log({"orders", 1});
  expect_refusal("remote restore new", "has orders-1 but not orders-0");
  expect_refusal("remote restore new --partitions orders=1", "too low");
  expect_refusal("remote restore new --partitions orders", "TOPIC=COUNT");
  expect_output("remote restore new --partitions orders=3", "orders-2: not in the bucket; empty");
  EXPECT_EQ(restored_topic().partitions, 3);
  EXPECT_EQ(read_whole_log("new", {"orders", 0}), "");
  EXPECT_EQ(read_whole_log("new", {"orders", 1}), kUploadedValues);
}

TEST_F(RemoteRestore, NeverReplacesALostManifest) {
  write_log({"orders", 0});
  write_log({"users", 0});
  const std::string manifest = object("users-0", "manifest");
  std::filesystem::remove(manifest);
  expect_refusal("remote restore new --partitions users=1", "no manifest", 1);
  EXPECT_EQ(run_json("remote restore new --skip-topic users")["topics"].items().size(), 1U);
  std::filesystem::copy_file("data/users-0/oncelog.manifest", manifest);
  run("remote restore second --topic users");
  EXPECT_EQ(read_whole_log("second", {"users", 0}), kUploadedValues);
}

TEST_F(RemoteRestore, LeavesOutATopicWhoseTieringWasTurnedOff) {
  write_log({"orders", 0});
  const auto store = open_with_bucket("data");
  const auto log = store->open_log({"orders", 0}).value();
  ASSERT_OK(log->set_options({.remote_delete_on_disable = true}));
  ASSERT_OK(log->sync_remote());
  ASSERT_OK(store->close());
  expect_output("remote restore new", "its tiered storage was off");
  EXPECT_FALSE(std::filesystem::exists("new/orders-0"));
}

TEST_F(RemoteRestore, RefusesADirectoryWithOtherData) {
  write_log({"orders", 0});
  expect_refusal("remote restore data", "new or empty directory");
  expect_refusal("remote restore bucket --dry-run", "new or empty directory");
  std::filesystem::create_directories("mount/lost+found");
  run("remote restore mount");
  expect_refusal("remote restore mount", "new or empty directory");
}

TEST_F(RemoteRestore, CanBeRepeatedAndIsNotServedBefore) {
  interrupt_restore();
  expect_refusal("serve new --port 0", "run `oncelog remote restore` again");
  expect_refusal("produce new/orders-1 </dev/null", "run `oncelog remote restore` again");
  expect_refusal("remote restore new --skip-topic orders", "other options");
  expect_output("remote restore new", "was retention.ms=604800000");
  for (const int partition : {0, 1}) {
    EXPECT_EQ(read_whole_log("new", {"orders", partition}), kUploadedValues);
    EXPECT_EQ(run_json(text("state new/orders-{}", partition))["logEndOffset"], Json(8));
  }
  run("produce new/orders-1 </dev/null");
}

TEST_F(RemoteRestore, KeepsRecordsThatWereAppendedToAnUnfinishedRestore) {
  interrupt_restore();
  std::ofstream("line") << "new\n";
  std::filesystem::rename("new/oncelog.restore", "marker");
  std::filesystem::remove("new/orders-1/oncelog.unconfirmed");
  run("produce new/orders-1 <line");
  std::filesystem::rename("marker", "new/oncelog.restore");
  expect_refusal("remote restore new", "records were appended");
}

}  // namespace
}  // namespace oncelog::tools
