// Chooses the shard that runs next.
#include "txn/shard/shard_interleaver.h"

#include <utility>

#include "txn/shard/shard.h"

namespace oncelog {

std::size_t ShardInterleaver::run_round(Shard& shard, std::int64_t timeout_ns) {
  const std::size_t handled = shard.run_round(timeout_ns);
  random_.seed(random_() ^ handled);
  return handled;
}

std::size_t ShardInterleaver::run(std::int64_t timeout_ns, const IsDone& is_done) {
  // std::shuffle would give another order with each standard library.
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    std::swap(shards_[i], shards_[i + random_() % (shards_.size() - i)]);
    if (const std::size_t handled = run_round(*shards_[i], 0); handled > 0) return handled;
  }
  return timeout_ns == 0 || is_done() ? 0 : wait(timeout_ns);
}

std::size_t ShardInterleaver::wait(std::int64_t timeout_ns) {
  Shard* waiting = shards_.front();
  for (Shard* const shard : shards_) {
    if (shard->has_messages() || shard->background_count() > 0) return run_round(*shard, 0);
    if (shard->has_io()) waiting = shard;
    timeout_ns = shard->bounded_timeout(timeout_ns);
  }
  return run_round(*waiting, timeout_ns);
}

std::size_t ShardInterleaver::poll(std::int64_t timeout_ns, const IsDone& is_done) {
  std::size_t handled = run(timeout_ns, is_done);
  for (Shard* const shard : shards_)
    handled += run_round(*shard, 0);
  return handled;
}

}  // namespace oncelog
