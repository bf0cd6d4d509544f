// Calls the embedder for markers and producer ids, and retries the markers.
#include "txn/coordinator/cluster_partitions.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "txn/log/leader_log.h"

namespace oncelog {
namespace {

constexpr std::int64_t kMarkerBackoffMinMs = 10;
constexpr std::int64_t kMarkerBackoffMaxMs = 1000;

Status check_id_block(const Result<ProducerIdBlock>& block) {
  ONCELOG_TRY(block.status());
  if (block->first >= 0 && block->count >= 1 &&
      block->count <= std::numeric_limits<ProducerId>::max() - block->first) {
    return {};
  }
  return make_error(ErrorCode::kInvalidArgument, "invalid block of " +
                                                     std::to_string(block->count) + " ids from " +
                                                     std::to_string(block->first));
}

}  // namespace

ClusterPartitions::ClusterPartitions(StoreCore& store, CoordinatorCluster cluster)
    : store_(store), cluster_(std::move(cluster)) {}

template <class Outcome>
std::function<void(Outcome)> ClusterPartitions::on_control_shard(
    std::function<void(ClusterPartitions&, const Outcome&)> handle) {
  return [weak_store = store_.weak_from_this(), weak = weak_from_this(),
          handle = std::move(handle)](const Outcome& outcome) {
    const std::shared_ptr<StoreCore> store = weak_store.lock();
    if (store == nullptr) return;
    store->shard().post([weak, handle, outcome] {
      const std::shared_ptr<ClusterPartitions> self = weak.lock();
      if (self != nullptr && !self->is_stopped_) handle(*self, outcome);
    });
  };
}

void ClusterPartitions::call_embedder(std::function<void(const CoordinatorCluster&)> call) {
  store_.shard().call_back([self = shared_from_this(), call = std::move(call)] {
    if (!self->is_stopped_) call(self->cluster_);
  });
}

bool ClusterPartitions::exists(const TopicPartition& partition) const {
  return !cluster_.partition_exists || cluster_.partition_exists(partition);
}

void ClusterPartitions::send_marker(std::int32_t sender, const TopicPartition& partition,
                                    const MarkerRequest& marker, Then then) {
  const TransactionMarker sent{marker.producer, marker.commit, marker.coordinator_epoch,
                               marker.transaction_version};
  deliveries_[++last_delivery_] = {sender, partition, sent, std::move(then), kMarkerBackoffMinMs};
  attempt(last_delivery_);
}

void ClusterPartitions::cancel_markers(std::int32_t sender) {
  std::erase_if(deliveries_, [sender](const auto& entry) { return entry.second.sender == sender; });
}

void ClusterPartitions::attempt(std::uint64_t id) {
  const auto found = deliveries_.find(id);
  if (found == deliveries_.end()) return;
  const std::function<void(Status)> done = on_control_shard<Status>(
      [id](ClusterPartitions& self, const Status& outcome) { self.on_attempt_done(id, outcome); });
  call_embedder(
      [partition = found->second.partition, marker = found->second.marker,
       done](const CoordinatorCluster& cluster) { cluster.write_marker(partition, marker, done); });
}

void ClusterPartitions::on_attempt_done(std::uint64_t id, const Status& outcome) {
  const auto found = deliveries_.find(id);
  if (found == deliveries_.end()) return;
  const auto is = [&outcome](ErrorCode code) { return outcome.error().code == code; };
  Status result;
  if (!outcome.ok() && is(ErrorCode::kCoordinatorFenced)) {
    result = make_error(ErrorCode::kNotCoordinator, outcome.error().message)
                 .with_cause_of(outcome.error());
  } else if (!outcome.ok() && !is(ErrorCode::kNotFound) && !is(ErrorCode::kInvalidProducerEpoch)) {
    std::int64_t& backoff_ms = found->second.backoff_ms;
    store_.shard().post_at(deadline_after(store_.clock(), backoff_ms),
                           [weak = weak_from_this(), id] {
                             if (const auto self = weak.lock()) self->attempt(id);
                           });
    backoff_ms = std::min(backoff_ms * 2, kMarkerBackoffMaxMs);
    return;
  }
  const Then then = std::move(found->second.then);
  deliveries_.erase(found);
  then(result);
}

void ClusterPartitions::next_producer_id(IdCallback done) {
  id_waiters_.push_back(std::move(done));
  serve_producer_ids();
}

void ClusterPartitions::serve_producer_ids() {
  while (!id_waiters_.empty() && unused_ids_.count > 0) {
    const IdCallback done = std::move(id_waiters_.front());
    id_waiters_.pop_front();
    --unused_ids_.count;
    done(unused_ids_.first++);
  }
  if (id_waiters_.empty() || std::exchange(is_allocating_, true)) return;
  call_embedder([done = on_control_shard<Result<ProducerIdBlock>>(&ClusterPartitions::on_block)](
                    const CoordinatorCluster& cluster) { cluster.allocate_producer_ids(done); });
}

void ClusterPartitions::on_block(const Result<ProducerIdBlock>& block) {
  is_allocating_ = false;
  const Status valid = check_id_block(block);
  if (valid.ok()) {
    unused_ids_ = *block;
    return serve_producer_ids();
  }
  for (const IdCallback& done : std::exchange(id_waiters_, {})) {
    done(make_error(ErrorCode::kCoordinatorLoading,
                    "cannot allocate a producer id: " + valid.error().message)
             .with_cause_of(valid.error()));
  }
}

void ClusterPartitions::stop(const Error& why) {
  is_stopped_ = true;
  for (const IdCallback& done : std::exchange(id_waiters_, {}))
    done(why);
}

}  // namespace oncelog
