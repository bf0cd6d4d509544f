// A member deletes a copy of committed records only after it has seen another.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/replication/tiered_replicas.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::tools::broker {
namespace {

class TieredLastCopy : public TieredReplicas {
 protected:
  /// Broker 3 is down with "first" on its disk, which the others have only in the bucket.
  void leave_follower_behind() {
    configure("local.retention.bytes", std::nullopt);
    fill({"first"});
    stop({3});
    configure("local.retention.bytes", "1");
    fill({"b"});
    ASSERT_EQ(log(1)->offsets().local_start, 3);
  }
  void lose_first_object() {
    const std::vector<std::string> keys = bucket_->keys();
    const auto is_log = [](const std::string& key) { return key.ends_with(".log"); };
    bucket_->write(*std::ranges::find_if(keys, is_log), std::nullopt);
  }
  bool has_directory(NodeId node, const std::string& part) {
    return std::ranges::any_of(cluster_.machine(node).files(),
                               [&](const std::string& path) { return path.contains(part); });
  }
  /// Broker 3 cannot read its topic id, and so is copied as a whole.
  void damage_follower() {
    SimDisk& disk = cluster_.machine(3).disk();
    ASSERT_OK(disk.write_file("/data/t-0/partition.metadata", std::vector<std::byte>(20)));
  }
};

TEST_F(TieredLastCopy, AReturningFollowerSetsAsideTheRecordsOfALostObject) {
  leave_follower_behind();
  lose_first_object();

  start({3});
  settle();

  EXPECT_TRUE(has_set_aside(3, "first"));
}

TEST_F(TieredLastCopy, AReturningFollowerDeletesWhatTheBucketLists) {
  leave_follower_behind();

  start({3});

  expect_everywhere({"first", "tail", "b", "tail"});
  EXPECT_FALSE(has_directory(3, "-stray"));
}

TEST_F(TieredLastCopy, AReassignedReplicaIsSetAsideIfAnObjectIsLost) {
  leave_follower_behind();
  lose_first_object();
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2}));

  start({3});

  EXPECT_TRUE(has_set_aside(3, "first"));
  EXPECT_TRUE(has_logged("may have the last copy of uploaded records"));
}

TEST_F(TieredLastCopy, AReassignedReplicaIsDeletedIfItsObjectsExpireDuringTheCheck) {
  leave_follower_behind();
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2}));
  cluster_.run_for(5'000);  // until the other brokers have made their listings
  bool has_expired = false;
  bucket_->on_request([&](const BucketRequest& request) {
    if (request.kind != BucketRequest::Kind::kList || std::exchange(has_expired, true))
      return BucketFault::kNone;
    RemoteManifest expired = list_remote_logs(*bucket_).value().at(0).manifest.value();
    raise_manifest_start(expired, expired.segments.front().end_offset);
    ++expired.serial;
    bucket_->write("t-0/" + expired.log.topic_id + "/manifest", encode_manifest(expired));
    lose_first_object();
    return BucketFault::kNone;
  });

  start({3});
  settle();

  bucket_->on_request(nullptr);
  EXPECT_TRUE(has_expired);
  EXPECT_FALSE(has_directory(3, "/t-0"));
}

TEST_F(TieredLastCopy, AReassignedReplicaOutlastsAnOutageAndARestartAndIsThenDeleted) {
  leave_follower_behind();
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2}));
  set_outage(true);
  start({3});
  stop({3});
  start({3});
  EXPECT_TRUE(has_directory(3, "/t-0/"));

  end_outage();

  EXPECT_FALSE(has_directory(3, "/t-0"));
}

TEST_F(TieredLastCopy, TheDeletionOfItsTopicEndsTheWaitOfAReassignedReplica) {
  fill({"a"});
  set_outage(true);
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2}));
  settle();
  ASSERT_TRUE(has_directory(3, "/t-0/"));

  cluster_.controller().delete_topic("t");
  cluster_.run_for(5'000);

  EXPECT_FALSE(has_directory(3, "/t-0"));
}

TEST_F(TieredLastCopy, AReplicaThatIsAssignedBackDuringItsCheckIsKept) {
  fill({"a"});
  set_outage(true);
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2}));
  settle();
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 3}));
  settle();

  end_outage();

  expect_everywhere({"a", "tail"});
  EXPECT_FALSE(has_logged("partition_deleted"));
}

TEST_F(TieredLastCopy, TheFilesOfARepairedReplicaAreKeptIfAnObjectIsLost) {
  leave_follower_behind();
  lose_first_object();
  damage_follower();

  start({3});
  settle();
  cluster_.run_for(10'000);

  EXPECT_TRUE(has_set_aside(3, "first"));
  EXPECT_TRUE(has_logged("damaged_files_kept"));
}

TEST_F(TieredLastCopy, TheFilesOfARepairedReplicaAreDeletedIfTheBucketListsTheirRecords) {
  leave_follower_behind();
  damage_follower();

  start({3});
  settle();
  cluster_.run_for(10'000);

  EXPECT_TRUE(has_logged("repair_verified"));
  EXPECT_FALSE(has_directory(3, "-stray"));
}

TEST_F(TieredLastCopy, AForkedFollowerSetsItsRecordsAsideBeforeItRestartsAtTheLeadersStart) {
  configure("min.insync.replicas", "1");
  stop_behind_the_bucket({.batches = 4});
  RemoteManifest expired = list_remote_logs(*bucket_).value().at(0).manifest.value();
  raise_manifest_start(expired, 3);
  bucket_->write("t-0/" + expired.log.topic_id + "/manifest", encode_manifest(expired));
  set_outage(true);
  start({1});
  ASSERT_EQ(produce("forked"), KafkaError::kNone);
  stop({1});
  set_outage(false);
  start_and_elect_uncleanly(2);
  ASSERT_EQ(log(2)->offsets().log_start, 3);

  start({1, 3});
  settle();

  EXPECT_TRUE(has_set_aside(1, "forked"));
}

TEST_F(TieredLastCopy, KeptObjectsOutlastALogStartThatPassesThem) {
  give_up_bucket();
  ASSERT_EQ(produce("d"), KafkaError::kNone);
  ASSERT_OK(log(leader())->delete_records(3));
  settle();
  stop({3, 2, 1});
  set_outage(false);
  start({1, 2, 3});

  for (const NodeId node : {2, 3, 1}) {
    if (node != leader()) elect(node);
    cluster_.run_for(5'000);
  }

  EXPECT_TRUE(has_segment_objects());
  EXPECT_TRUE(has_logged("the objects are kept"));
}

TEST_F(TieredLastCopy, ADeletionDuringTheSwitchKeepsTheObjectsOfTruncatedRecords) {
  configure("unclean.leader.election.enable", "true");
  configure("min.insync.replicas", "1");
  fill({"a"});
  stop({3});
  turn_off();
  cluster_.run_for(2'000);
  stop({2, 1});
  cluster_.machine(3).wipe();
  start_and_elect_uncleanly(3);
  for (const char* const value : {"b", "c", "d"})
    ASSERT_EQ(produce(value), KafkaError::kNone);
  start({1});  // it stays tiered, because broker 2 is down
  settle_isr({1, 3});
  ASSERT_OK(log(3)->delete_records(2));
  cluster_.run_for(2'000);

  ASSERT_TRUE(cluster_.controller().move_leader(name_, 1));
  cluster_.run_for(5'000);
  EXPECT_TRUE(has_logged("tiered storage is paused, but the objects are kept"));
  start({2});
  ASSERT_TRUE(await_untiered());
  expect_everywhere({"d"});

  EXPECT_TRUE(has_segment_objects());
}

TEST_F(TieredLastCopy, ALeaderDeletesTheObjectsOfItsOwnRecordsBelowTheStartOfTheSwitch) {
  fill({"a"});
  set_outage(true);
  turn_off();
  ASSERT_OK(log(1)->delete_records(1));
  ASSERT_TRUE(await_untiered());
  stop({3, 2, 1});
  start({1, 2, 3});

  set_outage(false);

  EXPECT_TRUE(await_empty_bucket());
}

}  // namespace
}  // namespace oncelog::tools::broker
