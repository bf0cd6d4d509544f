// The data partitions and producer ids of a replicated coordinator, which the embedder supplies.
//
// The functions given to the embedder own nothing, so it may keep them after the store is gone.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "oncelog/coordinator_cluster.h"

#include "txn/coordinator/data_partitions.h"
#include "txn/store/store_core.h"

namespace oncelog {

class ClusterPartitions final : public DataPartitions,
                                public std::enable_shared_from_this<ClusterPartitions> {
 public:
  using IdCallback = std::function<void(Result<ProducerId>)>;

  ClusterPartitions(StoreCore& store, CoordinatorCluster cluster);

  bool exists(const TopicPartition& partition) const override;
  std::shared_ptr<LogCore> sole_log(const TopicPartition&) const override { return nullptr; }
  LogCores sole_logs() const override { return {}; }
  /// Retries until the marker is written, unnecessary, fenced or cancelled.
  void send_marker(std::int32_t sender, const TopicPartition& partition,
                   const MarkerRequest& marker, Then then) override;
  void cancel_markers(std::int32_t sender) override;

  /// Fails with kCoordinatorLoading if the embedder has no block.
  void next_producer_id(IdCallback done);
  /// Fails the waits for producer ids. The embedder gets no further calls.
  void stop(const Error& why);

 private:
  struct Delivery {
    std::int32_t sender = 0;
    TopicPartition partition;
    TransactionMarker marker;
    Then then;
    std::int64_t backoff_ms = 0;
  };

  template <class Outcome>
  std::function<void(Outcome)> on_control_shard(
      std::function<void(ClusterPartitions&, const Outcome&)> handle);
  void call_embedder(std::function<void(const CoordinatorCluster&)> call);
  void attempt(std::uint64_t id);
  void on_attempt_done(std::uint64_t id, const Status& outcome);
  void serve_producer_ids();
  void on_block(const Result<ProducerIdBlock>& block);

  StoreCore& store_;
  const CoordinatorCluster cluster_;
  std::atomic<bool> is_stopped_{false};
  std::map<std::uint64_t, Delivery> deliveries_;
  std::uint64_t last_delivery_ = 0;
  ProducerIdBlock unused_ids_;
  std::deque<IdCallback> id_waiters_;
  bool is_allocating_ = false;
};

}  // namespace oncelog
