// Replicas that have other records than their bucket: only an operator chooses between the two.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/bucket_history.h"

#include "tests/tools/broker/replication/tiered_replicas.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::tools::broker {
namespace {

class TieredHistories : public TieredReplicas {
 protected:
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
  static Values with_forked(int count) {
    Values values{"a", "tail"};
    for (int i = 0; i < count; ++i)
      values.push_back("forked" + std::to_string(i));
    return values;
  }
  /// As `oncelog remote adopt` on brokers that are stopped for it.
  void adopt(const NodeIds& nodes) {
    stop({nodes.rbegin(), nodes.rend()});
    for (const NodeId node : nodes) {
      SimIo io(std::shared_ptr<SimDisk>(&cluster_.machine(node).disk(), [](SimDisk*) {}));
      EXPECT_TRUE(find_bucket_contradiction(io.files(), "/data/t-0", *bucket_).value());
      ASSERT_OK(adopt_bucket_history(io.files(), "/data/t-0"));
    }
    start(nodes);
  }
};

/// The parameter counts the forked records, of which two reach the bucket's end.
class ForkedSnapshots : public TieredHistories, public ::testing::WithParamInterface<int> {};

TEST_P(ForkedSnapshots, AreServedThroughElectionsAndRestarts) {
  return_from_snapshots();
  append_forked(GetParam());

  end_outage();
  elect(leader() == 2 ? 1 : 2);
  stop({3, 2, 1});
  start({1, 2, 3});

  expect_everywhere(with_forked(GetParam()));
  EXPECT_TRUE(has_logged("oncelog remote adopt"));
  EXPECT_FALSE(has_logged("committed_records_truncated"));
  for (const NodeId node : {1, 2, 3})
    EXPECT_FALSE(log(node)->remote_state().awaits_bucket) << node;
}

TEST_P(ForkedSnapshots, AreServedAfterAnUncleanElection) {
  configure("min.insync.replicas", "1");
  return_from_snapshots();
  append_forked(GetParam());
  for (const NodeId node : {1, 2, 3})
    cluster_.machine(node).crash(simulation::Crash::kPowerLoss);
  set_outage(false);
  cluster_.run_for(4'000);

  start_and_elect_uncleanly(3);
  start({1, 2});

  expect_everywhere(with_forked(GetParam()));
}

TEST_P(ForkedSnapshots, AreSetAsideByEveryReplicaOnceAnOperatorAdoptsTheBucket) {
  return_from_snapshots();
  append_forked(GetParam());
  end_outage();

  adopt({1, 2, 3});

  expect_everywhere({"a", "tail", "future", "future"});
  for (const NodeId node : {1, 2, 3})
    EXPECT_TRUE(has_set_aside(node, "forked0")) << node;
}

TEST_P(ForkedSnapshots, AreUploadedOnceAnOperatorReplacesTheManifest) {
  return_from_snapshots();
  append_forked(GetParam());
  end_outage();

  const auto copy = log(leader())->remote_state().manifest;
  bucket_->write("t-0/" + copy->log.topic_id + "/manifest", encode_manifest(*copy));
  cluster_.run_for(35'000);
  fill({"b"});

  Values values = with_forked(GetParam());
  values.insert(values.end(), {"b", "tail"});
  expect_everywhere(values);
  EXPECT_EQ(log(leader())->offsets().local_start, std::ssize(values) - 1);
  EXPECT_FALSE(has_logged("committed_records_truncated"));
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

TEST_F(TieredHistories, AFollowerThatMissedTheDeletionOfAllRecordsSetsNothingAside) {
  fill({"a"});
  stop({3});
  ASSERT_OK(log(1)->delete_records(2));
  cluster_.run_for(1'000);

  start({3});

  expect_everywhere({});
  EXPECT_FALSE(has_set_aside(3, "tail"));
}

TEST_F(TieredHistories, AForkedFollowerIsFoundAlthoughItHasTheLastUploadedBatch) {
  return_from_snapshots();
  append_forked(3);
  configure("local.retention.bytes", std::nullopt);
  stop({3});
  end_outage();
  adopt({1, 2});
  fill({"b"});
  set_outage(true);
  start({3});

  end_outage();

  expect_everywhere({"a", "tail", "future", "future", "b", "tail"});
  EXPECT_TRUE(has_set_aside(3, "forked0"));
}

TEST_F(TieredHistories, ADivergedLeaderSendsNoReplicaToTheBucket) {
  diverge_in_switch();

  ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 3, 4}));
  cluster_.run_for(4'000);

  EXPECT_EQ(log(4)->offsets().log_end, 0);
}

TEST_F(TieredHistories, AnOperatorChoosesTheBucketsHistoryDuringASwitch) {
  diverge_in_switch();
  EXPECT_TRUE(has_logged("oncelog remote adopt"));

  adopt({1, 2, 3});
  fill({"b"});

  expect_everywhere({"a", "tail", "future", "future", "b", "tail"});
  EXPECT_EQ(log(leader())->offsets().remote_end, 5);
  EXPECT_TRUE(has_set_aside(leader(), "forked2"));
}

TEST_F(TieredHistories, AFollowerWithTheBucketsRecordsTakesThoseOfItsDivergedLeader) {
  configure("min.insync.replicas", "1");
  return_from_snapshots();
  append_forked(3);
  end_outage();
  stop({3});
  adopt({1, 2});
  settle_isr({1, 2});
  ASSERT_EQ(stored(2), (Values{"a", "tail", "future", "future"}));
  stop({2, 1});

  start_and_elect_uncleanly(3);
  start({1, 2});

  expect_everywhere(with_forked(3));
}

TEST_F(TieredHistories, AFollowerThatReadsTheReplacedManifestBeforeItsLeaderKeepsItsRecords) {
  configure("local.retention.bytes", std::nullopt);
  return_from_snapshots();
  const auto copy = log(1)->remote_state().manifest;
  append_forked(3);
  ASSERT_EQ(leader(), 2);
  end_outage();
  cluster_.run_for(60'000);  // the leader's pause between attempts is now at its longest
  ASSERT_LT(log(2)->offsets().remote_end, copy->end);

  bucket_->write("t-0/" + copy->log.topic_id + "/manifest", encode_manifest(*copy));
  log(1)->sync_remote([](const Status&) {});
  cluster_.run_for(35'000);

  expect_everywhere(with_forked(3));
  EXPECT_FALSE(has_logged("committed_records_truncated"));
}

TEST_F(TieredHistories, AClonesUploadsReplaceNothingOnRunningReplicas) {
  fill({"a"});
  const simulation::LostFuture clone{.epoch = log(1)->leader_epoch(), .batches = 2};
  ASSERT_OK(simulation::upload_lost_future(cluster_.machine(1), name_, clone));
  append_forked(3);

  log(2)->sync_remote([](const Status&) {});  // the idle leader reads no manifest
  cluster_.run_for(5'000);

  EXPECT_TRUE(has_logged("remote_diverged"));
  expect_everywhere(with_forked(3));
  EXPECT_FALSE(has_logged("committed_records_truncated"));
}

TEST_F(TieredHistories, TurningTieringOnAgainKeepsServingTheRecordsSinceTheBucketWasGivenUp) {
  give_up_bucket();
  end_outage();
  for (const NodeId node : {1, 2, 3})
    elect(node);

  lines_.clear();
  cluster_.network().block(simulation::kFirstControllerNode, leader());  // its followers are first
  configure("remote.storage.enable", "true");
  cluster_.network().heal();
  cluster_.run_for(15'000);

  expect_everywhere({"tail", "c"});
  EXPECT_FALSE(has_logged("committed_records_truncated"));
  EXPECT_TRUE(has_logged("oncelog remote adopt"));
}

TEST_F(TieredHistories, AnUncleanLeaderKeepsServingCommittedRecordsOfAnEarlierEpoch) {
  configure("min.insync.replicas", "1");
  stop({2, 3});
  ASSERT_EQ(produce("kept"), KafkaError::kNone);
  stop({1});
  start_and_elect_uncleanly(2);
  fill({"a", "b"});
  stop({2});

  start_and_elect_uncleanly(1);
  EXPECT_EQ(stored(1), Values{"kept"});
  adopt({1});

  EXPECT_EQ(stored(1), (Values{"a", "b"}));
  EXPECT_TRUE(has_set_aside(1, "kept"));
}

TEST_F(TieredHistories, AnUncleanLeaderGivesUpAnUncommittedTailOfAnEarlierEpoch) {
  cluster_.network().block(2, 1);
  cluster_.network().block(3, 1);
  cluster_.run_for(100);
  ASSERT_OK(log(1)->append(batch_of({"uncommitted"})));
  cluster_.machine(1).crash(simulation::Crash::kKill);
  cluster_.network().heal();
  settle_isr({2, 3});
  fill({"a", "b"});
  stop({3, 2});

  start_and_elect_uncleanly(1);
  cluster_.run_for(5'000);

  EXPECT_EQ(stored(1), (Values{"a", "b"}));
}

}  // namespace
}  // namespace oncelog::tools::broker
