// The rules of health_rules.h, on whole brokers in the simulator.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/replication/replicated_partition.h"
#include "tools/broker/cluster/member.h"

namespace oncelog::tools::broker {

namespace {

using simulation::Crash;

constexpr const char* kSegment = "/data/t-0/00000000000000000000.log";

class ReplicaRepair : public Replication {
 protected:
  void stop(NodeId node) {
    cluster_.machine(node).stop();
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.machine(node).is_running(); }));
  }
  /// Broker 1 is the last leader, and 3 the other eligible replica.
  void lose_all_power() {
    for (const NodeId node : {2, 3, 1}) {
      cluster_.machine(node).crash(Crash::kPowerLoss);
      cluster_.run_for(1'500);
    }
  }
  void start(const NodeIds& nodes) {
    for (const NodeId node : nodes)
      cluster_.machine(node).start();
    cluster_.run_for(4'000);
  }
  void corrupt_last_byte(NodeId node) {
    cluster_.run_for(2'500);  // until the segment is written
    SimDisk& disk = cluster_.machine(node).disk();
    std::vector<std::byte> bytes = disk.read_file(kSegment).value();
    bytes.back() ^= std::byte{1};
    ASSERT_TRUE(disk.write_file(kSegment, bytes).ok());
  }
  KafkaError consume(Offset offset) {
    return call<FetchPartitionsResponse>(1, kFetch, 12, fetch_from("t", offset))
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  std::ptrdiff_t kept_segments(NodeId node) {
    return std::ranges::count_if(
        cluster_.machine(node).disk().paths(),
        [](const std::string& path) { return path.contains("-stray/") && path.ends_with(".log"); });
  }
  void configure(const std::string& name, const std::string& value) {
    cluster_.controller().configure_topic("t", name, value);
    cluster_.run_for(200);
  }
  void expect_everywhere(const Values& values) {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    cluster_.run_for(500);
    for (const NodeId node : cluster_.nodes())
      EXPECT_EQ(stored(node), values) << node;
  }
};

TEST_F(ReplicaRepair, ACorruptLeaderKeepsItsFilesUntilItHasANewCopy) {
  corrupt_last_byte(1);
  const std::vector<std::byte> corrupt = cluster_.machine(1).disk().read_file(kSegment).value();
  separate(1, 2);
  separate(1, 3);
  EXPECT_EQ(consume(0), KafkaError::kKafkaStorageError);
  cluster_.run_for(3'000);
  EXPECT_EQ(state().leader, 2);
  EXPECT_EQ(cluster_.machine(1).disk().read_file(kSegment).value(), corrupt);
  EXPECT_EQ(consume(1), KafkaError::kKafkaStorageError);

  stop(1);
  start({1});
  EXPECT_FALSE(cluster_.controller().move_leader(name_, 1));
  cluster_.network().heal();
  expect_everywhere({"first"});
  EXPECT_EQ(kept_segments(1), 0);
  EXPECT_TRUE(cluster_.controller().move_leader(name_, 1));
}

TEST_F(ReplicaRepair, TheLastReplicaServesWhatItCan) {
  produce(1, {"second"});
  stop(2);
  stop(3);
  corrupt_last_byte(1);
  EXPECT_EQ(consume(1), KafkaError::kKafkaStorageError);
  cluster_.run_for(3'000);
  EXPECT_EQ(consume(0), KafkaError::kNone);

  start({2, 3});
  expect_everywhere({"first", "second"});
}

TEST_F(ReplicaRepair, TheScrubFindsWhatNobodyReads) {
  stop(3);
  corrupt_last_byte(3);
  cluster_.machine(3).options().scrub_interval_ms = 2'000;
  start({3});
  expect_everywhere({"first"});
}

TEST_F(ReplicaRepair, ADirectoryThatVanishesIsCopiedWithoutARestart) {
  cluster_.run_for(2'500);
  ASSERT_TRUE(
      cluster_.machine(1).broker()->options().io->files().rename("/data/t-0", "/gone").ok());
  EXPECT_FALSE(cluster_.log(1, name_)->roll().ok());
  cluster_.run_for(1'000);

  expect_everywhere({"first"});
  EXPECT_EQ(state().leader, 2);
}

TEST_F(ReplicaRepair, AFullLeaderWithdrawsUntilItHasSpace) {
  SimDisk& disk = cluster_.machine(1).disk();
  cluster_.run_for(3'000);
  disk.set_capacity(disk.used_bytes());
  EXPECT_NE(produce(1, {std::string(200'000, 'x')}).error, KafkaError::kNone);
  disk.set_capacity(0);
  cluster_.run_for(1'000);
  EXPECT_EQ(produce(2, {"second"}).error, KafkaError::kNone);
  EXPECT_FALSE(cluster_.controller().move_leader(name_, 1));

  disk.set_capacity(-1);
  expect_everywhere({"first", "second"});
}

TEST_F(ReplicaRepair, AShortageThatEndsBetweenTwoTicksOfTheStoreIsReported) {
  simulation::BrokerMachine& machine = cluster_.machine(3);
  Store& store = machine.broker()->store();
  const auto is_full = [&] {
    return store.data_dirs().at(0).state == DataDirSummary::State::kFull;
  };
  const auto other = store.open_log({"other", 0}, {.visibility = Visibility::kEmbedder}).value();
  ASSERT_TRUE(other->append(batch_of({"a"})).ok());
  // Only a refill of the reserve ends a shortage. The stall keeps the periodic one waiting.
  cluster_.run_for(7'000);
  machine.set_disk_stalled(true);
  cluster_.run_for(11'000 + 60 - cluster_.elapsed_ms() % 50);
  const auto events = std::make_shared<Values>();
  cluster_.on_event([events](NodeId, std::string_view line) {
    for (const char* const name : {"event=disk_full", "event=space_returned"}) {
      if (line.contains(name)) events->emplace_back(name);
    }
  });

  ASSERT_TRUE(other->set_high_watermark(1).ok());  // gives the checkpoint something to write
  machine.fail_writes(ENOSPC, 1);
  ASSERT_TRUE(store.checkpoint().ok());
  machine.broker()->cluster()->check_storage();
  cluster_.run_for(10);
  ASSERT_TRUE(is_full());
  ASSERT_FALSE(cluster_.controller().move_leader(name_, 3));
  machine.set_disk_stalled(false);
  ASSERT_TRUE(cluster_.run_until([&] { return !is_full(); }));
  ASSERT_EQ(*events, Values{});

  expect_everywhere({"first"});
  EXPECT_EQ(*events, (Values{"event=disk_full", "event=space_returned"}));
  EXPECT_TRUE(cluster_.controller().move_leader(name_, 3));
}

TEST_F(ReplicaRepair, TwoOfThreeBrokersServeAfterAnOutage) {
  lose_all_power();
  start({2, 3});
  EXPECT_EQ(produce(3, {"second"}).base_offset, 1);
}

TEST_F(ReplicaRepair, ABrokerThatDistrustsItsDiskIsNotEligibleAfterACrash) {
  lose_all_power();
  if (auto& options = cluster_.machine(3).options().cluster)
    options->replication.is_eligible_after_crash = false;
  start({2, 3});
  EXPECT_EQ(state().leader, -1);
}

TEST_F(ReplicaRepair, AnEmptyLastLeaderWaitsForTheOthersAndPassesItsLeadershipOn) {
  configure("min.insync.replicas", "1");
  lose_all_power();
  cluster_.machine(1).wipe();
  start({1});
  ASSERT_EQ(state().leader, 1);
  EXPECT_EQ(cluster_.log(1, name_)->leader_epoch(), kNoLeaderEpoch) << "it has started to lead";

  start({2, 3});
  expect_everywhere({"first"});
}

TEST_F(ReplicaRepair, FollowersKeepWhatAnUncleanLeaderLacks) {
  configure("min.insync.replicas", "1");
  configure("unclean.leader.election.enable", "true");
  for (const NodeId node : {2, 3, 1})
    stop(node);
  cluster_.machine(1).wipe();
  start({1});
  ASSERT_EQ(produce(1, {"other"}).base_offset, 0);

  start({2, 3});
  expect_everywhere({"other"});
  EXPECT_EQ(kept_segments(2), 1);
}

TEST_F(ReplicaRepair, AReplicaThatMayHaveMissedATombstoneIsCopiedAgain) {
  stop(3);
  configure("cleanup.policy", "compact");
  configure("delete.retention.ms", "100");
  produce(1, {"replaced"});
  produce(1, {"newest"});
  ASSERT_TRUE(cluster_.log(1, name_)->roll().ok());
  cluster_.run_for(500);
  ASSERT_TRUE(cluster_.log(1, name_)->compact().ok());

  start({3});
  EXPECT_EQ(stored(3), Values{"newest"});
}

TEST_F(ReplicaRepair, AFollowerRejectsAGapUnlessTheTopicMayHaveBeenCompacted) {
  Buffer batch = batch_of({"late"});
  std::ranges::fill(batch.mutable_bytes().subspan(12, 4), std::byte{0});  // the leader epoch
  batch.mutable_bytes()[7] = std::byte{5};                                // the base offset
  ASSERT_TRUE(
      cluster_.log(1, name_)->append(std::move(batch), {.origin = AppendOrigin::kReplica}).ok());
  cluster_.run_for(2'000);
  EXPECT_EQ(stored(2), Values{"first"});

  configure("cleanup.policy", "delete");
  expect_everywhere({"first", "late"});
}

TEST_F(ReplicaRepair, ACopyKeepsToItsRate) {
  for (int i = 0; i < 10; ++i)
    produce(1, {std::string(2'000, 'x')});
  stop(3);
  cluster_.machine(3).wipe();
  if (auto& options = cluster_.machine(3).options().cluster) {
    options->replication.repair_bytes_per_second = 2'000;
    options->replication.fetch_bytes_max = 2'000;
  }
  start({3});
  EXPECT_LT(offsets(3).log_end, 7);
  EXPECT_TRUE(cluster_.await_stable()) << cluster_.instability();
}

}  // namespace

}  // namespace oncelog::tools::broker
