// Turning tiered storage off and on again, while leaders are outdated or fail, or the bucket does.
#include <optional>
#include <string>
#include <tuple>

#include <gtest/gtest.h>

#include "tests/tools/broker/replication/tiered_replicas.h"
#include "tools/torture/cluster/machines/frames.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/switch_record.h"

namespace oncelog::tools::broker {
namespace {

class TieringSwitch : public TieredReplicas {
 protected:
  /// Uploads "a" and "b", which also stay on every disk.
  void fill_both_tiers() {
    configure("local.retention.bytes", std::nullopt);
    fill({"a", "b"});
    ASSERT_EQ(manifest().end, 2);
  }
  void turn_on() {
    cluster_.controller().configure_topic("t", "local.retention.bytes", "1");
    configure("remote.storage.enable", "true");
  }
  /// Broker 1 keeps its session, and so its leadership.
  void withhold_metadata() {
    cluster_.network().intercept([](const simulation::Packet& packet) {
      const bool is_metadata =
          packet.from >= simulation::kFirstControllerNode && packet.api == kFetch;
      return is_metadata && packet.to == 1 ? simulation::Fate::kLost : simulation::Fate::kDelivered;
    });
  }
  void fail_manifest_writes(BucketFault fault) {
    bucket_->on_request([fault](const BucketRequest& request) {
      const bool is_write =
          request.kind == BucketRequest::Kind::kPut && request.key.ends_with("/manifest");
      return is_write ? fault : BucketFault::kNone;
    });
  }
  void kill_and_replace_leader() {
    cluster_.machine(1).crash(simulation::Crash::kKill);
    cluster_.run_for(6'000);
    ASSERT_EQ(leader(), 2);
  }
  /// The bucket has two more records, and a switch that the snapshots do not know of.
  void start_snapshots_during_an_outage() {
    const std::string key = "t-0/" + log(1)->topic_id() + "/manifest";
    stop_behind_the_bucket({.batches = 2});
    RemoteManifest record = decode_manifest(bucket_->read(key).value()).value();
    make_switch_record(record);
    bucket_->write(key, encode_manifest(record));
    set_outage(true);
    start({1, 2, 3});
    ASSERT_GT(log(leader())->leader_epoch(), record.writer_epoch);
  }
  void lose_bucket() {
    set_outage(true);
    for (const std::string& key : bucket_->keys())
      bucket_->write(key, std::nullopt);
  }
  RemoteManifest manifest() {
    return read_remote_manifest(*bucket_, {name_, log(2)->topic_id()}).value();
  }
};

TEST_F(TieringSwitch, ALeaderThatMissesTheReturnOfTieringDeletesNoObject) {
  fill_both_tiers();
  fail_manifest_writes(BucketFault::kOutage);
  turn_off();
  ASSERT_TRUE(await_untiered());
  withhold_metadata();
  // The leader is left with the followers' reports that they need no bucket.
  cluster_.network().block(2, 1);
  cluster_.network().block(3, 1);
  turn_on();

  set_outage(false);
  ASSERT_OK(log(1)->sync_remote());
  cluster_.run_for(4'000);

  EXPECT_GT(log(1)->remote_state().switch_serial, 0);
  EXPECT_EQ(manifest().end, 2);
  EXPECT_EQ(stored(2), (Values{"a", "b", "tail"}));
}

TEST_F(TieringSwitch, FollowersKeepTheirSegmentsUntilALeaderCancelsTheSwitch) {
  fill_both_tiers();
  fail_manifest_writes(BucketFault::kOutage);
  turn_off();
  ASSERT_TRUE(await_untiered());
  withhold_metadata();
  turn_on();
  cluster_.run_for(2'000);
  set_outage(false);
  cluster_.run_for(8'000);
  EXPECT_EQ(log(2)->offsets().local_start, 0);

  kill_and_replace_leader();

  EXPECT_EQ(stored(2), (Values{"a", "b", "tail"}));
  EXPECT_EQ(log(2)->offsets().local_start, 2);
  EXPECT_EQ(log(3)->offsets().local_start, 2);
}

TEST_F(TieringSwitch, AStartThatOnlyTheOldLeaderRaisedReachesItsSuccessorThroughTheManifest) {
  fill({"a"});
  cluster_.network().intercept([this](const simulation::Packet& packet) {
    const bool has_new_start = packet.from == 1 && packet.api == kFetch && leader() == 1 &&
                               log(1) && log(1)->offsets().log_start > 0;
    return has_new_start ? simulation::Fate::kLost : simulation::Fate::kDelivered;
  });
  turn_off();
  ASSERT_TRUE(cluster_.run_until([&] { return log(1)->offsets().log_start > 0; }));
  ASSERT_EQ(log(2)->offsets().log_start, 0);

  kill_and_replace_leader();
  turn_on();

  EXPECT_EQ(stored(2), Values{"tail"});
}

TEST_F(TieringSwitch, ADelayedWriteOfTheStartFailsOnceTieringIsOnAgain) {
  fill({"a"});
  fail_manifest_writes(BucketFault::kLateWrite);
  turn_off();
  cluster_.run_for(2'000);
  turn_on();
  set_outage(false);
  cluster_.run_for(8'000);

  bucket_->deliver_late_writes();

  EXPECT_FALSE(manifest().settings.contains("remote.log.copy.disable"));
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));
  expect_everywhere({"a", "tail"});
}

TEST_F(TieringSwitch, AfterAnOutageTheObjectsWaitForEveryReplica) {
  fill_both_tiers();
  set_outage(true);
  turn_off();
  ASSERT_TRUE(await_untiered());
  configure("remote.log.delete.on.disable", std::nullopt);
  stop({1});
  set_outage(false);
  cluster_.run_for(10'000);
  EXPECT_TRUE(has_segment_objects());

  start({1});

  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"a", "b", "tail"});
}

TEST_F(TieringSwitch, AnUncleanLeaderDeletesNoObjectBeforeTheOthersReturn) {
  configure("min.insync.replicas", "1");
  fill_both_tiers();
  stop({3, 2, 1});
  set_outage(true);
  start_and_elect_uncleanly(3);
  turn_off();
  cluster_.run_for(20'000);
  ASSERT_EQ(produce("c"), KafkaError::kNone);
  set_outage(false);
  cluster_.run_for(40'000);
  EXPECT_TRUE(has_segment_objects());

  start({1, 2});

  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"a", "b", "tail", "c"});
}

TEST_F(TieringSwitch, AnUncleanLeadersRecordsOutlastTheManifestThatTheyContradict) {
  configure("min.insync.replicas", "1");
  stop({3});
  fill_both_tiers();
  stop({2, 1});
  set_outage(true);
  start_and_elect_uncleanly(3);
  turn_off();
  cluster_.run_for(20'000);
  ASSERT_EQ(produce("c"), KafkaError::kNone);
  set_outage(false);
  start({2});

  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));
  cluster_.run_for(4'000);

  EXPECT_EQ(stored(2), Values{"c"});
  start({1});
  EXPECT_TRUE(await_untiered());
  expect_everywhere({"c"});
  EXPECT_TRUE(has_segment_objects());  // the only copy of "a"
}

TEST_F(TieringSwitch, ElectedSnapshotsContinueABucketThatHasASwitchRecord) {
  start_snapshots_during_an_outage();

  set_outage(false);
  cluster_.run_for(30'000);

  expect_everywhere({"future", "future"});
}

TEST_F(TieringSwitch, SnapshotsThatContradictASwitchRecordKeepBothTiers) {
  start_snapshots_during_an_outage();
  ASSERT_EQ(produce("forked"), KafkaError::kNone);

  set_outage(false);
  cluster_.run_for(30'000);

  EXPECT_TRUE(has_logged("remote_diverged"));
  EXPECT_EQ(stored(leader()), Values{"forked"});
  EXPECT_TRUE(has_segment_objects());
}

TEST_F(TieringSwitch, AFollowerThatMissesTheCancellationResumesItsRetentionWithoutAnUpload) {
  fill_both_tiers();
  set_outage(true);
  turn_off();
  ASSERT_TRUE(await_untiered());
  stop({3});
  turn_on();
  set_outage(false);
  ASSERT_TRUE(cluster_.run_until([&] { return log(1)->offsets().local_start == 2; }));
  cluster_.run_for(10'000);

  start({3});

  EXPECT_EQ(log(3)->offsets().local_start, 2);
}

TEST_F(TieringSwitch, AnOnlyReplicaEmptiesItsBucket) {
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1}));
  settle();
  fill({"a"});
  configure("local.retention.bytes", std::nullopt);
  fill({"b"});

  turn_off();

  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"tail", "b", "tail"});
}

TEST_F(TieringSwitch, ALostBucketIsReplaced) {
  fill_both_tiers();
  lose_bucket();
  turn_off();
  ASSERT_TRUE(await_untiered());
  set_outage(false);
  for (const NodeId node : cluster_.nodes()) {
    stop({node});
    static_cast<void>(cluster_.machine(node).disk().remove_file("/data/oncelog.bucket"));
    start({node});
  }

  turn_on();
  cluster_.run_for(40'000);

  expect_everywhere({"a", "b", "tail"});
  for (const NodeId node : {1, 2, 3})
    EXPECT_EQ(log(node)->offsets().local_start, 2) << node;
}

TEST_F(TieringSwitch, RecordsThatOnlyALostBucketHadWaitForTheOperator) {
  fill({"a"});
  lose_bucket();
  turn_off();
  cluster_.run_for(4'000);
  EXPECT_EQ(log(1)->offsets().log_start, 0);
  EXPECT_TRUE(has_logged("the only copy of the records before offset 1"));

  ASSERT_OK(log(1)->delete_records(1));

  EXPECT_TRUE(await_untiered());
  expect_everywhere({"tail"});
}

TEST_F(TieringSwitch, FollowersOfAnEarlierReleaseDoNotKeepTheBucketFull) {
  cluster_.network().intercept([](simulation::Packet& packet) {
    if (packet.api != kFetch || packet.is_response || packet.to != 1)
      return simulation::Fate::kDelivered;
    RequestHeader header{packet.api, packet.version, 0, {}};
    auto request = simulation::decode_frame<FetchPartitionsRequest>(
        simulation::describe_request_start, header, packet.frame);
    if (!request) return simulation::Fate::kDelivered;
    for (auto& topic : request->topics) {
      for (auto& partition : topic.partitions)
        partition.switch_serial = -1;
    }
    packet.frame = simulation::encode_frame(simulation::describe_request_start, header, *request);
    return simulation::Fate::kDelivered;
  });
  fill_both_tiers();

  turn_off();

  EXPECT_TRUE(await_empty_bucket());
}

/// The parameter counts the changes that the leader and the bucket have seen before the kill.
class KilledTieringSwitch : public TieringSwitch, public ::testing::WithParamInterface<int> {};

TEST_P(KilledTieringSwitch, FinishesAndKeepsWhatAnyDiskHad) {
  spread_local_starts();
  const std::string key = "t-0/" + log(1)->topic_id() + "/manifest";
  const auto progress = [&] {
    return std::tuple(bucket_->read(key), log(1)->offsets().log_start,
                      log(1)->options().remote_copy_disable, cluster_.controller().at(name_).isr);
  };
  turn_off();
  for (int i = 0; i < GetParam(); ++i)
    ASSERT_TRUE(cluster_.run_until([&, before = progress()] { return progress() != before; }));

  cluster_.machine(1).crash(simulation::Crash::kPowerLoss);
  cluster_.run_for(2'000);
  start({1});

  EXPECT_TRUE(await_empty_bucket());
  expect_everywhere({"tail", "b", "tail"});
}

INSTANTIATE_TEST_SUITE_P(AfterEachStep, KilledTieringSwitch, ::testing::Range(1, 9));

}  // namespace
}  // namespace oncelog::tools::broker
