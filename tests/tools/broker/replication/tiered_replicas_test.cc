// Replicas of a tiered partition, on whole brokers in the simulator.
#include "tests/tools/broker/replication/tiered_replicas.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim_bucket.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/torture/cluster/lost_future.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

TEST_F(TieredReplicas, ANewReplicaCopiesOnlyTheLocalPart) {
  fill({"a", "b"});
  ASSERT_EQ(log(1)->offsets().local_start, 2);

  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 4}));

  expect_everywhere({"a", "b", "tail"});
  EXPECT_EQ(cluster_.machine(4).broker()->cluster()->replicas().counters().replicated_bytes,
            std::ssize(batch_of({"tail"}).bytes()));
}

TEST_F(TieredReplicas, ALaggingReplicaWaitsForTheBucketWithoutCountingAsDamaged) {
  fill({"a"});
  stop({3});
  fill({"b"});
  set_outage(true);
  start({3});
  EXPECT_EQ(log(3)->offsets().log_end, 2);

  set_outage(false);
  expect_everywhere({"a", "tail", "b", "tail"});
  EXPECT_FALSE(has_logged("replica_damaged"));
}

TEST_F(TieredReplicas, AFollowerWithAnEmptyLogRecoversItsLostManifest) {
  configure("local.retention.ms", "1");
  fill({"a"});
  ASSERT_EQ(log(3)->offsets().local_start, 2);
  stop({3});
  ASSERT_OK(cluster_.machine(3).disk().remove_file("/data/t-0/oncelog.manifest"));
  ASSERT_EQ(produce("b"), KafkaError::kNone);

  start({3});

  expect_everywhere({"a", "tail", "b"});
}

TEST_F(TieredReplicas, ALostSegmentThatWasNotUploadedIsDamageAlsoWithoutOtherEvidence) {
  fill({"a"});
  set_outage(true);
  fill({"b"});
  stop({3});
  SimDisk& disk = cluster_.machine(3).disk();
  const std::string raised = "0\n1\nt 0 9\n";
  ASSERT_OK(disk.write_file("/data/oncelog.log-starts", std::as_bytes(std::span(raised))));
  ASSERT_OK(disk.remove_file("/data/t-0/00000000000000000001.log"));

  start({3});

  EXPECT_TRUE(has_logged("the log lacks offsets 1 to 2, which it does not know to be uploaded"));
  set_outage(false);
  expect_everywhere({"a", "tail", "b", "tail"});
}

TEST_F(TieredReplicas, ALeaderThatLostAnUnpublishedStartLearnsItFromAnotherReplica) {
  fill({"a"});
  set_outage(true);
  fill({"b"});
  ASSERT_OK(log(1)->delete_records(3));
  settle();
  stop({3, 2, 1});
  ASSERT_OK(cluster_.machine(1).disk().remove_file("/data/t-0/oncelog.manifest"));
  set_outage(false);
  start({1});
  ASSERT_EQ(leader(), 1);

  start({2, 3});

  EXPECT_TRUE(has_logged("reaches its local segments"));
  expect_everywhere({"tail"});
  EXPECT_OK(log(leader())->remote_state().last_sync);
}

TEST_F(TieredReplicas, ACleanElectionDoesNotWaitForTheBucket) {
  fill({"a"});
  set_outage(true);
  for (const NodeId node : {3, 2, 1}) {
    cluster_.machine(node).crash(simulation::Crash::kPowerLoss);
    cluster_.run_for(1'500);
  }

  start({2, 3});

  EXPECT_EQ(produce("b"), KafkaError::kNone);
}

TEST_F(TieredReplicas, SnapshotsContinueAfterTheBucketsEndAndKeepItsRetention) {
  configure("retention.bytes", "300");
  fill({"a"});
  stop_behind_the_bucket({.epoch = 1,
                          .batches = 3,
                          .settings = {{"retention.bytes", "-1"}, {"retention.ms", "604800000"}}});

  start({1, 2, 3});
  fill({"b"});

  expect_everywhere({"a", "tail", "future", "future", "future", "b", "tail"});
  EXPECT_EQ(log(leader())->offsets().remote_end, 6);
  EXPECT_TRUE(has_logged("the bucket has retention.bytes=-1 instead of 300"));
}

TEST_F(TieredReplicas, SnapshotsThatLackOnlyLeaderEpochsUploadAgain) {
  fill({"a"});
  stop_behind_the_bucket({.epoch = 5});

  start({1, 2, 3});
  settle();
  fill({"b"});

  EXPECT_EQ(log(leader())->offsets().remote_end, 3);
}

TEST_F(TieredReplicas, SnapshotsThatStartDuringAnOutageKeepTheirNewRecords) {
  stop_behind_the_bucket({.epoch = 1, .batches = 2});
  set_outage(true);
  start({1, 2, 3});
  ASSERT_EQ(produce("forked"), KafkaError::kNone);

  set_outage(false);
  ASSERT_TRUE(cluster_.run_until([&] { return has_logged("remote_diverged"); }));

  expect_everywhere({"forked"});
}

TEST_F(TieredReplicas, AnUncleanLeaderWaitsForTheBucketAndContinuesIt) {
  configure("min.insync.replicas", "1");
  stop({3});
  fill({"a", "b"});
  stop({2, 1});
  set_outage(true);
  start_and_elect_uncleanly(3);
  EXPECT_EQ(produce("early"), KafkaError::kNotLeaderOrFollower);

  set_outage(false);
  cluster_.run_for(1'000);
  EXPECT_EQ(produce("c"), KafkaError::kNone);
  start({1, 2});
  expect_everywhere({"a", "b", "c"});
  EXPECT_FALSE(has_logged("disk_stalled"));
}

TEST_F(TieredReplicas, AnUncleanLeaderStopsWaitingForTheBucketWhenTieringIsTurnedOff) {
  configure("min.insync.replicas", "1");
  stop({3, 2, 1});
  set_outage(true);
  start_and_elect_uncleanly(3);
  ASSERT_EQ(produce("early"), KafkaError::kNotLeaderOrFollower);

  configure("remote.log.delete.on.disable", "true");
  configure("remote.storage.enable", "false");
  cluster_.run_for(20'000);

  EXPECT_EQ(produce("a"), KafkaError::kNone);
}

TEST_F(TieredReplicas, ALeaderThatIsElectedAgainUncleanlyFailsItsEarlierAppends) {
  const std::shared_ptr<Replica> replica =
      cluster_.machine(1).broker()->topics().find("t", 0)->replica;
  const LeaderEpoch epoch = replica->leader_epoch();
  const auto outcome = std::make_shared<std::optional<KafkaError>>();
  replica->await_committed(1, epoch, 10'000, [outcome](KafkaError error) { *outcome = error; });

  replica->apply({.leader = 1,
                  .leader_epoch = epoch + 2,
                  .replicas = {1, 2, 3},
                  .isr = {1},
                  .is_recovering = true});
  cluster_.run_for(10);

  EXPECT_EQ(*outcome, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(replica->commit_outcome(1, epoch), KafkaError::kNotLeaderOrFollower);
}

TEST_F(TieredReplicas, AnEmptyLeaderPassesItsLeadershipOnlyToAFollowerThatReachesTheBucket) {
  ASSERT_EQ(produce("a"), KafkaError::kNone);
  configure("min.insync.replicas", "1");
  stop({2, 3});
  fill({"b"});
  stop({1});
  cluster_.machine(1).wipe();

  start({1, 2, 3});

  expect_everywhere({"a", "b"});
}

TEST_F(TieredReplicas, AReplicaWithoutABucketPausesTheUploads) {
  stop({4});
  cluster_.machine(4).options().remote = {};
  start({4});
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 4}));
  settle();
  fill({"a"});
  EXPECT_EQ(log(1)->offsets().remote_end, 0);
  EXPECT_FALSE(log(1)->options().remote_copy_disable);  // which would hide the backlog
  EXPECT_TRUE(has_logged("broker 4 is a Java broker or an earlier release, or has no bucket"));

  stop({4});
  cluster_.machine(4).options().remote = cluster_.machine(1).options().remote;
  start({4});
  expect_everywhere({"a", "tail"});
  EXPECT_EQ(log(1)->offsets().local_start, 1);
}

TEST_F(TieredReplicas, AnAddedReplicaWithAnotherBucketPausesTheUploads) {
  stop({4});
  cluster_.machine(4).options().remote.store =
      make_file_object_store("/other", std::make_shared<SimIo>(std::make_shared<SimDisk>()))
          .value();
  start({4});
  fill({"a"});
  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 4}));
  cluster_.run_for(500);

  fill({"b"});

  EXPECT_EQ(log(1)->offsets().remote_end, 1);
  EXPECT_EQ(log(4)->offsets().log_end, 0);
  EXPECT_TRUE(has_logged("broker 4 has remote.storage.url=file:///other"));
}

TEST_F(TieredReplicas, AResetSettingKeepsTheHistory) {
  fill({"a"});
  stop({3});

  configure("remote.storage.enable", std::nullopt);
  start({3});

  expect_everywhere({"a", "tail"});
}

TEST_F(TieredReplicas, AMemberThatMissedTheDisablingOpensItsLog) {
  fill({"a"});
  stop({3});
  configure("remote.log.delete.on.disable", "true");
  configure("remote.storage.enable", "false");
  configure("remote.log.delete.on.disable", std::nullopt);

  start({3});

  expect_everywhere({"a", "tail"});  // the permission to delete ended before all were online
}

TEST_F(TieredReplicas, TurningItOffCopiesTheLeadersLocalPartToOneReplicaAtATime) {
  spread_local_starts();
  std::size_t smallest_isr = 3;

  turn_off();
  ASSERT_TRUE(cluster_.run_until([&] {
    smallest_isr = std::min(smallest_isr, cluster_.controller().at(name_).isr.size());
    return !has_segment_objects();
  }));

  EXPECT_EQ(smallest_isr, 2U);
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 3));
  expect_everywhere({"tail", "b", "tail"});
  EXPECT_FALSE(log(2)->options().remote_storage_enable);
  EXPECT_FALSE(has_logged("damaged_files_kept"));
}

TEST_F(TieredReplicas, AReplicaThatIsElectedBeforeItsCopyServesFromTheBucket) {
  spread_local_starts();
  stop({3});
  turn_off();
  cluster_.run_for(1'000);
  stop({1, 2});

  start({2, 3});

  EXPECT_EQ(stored(leader()), (Values{"a", "tail", "b", "tail"}));
  start({1});
  ASSERT_TRUE(cluster_.run_until([&] { return !has_segment_objects(); }));
  expect_everywhere({"tail", "b", "tail"});
}

TEST_F(TieredReplicas, TurningItOffUnderANewReplicaKeepsWhatAnyDiskHas) {
  spread_local_starts();
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));
  settle();

  turn_off();

  ASSERT_TRUE(cluster_.run_until([&] { return !has_segment_objects(); }));
  expect_everywhere({"tail", "b", "tail"});
}

TEST_F(TieredReplicas, WithoutALeaderTurningItOffKeepsWhatAnyDiskHas) {
  spread_local_starts();
  stop({1, 2, 3});
  turn_off();

  start({2, 3});
  start({1});

  ASSERT_TRUE(cluster_.run_until([&] { return !has_segment_objects(); }));
  expect_everywhere({"tail", "b", "tail"});
}

TEST_F(TieredReplicas, ASettingThatCannotBeStoredIsAppliedLater) {
  cluster_.machine(2).fail_writes(ENOMEM, 1'000'000);
  turn_off();
  ASSERT_TRUE(cluster_.run_until([&] { return has_logged("config_not_applied"); }));

  cluster_.machine(2).allow_writes();

  EXPECT_TRUE(cluster_.run_until([&] { return !log(2)->options().remote_storage_enable; }));
}

TEST_F(TieredReplicas, AWaitingLeaderLogsEachNewCause) {
  configure("min.insync.replicas", "1");
  stop({3, 2, 1});
  set_outage(true);
  start_and_elect_uncleanly(3);

  bucket_->write("t-0/" + log(3)->topic_id() + "/manifest", std::vector<std::byte>(9));
  set_outage(false);
  cluster_.run_for(2'000);

  EXPECT_EQ(
      std::ranges::count_if(
          lines_, [](const std::string& line) { return line.contains("leadership_delayed"); }),
      2);
}

TEST_F(TieredReplicas, OnlyTheDeletionOfTheTopicDeletesItsObjects) {
  fill({"a"});
  ASSERT_TRUE(cluster_.controller().reassign(name_, {4, 2, 3}));
  expect_everywhere({"a", "tail"});

  cluster_.controller().delete_topic("t");

  EXPECT_TRUE(cluster_.run_until([&] { return keys_of_logs(*bucket_).empty(); }));
}

TEST_F(TieredReplicas, AnIdleLeaderMakesNoRequests) {
  fill({"a"});
  cluster_.run_for(1500);  // with their next heartbeat, the followers learn the bucket's identity
  const auto requests = std::make_shared<int>(0);
  bucket_->on_request([requests](const BucketRequest& request) {
    *requests += request.key.starts_with("oncelog.") ? 0 : 1;
    return BucketFault::kNone;
  });

  cluster_.run_for(5'000);

  EXPECT_EQ(*requests, 0);
}

TEST_F(TieredReplicas, RequestsDoNotOverlapBecauseANewReplicaSkipsUploadedBatches) {
  configure("local.retention.bytes", std::nullopt);

  EXPECT_FALSE(
      cluster_.machine(1).broker()->topics().find("t", 0)->replica->may_overlap_requests());
}

}  // namespace
}  // namespace oncelog::tools::broker
