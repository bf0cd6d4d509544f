// Runs several shards on one thread, in a pseudo-random order, for the simulator.
//
// The order depends on how many operations each round completed, which the simulator chooses by its
// seed. So the seed determines the interleaving, even if the simulator's Io is wrapped.
//
// INVARIANTS  Simulated time advances only when no shard can run, and never past a shard's timer.
// THREADS  one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <random>
#include <vector>

namespace oncelog {

class Shard;

class ShardInterleaver {
 public:
  using IsDone = std::function<bool()>;

  void add(Shard& shard) { shards_.push_back(&shard); }

  /// Runs a round of some shards, so that the others can fall behind. Waits for up to `timeout_ns`
  /// if none has work, unless `is_done`. Returns the number of messages and completions handled.
  std::size_t run(std::int64_t timeout_ns, const IsDone& is_done);
  /// As `run`, and then gives every shard a round.
  std::size_t poll(std::int64_t timeout_ns, const IsDone& is_done);

 private:
  std::size_t run_round(Shard& shard, std::int64_t timeout_ns);
  std::size_t wait(std::int64_t timeout_ns);

  std::vector<Shard*> shards_;
  std::minstd_rand random_;  // NOLINT(cert-msc32-c,cert-msc51-cpp): runs must be repeatable
};

}  // namespace oncelog
