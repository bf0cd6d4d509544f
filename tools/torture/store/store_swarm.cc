// Draws configurations and steps of the store workload.
#include "tools/torture/store/store_swarm.h"

#include <array>
#include <numeric>

namespace oncelog::torture::store_level {
namespace {

struct StepOdds {
  std::string_view name;
  std::uint64_t enabled_percent = 0;  // of the seeds
  std::uint32_t weight = 0;
};

constexpr std::array<StepOdds, kStepKinds> kStepOdds{{{"append", 100, 22},
                                                      {"replicate", 55, 10},
                                                      {"roll", 50, 6},
                                                      {"truncate", 50, 7},
                                                      {"delete_records", 50, 8},
                                                      {"compact", 50, 7},
                                                      {"set_options", 55, 7},
                                                      {"maintain", 60, 7},
                                                      {"reopen_log", 40, 4},
                                                      {"create", 100, 5},
                                                      {"delete", 60, 7},
                                                      {"move", 65, 10},
                                                      {"backup", 60, 8},
                                                      {"transaction", 100, 18},
                                                      {"end_transactions", 50, 3},
                                                      {"group_offsets", 50, 5},
                                                      {"burst", 10, 2},
                                                      {"read", 50, 14},
                                                      {"restart", 70, 4},
                                                      {"crash", 75, 6},
                                                      {"restore", 50, 4},
                                                      {"offline", 35, 3},
                                                      {"change_directories", 35, 3},
                                                      {"outage", 40, 6},
                                                      {"fill_disk", 25, 4},
                                                      {"lasting_fault", 30, 6},
                                                      {"link_partition", 15, 2}}};

/// Nothing expires by age during a run.
constexpr std::int64_t kForeverMs = std::int64_t{1} << 50;

void enable_only(StoreSwarm& swarm, std::initializer_list<StepKind> kinds) {
  swarm.weights.assign(kStepKinds, 0);
  for (const StepKind kind : kinds)
    swarm.weights[static_cast<std::size_t>(kind)] = 10;
  swarm.weights[static_cast<std::size_t>(StepKind::kCreate)] = 1;
}

/// Restricts a run to a few steps that act on the same files, so that long chains of them occur.
void focus(StoreSwarm& swarm, sim::Random& random) {
  using Kind = StepKind;
  swarm.logs = 1;
  swarm.transactional_logs = 0;
  const std::uint64_t theme = random.below(6);
  if (theme == 0) {  // segments that a backup shares
    enable_only(swarm, {Kind::kAppend, Kind::kCompact, Kind::kBackup, Kind::kTruncate,
                        one_of(random, {Kind::kRestore, Kind::kReplicate, Kind::kRoll})});
    swarm.compacted_percent = 100;
    swarm.large_segment_percent = 0;
    swarm.fault_percent /= 4;
  } else if (theme == 1) {  // a replica with gaps
    enable_only(swarm, {Kind::kReplicate, Kind::kCrash, Kind::kRestart, Kind::kBackup});
  } else if (theme == 2) {  // failures that follow failed retention
    enable_only(swarm, {Kind::kAppend, Kind::kDeleteRecords, Kind::kSetOptions, Kind::kRoll,
                        Kind::kMaintain});
    swarm.weights[static_cast<std::size_t>(Kind::kAppend)] = 25;
    swarm.large_segment_percent = 100;
    swarm.fault_percent = 50;
  } else if (theme == 5) {  // transactions in one frame of a journal that fails
    enable_only(swarm, {Kind::kTransaction, Kind::kRestart,
                        one_of(random, {Kind::kReopenLog, Kind::kAppend, Kind::kCrash})});
    swarm.weights[static_cast<std::size_t>(Kind::kTransaction)] = 30;
    swarm.logs = swarm.transactional_logs = 2;
    swarm.directories = swarm.shards_max = 1;
    swarm.commit = CommitStrategy::kSharedJournal;
    swarm.fault_percent = 60;
  } else {  // failed deletions and moves
    enable_only(swarm, {theme == 3 ? Kind::kTransaction : Kind::kAppend, Kind::kDelete, Kind::kMove,
                        one_of(random, {Kind::kCreate, Kind::kRestart})});
    if (theme == 3) {
      swarm.logs = swarm.transactional_logs = 2;
      swarm.weights[static_cast<std::size_t>(Kind::kTransaction)] = 40;
    }
    swarm.directories = 2;
    swarm.fault_percent = 35;
  }
}

/// A run in which the journal changes its size, shares syncs or outlives a failed log.
void focus_on_journal(StoreSwarm& swarm, sim::Random& random) {
  using Kind = StepKind;
  swarm.commit = CommitStrategy::kSharedJournal;
  swarm.background = random.percent(60);
  swarm.logs = swarm.directories = 1;
  swarm.transactional_logs = 0;
  swarm.large_segment_percent = 100;
  swarm.fault_percent /= 4;
  const std::uint64_t theme = random.below(5);
  if (theme < 2) {  // a disk that is smaller than the journal's limit
    enable_only(swarm, {Kind::kAppend, Kind::kBurst, Kind::kMaintain, Kind::kDeleteRecords,
                        theme == 0 ? Kind::kTruncate : Kind::kFillDisk});
    swarm.journal_bytes_max = 16 << 20;
    swarm.disk_bytes = one_of<std::int64_t>(random, {6 << 20, 9 << 20, 16 << 20});
  } else if (theme == 2) {  // enough logs for a syncfs
    enable_only(swarm, {Kind::kAppend, Kind::kMaintain});
    swarm.weights[static_cast<std::size_t>(Kind::kBurst)] = 3;
    swarm.weights[static_cast<std::size_t>(Kind::kLinkPartition)] = 1;
    swarm.logs = 14;
    swarm.shards_max = 1;
    swarm.journal_bytes_max = 256 << 10;
  } else {
    enable_only(swarm, {Kind::kAppend, Kind::kMaintain, Kind::kLastingFault, Kind::kRestart});
  }
}

/// A run in which readers often meet a segment that was truncated or compacted.
void focus_on_readers(StoreSwarm& swarm) {
  enable_only(swarm, {StepKind::kRead});
  swarm.logs = 1;
  swarm.transactional_logs = 0;
  swarm.compacted_percent = 100;
}

/// Enough logs for their truncations and epoch changes to share flushes.
void focus_on_failover(StoreSwarm& swarm) {
  enable_only(swarm, {StepKind::kTruncate, StepKind::kCreate, StepKind::kReplicate,
                      StepKind::kDeleteRecords, StepKind::kCrash});
  swarm.weights[static_cast<std::size_t>(StepKind::kCreate)] = 10;
  swarm.logs = 14;
  swarm.transactional_logs = 0;
  swarm.directories = swarm.shards_max = 1;
}

/// Small, gathered and large groups, so that commits take every route.
void focus_on_routes(StoreSwarm& swarm, sim::Random& random) {
  using Kind = StepKind;
  enable_only(swarm, {Kind::kAppend, Kind::kTransaction, Kind::kCrash,
                      one_of(random, {Kind::kTruncate, Kind::kReopenLog, Kind::kMaintain,
                                      Kind::kDelete, Kind::kRoll, Kind::kRestart})});
  swarm.weights[static_cast<std::size_t>(Kind::kAppend)] = 20;
  swarm.weights[static_cast<std::size_t>(Kind::kTransaction)] = 20;
  swarm.has_bulk = true;
  swarm.logs = 5;
  swarm.transactional_logs = 2;
  swarm.directories = swarm.shards_max = 1;
  swarm.commit = random.percent(80) ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  swarm.journal_bytes_max = 2 << 20;
  swarm.fault_percent = 35;
}

}  // namespace

std::string_view to_string(StepKind kind) noexcept {
  return kStepOdds[static_cast<std::size_t>(kind)].name;
}

StoreSwarm draw_store_swarm(std::uint64_t seed) {
  sim::Random random(sim::Random(seed ^ 0x73746F7265U).next());
  StoreSwarm swarm;
  swarm.seed = seed;
  for (const StepOdds& odds : kStepOdds)
    swarm.weights.push_back(random.percent(odds.enabled_percent) ? odds.weight : 0);
  swarm.logs = one_of<std::size_t>(random, {1, 1, 2, 2, 3});
  swarm.directories = one_of<std::size_t>(random, {1, 2, 2, 2, 3});
  if (random.percent(3)) {  // enough logs in one directory to share flushes
    swarm.logs = 9;
    swarm.directories = 1;
  }
  if (random.percent(45)) {
    swarm.transactional_logs = 2;
    ++swarm.logs;
  } else {
    for (const StepKind kind :
         {StepKind::kTransaction, StepKind::kEndTransactions, StepKind::kGroupOffsets})
      swarm.weights[static_cast<std::size_t>(kind)] = 0;
  }
  swarm.shards_max = random.percent(35) ? 3 : 1;
  swarm.fault_percent = one_of<std::uint64_t>(random, {0, 8, 20, 35});
  const bool compacts = swarm.weights[static_cast<std::size_t>(StepKind::kCompact)] > 0;
  swarm.compacted_percent = compacts ? 90 : 20;
  swarm.large_segment_percent = one_of<std::uint64_t>(random, {0, 30, 100});
  if (random.percent(50)) swarm.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  if (random.percent(35)) swarm.commit = CommitStrategy::kSharedJournal;
  swarm.background = random.percent(25);
  swarm.journalled = random.percent(40);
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
  }
  return swarm;
}

std::string describe(const StoreSwarm& swarm) {
  return "store workload of seed " + std::to_string(swarm.seed) + ": " +
         std::to_string(swarm.logs) + " logs, " + std::to_string(swarm.transactional_logs) +
         " with transactions, " + std::to_string(swarm.directories) + " data directories, up to " +
         std::to_string(swarm.shards_max) + " shards each" +
         (swarm.commit == CommitStrategy::kSharedJournal ? ", shared journal" : "") +
         (swarm.disk_bytes < 0 ? ""
                               : ", a disk of " + std::to_string(swarm.disk_bytes) + " bytes") +
         (swarm.has_bulk ? ", bulk data" : "") + (swarm.background ? ", background work" : "") +
         (swarm.journalled ? ", journalled file system" : ", strict file system");
}

LogOptions draw_log_options(const StoreSwarm& swarm, sim::Random& random) {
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
  return options;
}

std::size_t draw_bulk_bytes(sim::Random& random) {
  return one_of<std::size_t>(random, {20, 20, 5000, 30'000, 110'000, 110'000, 270'000}) +
         random.below(999);
}

Step draw_step(const StoreSwarm& swarm, sim::Random& random) {
  std::uint64_t at = random.below(std::accumulate(swarm.weights.begin(), swarm.weights.end(), 0U));
  std::size_t kind = 0;
  for (; at >= swarm.weights[kind]; ++kind)
    at -= swarm.weights[kind];
  return {static_cast<StepKind>(kind), random.next()};
}

std::vector<Step> draw_steps(const StoreSwarm& swarm) {
  sim::Random random(sim::Random(swarm.seed ^ 0x7374657073U).next());
  std::vector<Step> steps{{StepKind::kCreate, random.next()}};
  for (std::uint64_t left = 30 + random.below(40); left > 0; --left)
    steps.push_back(draw_step(swarm, random));
  return steps;
}

}  // namespace oncelog::torture::store_level
