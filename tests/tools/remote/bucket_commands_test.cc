// `oncelog remote list`, `verify` and `delete`.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/state_file.h"

#include "tests/tools/remote/tiered_node.h"

namespace oncelog::tools {
namespace {

using BucketCommands = TieredNode;

TEST_F(BucketCommands, ListShowsEachLogInNumericOrder) {
  write_log({"orders", 10});
  write_log({"orders", 2});
  write_log({"users", 0}, kOtherId);
  expect_output("remote list", text("orders-2/{}: offsets 0 to 5, 2 segments", kId));
  const Json report = run_json("remote list --topic orders --keys");
  ASSERT_EQ(report["logs"].items().size(), 2U);
  const Json& first = report["logs"].items().front();
  EXPECT_EQ(first["partition"], Json(2));
  EXPECT_EQ(first["remoteEndOffset"], Json(6));
  EXPECT_EQ(text("bucket/{}", first["keys"].items().back().as_string()),
            object("orders-2", ".log"));
}

TEST_F(BucketCommands, AWrongBucketOrTopicDoesNotPass) {
  expect_refusal("remote verify", "the bucket has no logs");
  expect_refusal("remote restore new", "the bucket has no logs");
  expect_refusal("remote list --url ''", "--url is required");
  expect_refusal("remote list --url bucket", "remote.storage.url");
  expect_refusal("remote list --url file://$PWD/absent", "absent");
  write_log({"orders", 0});
  expect_refusal("remote verify --topic order", "no topic \"order\"");
}

TEST_F(BucketCommands, VerifyNamesEachWrongObjectAndChecksTheOtherLogs) {
  for (const int partition : {0, 1, 2, 3, 4})
    write_log({"orders", partition});
  expect_output("remote verify", "5 logs, 0 errors");
  flip_last_bit(object("orders-0", ".log"));
  std::filesystem::remove(object("orders-1", ".snapshot"));
  flip_last_bit(object("orders-2", "manifest"));
  std::filesystem::remove(object("orders-3", "manifest"));
  expect_refusal("remote verify", object("orders-0", ".log"), 1);
  const Json report = run_json("remote verify", 1);
  EXPECT_EQ(report["ok"], Json(false));
  ASSERT_EQ(report["logs"].items().size(), 5U);
  for (const Json& log : report["logs"].items())
    EXPECT_EQ(log["errors"].items().size(), log["partition"] == Json(4) ? 0U : 1U) << to_text(log);
  expect_output("remote list", "no manifest", 1);
}

TEST_F(BucketCommands, DeleteNeedsTheNameTheIdAndAConfirmation) {
  write_log({"orders", 0});
  const std::string command = text("remote delete --topic orders --topic-id {}", kId);
  expect_refusal("remote delete --topic orders --yes --force", "--topic-id are required");
  expect_refusal(text("remote delete --topic-id {} --yes --force", kId), "are required");
  expect_refusal(text("remote delete --topic orders --topic-id {} --yes --force", kOtherId),
                 "no log of topic orders");
  expect_refusal(command + " --yes", "may still be in use");
  expect_refusal(command + " --force", "add --yes");
  expect_refusal(command + " --force --yes --dry-run", "dry run", 0);
}

TEST_F(BucketCommands, DeleteRemovesOneTopicIdAlsoAfterAnInterruption) {
  write_log({"orders", 0});
  write_log({"orders", 1});
  write_log({"orders", 0}, kOtherId, {}, "recreated");
  std::filesystem::remove(object("orders-0", "manifest"));
  const Json report =
      run_json(text("remote delete --topic orders --topic-id {} --yes --force", kId));
  EXPECT_EQ(report["logs"].items().at(1)["deleted"], Json(true));
  const Json left = run_json("remote verify");
  ASSERT_EQ(left["logs"].items().size(), 1U);
  EXPECT_EQ(left["logs"].items().front()["topicId"], Json(kOtherId));
}

TEST_F(BucketCommands, AdoptRefusesAllButAContradiction) {
  write_log({"orders", 0});
  const std::string command = "remote adopt data/orders-0 --yes";
  const std::string manifest = object("orders-0", "manifest");
  expect_refusal(command, "none of these replicas contradicts");
  std::filesystem::copy(manifest, "older");
  append_and_close("data", "later", true);
  std::filesystem::rename("older", manifest);
  expect_refusal(command, "is older than the log's copy", 1);
  flip_last_bit(manifest);
  expect_refusal(command, "/manifest", 1);
  std::filesystem::remove(manifest);
  expect_refusal(command, "the manifest is missing", 1);
}

TEST_F(BucketCommands, AdoptNeedsAStoppedReplicaAndAConfirmation) {
  write_log({"orders", 0});
  std::filesystem::copy("data", "fork", std::filesystem::copy_options::recursive);
  append_and_close("fork", "forked", false);
  append_and_close("data", "uploaded", true);
  expect_refusal("remote adopt fork/orders-0", "would set offsets 6");
  expect_refusal("remote adopt fork/orders-0 --yes --dry-run", "dry run", 0);
  const auto store = open_with_bucket("fork");
  expect_output("remote adopt fork/orders-0 --yes", ".lock", 2);
  ASSERT_OK(store->close());

  EXPECT_EQ(run_json("remote adopt data/orders-0 fork/orders-0 --yes")["ok"], Json(true));

  EXPECT_FALSE(std::filesystem::exists("data/orders-0/oncelog.unconfirmed"));
  EXPECT_TRUE(std::filesystem::exists("fork/orders-0/oncelog.unconfirmed"));
  EXPECT_TRUE(read_whole_log("fork", {"orders", 0}).ends_with("local uploaded "));
}

TEST_F(BucketCommands, AdoptRefusesANodeThatARestoreHasFenced) {
  write_log({"orders", 0});
  append_and_close("data", "forked", false);
  expect_output("remote restore new --force", "orders");
  append_and_close("new", "uploaded", true);

  expect_refusal("remote adopt data/orders-0 --yes", "a restore from the bucket has fenced");

  EXPECT_FALSE(std::filesystem::exists("data/orders-0/oncelog.unconfirmed"));
}

TEST_F(BucketCommands, UnbarNeedsAStoppedNodeAndAConfirmation) {
  write_log({"orders", 0});
  expect_refusal("remote unbar data --yes", "none of the directories");
  std::ofstream("data/oncelog.barred").close();
  std::ofstream("data/oncelog.remote-deletion.1") << StateFile().encode(text("old-3 {} 0 1", kId));
  expect_refusal("remote unbar data", "old-3: the deletion of its objects is pending");
  expect_refusal("remote unbar data --yes --dry-run", "dry run", 0);
  const auto store = open_with_bucket("data");
  EXPECT_NE(run_program("remote unbar data --yes").exit_code, 0);
  ASSERT_OK(store->close());
  EXPECT_EQ(run_json("remote unbar data --yes")["pendingDeletions"].items().size(), 1U);
  EXPECT_FALSE(std::filesystem::exists("data/oncelog.barred"));
}

}  // namespace
}  // namespace oncelog::tools
