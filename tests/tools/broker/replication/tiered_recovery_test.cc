// A tiered cluster's recovery from unclean elections, snapshots and a lost bucket.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/bucket_history.h"

#include "tests/tools/broker/replication/tiered_replicas.h"

namespace oncelog::tools::broker {
namespace {

class TieredRecovery : public TieredReplicas {
 protected:
  /// Broker 3 crashes before "b" is uploaded, and the others stop during a switch.
  void leave_crashed_replica() {
    configure("min.insync.replicas", "1");
    fill({"a"});
    cluster_.machine(3).crash(simulation::Crash::kKill);
    cluster_.run_for(2'000);
    fill({"b"});
    turn_off();
    stop({2, 1});
  }
  /// The cluster starts during an outage, and the bucket has two more records of its leader epoch.
  void return_from_snapshots(simulation::LostFuture future = {}) {
    fill({"a"});
    stop({3, 2, 1});
    set_outage(true);
    start({1, 2, 3});
    set_outage(false);
    future.epoch = log(leader())->leader_epoch();
    future.batches = 2;
    ASSERT_OK(simulation::upload_lost_future(cluster_.machine(leader()), name_, future));
    set_outage(true);
  }
  void append_forked(int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_EQ(produce("forked" + std::to_string(i)), KafkaError::kNone);
  }
  void diverge_in_switch() {
    return_from_snapshots({.begins_switch = true});
    elect(leader() == 2 ? 1 : 2);
    append_forked(3);
    end_outage();
  }
  void end_outage() {
    set_outage(false);
    cluster_.run_for(15'000);
  }
  void elect(NodeId node) {
    ASSERT_TRUE(cluster_.controller().move_leader(name_, node));
    settle();
  }
  bool has_set_aside(NodeId node, const std::string& value) {
    return std::ranges::any_of(cluster_.machine(node).files(), [&](const std::string& path) {
      const std::vector<std::byte> bytes = cluster_.machine(node).disk().read_file(path).value();
      const std::string content(reinterpret_cast<const char*>(bytes.data()), bytes.size());
      return path.find("-stray/") != std::string::npos && content.find(value) != std::string::npos;
    });
  }
  /// Broker 2 leads, and only broker 1 has "b" on its disk.
  void lose_bucket_under_a_high_start() {
    spread_local_starts();
    elect(2);
    set_outage(true);
    turn_off();
    ASSERT_OK(log(2)->delete_records(1));
    cluster_.run_for(4'000);
  }
};

TEST_F(TieredRecovery, ACrashedLeaderWaitsForItsHeartbeatAndContinuesTheBucket) {
  cluster_.machine(3).options().remote.interval_ms = 10'000;  // the watch takes 32 s
  stop({3});
  start({3});
  leave_crashed_replica();

  start_and_elect_uncleanly(3);
  cluster_.run_for(32'000);

  EXPECT_EQ(produce("c"), KafkaError::kNone);
  EXPECT_EQ(stored(3), (Values{"a", "tail", "b", "c"}));
}

TEST_F(TieredRecovery, AnUncleanLeaderOutlastsAShortOutage) {
  leave_crashed_replica();
  set_outage(true);
  start_and_elect_uncleanly(3);

  end_outage();

  EXPECT_EQ(stored(3), (Values{"a", "tail", "b"}));
}

TEST_F(TieredRecovery, ABarredLeaderDoesNotGiveUpAHealthyBucket) {
  leave_crashed_replica();
  ASSERT_OK(cluster_.machine(3).disk().write_file("/data/oncelog.barred", {}));

  start_and_elect_uncleanly(3);
  cluster_.run_for(25'000);

  EXPECT_EQ(produce("c"), KafkaError::kNotLeaderOrFollower);
}

TEST_F(TieredRecovery, ALeaderWithoutItsBucketKeepsTheLogStartUntilAllReplicasHaveReported) {
  configure("min.insync.replicas", "1");
  spread_local_starts();
  stop({3, 2, 1});
  set_outage(true);
  turn_off();
  start_and_elect_uncleanly(3);
  cluster_.run_for(20'000);
  ASSERT_EQ(produce("c"), KafkaError::kNone);
  EXPECT_TRUE(has_logged("uploaded records from offset 4 on"));

  start({1});
  EXPECT_EQ(log(1)->offsets().log_start, 0);
  start({2});
  EXPECT_EQ(log(1)->offsets().log_start, 1);

  set_outage(false);
  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"tail", "b", "tail", "c"});
}

TEST_F(TieredRecovery, AnEmptyLeaderWithoutItsCopyNamesTheDeletionThatResumesAppends) {
  configure("min.insync.replicas", "1");
  configure("local.retention.bytes", "0");
  fill({"a"});
  for (const NodeId node : {1, 2, 3})
    ASSERT_OK(log(node)->roll());
  settle();
  stop({3, 2, 1});
  ASSERT_OK(cluster_.machine(3).disk().remove_file("/data/t-0/oncelog.manifest"));
  set_outage(true);
  turn_off();
  start_and_elect_uncleanly(3);
  cluster_.run_for(30'000);
  EXPECT_EQ(produce("b"), KafkaError::kKafkaStorageError);
  EXPECT_TRUE(has_logged("appends fail until then"));

  ASSERT_OK(log(3)->delete_records(2));

  EXPECT_EQ(produce("b"), KafkaError::kNone);
}

/// The parameter counts the forked records, of which two reach the bucket's end.
class ForkedSnapshots : public TieredRecovery, public ::testing::WithParamInterface<int> {};

TEST_P(ForkedSnapshots, EveryReplicaSetsItsRecordsAside) {
  return_from_snapshots();
  append_forked(GetParam());

  end_outage();

  expect_everywhere({"a", "tail", "future", "future"});
  for (const NodeId node : {1, 2, 3})
    EXPECT_TRUE(has_set_aside(node, "forked0")) << node;
}

TEST_P(ForkedSnapshots, TheStartOfAnEmptyManifestDeletesNoUncomparedRecord) {
  return_from_snapshots({.deletes_all = true});
  append_forked(GetParam());

  end_outage();
  elect(leader() == 2 ? 1 : 2);
  cluster_.run_for(15'000);

  expect_everywhere(GetParam() > 2 ? Values{"forked2"} : Values{});
  EXPECT_TRUE(std::ranges::any_of(NodeIds{1, 2, 3},
                                  [this](NodeId node) { return has_set_aside(node, "forked0"); }));
}

INSTANTIATE_TEST_SUITE_P(OfEachLength, ForkedSnapshots, ::testing::Range(1, 4));

TEST_F(TieredRecovery, AFollowerThatMissedTheDeletionOfAllRecordsSetsNothingAside) {
  fill({"a"});
  stop({3});
  ASSERT_OK(log(1)->delete_records(2));
  cluster_.run_for(1'000);

  start({3});

  expect_everywhere({});
  EXPECT_FALSE(has_set_aside(3, "tail"));
}

TEST_F(TieredRecovery, AForkedFollowerIsFoundAlthoughItHasTheLastUploadedBatch) {
  return_from_snapshots();
  append_forked(3);
  configure("local.retention.bytes", std::nullopt);
  stop({3});
  end_outage();
  fill({"b"});
  set_outage(true);
  start({3});

  end_outage();

  expect_everywhere({"a", "tail", "future", "future", "b", "tail"});
  EXPECT_TRUE(has_set_aside(3, "forked0"));
}

TEST_F(TieredRecovery, ADivergedLeaderSendsNoReplicaToTheBucket) {
  diverge_in_switch();

  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 3, 4}));
  cluster_.run_for(4'000);

  EXPECT_EQ(log(4)->offsets().log_end, 0);
}

TEST_F(TieredRecovery, AnOperatorChoosesTheBucketsHistoryDuringASwitch) {
  diverge_in_switch();
  EXPECT_TRUE(has_logged("oncelog remote adopt"));
  stop({3, 2, 1});

  for (const NodeId node : {1, 2, 3}) {
    SimIo io(std::shared_ptr<SimDisk>(&cluster_.machine(node).disk(), [](SimDisk*) {}));
    EXPECT_TRUE(find_bucket_contradiction(io.files(), "/data/t-0", *bucket_).value());
    ASSERT_OK(adopt_bucket_history(io.files(), "/data/t-0"));
  }
  start({1, 2, 3});
  fill({"b"});

  expect_everywhere({"a", "tail", "future", "future", "b", "tail"});
  EXPECT_EQ(log(leader())->offsets().remote_end, 5);
  EXPECT_TRUE(has_set_aside(leader(), "forked2"));
}

TEST_F(TieredRecovery, WithoutTheBucketTheNamedDeletionEndsTheSwitch) {
  lose_bucket_under_a_high_start();
  EXPECT_FALSE(has_logged("replica_damaged"));
  ASSERT_TRUE(has_logged("delete the records before offset 3"));

  ASSERT_OK(log(2)->delete_records(3));

  EXPECT_TRUE(await_untiered());
  expect_everywhere({"tail"});
  EXPECT_TRUE(has_logged("tiering_ended"));
}

TEST_F(TieredRecovery, WithoutTheBucketTheNamedElectionKeepsMoreRecords) {
  lose_bucket_under_a_high_start();
  ASSERT_TRUE(has_logged("elect broker 1"));

  elect(1);

  EXPECT_TRUE(await_untiered());
  expect_everywhere({"tail", "b", "tail"});
}

TEST_F(TieredRecovery, ALeaderKeepsItsFilesIfAnObjectOfItsCopyIsCorrupt) {
  spread_local_starts();
  elect(2);
  for (const std::string& key : bucket_->keys()) {
    if (key.ends_with(".log"))
      bucket_->write(key, std::vector<std::byte>(bucket_->read(key).value().size()));
  }

  turn_off();
  cluster_.run_for(4'000);

  EXPECT_FALSE(has_logged("replica_damaged"));
  EXPECT_TRUE(has_logged("elect broker 1"));
}

TEST_F(TieredRecovery, FollowersKeepTheirFilesIfASegmentOfTheirLeaderIsCorrupt) {
  spread_local_starts();
  ASSERT_EQ(leader(), 1);
  const std::string segment = "/data/t-0/00000000000000000001.log";
  std::vector<std::byte> bytes = cluster_.machine(1).disk().read_file(segment).value();
  bytes.back() ^= std::byte{1};
  ASSERT_OK(cluster_.machine(1).disk().write_file(segment, bytes));
  set_outage(true);

  turn_off();
  ASSERT_OK(log(1)->delete_records(1));
  cluster_.run_for(10'000);

  EXPECT_FALSE(has_set_aside(2, "tail"));
  EXPECT_FALSE(has_set_aside(3, "tail"));
  end_outage();
  EXPECT_TRUE(await_untiered());
}

TEST_F(TieredRecovery, ABucketThatWasGivenUpKeepsTheLastCopyOfRecords) {
  configure("min.insync.replicas", "1");
  fill({"a"});
  stop({3});
  fill({"b"});
  set_outage(true);
  turn_off();
  stop({2, 1});
  start_and_elect_uncleanly(3);
  cluster_.run_for(20'000);
  ASSERT_EQ(produce("c"), KafkaError::kNone);
  start({1, 2});
  ASSERT_TRUE(await_untiered());

  end_outage();

  expect_everywhere({"tail", "c"});
  for (const NodeId node : {1, 2, 3}) {
    elect(node);
    cluster_.run_for(15'000);
    EXPECT_TRUE(has_segment_objects()) << node;
  }
  EXPECT_TRUE(has_logged("the objects are kept"));
}

TEST_F(TieredRecovery, ALeaderThatWasCreatedDuringTheSwitchEmptiesTheBucket) {
  configure("local.retention.bytes", std::nullopt);
  fill({"a"});
  set_outage(true);
  turn_off();
  ASSERT_TRUE(await_untiered());
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 4}));
  settle();
  elect(4);

  set_outage(false);

  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"a", "tail"});
}

TEST_F(TieredRecovery, ALeaderThatWasCreatedDuringTheSwitchKeepsTheLastCopyOfRecords) {
  configure("local.retention.bytes", std::nullopt);
  fill({"a"});
  stop({3});
  turn_off();
  cluster_.run_for(2'000);
  stop({2, 1});
  for (const NodeId node : {1, 2, 3})
    cluster_.machine(node).wipe();

  start_and_elect_uncleanly(1);
  start({2, 3});

  expect_everywhere({});
  EXPECT_TRUE(has_segment_objects());
  EXPECT_TRUE(has_logged("the objects are kept"));
}

TEST_F(TieredRecovery, ASurvivorKeepsTheObjectsThatAnEmptyLeaderDidNotContinue) {
  configure("unclean.leader.election.enable", "true");
  configure("min.insync.replicas", "1");
  fill({"a"});
  stop({3});
  turn_off();
  cluster_.run_for(2'000);
  stop({2, 1});
  cluster_.machine(1).wipe();
  start_and_elect_uncleanly(1);
  ASSERT_EQ(produce("b"), KafkaError::kNone);
  start({2, 3});
  expect_everywhere({"b"});

  for (const NodeId node : {2, 3}) {
    elect(node);
    cluster_.run_for(15'000);
    EXPECT_TRUE(has_segment_objects()) << node;
  }
}

TEST_F(TieredRecovery, UntieredSnapshotsKeepTheObjectsOfALaterTime) {
  turn_off();
  ASSERT_TRUE(await_untiered());
  settle();
  stop_behind_the_bucket({.batches = 2, .settings = {{"remote.storage.enable", "true"}}});

  start({1, 2, 3});
  settle();

  EXPECT_TRUE(has_segment_objects());
}

}  // namespace
}  // namespace oncelog::tools::broker
