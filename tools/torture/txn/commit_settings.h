// The commit strategy, shards and journal sizes of one process of a transaction run.
#pragma once

#include <cstdint>

#include "oncelog/store.h"

#include "storage/sim/random.h"

namespace oncelog::torture {

/// The shared journal for three of every four consecutive seeds.
CommitStrategy commit_strategy_of(std::uint64_t seed);

/// Returns options without data directories, I/O or background work. Most journals get one shard,
/// so that transactions can commit in one frame, and are small enough to wrap and to run out of
/// memory.
StoreOptions draw_commit_settings(CommitStrategy commit, sim::Random& random);

}  // namespace oncelog::torture
