// The configuration of one torture run, drawn from its seed.
//
// Swarm testing: each seed enables a random subset of the features, so that no feature can hide a
// bug in all runs. Limits are tiny, so that rolls, index growth and truncations are frequent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/store.h"

#include "tools/torture/check/event.h"
#include "tools/torture/check/history.h"
#include "tools/torture/load/operation.h"

namespace oncelog::torture {

inline constexpr std::size_t kSwarmShardsMax = 3;

struct Swarm {
  std::uint64_t seed = 0;
  std::vector<LogOptions> logs;        ///< options of each, at least three
  std::vector<std::string> data_dirs;  ///< one or two
  OperationWeights weights{};
  std::vector<Codec> codecs;      ///< of data batches; at least one
  std::size_t plain_percent = 0;  ///< of data batches: without producer
  std::size_t idempotent = 0;     ///< how many such producers
  std::size_t transactional = 0;
  bool late_sequences = false;  ///< sequences begin just before they wrap
  bool background = false;      ///< the store's timers run
  bool journalled = false;      ///< the simulated disk keeps names in order
  bool outages = false;         ///< the simulator adds kShortage, kFailDirectory and kDrop
  CommitStrategy commit = CommitStrategy::kPerLog;
  /// The seed does not choose this, because the simulator has no threads.
  Driver driver = Driver::kCaller;
  std::int32_t records_max = 3;  ///< of one batch
  std::size_t value_bytes_max = 40;
  std::size_t batches_kept = 40;  ///< per log, roughly; older ones are deleted
  std::size_t shards_max = 1;     ///< per data directory
};

/// Equal for equal seeds, on every platform.
Swarm draw_swarm(std::uint64_t seed);

/// The same with its data directories in `directory`.
Swarm draw_swarm(std::uint64_t seed, const std::string& directory);

Event opened_event(LogNumber log, const LogOptions& options);
/// The history of a run whose logs have just been created.
History initial_history(const Swarm& swarm);

/// "t-0" is log 0.
TopicPartition log_name(LogNumber number);
/// A store over the directories of `swarm`. Consecutive values of `start` give different numbers of
/// shards, up to `shards_max`.
StoreOptions store_options_of(const Swarm& swarm, std::shared_ptr<Io> io, std::uint64_t start);

}  // namespace oncelog::torture
