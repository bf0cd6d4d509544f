// Themes for some seeds of the subsets `tiered` and `mixed`. Each makes a long chain of steps and
// faults likely, which the other seeds draw only once in thousands of runs.
#include <cstdint>
#include <initializer_list>
#include <string_view>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::uint64_t kThemePercent = 20;

/// Draws the usual steps, and adds these as half of the run.
void favour(StoreSwarm& swarm, std::initializer_list<std::string_view> kinds) {
  enable_steps(swarm);
  std::uint32_t total = 0;
  for (const auto& [kind, weight] : swarm.weights)
    total += weight;
  for (const std::string_view kind : kinds)
    swarm.weights[kind] += total / static_cast<std::uint32_t>(kinds.size());
}

/// Retention dates a segment with a future timestamp by its file, which the journal writes late and
/// which corruption replaces.
void focus_on_future_timestamps(StoreSwarm& swarm) {
  swarm.has_future_timestamps = true;
  swarm.commit = CommitStrategy::kSharedJournal;
  swarm.maintains = swarm.background = true;
  if (swarm.subset == Subset::kTiered) {
    swarm.logs = swarm.tiered_logs = 0;
    swarm.replicas = 2;
    return favour(swarm, {"produce"});
  }
  swarm.corrupts = true;
  swarm.transactional_logs = swarm.tiered_logs = 0;
  favour(swarm, {"batches", "corrupt", "idle"});
}

/// Followers lag, so that many elections are unclean, and leaders fail to save their epochs.
void focus_on_failed_elections(StoreSwarm& swarm) {
  swarm.follow_percent = 20;
  swarm.replicas = 2;
  if (swarm.subset == Subset::kTiered) swarm.logs = swarm.tiered_logs = 0;
  favour(swarm, {"failed_election", "produce"});
}

/// A tiered log returns from backups that were taken while its segments were being deleted.
void focus_on_old_backups(StoreSwarm& swarm) {
  swarm.logs = swarm.tiered_logs = 1;
  swarm.transactional_logs = swarm.replicas = 0;
  swarm.corrupts = false;
  favour(swarm, {"backup_in_deletion", "delete_records", "old_backup"});
}

/// Appends overtake the records that wait in a `Producer`, and another process reads the log while
/// compaction removes one of the two.
void focus_on_overtaken_sends(StoreSwarm& swarm) {
  swarm.logs = swarm.transactional_logs = 1;
  swarm.tiered_logs = swarm.replicas = 0;
  swarm.corrupts = false;
  swarm.compacted_percent = 100;
  favour(swarm, {"overtake_send"});
}

}  // namespace

void draw_feature_focus(StoreSwarm& swarm) {
  sim::Random random(sim::Random(swarm.seed ^ 0x66656174757265U).next());
  if (!random.percent(kThemePercent)) return;
  const auto focus = one_of(
      random,
      {focus_on_future_timestamps, focus_on_failed_elections, focus_on_old_backups,
       swarm.subset == Subset::kTiered ? focus_on_future_timestamps : focus_on_overtaken_sends});
  swarm.weights.clear();
  focus(swarm);
}

}  // namespace oncelog::torture::store_level
