// When a replica counts as damaged, outdated or stalled, on whole brokers in the simulator.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/replication/replicated_partition.h"
#include "tools/broker/cluster/startup_health.h"
#include "tools/common/metadata/member_file.h"
#include "tools/common/metadata/member_marker.h"

namespace oncelog::tools::broker {
namespace {

class ReplicaStanding : public Replication {
 protected:
  void stop(NodeId node) {
    cluster_.machine(node).stop();
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.machine(node).is_running(); }));
  }
  /// Returns whether the replica counted as damaged before the ISR was full again.
  bool restart_finds_damage(NodeId node) {
    cluster_.machine(node).start();
    bool was_damaged = false;
    const auto is_stable = [&] {
      was_damaged |= cluster_.log(node, name_) && cluster_.health(node, name_).is_damaged;
      return cluster_.instability().empty();
    };
    EXPECT_TRUE(cluster_.run_until(is_stable)) << cluster_.instability();
    return was_damaged;
  }
  void write(NodeId node, const std::string& path, const std::string& contents) {
    ASSERT_OK(cluster_.machine(node).disk().write_file(path, std::as_bytes(std::span(contents))));
  }
  void flip(NodeId node, const std::string& path, std::size_t from_end) {
    SimDisk& disk = cluster_.machine(node).disk();
    std::vector<std::byte> bytes = disk.read_file(path).value();
    bytes.at(bytes.size() - from_end) ^= std::byte{1};
    ASSERT_OK(disk.write_file(path, bytes));
  }
  FileSystem& files(NodeId node) { return cluster_.machine(node).broker()->options().io->files(); }
};

TEST_F(ReplicaStanding, ADirectoryThatFailsAtStartupDamagesNoReplica) {
  ASSERT_EQ(produce(1, {"second"}).error, KafkaError::kNone);
  simulation::BrokerMachine& machine = cluster_.machine(3);
  stop(3);
  machine.options().data_dirs = {"/data", "/more"};
  restart_finds_damage(3);
  ASSERT_EQ(produce(1, {"third"}).error, KafkaError::kNone);
  machine.crash(simulation::Crash::kPowerLoss);
  machine.start();
  machine.fail_directory("/data");
  cluster_.run_for(3'000);
  ASSERT_EQ(cluster_.log(3, name_), nullptr);
  machine.crash(simulation::Crash::kKill);

  EXPECT_FALSE(restart_finds_damage(3));
}

class LostFirstSegment : public ReplicaStanding {
 protected:
  void stop_and_lose_it() {
    ASSERT_OK(cluster_.log(3, name_)->roll());
    ASSERT_EQ(produce(1, {"second"}).error, KafkaError::kNone);
    stop(3);
    ASSERT_OK(cluster_.machine(3).disk().remove_file("/data/t-0/00000000000000000000.log"));
  }
  void expect_repair() {
    restart_finds_damage(3);
    EXPECT_EQ(stored(3), (Values{"first", "second"}));
  }
};

TEST_F(LostFirstSegment, IsFoundWithoutTheMemberFile) {
  stop_and_lose_it();
  ASSERT_OK(cluster_.machine(3).disk().remove_file("/data/oncelog.member"));

  expect_repair();
}

TEST_F(LostFirstSegment, IsFoundWithAChangedIncarnationInTheMemberFile) {
  stop_and_lose_it();
  flip(3, "/data/oncelog.member", 10);

  expect_repair();
}

TEST_F(LostFirstSegment, IsFoundWhileAnotherDirectoryIsOffline) {
  stop(3);
  cluster_.machine(3).options().data_dirs = {"/data", "/more"};
  restart_finds_damage(3);
  cluster_.controller().create_topic("other", {{1, 2, 3}});
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  ASSERT_EQ(cluster_.log(3, {"other", 0})->directory(), "/more/other-0");
  stop_and_lose_it();
  cluster_.machine(3).options().data_dirs = {"/data"};

  expect_repair();
}

TEST_F(LostFirstSegment, IsFoundAfterADirectoryWasAdded) {
  stop_and_lose_it();
  cluster_.machine(3).options().data_dirs = {"/data", "/more"};

  expect_repair();
}

/// Broker 1 reads its own directory, as if `registered` were its last registration.
class SoleWriter : public ReplicaStanding {
 protected:
  bool is_sole_writer(const ClusterBroker& registered) {
    return read_stored_health(cluster_.machine(1).broker()->store(), files(1), registered)
        .is_sole_writer;
  }

  const ClusterBroker own_{.epoch = 20, .incarnation = {1}};
  const ClusterBroker other_{.epoch = 30, .incarnation = {2}};
};

TEST_F(SoleWriter, EndsOnlyWhenAnotherBrokerRegistersLater) {
  ASSERT_OK(save_member_file(files(1), "/data", {{own_.incarnation}, 10}));
  EXPECT_TRUE(is_sole_writer(own_));
  EXPECT_FALSE(is_sole_writer(other_));

  ASSERT_OK(save_member_file(files(1), "/data", {{own_.incarnation}, other_.epoch}));
  EXPECT_TRUE(is_sole_writer(other_));
}

TEST_F(SoleWriter, IsReadFromAFileWithoutAChecksum) {
  write(1, "/data/oncelog.member", format_topic_id(own_.incarnation) + '\n');

  EXPECT_TRUE(is_sole_writer(own_));
  EXPECT_FALSE(is_sole_writer(other_));
}

TEST_F(SoleWriter, EndsWithAnOfflineRepair) {
  ASSERT_OK(revoke_clean_shutdown(files(1), "/data"));

  EXPECT_FALSE(is_sole_writer(own_));
}

TEST_F(SoleWriter, IsNotAssumedForADirectoryThatNoMemberHasStartedOn) {
  write(1, "/data/oncelog.member", "");
  ASSERT_OK(cluster_.machine(1).disk().remove_file("/data/oncelog.repairs"));

  EXPECT_FALSE(is_sole_writer(other_));
}

/// The topic has been idle for longer than its delete.retention.ms of 20 s.
class AbsentReplica : public ReplicaStanding {
 protected:
  void SetUp() override {
    ReplicaStanding::SetUp();
    cluster_.controller().configure_topic("t", "cleanup.policy", "compact");
    cluster_.controller().configure_topic("t", "delete.retention.ms", "20000");
    cluster_.run_for(25'000);
  }
  void compact_on_the_leader() {
    cluster_.run_for(2'000);
    const NodeId leader = state().leader;
    ASSERT_EQ(produce(leader, {"replaced"}).error, KafkaError::kNone);
    ASSERT_EQ(produce(leader, {"newest"}).error, KafkaError::kNone);
    ASSERT_OK(cluster_.log(leader, name_)->roll());
    cluster_.run_for(500);
    ASSERT_OK(cluster_.log(leader, name_)->compact());
  }
};

TEST_F(AbsentReplica, CatchesUpAfterAShortRestart) {
  stop(3);
  compact_on_the_leader();

  EXPECT_FALSE(restart_finds_damage(3));
}

TEST_F(AbsentReplica, CatchesUpAfterACrashAsTheLeader) {
  cluster_.machine(1).crash(simulation::Crash::kPowerLoss);
  compact_on_the_leader();

  EXPECT_FALSE(restart_finds_damage(1));
}

TEST_F(AbsentReplica, KeepsItsTimeThroughAMoveAndARestartBeforeItRejoins) {
  stop(3);
  compact_on_the_leader();
  simulation::BrokerMachine& machine = cluster_.machine(3);
  machine.options().data_dirs = {"/data", "/more"};
  separate(3, state().leader);
  machine.start();
  ASSERT_TRUE(cluster_.run_until([&] { return machine.is_serving(); }));
  ASSERT_OK(machine.broker()->store().move_log(name_, "/more"));
  // Its entry makes the broker rewrite the file of the first directory.
  cluster_.controller().create_topic("other", {{3, 2}, {3, 2}});
  cluster_.run_for(2'000);
  stop(3);
  cluster_.network().heal();

  EXPECT_FALSE(restart_finds_damage(3));
}

TEST_F(AbsentReplica, IsOutdatedAfterTheRetentionTime) {
  stop(3);
  compact_on_the_leader();
  cluster_.run_for(20'000);

  EXPECT_TRUE(restart_finds_damage(3));
}

TEST_F(AbsentReplica, IsOutdatedIfOnlyItsOldMetadataHasItInTheIsr) {
  cluster_.network().isolate(1);
  compact_on_the_leader();
  cluster_.run_for(20'000);
  cluster_.machine(1).crash(simulation::Crash::kKill);
  cluster_.network().heal();

  EXPECT_TRUE(restart_finds_damage(1));
}

TEST_F(AbsentReplica, DistrustsACorruptTime) {
  stop(3);
  compact_on_the_leader();
  flip(3, "/data/oncelog.in-sync-times", 2);

  EXPECT_TRUE(restart_finds_damage(3));
}

using StalledDisk = ReplicaStanding;

TEST_F(StalledDisk, ItsLeaderWithdrawsUntilTheWriteCompletes) {
  cluster_.machine(1).set_disk_stalled(true);
  cluster_.log(1, name_)->append(batch_of({"stalled"}), {}, nullptr);
  ASSERT_TRUE(cluster_.run_until([&] { return state().leader == 2; }, 3'000));
  cluster_.run_for(200);
  EXPECT_EQ(produce(2, {"second"}).error, KafkaError::kNone);

  cluster_.machine(1).set_disk_stalled(false);
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  EXPECT_EQ(stored(1), (Values{"first", "stalled", "second"}));
  EXPECT_TRUE(cluster_.controller().move_leader(name_, 1));
}

TEST_F(StalledDisk, AReplicaThatCannotStartItsEpochWithdraws) {
  cluster_.machine(2).set_disk_stalled(true);
  ASSERT_TRUE(cluster_.controller().move_leader(name_, 2));

  EXPECT_TRUE(cluster_.run_until([&] { return state().leader == 1; }, 3'000));
}

TEST_F(StalledDisk, TheOnlyMemberOfTheIsrKeepsLeading) {
  stop(2);
  stop(3);
  const LeaderEpoch epoch = state().leader_epoch;
  cluster_.machine(1).set_disk_stalled(true);
  cluster_.log(1, name_)->append(batch_of({"stalled"}), {}, nullptr);
  cluster_.run_for(5'000);

  EXPECT_EQ(state().leader_epoch, epoch);
}

TEST_F(StalledDisk, ASlowDiskIsNotStalled) {
  const LeaderEpoch epoch = state().leader_epoch;
  cluster_.machine(1).set_disk_latency_us(50'000);
  for (int i = 0; i < 40; ++i)
    ASSERT_EQ(produce(1, {"slow"}).error, KafkaError::kNone);

  EXPECT_EQ(state().leader_epoch, epoch);
}

}  // namespace
}  // namespace oncelog::tools::broker
