// A tiered cluster's recovery from unclean elections and a lost bucket.
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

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
  give_up_bucket();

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
