// The functions of docs/guides/replication.md never expose an unreplicated record, and never
// lose a replicated one.
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "docs/examples/broker/cluster.h"
#include "tests/docs/pages.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog::test::docs {
namespace {

class BrokerGuide : public ::testing::Test {
 protected:
  static constexpr const char* kOrdersId = "AAECAwQFBgcICQoLDA0ODw";

  void SetUp() override {
    std::filesystem::create_directory(temp_.path("bucket"));
    bucket_ = make_file_object_store(temp_.path("bucket")).value();
    ASSERT_OK(start(0));
    ASSERT_OK(start(1));
    ASSERT_OK(cluster_.create(orders_, kOrdersId, {{"retention.ms", "-1"}}));
    const example::TopicConfig compacted{{"cleanup.policy", "compact"}};
    ASSERT_OK(cluster_.create(offsets_, "BAECAwQFBgcICQoLDA0ODw", compacted));
    ASSERT_OK(
        cluster_.create({example::kTransactionsTopic, 0}, "CAECAwQFBgcICQoLDA0ODw", compacted));
    elect(0);
  }

  Status start(int node, const example::TopicConfig& config = {}) {
    return cluster_.start_broker({.data_dirs = {temp_.path(std::to_string(node))},
                                  .node_id = node,
                                  .bucket = bucket_,
                                  .topics = {{orders_.topic, config}}});
  }
  /// Returns once both coordinators have loaded their partitions.
  void elect(int node) {
    ASSERT_OK(cluster_.elect(node));
    const auto is_loading = [](const auto& result) {
      return !result.ok() && result.error().code == ErrorCode::kCoordinatorLoading;
    };
    while (is_loading(broker(node).coordinator->list()) ||
           is_loading(broker(node).offsets->groups()))
      ASSERT_OK(cluster_.replicate());
  }
  /// Makes a blocking call while the follower fetches.
  template <class Call>
  auto replicating(const Call& call) const {
    auto result = std::async(std::launch::async, call);
    while (result.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      EXPECT_OK(cluster_.replicate());
    EXPECT_OK(cluster_.replicate());
    return result.get();
  }
  const example::Broker& broker(int node) const { return cluster_.broker(node); }
  example::LogPtr log(int node) const { return broker(node).store->find_log(orders_).value(); }
  std::string visible(int node) const { return example::consume(broker(node), orders_).value(); }
  std::string first_segment() const {
    EXPECT_OK(log(0)->flush());
    return text_of(log(0)->directory() + "/00000000000000000000.log");
  }
  /// The bytes that node 0 sends for a fetch at offset 0.
  std::string response() const {
    std::FILE* const file = std::fopen(temp_.path("response").c_str(), "w");
    EXPECT_OK(example::send_batches(*log(0), 0, 0, ::fileno(file)));
    EXPECT_EQ(std::fclose(file), 0);
    return text_of(temp_.path("response"));
  }
  /// Commits while node 0 is the only in-sync replica.
  void commit_alone(const std::string& letters) const {
    ASSERT_OK(cluster_.send(orders_, letters));
    ASSERT_OK(log(0)->set_high_watermark(example::replicated_end(*log(0), {})));
  }
  void move_to_bucket() const {
    for (const int node : {0, 1})
      ASSERT_OK(example::enable_tiering(*log(node), 0));
    ASSERT_OK(log(0)->roll());
    ASSERT_OK(log(0)->sync_remote());
    ASSERT_OK(log(0)->apply_retention());
    ASSERT_EQ(log(0)->offsets().local_start, log(0)->offsets().log_end);
  }
  /// Writes "paid" and the offset 7 in a transaction on node 0.
  Result<TransactionalProducer> open_transaction(int version) const {
    TransactionCoordinator& coordinator = *broker(0).coordinator;
    ONCELOG_TRY_ASSIGN(const auto identity, coordinator.init_producer({"shop", 900'000}));
    TransactionalProducer producer{"shop", identity, version};
    if (version == 1) {
      ONCELOG_TRY(coordinator.add_partitions(producer, {orders_}));
      ONCELOG_TRY(coordinator.add_offsets(producer, "billing"));
    }
    RecordBatchBuilder batch({.producer = identity, .base_sequence = 0, .transactional = true});
    batch.add({.timestamp_ms = 1, .value = "paid"});
    ONCELOG_TRY_ASSIGN(const auto guard, example::verify_write(*log(0), coordinator, producer, 0));
    ONCELOG_TRY(log(0)->append(std::move(batch).finish(), {.guard = guard}));
    ONCELOG_TRY(example::commit_in_transaction(broker(0), coordinator, producer, "billing",
                                               {{orders_, 7}}));
    return producer;
  }
  void end_after_failover(int version, bool commit) {
    const auto producer = replicating([&] { return open_transaction(version); });
    ASSERT_OK(producer);
    elect(1);
    ASSERT_EQ(visible(1), "");
    ASSERT_OK(replicating([&] {
      return broker(1).coordinator->end(*producer, {.commit = commit, .until_complete = true});
    }));
  }

  const TopicPartition orders_{"orders", 0};
  const TopicPartition offsets_{example::kOffsetsTopic, 0};
  TempDirectory temp_;
  std::shared_ptr<ObjectStore> bucket_;
  example::Cluster cluster_;
};

TEST_F(BrokerGuide, NewPartitionShowsOnlyReplicatedRecords) {
  const TopicPartition name{"orders", 1};
  ASSERT_OK(cluster_.create(name, kOrdersId, {}));
  ASSERT_OK(cluster_.elect(0));
  ASSERT_OK(cluster_.send(name, "ab"));

  EXPECT_EQ(example::consume(broker(0), name).value(), "");
  ASSERT_OK(cluster_.replicate());
  EXPECT_EQ(example::consume(broker(0), name).value(), "ab");
}

TEST_F(BrokerGuide, NewAndReopenedReplicasRefuseProducers) {
  ASSERT_OK(start(0));
  const auto created = example::create_replica(broker(0), {"orders", 1}, kOrdersId, {}).value();

  for (const example::LogPtr& replica : {created, log(0)}) {
    RecordBatchBuilder batch;
    batch.add({.timestamp_ms = 1, .value = "a"});
    EXPECT_ERROR(ErrorCode::kNotLeader, replica->append(std::move(batch).finish()));
  }
}

TEST_F(BrokerGuide, RestartCommitsNoUnreplicatedRecordOrOffset) {
  ASSERT_OK(cluster_.send(orders_, "ab"));
  broker(0).offsets->commit("billing", {{orders_, 7}}, {}, [](const Status&) {});
  ASSERT_OK(broker(0).store->find_log(offsets_).value()->wait(0, Isolation::kAcknowledged, -1));

  ASSERT_OK(start(0));

  for (const TopicPartition& name : {orders_, offsets_}) {
    const LogOffsets offsets = broker(0).store->find_log(name).value()->offsets();
    EXPECT_GT(offsets.log_end, 0) << name.topic;
    EXPECT_EQ(offsets.high_watermark, 0) << name.topic;
  }
}

TEST_F(BrokerGuide, StartsWithoutTheDirectoryOfAReplica) {
  commit_alone("ab");
  ASSERT_OK(cluster_.stop_all());
  std::filesystem::remove_all(temp_.path("0/" + to_string(orders_)));

  ASSERT_OK(start(0));

  EXPECT_FALSE(broker(0).store->find_log(orders_).ok());
  EXPECT_OK(broker(0).store->find_log(offsets_));
}

TEST_F(BrokerGuide, RestartAppliesTheSettingsThatChangedMeanwhile) {
  ASSERT_OK(start(0, {{"segment.ms", "5000"}}));

  EXPECT_EQ(log(0)->options().segment_ms, 5000);
  EXPECT_EQ(log(0)->options().retention_ms, -1);
}

TEST_F(BrokerGuide, ReconfiguringChangesOnlyTheNamedSettings) {
  ASSERT_OK(cluster_.send(orders_, "ab"));

  ASSERT_OK(example::reconfigure(*log(0), {{"segment.ms", "5000"}}));

  EXPECT_EQ(log(0)->options().segment_ms, 5000);
  EXPECT_EQ(log(0)->options().retention_ms, -1);
  EXPECT_EQ(visible(0), "");
}

TEST_F(BrokerGuide, HighWatermarkWaitsForEveryInSyncFollower) {
  ASSERT_OK(cluster_.send(orders_, "ab"));
  example::FollowerEnds in_sync{{1, 0}, {2, 0}};
  const auto fetch_at_end = [&](int node) {
    const auto reply = std::make_shared<std::promise<Offset>>();
    auto high_watermark = reply->get_future();
    example::serve_fetch(log(0), in_sync, {node, 1, 1, 2}, [reply](const auto& fetched) {
      reply->set_value(fetched.value().leader.high_watermark);
    });
    return high_watermark.get();
  };

  EXPECT_EQ(fetch_at_end(1), 0);
  EXPECT_EQ(fetch_at_end(3), 0);
  EXPECT_EQ(fetch_at_end(2), 2);
}

TEST_F(BrokerGuide, TransactionCommitsAfterAFailover) {
  ASSERT_NO_FATAL_FAILURE(end_after_failover(2, true));

  EXPECT_EQ(visible(0), "paid");
  EXPECT_EQ(broker(1).offsets->stable_offsets("billing").value().at(0).offset, 7);
  EXPECT_ERROR(ErrorCode::kNotCoordinator, broker(0).offsets->offsets("billing"));
}

TEST_F(BrokerGuide, TransactionOfVersionOneAbortsAfterAFailover) {
  ASSERT_NO_FATAL_FAILURE(end_after_failover(1, false));

  EXPECT_EQ(log(0)->offsets().last_stable, 2);
  EXPECT_EQ(visible(0), "");
  EXPECT_TRUE(broker(1).offsets->stable_offsets("billing").value().empty());
}

TEST_F(BrokerGuide, ConsumerGetsTheSameBytesFromBothTiers) {
  commit_alone("ab");
  const std::string local = response();
  ASSERT_FALSE(local.empty());
  EXPECT_EQ(local, first_segment());

  move_to_bucket();

  EXPECT_EQ(response(), local);
}

TEST_F(BrokerGuide, FollowerCopiesOnlyTheLocalPart) {
  commit_alone("ab");
  move_to_bucket();
  ASSERT_OK(cluster_.send(orders_, "c"));

  ASSERT_OK(cluster_.replicate());

  EXPECT_EQ(log(1)->offsets().local_start, 2);
  EXPECT_EQ(visible(1), "abc");
}

TEST_F(BrokerGuide, UncleanLeaderContinuesTheBucket) {
  commit_alone("ab");
  move_to_bucket();

  ASSERT_OK(cluster_.elect(1, true));
  ASSERT_OK(cluster_.send(orders_, "c"));
  ASSERT_OK(cluster_.replicate());

  EXPECT_EQ(visible(0), "abc");
  EXPECT_EQ(visible(1), "abc");
}

TEST_F(BrokerGuide, DeletingAReplicaKeepsTheUploadsAndCanBeRepeated) {
  commit_alone("ab");
  move_to_bucket();
  ASSERT_OK(cluster_.replicate());

  ASSERT_OK(example::delete_replica(broker(0), orders_));
  ASSERT_OK(example::delete_replica(broker(0), orders_));

  EXPECT_ERROR(ErrorCode::kNotFound, broker(0).store->find_log(orders_));
  EXPECT_EQ(visible(1), "ab");
}

TEST_F(BrokerGuide, DeletingATopicRemovesItsOffsetsAndUploads) {
  commit_alone("ab");
  move_to_bucket();
  ASSERT_OK(replicating([&] { return broker(0).offsets->commit("billing", {{orders_, 2}}); }));

  for (const int node : {0, 1})
    ASSERT_OK(example::delete_replica(broker(node), orders_));
  ASSERT_OK(replicating([&] { return example::delete_group_offsets(broker(0), orders_.topic); }));
  ASSERT_OK(example::delete_uploads(broker(0), orders_, kOrdersId));

  EXPECT_TRUE(broker(0).offsets->groups().value().empty());
  EXPECT_TRUE(list_remote_logs(*bucket_).value().empty());
}

}  // namespace
}  // namespace oncelog::test::docs
