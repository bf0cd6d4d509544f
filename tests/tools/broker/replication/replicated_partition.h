// A partition with three replicas on whole brokers in the simulator.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker {

using simulation::NodeId;
using simulation::NodeIds;
using Values = std::vector<std::string>;
using Produced = ProduceResponse::Partition;

/// Partition t-0 has the replicas 1, 2 and 3, of which 1 leads. The minimum ISR is 2.
class Replication : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    cluster_.controller().create_topic(name_.topic, {{1, 2, 3}});
    ASSERT_TRUE(cluster_.await_stable()) << cluster_.instability();
    ASSERT_EQ(produce(1, {"first"}).error, KafkaError::kNone);
  }
  void TearDown() override {
    for (const auto& problem : cluster_.problems())
      ADD_FAILURE() << "node " << problem.node << ": " << problem.what;
  }

  Produced produce(NodeId node, const Values& values, std::int16_t acks = -1,
                   std::int32_t timeout_ms = 10'000, const RecordBatchOptions& how = {}) {
    Buffer batch = batch_of(values, how);
    ProduceRequest request = produce_to(name_.topic, 0, batch);
    request.acks = acks;
    request.timeout_ms = timeout_ms;
    produced_ = call<ProduceResponse>(node, kProduce, 12, request);
    return produced_.topics.at(0).partitions.at(0);
  }
  ListOffsetsResponse::Partition list_offset(NodeId node, TimestampMs timestamp) {
    ListOffsetsRequest request;
    request.topics = {{name_.topic, {{0, kNoLeaderEpoch, timestamp}}}};
    return call<ListOffsetsResponse>(node, kListOffsets, 11, request).topics.at(0).partitions.at(0);
  }
  DeleteRecordsResponse::Partition delete_before(Offset offset, std::int32_t timeout_ms = 10'000) {
    const DeleteRecordsRequest request{{{name_.topic, {{0, offset}}}}, timeout_ms};
    return call<DeleteRecordsResponse>(1, kDeleteRecords, 2, request).topics.at(0).partitions.at(0);
  }
  /// A request as broker 3 would send it.
  FetchPartitionsRequest follower_request(Offset offset, LeaderEpoch last_epoch = 0) {
    FetchPartitionsRequest request = fetch_from("", offset);
    request.replica = 3;
    request.replica_epoch = cluster_.controller().state().brokers.at(3).epoch;
    request.topics[0].id = cluster_.controller().state().topics.at(name_.topic).id;
    request.topics[0].partitions[0].current_leader_epoch = state().leader_epoch;
    request.topics[0].partitions[0].last_fetched_epoch = last_epoch;
    return request;
  }
  FetchPartitionsResponse fetch(const FetchPartitionsRequest& request) {
    return call<FetchPartitionsResponse>(1, kFetch, 18, request);
  }
  template <class Response, class Request>
  Response call(NodeId node, std::int16_t api, std::int16_t version, const Request& request) {
    return cluster_.call<Response>({node, api, version}, request).value_or(Response{});
  }

  void separate(NodeId one, NodeId other) {
    cluster_.network().block(one, other);
    cluster_.network().block(other, one);
  }
  const simulation::ModelPartition& state() { return cluster_.controller().at(name_); }
  LogOffsets offsets(NodeId node) { return cluster_.log(node, name_)->offsets(); }
  Values stored(NodeId node) {
    FetchBuffer buffer;
    Values values;
    const Result<FetchPage> page =
        cluster_.log(node, name_)
            ->fetch({.offset = offsets(node).log_start, .isolation = Isolation::kLogEnd}, buffer);
    if (!page.ok()) return {to_string(page.error())};
    for (const RecordBatchView& batch : page->batches()) {
      std::vector<std::byte> bytes(batch.bytes().begin(), batch.bytes().end());
      FetchPartitionsResponse::Partition holder;
      holder.records.bytes = bytes;
      for (const std::string& value : values_of(holder))
        values.push_back(value);
    }
    return values;
  }

  const TopicPartition name_{"t", 0};
  simulation::SimCluster cluster_;
  ProduceResponse produced_;
};

}  // namespace oncelog::tools::broker
