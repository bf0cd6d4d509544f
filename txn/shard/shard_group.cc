// Creates, starts and stops the shards of a store.
#include "txn/shard/shard_group.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/thread_executor.h"

namespace oncelog {
namespace {

/// Null for an embedder's own executor, which keeps all tasks: it may count them or wait for them.
Result<std::unique_ptr<ThreadExecutor>> make_shard_executor(Io& io) {
  auto* const builtin = dynamic_cast<ThreadExecutor*>(&io.executor());
  if (builtin == nullptr || !io.has_threads()) return std::unique_ptr<ThreadExecutor>();
  return ThreadExecutor::create_growing(builtin->thread_count());
}

}  // namespace

Result<std::unique_ptr<ShardGroup>> ShardGroup::create(const std::shared_ptr<Io>& io,
                                                       std::size_t data_shards, Driver driver) {
  ONCELOG_ASSERT(data_shards > 0);
  auto group = std::make_unique<ShardGroup>(driver);
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, io->make_queue());
  group->shards_.push_back(std::make_unique<Shard>(io, std::move(queue), nullptr, nullptr));
  if (driver == Driver::kCaller) ONCELOG_TRY(group->control().prepare_event_loop());
  if (data_shards == 1) return group;
  for (std::size_t i = 0; i < data_shards; ++i) {
    ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> own_queue, io->make_queue());
    ONCELOG_TRY_ASSIGN(std::unique_ptr<ThreadExecutor> executor, make_shard_executor(*io));
    group->shards_.push_back(
        std::make_unique<Shard>(io, std::move(own_queue), &group->control(), std::move(executor)));
  }
  if (io->has_threads()) return group;
  for (const std::unique_ptr<Shard>& shard : group->shards_) {
    group->interleaver_.add(*shard);
    shard->set_interleaver(&group->interleaver_);
  }
  return group;
}

Status ShardGroup::start() {
  if (!control().io().has_threads()) return {};
  for (const std::unique_ptr<Shard>& shard : shards_) {
    if (!shard->is_control() || driver_ == Driver::kOwnThread) ONCELOG_TRY(shard->start_thread());
  }
  return {};
}

ShardGroup::~ShardGroup() {
  // A coordinator that outlived its store may have calls in flight between the shards.
  const bool owes_callbacks = driver_ == Driver::kOwnThread && shards_.size() > 1;
  if (owes_callbacks) static_cast<void>(drain_callbacks());
  // The control shard stops last, because it runs the callbacks of the others.
  for (std::size_t i = shards_.size(); i > 0; --i)
    shards_[i - 1]->stop_thread();
  // Shards post to each other, so none is destroyed until all are idle.
  for (;;) {
    if (owes_callbacks) static_cast<void>(control().drain_callbacks());
    const auto busy = std::ranges::find_if(shards_, &Shard::is_busy);
    if (busy == shards_.end()) return;
    (*busy)->run_round(-1);
  }
}

Status ShardGroup::drain_callbacks() const {
  ONCELOG_TRY(control().drain_callbacks());
  if (shards_.size() == 1) return {};
  // A call to the coordinator may visit a data log and then the transaction log before it fails.
  constexpr int kRoundTrips = 3;
  for (int trip = 0; trip < kRoundTrips; ++trip) {
    for (std::size_t i = shards_.size(); i > 0; --i)
      ONCELOG_TRY(shards_[i - 1]->drain_callbacks());
  }
  return {};
}

StoreMetrics ShardGroup::metrics() const {
  StoreMetrics total;
  for (const std::unique_ptr<Shard>& shard : shards_)
    shard->metrics().add_to(total);
  return total;
}

}  // namespace oncelog
