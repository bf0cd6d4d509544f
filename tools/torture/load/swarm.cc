// Draws of configurations.
#include "tools/torture/load/swarm.h"

#include <array>
#include <utility>

#include "storage/sim/random.h"

namespace oncelog::torture {
namespace {

/// Nothing expires while a run lasts: what the clock does must not change what is expected.
constexpr std::int64_t kNeverMs = std::int64_t{1} << 50;

template <class T, std::size_t N>
T one_of(sim::Random& random, const std::array<T, N>& values) {
  return values[random.below(N)];
}

LogOptions draw_log(sim::Random& random) {
  LogOptions options;
  options.segment_bytes =
      one_of<std::int64_t>(random, std::array<std::int64_t, 6>{1024, 1024, 1024, 1500, 2048, 4096});
  options.index_interval_bytes =
      one_of<std::int64_t>(random, std::array<std::int64_t, 4>{0, 1, 200, 600});
  options.segment_index_bytes =
      one_of<std::int64_t>(random, std::array<std::int64_t, 4>{4096, 4096, 96, 48});
  options.file_delete_delay_ms = random.percent(80) ? 0 : 500;
  options.retention_ms = -1;
  options.retention_bytes =
      random.percent(70) ? -1 : (random.percent(50) ? 2 : 4) * options.segment_bytes;
  options.producer_expiration_ms = kNeverMs;
  options.timestamp_after_max_ms = kNeverMs;
  options.flush_messages =
      random.percent(80) ? kUnlimited : static_cast<std::int64_t>(1 + random.below(6));
  options.unsynced_bytes_max =
      one_of<std::int64_t>(random, std::array<std::int64_t, 4>{4096, 4096, 8192, 8 << 20});
  options.durability = random.percent(75) ? Durability::kDurable : Durability::kWritten;
  if (random.percent(40)) {
    options.visibility =
        one_of(random, std::array<Visibility, 3>{Visibility::kWritten, Visibility::kDurable,
                                                 Visibility::kEmbedder});
  }
  return options;
}

std::uint32_t weight(sim::Random& random, std::uint64_t chance_percent, std::uint32_t value) {
  return random.percent(chance_percent) ? value : 0;
}

OperationWeights draw_weights(sim::Random& random) {
  OperationWeights weights{};
  const auto set = [&](OperationKind kind, std::uint64_t chance_percent, std::uint32_t value) {
    weights[static_cast<std::size_t>(kind)] = weight(random, chance_percent, value);
  };
  set(OperationKind::kAppend, 100, 100);
  set(OperationKind::kMarkers, 85, 30);
  set(OperationKind::kRetry, 60, 10);
  set(OperationKind::kFenced, 50, 4);
  set(OperationKind::kOutOfOrder, 40, 3);
  set(OperationKind::kBumpEpoch, 50, 5);
  set(OperationKind::kRoll, 50, 6);
  set(OperationKind::kTruncate, 40, 4);
  set(OperationKind::kDeleteRecords, 70, 6);
  set(OperationKind::kRetention, 70, 6);
  set(OperationKind::kCheckpoint, 60, 5);
  set(OperationKind::kFlush, 50, 5);
  set(OperationKind::kHighWatermark, 90, 6);
  set(OperationKind::kClock, 60, 5);
  set(OperationKind::kOptions, 25, 3);
  set(OperationKind::kReopen, 50, 4);
  set(OperationKind::kFault, 65, 6);
  return weights;
}

/// Retention by age, and compaction.
void add_maintenance(Swarm& swarm, sim::Random& random) {
  for (LogOptions& log : swarm.logs) {
    if (random.percent(25)) log.retention_ms = 3'600'000;
    if (random.percent(60)) continue;
    log.cleanup_compact = true;
    log.delete_retention_ms = kNeverMs;  // the model needs the markers
    swarm.weights[static_cast<std::size_t>(OperationKind::kCompact)] = 8;
  }
}

}  // namespace

Swarm draw_swarm(std::uint64_t seed) {
  sim::Random random(seed * 2 + 1);
  Swarm swarm;
  swarm.seed = seed;
  const std::size_t logs = random.percent(85) ? 3 : 4;
  for (std::size_t i = 0; i < logs; ++i)
    swarm.logs.push_back(draw_log(random));
  swarm.data_dirs = {"data"};
  if (random.percent(25)) swarm.data_dirs.emplace_back("more");
  swarm.weights = draw_weights(random);
  swarm.codecs = {Codec::kNone};
  if (random.percent(40)) {
    swarm.codecs.push_back(one_of(
        random, std::array<Codec, 4>{Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}));
  }
  swarm.plain_percent = random.percent(60) ? 15 : 0;
  swarm.idempotent = random.below(3);
  swarm.transactional = 1 + random.below(3);
  swarm.late_sequences = random.percent(15);
  swarm.background = random.percent(30);
  swarm.journalled = random.percent(50);
  swarm.records_max = static_cast<std::int32_t>(1 + random.below(3));
  swarm.value_bytes_max = 10 + random.below(60);
  swarm.batches_kept = 20 + random.below(30);
  for (LogOptions& log : swarm.logs) {
    log.zero_ahead_commits = one_of(random, std::array<std::int64_t, 4>{0, 1, 3, kUnlimited});
  }
  if (random.percent(45)) swarm.commit = CommitStrategy::kSharedJournal;
  add_maintenance(swarm, random);
  swarm.outages = random.percent(35);
  if (random.percent(45)) swarm.shards_max = kSwarmShardsMax;
  return swarm;
}

Swarm draw_swarm(std::uint64_t seed, const std::string& directory) {
  Swarm swarm = draw_swarm(seed);
  for (std::string& data_dir : swarm.data_dirs)
    data_dir.insert(0, directory + '/');
  return swarm;
}

Event opened_event(LogNumber log, const LogOptions& options) {
  return {.kind = Event::Kind::kOpened,
          .log = log,
          .durability = options.durability,
          .visibility = options.effective_visibility()};
}

History initial_history(const Swarm& swarm) {
  History history(swarm.logs.size());
  for (std::size_t log = 0; log < swarm.logs.size(); ++log)
    history.record(opened_event(static_cast<LogNumber>(log), swarm.logs[log]));
  return history;
}

TopicPartition log_name(LogNumber number) {
  return {"t", number};
}

StoreOptions store_options_of(const Swarm& swarm, std::shared_ptr<Io> io, std::uint64_t start) {
  StoreOptions options;
  options.data_dirs = swarm.data_dirs;
  options.io = std::move(io);
  options.driver = swarm.driver;
  options.background = swarm.background;
  // The history must list every deletion and expiry.
  options.retention_interval_ms = options.compaction_interval_ms = 0;
  options.producer_expiry_interval_ms = 0;
  options.recovery_threads = 1;
  options.cluster_id = "torture";
  options.commit = swarm.commit;
  options.journal_bytes_max = 64 << 10;  // so that it wraps often
  options.journal_memory_bytes = swarm.seed % 3 == 0 ? 16 << 10 : 64 << 10;
  options.shards_per_directory = 1 + (swarm.seed + start) % swarm.shards_max;
  options.reserve_bytes = 64 << 10;
  return options;
}

}  // namespace oncelog::torture
