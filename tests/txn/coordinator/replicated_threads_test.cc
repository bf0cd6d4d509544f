// Changes of leadership that race with requests, on a store with real threads.
#include <atomic>
#include <future>
#include <memory>
#include <thread>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/offset_store.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/support/temp_directory.h"

namespace oncelog::testing {
namespace {

CoordinatorCluster cluster_that_answers_at_once() {
  CoordinatorCluster cluster;
  cluster.write_marker = [](const auto&, const auto&, const auto& done) { done({}); };
  cluster.allocate_producer_ids = [](const auto& done) { done(ProducerIdBlock{0, 1000}); };
  cluster.timeout_ms = 600'000;
  return cluster;
}

template <class Coordinator>
Status lead(Log& log, Coordinator& coordinator, LeaderEpoch epoch) {
  coordinator.unload(0);
  ONCELOG_TRY(log.assign_leader_epoch(epoch));
  const auto loaded = std::make_shared<std::promise<Status>>();
  coordinator.load({0, 1, epoch}, [loaded](const Status& status) { loaded->set_value(status); });
  return loaded->get_future().get();
}

Status commit_once(TransactionCoordinator& coordinator) {
  ONCELOG_TRY_ASSIGN(const ProducerIdentity identity, coordinator.init_producer({"p"}));
  ONCELOG_TRY(coordinator.add_partitions({"p", identity}, {{"remote", 0}}));
  return coordinator.end({"p", identity}).status();
}

void expect_ok_or_moved(const Status& status) {
  if (status.ok()) return;
  const ErrorCode code = status.error().code;
  EXPECT_TRUE(code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorLoading)
      << to_string(status.error());
  std::this_thread::yield();
}

TEST(ReplicatedThreads, ReloadsLoseNoAcknowledgedOffsetAndFailCallsRetriably) {
  const test::TempDirectory temp;
  const auto store = Store::open({.data_dirs = {temp.path("data")}}).value();
  const LogOptions options{.durability = Durability::kWritten};  // the high watermark follows
  const auto state_log = store->open_log({"__transaction_state", 0}, options).value();
  const auto offsets_log = store->open_log({"__consumer_offsets", 0}, options).value();
  const auto coordinator =
      TransactionCoordinator::open(store, {.cluster = cluster_that_answers_at_once()}).value();
  const auto offsets =
      OffsetStore::open(store, {.replication = OffsetReplication{600'000}}).value();
  std::atomic<bool> is_done = false;
  Offset acknowledged = kNoOffset;
  std::thread client([&] {
    for (Offset next = 0; !is_done || acknowledged == kNoOffset; ++next) {
      expect_ok_or_moved(commit_once(*coordinator));
      const Status committed = offsets->commit("g", {{.partition = {"t", 0}, .offset = next}});
      expect_ok_or_moved(committed);
      if (committed.ok()) acknowledged = next;
    }
  });

  for (LeaderEpoch epoch = 0; epoch < 20; ++epoch) {
    EXPECT_TRUE(lead(*state_log, *coordinator, epoch).ok());
    EXPECT_TRUE(lead(*offsets_log, *offsets, epoch).ok());
  }
  is_done = true;
  client.join();

  EXPECT_GE(offsets->offsets("g")->at(0).offset, acknowledged);
  EXPECT_TRUE(commit_once(*coordinator).ok());
  EXPECT_TRUE(coordinator->close().ok());
  EXPECT_TRUE(store->close().ok());
}

}  // namespace
}  // namespace oncelog::testing
