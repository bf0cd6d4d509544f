// A cluster and a copy of all its machines with one bucket, in the simulator.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/bucket_ownership.h"
#include "oncelog/sim_bucket.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

/// The simulator is deterministic, so two clusters with the same history have the same disks. The
/// clone has a bucket of its own until it is powered off.
class ClonedCluster : public ::testing::Test {
 protected:
  using Cluster = simulation::SimCluster;

  void SetUp() override {
    for (Cluster* const cluster : {&source_, &clone_}) {
      ASSERT_TRUE(cluster->await_stable());
      cluster->controller().create_topic("t", {{1, 2, 3}}, {{"remote.storage.enable", "true"}});
      ASSERT_TRUE(cluster->await_stable());
      add_segment(*cluster);
    }
    ASSERT_EQ(manifest().end, 1);
    ASSERT_EQ(clone_.log(1, name_)->topic_id(), manifest().log.topic_id);
    power_off(clone_);
    for (const simulation::NodeId node : clone_.nodes())
      clone_.machine(node).options().remote.store = bucket_;
  }

  static simulation::SimClusterOptions options_with(const std::shared_ptr<SimBucket>& bucket) {
    return {.adjust = [](BrokerOptions& options) { options.retention_interval_ms = 300; },
            .remote = {.store = bucket, .interval_ms = 200, .upload_wait_ms_max = -1}};
  }
  static void power_off(Cluster& cluster) {
    for (const simulation::NodeId node : cluster.nodes())
      cluster.machine(node).crash(simulation::Crash::kPowerLoss);
  }
  static void power_on(Cluster& cluster) {
    for (const simulation::NodeId node : cluster.nodes())
      cluster.machine(node).start();
  }
  static void expect_all(Cluster& cluster, BucketOwnership ownership) {
    for (const simulation::NodeId node : cluster.nodes())
      EXPECT_EQ(bucket_ownership(cluster.machine(node).broker()->store()), ownership) << node;
  }
  void add_segment(Cluster& cluster) {
    const simulation::NodeId leader = cluster.controller().leader_of(name_);
    Buffer batch = batch_of({"a"});
    ProduceRequest request = produce_to("t", 0, batch);
    request.acks = -1;
    request.timeout_ms = 2'000;
    const auto response = cluster.call<ProduceResponse>({leader, kProduce, 12}, request);
    ASSERT_EQ(response.value().topics.at(0).partitions.at(0).error, KafkaError::kNone);
    ASSERT_OK(cluster.log(leader, name_)->roll());
    cluster.run_for(1'500);
  }
  /// Runs both clusters for twice as long as a watch takes.
  void run_both() {
    for (int step = 0; step < 100; ++step) {
      source_.run_for(100);
      clone_.run_for(100);
    }
  }
  RemoteManifest manifest() const {
    return list_remote_logs(*bucket_).value().at(0).manifest.value();
  }

  const TopicPartition name_{"t", 0};
  const std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  Cluster source_{options_with(bucket_)};
  Cluster clone_{options_with(std::make_shared<SimBucket>())};
};

TEST_F(ClonedCluster, DeletesNoObjectsWithItsTopic) {
  const std::vector<std::string> keys = keys_of_logs(*bucket_);
  power_on(clone_);
  run_both();

  clone_.controller().delete_topic("t");
  run_both();

  EXPECT_EQ(keys_of_logs(*bucket_), keys);
  expect_all(clone_, BucketOwnership::kBarred);
  expect_all(source_, BucketOwnership::kOwner);
}

TEST_F(ClonedCluster, NeitherExpiresRecordsNorFencesItsSource) {
  clone_.controller().configure_topic("t", "retention.ms", "1");
  power_on(clone_);
  run_both();

  add_segment(source_);

  EXPECT_EQ(manifest().start, 0);
  EXPECT_EQ(manifest().end, 2);
}

TEST_F(ClonedCluster, MembersThatJoinOnlyAfterTheirPredecessorsHaveStoppedAreNotBarred) {
  for (const simulation::NodeId node : clone_.nodes())
    clone_.network().isolate(node);
  power_on(clone_);
  run_both();

  power_off(source_);
  clone_.network().heal();
  run_both();

  expect_all(clone_, BucketOwnership::kOwner);
  add_segment(clone_);
  EXPECT_EQ(manifest().end, 2);
}

TEST_F(ClonedCluster, AppendsAfterACrashDoNotWaitForTheWatch) {
  power_off(source_);
  power_on(source_);
  ASSERT_TRUE(source_.await_stable());

  add_segment(source_);

  expect_all(source_, BucketOwnership::kWatching);
  run_both();
  EXPECT_EQ(manifest().end, 2);
}

TEST_F(ClonedCluster, TheSourceRenewsTheHeartbeatThatARestoreWatches) {
  const std::int64_t serial = read_remote_heartbeat(*bucket_).value().value().serial;

  source_.run_for(1'500);

  const RemoteHeartbeat heartbeat = read_remote_heartbeat(*bucket_).value().value();
  EXPECT_GT(heartbeat.serial, serial);
  EXPECT_NE(heartbeat.writer.find(" at "), std::string::npos) << heartbeat.writer;
}

}  // namespace
}  // namespace oncelog::tools::broker
