// Draws configurations and steps of the simulated store.
#include "tools/torture/store/store_swarm.h"

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Nothing expires by age during a run.
constexpr std::int64_t kForeverMs = std::int64_t{1} << 50;

void enable_only(StoreSwarm& swarm, std::initializer_list<std::string_view> kinds) {
  swarm.weights.clear();
  for (const std::string_view kind : kinds)
    swarm.weights[kind] = 10;
  swarm.weights["create"] = 1;
}

/// Restricts a run to a few steps that act on the same files, so that long chains of them occur.
void focus(StoreSwarm& swarm, sim::Random& random) {
  swarm.logs = 1;
  swarm.transactional_logs = 0;
  const std::uint64_t theme = random.below(6);
  if (theme == 0) {  // segments that a backup shares
    enable_only(swarm, {"append", "compact", "backup", "truncate",
                        one_of(random, {"restore", "replicate", "roll"})});
    swarm.compacted_percent = 100;
    swarm.large_segment_percent = 0;
    swarm.fault_percent /= 4;
  } else if (theme == 1) {  // a replica with gaps
    enable_only(swarm, {"replicate", "crash", "restart", "backup"});
  } else if (theme == 2) {  // failures that follow failed retention
    enable_only(swarm, {"append", "delete_records", "set_options", "roll", "maintain"});
    swarm.weights["append"] = 25;
    swarm.large_segment_percent = 100;
    swarm.fault_percent = 50;
  } else if (theme == 5) {  // transactions in one frame of a journal that fails
    enable_only(swarm,
                {"transaction", "restart", one_of(random, {"reopen_log", "append", "crash"})});
    swarm.weights["transaction"] = 30;
    swarm.logs = swarm.transactional_logs = 2;
    swarm.directories = swarm.shards_max = 1;
    swarm.commit = CommitStrategy::kSharedJournal;
    swarm.fault_percent = 60;
  } else {  // failed deletions and moves
    enable_only(swarm, {theme == 3 ? "transaction" : "append", "delete", "move",
                        one_of(random, {"create", "restart"})});
    if (theme == 3) {
      swarm.logs = swarm.transactional_logs = 2;
      swarm.weights["transaction"] = 40;
    }
    swarm.directories = 2;
    swarm.fault_percent = 35;
  }
}

/// A run in which the journal changes its size, shares syncs or outlives a failed log.
void focus_on_journal(StoreSwarm& swarm, sim::Random& random) {
  swarm.commit = CommitStrategy::kSharedJournal;
  swarm.background = random.percent(60);
  swarm.logs = swarm.directories = 1;
  swarm.transactional_logs = 0;
  swarm.large_segment_percent = 100;
  swarm.fault_percent /= 4;
  const std::uint64_t theme = random.below(5);
  if (theme < 2) {  // a disk that is smaller than the journal's limit
    enable_only(swarm, {"append", "burst", "maintain", "delete_records",
                        theme == 0 ? "truncate" : "fill_disk"});
    swarm.journal_bytes_max = 16 << 20;
    swarm.disk_bytes = one_of<std::int64_t>(random, {6 << 20, 9 << 20, 16 << 20});
  } else if (theme == 2) {  // enough logs for a syncfs
    enable_only(swarm, {"append", "maintain"});
    swarm.weights["burst"] = 3;
    swarm.weights["link_partition"] = 1;
    swarm.logs = 14;
    swarm.shards_max = 1;
    swarm.journal_bytes_max = 256 << 10;
  } else {
    enable_only(swarm, {"append", "maintain", "lasting_fault", "restart"});
  }
}

/// A run in which readers often meet a segment that was truncated or compacted.
void focus_on_readers(StoreSwarm& swarm) {
  enable_only(swarm, {"read"});
  swarm.logs = 1;
  swarm.transactional_logs = 0;
  swarm.compacted_percent = 100;
}

/// Enough logs for their truncations and epoch changes to share flushes.
void focus_on_failover(StoreSwarm& swarm) {
  enable_only(swarm, {"truncate", "create", "replicate", "delete_records", "crash"});
  swarm.weights["create"] = 10;
  swarm.logs = 14;
  swarm.transactional_logs = 0;
  swarm.directories = swarm.shards_max = 1;
}

/// Small, gathered and large groups, so that commits take every route.
void focus_on_routes(StoreSwarm& swarm, sim::Random& random) {
  enable_only(
      swarm, {"append", "transaction", "crash",
              one_of(random, {"truncate", "reopen_log", "maintain", "delete", "roll", "restart"})});
  swarm.weights["append"] = 20;
  swarm.weights["transaction"] = 35;
  swarm.has_bulk = true;
  swarm.logs = 5;
  swarm.transactional_logs = 2;
  swarm.directories = swarm.shards_max = 1;
  swarm.commit = random.percent(80) ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  swarm.journal_bytes_max = 2 << 20;
  swarm.fault_percent = random.percent(50) ? 35 : 0;
}

/// Transactions that a `Producer` can commit in one frame, and what makes it take the usual steps.
void focus_on_small_commits(StoreSwarm& swarm, sim::Random& random) {
  enable_only(swarm, {"transaction", "crash",
                      one_of(random, {"restart", "reopen_log", "delete", "append", "maintain"}),
                      one_of(random, {"roll", "fill_disk", "set_options", "backup"})});
  swarm.weights["transaction"] = 60;
  swarm.favours_small_commits = true;
  swarm.large_segment_percent = random.percent(50) ? 100 : 0;
  swarm.logs = swarm.transactional_logs = 2;
  swarm.directories = swarm.shards_max = 1;
  swarm.commit = CommitStrategy::kSharedJournal;
}

/// A cloud volume with spare time, which gets tails early, and the replays that follow.
void focus_on_restarts(StoreSwarm& swarm, sim::Random& random) {
  enable_only(swarm, {"steady", "crash", "dropped_truncation",
                      one_of(random, {"transaction", "truncate", "delete_records", "roll",
                                      "maintain", "reopen_log", "fill_disk"})});
  swarm.has_bulk = true;
  swarm.transactional_logs = swarm.has("transaction") ? 1 : 0;
  swarm.logs = 4;
  swarm.weights["create"] = 8;
  swarm.directories = swarm.shards_max = 1;
  swarm.commit = CommitStrategy::kSharedJournal;
  swarm.journal_bytes_max = 1100 << 10;  // just above the memory
  swarm.speed = SimSpeed{125, 700'000};
  swarm.crash_point_percent = 10;
}

void draw_store(StoreSwarm& swarm, sim::Random& random) {
  swarm.logs = one_of<std::size_t>(random, {1, 1, 2, 2, 3});
  swarm.directories = one_of<std::size_t>(random, {1, 2, 2, 2, 3});
  if (random.percent(3)) {  // enough logs in one directory to share flushes
    swarm.logs = 9;
    swarm.directories = 1;
  }
  if (random.percent(45)) {
    swarm.transactional_logs = 2;
    ++swarm.logs;
  }
  swarm.shards_max = random.percent(35) ? 3 : 1;
  swarm.fault_percent = one_of<std::uint64_t>(random, {0, 8, 20, 35});
  swarm.compacted_percent = one_of<std::uint64_t>(random, {20, 90, 90});
  swarm.large_segment_percent = one_of<std::uint64_t>(random, {0, 30, 100});
  if (random.percent(50)) swarm.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  if (random.percent(35)) swarm.commit = CommitStrategy::kSharedJournal;
  swarm.background = random.percent(25);
  swarm.journalled = random.percent(40);
}

void draw_focus(StoreSwarm& swarm, sim::Random& random) {
  if (random.percent(30)) {
    focus(swarm, random);
  } else if (random.percent(12)) {
    focus_on_journal(swarm, random);
  } else if (random.percent(8)) {
    focus_on_readers(swarm);
  } else if (random.percent(3)) {
    focus_on_failover(swarm);
  } else if (random.percent(8)) {
    focus_on_routes(swarm, random);
  } else if (random.percent(15)) {
    focus_on_small_commits(swarm, random);
  } else if (random.percent(12)) {
    focus_on_restarts(swarm, random);
  }
}

void draw_features(StoreSwarm& swarm, sim::Random& random) {
  swarm.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  swarm.directories = 2;
  swarm.large_segment_percent = 0;
  swarm.maintains = swarm.background = random.percent(50);
  swarm.crash_point_percent = 10;
  if (random.percent(15)) swarm.retention_bytes = 3000;
  if (swarm.subset == Subset::kCorruption) {
    swarm.corrupts = true;
    swarm.transactional_logs = random.percent(25) ? 1 : 0;
    swarm.logs = random.percent(20) ? 2 : 1;
    swarm.compacted_percent = 80;
    swarm.fault_percent = 12;
    swarm.is_member = random.percent(50);
  } else if (swarm.subset == Subset::kTiered) {
    swarm.replicas = one_of<std::size_t>(random, {0, 0, 1, 2, 2, 2, 3});
    swarm.logs = swarm.tiered_logs = swarm.replicas == 0 ? 1 : 0;
    swarm.transactional_logs = 0;
    swarm.fault_percent = 16;
    swarm.is_member = swarm.replicas > 1 && random.percent(50);
  } else {
    swarm.corrupts = random.percent(50);
    swarm.ages = random.percent(12);
    if (swarm.ages) swarm.logs = 10;  // enough in one directory to share flushes
    if (swarm.logs > 8) swarm.directories = 1;
    swarm.tiered_logs = random.percent(70) ? 1 + random.below(swarm.logs) : 0;
    swarm.replicas = random.percent(20) ? 1 + random.below(3) : 0;
    swarm.crash_point_percent = swarm.logs > 8 ? 2 : 20;
  }
}

/// Never empty, which would keep the stored bytes. It leaves the caller's random numbers unchanged.
std::string draw_user_data(sim::Random random) {
  std::string bytes(random.percent(10) ? 4096 : 1 + random.below(40), '\0');
  for (char& byte : bytes)
    byte = static_cast<char>(random.below(256));
  return bytes;
}

void fit_to_log(LogOptions& options, const StoreSwarm& swarm, std::size_t log,
                sim::Random& random) {
  options.min_cleanable_dirty_ratio = 0.1;
  options.sole_writer = swarm.is_member && log != swarm.replicated_log();
  if (swarm.corrupts) options.zero_ahead_commits = kUnlimited;
  if (swarm.corrupts && random.percent(50)) options.delete_retention_ms = 0;
  if (swarm.is_internal(log)) {
    if (!swarm.corrupts) options = {};
    options.cleanup_compact = true;
    options.cleanup_delete = false;
    options.compression = Codec::kNone;
    options.durability = Durability::kDurable;
    return;
  }
  if (log >= swarm.transactional_logs) options.retention_bytes = swarm.retention_bytes;
  if (swarm.ages || swarm.has_future_timestamps) options.retention_ms = 30 * kHourMs;
  if (swarm.ages) options.segment_ms = 6 * kHourMs;
  if (!swarm.is_tiered(log)) return;
  options.cleanup_compact = false;
  options.remote_storage_enable = true;
  options.local_retention_bytes = one_of<std::int64_t>(random, {-2, 0, 0, 1000});
  if (log != swarm.replicated_log()) return;
  if (random.percent(30)) options.segment_ms = 20'000;
  options.visibility = Visibility::kEmbedder;
  options.remote_storage_enable = random.percent(90);
  options.remote_delete_on_disable = !options.remote_storage_enable;
  draw_limits(options, random);
  if (swarm.has_future_timestamps) options.retention_ms = 60'000;
}

}  // namespace

TopicPartition StoreSwarm::name_of(std::size_t log) const {
  if (!is_internal(log)) return name_of_log(log);
  return {log == logs + 1 ? "__consumer_offsets" : "__transaction_state", 0};
}

std::size_t StoreSwarm::number_of(const TopicPartition& name) const {
  if (name.topic == "t") return static_cast<std::size_t>(name.partition);
  return name == name_of(logs + 1) ? logs + 1 : logs + 2;
}

Subset draw_subset(std::uint64_t seed) {
  sim::Random random(seed ^ 0x6D6978U);
  if (random.percent(50)) return Subset::kMixed;
  return one_of(random, {Subset::kStore, Subset::kStore, Subset::kCorruption, Subset::kTiered});
}

StoreSwarm draw_store_swarm(std::uint64_t seed, Subset subset) {
  sim::Random random(sim::Random(seed ^ 0x73746F7265U).next());
  StoreSwarm swarm;
  swarm.seed = seed;
  swarm.subset = subset;
  draw_store(swarm, random);
  if (subset != Subset::kStore) draw_features(swarm, random);
  enable_steps(swarm);
  if (subset == Subset::kStore) draw_focus(swarm, random);
  if (subset == Subset::kTiered || subset == Subset::kMixed) draw_feature_focus(swarm);
  // A quick disk, on which late tails are written in bursts, unless it is narrow.
  if (swarm.commit == CommitStrategy::kSharedJournal && !swarm.speed && random.percent(30))
    swarm.speed = SimSpeed{one_of<std::int64_t>(random, {2000, 2000, 40}), 50'000};
  if (swarm.transactional_logs > 0 && !swarm.corrupts && random.percent(30)) {
    swarm.runs_job = true;
    swarm.weights["delete_consumed"] = 6;
    swarm.compacted_percent /= 8;  // one compacted log protects its whole topic
  }
  swarm.has_user_data = random.percent(30);
  if (swarm.has("transaction") && !swarm.has("atomic_append") && subset == Subset::kStore &&
      random.percent(40))
    swarm.weights["atomic_append"] = swarm.weights["transaction"] / 2;  // also within a focus
  return swarm;
}

std::string describe(const StoreSwarm& swarm) {
  return "simulated store of seed " + std::to_string(swarm.seed) + ": " +
         std::to_string(swarm.logs) + " logs, " + std::to_string(swarm.transactional_logs) +
         " with transactions, " + std::to_string(swarm.tiered_logs) + " tiered, " +
         std::to_string(swarm.replicas) + " replicas of another, " +
         std::to_string(swarm.directories) + " data directories, up to " +
         std::to_string(swarm.shards_max) + " shards each" +
         (swarm.commit == CommitStrategy::kSharedJournal ? ", shared journal" : "") +
         (swarm.disk_bytes < 0 ? ""
                               : ", a disk of " + std::to_string(swarm.disk_bytes) + " bytes") +
         (swarm.has_bulk ? ", bulk data" : "") + (swarm.background ? ", background work" : "") +
         (swarm.maintains ? " and maintenance" : "") + (swarm.corrupts ? ", corruption" : "") +
         (swarm.speed
              ? ", a disk with " + std::to_string(swarm.speed->megabytes_per_second) + " MB/s"
              : "") +
         (swarm.runs_job ? ", a table" : "") + (swarm.has_user_data ? ", user data" : "") +
         (swarm.ages ? ", days" : "") + (swarm.has_future_timestamps ? ", future timestamps" : "") +
         (swarm.is_member ? ", sole writer" : "") +
         (swarm.journalled ? ", journalled file system" : ", strict file system");
}

LogOptions draw_log_options(const StoreSwarm& swarm, std::size_t log, sim::Random& random) {
  LogOptions options;
  options.segment_bytes = random.percent(swarm.large_segment_percent)
                              ? 32 << 10
                              : one_of<std::int64_t>(random, {400, 700, 1500});
  if (swarm.has_bulk) options.segment_bytes = 1 << 20;
  options.segment_index_bytes = 4096;
  options.index_interval_bytes = one_of<std::int64_t>(random, {1, 300, 4096});
  options.file_delete_delay_ms = random.percent(80) ? 0 : 500;
  options.retention_ms = -1;
  options.producer_expiration_ms = kForeverMs;
  options.delete_retention_ms = kForeverMs;
  options.cleanup_compact = random.percent(swarm.compacted_percent);
  options.cleaner_memory_bytes_max = 16 << 10;
  options.unsynced_bytes_max = one_of<std::int64_t>(random, {4096, 4096, 8192, 8 << 20, 16 << 20});
  if (swarm.has_bulk) options.unsynced_bytes_max = random.percent(25) ? 200'000 : 8 << 20;
  options.zero_ahead_commits = one_of<std::int64_t>(random, {1, kUnlimited, kUnlimited});
  options.durability = random.percent(75) ? Durability::kDurable : Durability::kWritten;
  if (swarm.favours_small_commits) options.durability = Durability::kDurable;
  if (swarm.has_user_data && log < swarm.logs) options.user_data = draw_user_data(random);
  fit_to_log(options, swarm, log, random);
  return options;
}

std::size_t draw_bulk_bytes(sim::Random& random) {
  return one_of<std::size_t>(random, {20, 20, 5000, 30'000, 110'000, 110'000, 270'000}) +
         random.below(999);
}

Step draw_step(const StoreSwarm& swarm, sim::Random& random) {
  std::uint64_t total = 0;
  for (const auto& [kind, weight] : swarm.weights)
    total += weight;
  auto drawn = swarm.weights.begin();
  for (std::uint64_t at = random.below(total); at >= drawn->second; ++drawn)
    at -= drawn->second;
  return {drawn->first, random.next()};
}

std::vector<Step> draw_steps(const StoreSwarm& swarm) {
  sim::Random random(sim::Random(swarm.seed ^ 0x7374657073U).next());
  std::vector<Step> steps{{"create", random.next()}};
  for (std::uint64_t left = 30 + random.below(40); left > 0; --left)
    steps.push_back(draw_step(swarm, random));
  steps.push_back({"progress", random.next()});
  if (swarm.replicas > 0) steps.push_back({"delete_topic", random.next()});
  return steps;
}

}  // namespace oncelog::torture::store_level
