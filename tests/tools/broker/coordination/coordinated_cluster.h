// A simulated cluster in which each role is on another broker.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {

inline const TopicPartition kStateLog{"__transaction_state", 0};
inline const TopicPartition kOffsetsLog{"__consumer_offsets", 0};
inline const TopicPartition kOrders{"orders", 0};

/// At first, broker 1 coordinates transactions, broker 2 groups, and broker 3 leads "orders".
/// Requests go to the current leader unless they name a broker, and are sent once.
class CoordinatedCluster : public ::testing::Test {
 protected:
  explicit CoordinatedCluster(const SimClusterOptions& options = {}) : cluster_(options) {}

  void SetUp() override {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    const ConfigValues compacted{{"cleanup.policy", "compact"}};
    cluster_.controller().create_topic(kStateLog.topic, {{1, 2, 3}}, compacted);
    cluster_.controller().create_topic(kOffsetsLog.topic, {{2, 3, 1}}, compacted);
    cluster_.controller().create_topic(kOrders.topic, {{3, 2, 1}});
    settle();
  }
  void TearDown() override {
    for (const SimCluster::Problem& problem : cluster_.problems())
      ADD_FAILURE() << "node " << problem.node << ": " << problem.what;
  }

  void settle() {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    cluster_.run_for(400);  // a new leader's followers finish their long polls first
  }
  NodeId leader_of(const TopicPartition& name) { return cluster_.controller().leader_of(name); }
  void move_leader(const TopicPartition& name, NodeId node) {
    ASSERT_TRUE(cluster_.controller().move_leader(name, node));
    settle();
  }
  template <class Response, class Request>
  Response call(const WireClient::Target& target, Request request) {
    return cluster_.call<Response>(target, std::move(request)).value();
  }
  /// Sends a request on a connection of its own, and returns where its response will appear.
  template <class Response, class Request>
  std::shared_ptr<std::optional<Response>> send(const WireClient::Target& target, Request request) {
    const auto outcome = std::make_shared<std::optional<Response>>();
    clients_.push_back(cluster_.new_client());
    clients_.back()->send<Response>(
        target, std::move(request),
        [outcome](std::optional<Response> response) { *outcome = std::move(response); });
    return outcome;
  }

  InitProducerIdResponse init_at(NodeId node, std::optional<std::string> id = "billing") {
    return call<InitProducerIdResponse>({node, api::kInitProducerId, 4},
                                        InitProducerIdRequest{std::move(id), 60'000, {}});
  }
  ProducerIdentity init() {
    const InitProducerIdResponse response = init_at(leader_of(kStateLog));
    EXPECT_EQ(response.error, KafkaError::kNone);
    return response.producer;
  }
  /// Produce version 12 adds the partition to the transaction, and earlier versions do not.
  KafkaError produce(const ProducerIdentity& producer, Sequence sequence,
                     std::int16_t version = 12) {
    RecordBatchBuilder builder(
        {.producer = producer, .base_sequence = sequence, .transactional = true});
    builder.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = "v"});
    Buffer batch = std::move(builder).finish();
    ProduceRequest request;
    request.transactional_id = "billing";
    request.acks = -1;
    request.timeout_ms = 5000;
    request.topics = {{kOrders.topic, {{0, {batch.mutable_bytes(), {}}}}}};
    return call<ProduceResponse>({leader_of(kOrders), api::kProduce, version}, request)
        .topics.at(0)
        .partitions.at(0)
        .error;
  }
  /// Version 5 belongs to transaction version 2.
  EndTxnResponse end(const ProducerIdentity& producer, bool commit, std::int16_t version = 5) {
    return call<EndTxnResponse>({leader_of(kStateLog), api::kEndTxn, version},
                                EndTxnRequest{"billing", producer, commit});
  }
  /// Runs until the leader of `name` has no open transaction.
  bool await_markers(const TopicPartition& name) {
    return cluster_.run_until([&] {
      const NodeId leader = leader_of(name);
      const auto log = leader == kNoNode ? nullptr : cluster_.log(leader, name);
      return log && log->offsets().last_stable == log->offsets().log_end;
    });
  }

  SimCluster& cluster() { return cluster_; }

 private:
  SimCluster cluster_;
  std::vector<std::unique_ptr<WireClient>> clients_;
};

}  // namespace oncelog::tools::broker::simulation
