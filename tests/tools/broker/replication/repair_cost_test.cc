// The bytes that a repair copies and the disk space that it takes, on whole brokers in the
// simulator.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/requests.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/replication/replica_manager.h"
#include "tools/common/text.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {
namespace {

using simulation::NodeId;

/// Broker 1 leads every partition, and broker 3 gets the damage.
class RepairCost : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability(); }
  void TearDown() override {
    for (const auto& problem : cluster_.problems())
      ADD_FAILURE() << "node " << problem.node << ": " << problem.what;
    if (HasFailure()) ADD_FAILURE() << ::testing::PrintToString(events_);
  }

  void create(const std::string& topic, std::size_t partitions = 1) {
    cluster_.controller().create_topic(topic, {partitions, {1, 2, 3}});
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  }
  KafkaError produce(const TopicPartition& name, std::size_t bytes) {
    Buffer batch = batch_of({std::string(bytes, 'x')});
    ProduceRequest request = produce_to(name.topic, name.partition, batch);
    request.acks = -1;
    request.timeout_ms = 10'000;
    const NodeId leader = cluster_.controller().leader_of(name);
    const auto response = cluster_.call<ProduceResponse>({leader, kProduce, 12}, request);
    return response ? response->topics.at(0).partitions.at(0).error : KafkaError::kRequestTimedOut;
  }
  /// Only broker 3 rolls, so the replicas have different segment boundaries.
  void fill(const TopicPartition& name, int segments, std::size_t batch_bytes = 2'000) {
    for (int i = 0; i < 2 * segments; ++i) {
      if (i % 2 == 0) {
        ASSERT_OK(cluster_.log(3, name)->roll());
      }
      ASSERT_EQ(produce(name, batch_bytes), KafkaError::kNone);
    }
  }
  void stop() {
    cluster_.machine(3).stop();
    ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.machine(3).is_running(); }));
  }
  void start() {
    cluster_.machine(3).start();
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.machine(3).is_serving(); }));
  }
  void limit_rate(std::int64_t bytes_per_second) {
    if (auto& options = cluster_.machine(3).options().cluster) {
      options->replication.repair_bytes_per_second = bytes_per_second;
      options->replication.fetch_bytes_max = static_cast<std::int32_t>(bytes_per_second / 10);
    }
  }

  SimDisk& disk() { return cluster_.machine(3).disk(); }
  static std::string segment(Offset base) { return text("/data/t-0/{:020}.log", base); }
  std::vector<std::byte> read(const std::string& path) { return disk().read_file(path).value(); }
  void flip(const std::string& path, std::size_t position, std::uint8_t mask = 1) {
    std::vector<std::byte> bytes = read(path);
    bytes.at(position) ^= std::byte{mask};
    ASSERT_OK(disk().write_file(path, bytes));
  }
  /// Without the summaries, only a copy of the whole partition can replace the segment.
  void lose_segment_and_summaries() {
    flip(segment(2), 100);
    ASSERT_OK(disk().remove_file("/data/t-0/oncelog.sidecar"));
  }
  void scrub(NodeId node) {
    ASSERT_OK(cluster_.log(node, name_)->scrub());
    cluster_.run_for(100);
  }
  std::ptrdiff_t strays() {
    return std::ranges::count_if(disk().paths(),
                                 [](const std::string& path) { return path.ends_with("-stray/"); });
  }
  std::ptrdiff_t events(const std::string& part) const {
    return std::ranges::count_if(events_,
                                 [&](const std::string& line) { return line.contains(part); });
  }
  std::int64_t copied_bytes() {
    ClusterMember& member = *cluster_.machine(3).broker()->cluster();
    return member.replicas().counters().replicated_bytes + member.repaired_segment_bytes();
  }
  void await_event(const std::string& part) {
    ASSERT_TRUE(cluster_.run_until([&] { return events(part) > 0; })) << part;
  }
  void expect_repaired() {
    await_event("event=repair_verified");
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    EXPECT_TRUE(cluster_.run_until([&] { return strays() == 0; }));
    EXPECT_TRUE(cluster_.run_until([&] { return cluster_.health(3, name_).is_sound(); }));
    EXPECT_EQ(cluster_.log(3, name_)->offsets().log_end, cluster_.log(1, name_)->offsets().log_end);
    EXPECT_EQ(cluster_.log(3, name_)->scrub().value().findings.size(), 0U);
  }

  const TopicPartition name_{"t", 0};
  const std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();  // of broker 3
  simulation::SimCluster cluster_{
      {.wrap_io = [this](NodeId node, std::shared_ptr<Io> io) -> std::shared_ptr<Io> {
        return node == 3 ? std::make_shared<FaultIo>(io, faults_) : io;
      }}};
  std::vector<std::string> events_;
  const CapturedEventLog captured_{[this](const std::string& line) { events_.push_back(line); }};
};

TEST_F(RepairCost, OneBitInAHundredSegmentsCopiesAtMostTwo) {
  create("t");
  fill(name_, 100);
  stop();
  const std::vector<std::byte> intact = read(segment(100));
  flip(segment(100), 500);
  start();

  scrub(3);

  expect_repaired();
  EXPECT_EQ(cluster_.log(3, name_)->state().value().segments.size(), 100U);
  EXPECT_TRUE(read(segment(100)) == intact);
  EXPECT_GE(copied_bytes(), std::ssize(intact));
  EXPECT_LE(copied_bytes(), 2 * std::ssize(intact));
}

/// Broker 3 has a corrupt segment that it has not noticed, and that takes seconds to repair.
class SlowRepair : public RepairCost {
 protected:
  void SetUp() override {
    RepairCost::SetUp();
    create("t");
    fill(name_, 3);
    stop();
    flip(segment(2), 500);
    limit_rate(2'000);
    start();
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    events_.clear();
  }
  bool is_in_isr() { return has_node(cluster_.controller().at(name_).isr, 3); }
};

TEST_F(SlowRepair, AFollowerThatLearnsLateOfItsWithdrawalStaysOutOfTheIsr) {
  cluster_.network().intercept([](const simulation::Packet& packet) {
    const bool is_metadata =
        packet.from >= simulation::kFirstControllerNode && packet.api == kFetch;
    return is_metadata && packet.to == 3 ? simulation::Fate::kLost : simulation::Fate::kDelivered;
  });
  ASSERT_OK(cluster_.log(3, name_)->scrub());
  ASSERT_TRUE(cluster_.run_until([&] { return !is_in_isr(); }));

  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(produce(name_, 10), KafkaError::kNone);
    cluster_.run_for(50);
  }

  EXPECT_EQ(events("isr_expanded"), 0);
}

TEST_F(SlowRepair, AFollowerThatALateFetchHasAddedLeavesTheIsrAgain) {
  scrub(3);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.log(3, name_) == nullptr; }));
  cluster_.run_for(50);
  FetchPartitionsRequest late = fetch_from("", 6);
  late.replica = 3;
  late.replica_epoch = cluster_.controller().state().brokers.at(3).epoch;
  late.topics[0].id = cluster_.controller().state().topics.at("t").id;
  ASSERT_TRUE(cluster_.call<FetchPartitionsResponse>({1, kFetch, 18}, late));
  await_event("isr_expanded");

  cluster_.run_for(100);

  EXPECT_FALSE(is_in_isr());
}

TEST_F(RepairCost, SeveralKindsOfDamageOnOneReplicaCopyOnlyTheirSegments) {
  create("t");
  fill(name_, 10);
  stop();
  const std::vector<std::byte> intact = read(segment(0));
  ASSERT_OK(disk().remove_file(segment(0)));
  flip(segment(6), 15);  // a leader epoch
  ASSERT_OK(disk().write_file(segment(18), {}));

  start();

  expect_repaired();
  EXPECT_EQ(copied_bytes(), 3 * std::ssize(intact));
}

TEST_F(RepairCost, TheReplicaStaysWithdrawnUntilItsSegmentIsReplaced) {
  create("t");
  fill(name_, 3);
  stop();
  ASSERT_OK(disk().remove_file(segment(2)));
  cluster_.network().block(3, 1);
  cluster_.network().block(3, 2);
  start();
  await_event("event=repair_started");
  cluster_.run_for(10'000);

  EXPECT_FALSE(cluster_.controller().move_leader(name_, 3));
  EXPECT_EQ(strays(), 0);

  cluster_.network().heal();
  expect_repaired();
  EXPECT_EQ(events("whole replica"), 0);
}

TEST_F(RepairCost, AnotherFollowerSuppliesTheSegmentIfTheLeaderIsUnreachable) {
  create("t");
  fill(name_, 3);
  stop();
  ASSERT_OK(disk().remove_file(segment(2)));
  cluster_.network().block(3, 1);

  start();

  await_event("replaced 1 of 3 segments");
}

TEST_F(RepairCost, ARangeThatTheOthersHaveCompactedNeedsAWholeCopy) {
  create("t");
  cluster_.controller().configure_topic("t", "cleanup.policy", "compact");
  cluster_.run_for(200);
  fill(name_, 3);
  stop();
  for (const NodeId node : {1, 2}) {
    ASSERT_OK(cluster_.log(node, name_)->roll());
    cluster_.run_for(500);
    ASSERT_OK(cluster_.log(node, name_)->compact());
  }
  ASSERT_OK(disk().remove_file(segment(2)));

  start();

  expect_repaired();
  EXPECT_EQ(events("whole replica"), 1);
}

TEST_F(RepairCost, AnUnreadableSegmentAtStartupIsReplaced) {
  create("t");
  fill(name_, 3);
  stop();
  // A start reads an old sealed segment only if it needs to.
  ASSERT_OK(disk().remove_file("/data/t-0/00000000000000000002.timeindex"));
  ASSERT_OK(faults_->add({.on = FaultPoint::kRead, .file = segment(2), .times = -1}));

  start();
  await_event("event=repair_started");
  faults_->clear();  // the new file has other sectors

  expect_repaired();
  EXPECT_EQ(copied_bytes(), std::ssize(read(segment(2))));
}

TEST_F(RepairCost, AnUnreadableSidecarAtStartupNeedsAWholeCopy) {
  create("t");
  fill(name_, 3);
  stop();
  ASSERT_OK(faults_->add({.on = FaultPoint::kRead, .file = "oncelog.sidecar", .times = -1}));

  start();
  await_event("whole replica");
  faults_->clear();

  expect_repaired();
}

TEST_F(RepairCost, ACorruptTopicIdLeavesNoStray) {
  create("t");
  fill(name_, 3);
  for (const int mask : {0x01, 0x80}) {  // the second one makes the id invalid
    stop();
    flip("/data/t-0/partition.metadata", 25, static_cast<std::uint8_t>(mask));
    events_.clear();

    start();

    expect_repaired();
  }
}

TEST_F(RepairCost, TheDirectoryOfAnotherTopicIsKept) {
  create("t");
  fill(name_, 3);
  stop();
  flip("/data/t-0/partition.metadata", 25);
  for (const Offset base : {0, 2, 4})
    flip(segment(base), 15);  // a leader epoch, so that no segment starts with the leader's batch
  start();
  ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
  cluster_.run_for(3'000);

  cluster_.controller().delete_topic("t");
  cluster_.run_for(3'000);

  EXPECT_EQ(strays(), 1);
}

TEST_F(RepairCost, ARestartContinuesAWholeCopy) {
  create("t");
  fill(name_, 10);
  stop();
  const std::int64_t log_bytes = 10 * std::ssize(read(segment(0)));
  lose_segment_and_summaries();
  limit_rate(4'000);
  start();
  ASSERT_TRUE(cluster_.run_until([&] { return copied_bytes() >= log_bytes / 2; }));
  const auto fetched = cluster_.call<FetchPartitionsResponse>({3, kFetch, 12}, fetch_from("t", 19));
  EXPECT_EQ(fetched.value_or(FetchPartitionsResponse()).topics.at(0).partitions.at(0).error,
            KafkaError::kNotLeaderOrFollower)
      << "the consumer would reset its position";

  cluster_.machine(3).crash(simulation::Crash::kKill);
  start();

  expect_repaired();
  EXPECT_EQ(events("event=repair_started"), 1);
  EXPECT_LT(copied_bytes(), log_bytes * 3 / 4);
}

TEST_F(RepairCost, ARestartContinuesWithTheRemainingSegments) {
  create("t");
  fill(name_, 10);
  stop();
  for (const Offset base : {2, 8})
    ASSERT_OK(disk().remove_file(segment(base)));
  limit_rate(2'000);
  start();
  ASSERT_TRUE(cluster_.run_until([&] { return disk().read_file(segment(2)).ok(); }));
  cluster_.run_for(200);

  cluster_.machine(3).crash(simulation::Crash::kPowerLoss);
  start();

  expect_repaired();
  EXPECT_EQ(copied_bytes(), std::ssize(read(segment(8))));
}

TEST_F(RepairCost, ARepairEndsAfterAPowerLossAtAnyStep) {
  create("t");
  fill(name_, 3);
  const auto has_ended = [&] { return !cluster_.machine(3).is_running(); };
  for (const bool is_whole_copy : {false, true}) {
    bool has_crashed = true;
    for (std::uint64_t step = 0; has_crashed && !HasFailure(); ++step) {
      SCOPED_TRACE(text("whole copy: {}, step {}", is_whole_copy, step));
      stop();
      flip(segment(0), 100);
      if (is_whole_copy) {
        ASSERT_OK(disk().remove_file("/data/t-0/oncelog.sidecar"));
      } else {
        ASSERT_OK(disk().write_file(segment(0), {}));
      }
      events_.clear();
      cluster_.machine(3).start();
      await_event("event=repair_started");
      cluster_.machine(3).crash_soon(step, simulation::Crash::kPowerLoss);
      cluster_.run_until([&] { return has_ended() || events("event=repair_verified") > 0; });
      has_crashed = has_ended();
      cluster_.machine(3).cancel_crash();
      start();

      ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
      EXPECT_TRUE(cluster_.run_until([&] { return strays() == 0; }));
      EXPECT_EQ(cluster_.log(3, name_)->offsets().log_end, 6);
      EXPECT_OK(cluster_.log(3, name_)->integrity());
    }
  }
}

TEST_F(RepairCost, DeletingTheTopicDeletesTheOldFilesOfAWholeCopy) {
  create("t");
  fill(name_, 10);
  stop();
  lose_segment_and_summaries();
  limit_rate(2'000);
  start();
  await_event("whole replica");
  ASSERT_EQ(strays(), 1);

  cluster_.controller().delete_topic("t");

  EXPECT_TRUE(cluster_.run_until([&] { return strays() == 0; }));
  EXPECT_EQ(events("event=repair_verified"), 0);
}

TEST_F(RepairCost, DeletingTheTopicEndsTheRepairOfASegment) {
  create("t");
  fill(name_, 3, 20'000);
  stop();
  ASSERT_OK(disk().remove_file(segment(2)));
  limit_rate(2'000);
  start();
  ASSERT_TRUE(cluster_.run_until([&] { return copied_bytes() > 0; }));

  cluster_.controller().delete_topic("t");

  EXPECT_TRUE(cluster_.run_until([&] {
    return std::ranges::none_of(
        disk().paths(), [](const std::string& path) { return path.starts_with("/data/t-0"); });
  }));
  EXPECT_EQ(events("event=repair_verified"), 0);
}

TEST_F(RepairCost, RepairsTakeTurnsAndLeaveRoomForIntactReplicas) {
  constexpr std::int32_t kPartitions = 8;
  create("t", kPartitions);
  create("intact");
  for (std::int32_t i = 0; i < kPartitions; ++i)
    fill({"t", i}, 2, 100'000);
  stop();
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    flip(text("/data/t-{}/{:020}.log", i, 0), 100);
    ASSERT_OK(disk().remove_file(text("/data/t-{}/oncelog.sidecar", i)));
  }
  disk().set_capacity(disk().used_bytes() * 10 / 6);
  limit_rate(1'000'000);
  start();

  for (int i = 0; i < 600 && events("event=repair_verified") < kPartitions; ++i) {
    ASSERT_EQ(produce({"intact", 0}, 10), KafkaError::kNone);
    cluster_.run_for(100);
  }

  expect_repaired();
  EXPECT_EQ(events("whole replica"), kPartitions);
  EXPECT_GT(events("other repairs"), 0);
  EXPECT_EQ(disk().times_full(), 0U);
}

TEST_F(RepairCost, ACopyThatOutgrowsItsClaimPausesBeforeTheDiskIsFull) {
  create("t");
  fill(name_, 2);
  stop();
  for (int i = 0; i < 100; ++i)
    ASSERT_EQ(produce(name_, 20'000), KafkaError::kNone);
  lose_segment_and_summaries();
  disk().set_capacity(disk().used_bytes() + 1'500'000);
  limit_rate(200'000);
  start();

  await_event("the repair pauses");
  cluster_.run_for(10'000);
  EXPECT_EQ(disk().times_full(), 0U);

  disk().set_capacity(-1);
  expect_repaired();
}

}  // namespace
}  // namespace oncelog::tools::broker
