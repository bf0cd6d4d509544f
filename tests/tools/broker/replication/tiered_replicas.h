// A simulated cluster with one tiered partition.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim_bucket.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/torture/cluster/lost_future.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {

using simulation::NodeId;
using simulation::NodeIds;
using Values = std::vector<std::string>;

/// Partition t-0 has the replicas 1, 2 and 3, and keeps only its active segment locally.
class TieredReplicas : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    cluster_.controller().create_topic(
        "t", {{1, 2, 3}}, {{"remote.storage.enable", "true"}, {"local.retention.bytes", "1"}});
    settle();
  }
  void TearDown() override {
    for (const auto& problem : cluster_.problems())
      ADD_FAILURE() << "node " << problem.node << ": " << problem.what;
    if (HasFailure()) ADD_FAILURE() << ::testing::PrintToString(lines_);
  }

  void settle() {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    cluster_.run_for(2'500);
  }
  void settle_isr(const NodeIds& nodes) {
    ASSERT_TRUE(cluster_.run_until(
        [&] { return std::ranges::is_permutation(cluster_.controller().at(name_).isr, nodes); }));
    cluster_.run_for(2'500);
  }
  KafkaError produce(const std::string& value) {
    Buffer batch = batch_of({value});
    ProduceRequest request = produce_to("t", 0, batch);
    request.acks = -1;
    request.timeout_ms = 2'000;
    const auto response = cluster_.call<ProduceResponse>({leader(), kProduce, 12}, request);
    return response ? response->topics.at(0).partitions.at(0).error : KafkaError::kRequestTimedOut;
  }
  /// Gives each of `values` a sealed segment, and then appends "tail".
  void fill(const Values& values) {
    for (const std::string& value : values) {
      ASSERT_EQ(produce(value), KafkaError::kNone);
      for (const NodeId node : cluster_.nodes()) {
        if (const std::shared_ptr<Log> open = log(node)) static_cast<void>(open->roll());
      }
    }
    ASSERT_EQ(produce("tail"), KafkaError::kNone);
    cluster_.run_for(4'000);
  }
  Values stored(NodeId node) {
    Values values;
    FetchBuffer buffer;
    for (Offset offset = log(node)->offsets().log_start; offset < log(node)->offsets().log_end;) {
      const Result<FetchPage> page =
          log(node)->fetch({.offset = offset, .isolation = Isolation::kLogEnd}, buffer);
      if (!page.ok()) return {to_string(page.error())};
      for (const RecordBatchView& batch : page->batches()) {
        std::vector<std::byte> bytes(batch.bytes().begin(), batch.bytes().end());
        FetchPartitionsResponse::Partition holder;
        holder.records.bytes = bytes;
        values.push_back(values_of(holder).at(0));
      }
      offset = page->next_offset;
    }
    return values;
  }
  void expect_everywhere(const Values& values) {
    settle();
    for (const NodeId node : cluster_.controller().at(name_).replicas)
      EXPECT_EQ(stored(node), values) << node;
  }
  void stop(const NodeIds& nodes) {
    for (const NodeId node : nodes) {
      cluster_.machine(node).stop();
      ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.machine(node).is_running(); }));
    }
  }
  void start(const NodeIds& nodes) {
    for (const NodeId node : nodes)
      cluster_.machine(node).start();
    cluster_.run_for(4'000);
  }
  void configure(const std::string& setting, const std::optional<std::string>& value) {
    cluster_.controller().configure_topic("t", setting, value);
    cluster_.run_for(500);
  }
  /// Leaves "a" only in the bucket, and "b" also on the disk of broker 1 alone.
  void spread_local_starts() {
    ASSERT_TRUE(cluster_.controller().reassign(name_, {1}));
    settle();
    fill({"a"});
    configure("local.retention.bytes", std::nullopt);
    fill({"b"});
    ASSERT_TRUE(cluster_.controller().reassign(name_, {1, 2, 3}));
    settle();
    ASSERT_EQ(log(1)->offsets().local_start, 1);
    ASSERT_EQ(log(2)->offsets().local_start, 3);
  }
  void turn_off() {
    cluster_.controller().configure_topic("t", "remote.log.delete.on.disable", "true");
    cluster_.controller().configure_topic("t", "remote.storage.enable", "false");
  }
  bool has_segment_objects() const {
    return std::ranges::any_of(bucket_->keys(),
                               [](const std::string& key) { return key.ends_with(".log"); });
  }
  bool await_untiered() {
    return cluster_.run_until([this] {
      return std::ranges::all_of(NodeIds{1, 2, 3}, [this](NodeId node) {
        return log(node) && !log(node)->options().remote_storage_enable;
      });
    });
  }
  bool await_empty_bucket() {
    return cluster_.run_until([this] { return !has_segment_objects(); });
  }
  /// As kafka-leader-election.sh does, without unclean.leader.election.enable.
  void start_and_elect_uncleanly(NodeId node) {
    start({node});
    simulation::ControllerModel& controller = cluster_.controller();
    simulation::ElectionRules rules = controller.rules_for(name_);
    rules.allows_unclean = true;
    controller.change_partition(name_, controller.at(name_), rules);
    controller.commit();
    cluster_.run_for(4'000);
    ASSERT_EQ(leader(), node);
  }
  /// The epoch of `future` counts from the present one.
  void stop_behind_the_bucket(simulation::LostFuture future) {
    stop({3, 2, 1});
    future.epoch += cluster_.controller().at(name_).leader_epoch;
    ASSERT_OK(upload_lost_future(cluster_.machine(1), name_, future));
  }
  void set_outage(bool is_down) {
    bucket_->on_request([is_down](const BucketRequest&) {
      return is_down ? BucketFault::kOutage : BucketFault::kNone;
    });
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
      return path.contains("-stray/") && content.contains(value);
    });
  }
  /// Leaves "tail" and "c" on the untiered replicas, and "b" at the offset of "c" in the bucket,
  /// which is still down.
  void give_up_bucket() {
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
  }
  bool has_logged(const std::string& part) const {
    return std::ranges::any_of(lines_,
                               [&](const std::string& line) { return line.contains(part); });
  }
  std::shared_ptr<Log> log(NodeId node) { return cluster_.log(node, name_); }
  NodeId leader() { return cluster_.controller().leader_of(name_); }

  const TopicPartition name_{"t", 0};
  const std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  std::vector<std::string> lines_;
  simulation::SimCluster cluster_{simulation::SimClusterOptions{
      .brokers = 4,
      .adjust = [](BrokerOptions& options) { options.retention_interval_ms = 300; },
      .trace =
          [this](const std::string& line) {
            if (line.contains("event=")) lines_.push_back(line);
          },
      .remote = {.store = bucket_, .interval_ms = 200, .upload_wait_ms_max = -1}}};
};

}  // namespace oncelog::tools::broker
