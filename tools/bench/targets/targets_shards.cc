// The target for several shards in one data directory.
#include <vector>

#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

struct ShardRun {
  double per_second = 0;
  double busy_cpus = 0;
};

/// Each blocking caller appends to a log of its own. Small records keep the disk nearly idle.
Result<ShardRun> append_on_shards(const TargetOptions& options, int shards, int callers) {
  const AppendWork work{.partitions = callers,
                        .record_bytes = 100,
                        .durability = Durability::kWritten,
                        .shards = shards,
                        .commit = options.commit,
                        .log_choice = LogChoice::kPerCaller};
  ONCELOG_TRY_ASSIGN(ScratchStore scratch, ScratchStore::open(options.directory, work));
  AppendLoad appends(scratch.opened(), work, {.callers = callers});
  ONCELOG_TRY_ASSIGN(const LoadResult result, appends.measure({.run_ms = options.run_ms()}));
  ONCELOG_TRY(scratch.close());
  return ShardRun{result.per_second(), result.cpu_ms / static_cast<double>(result.run_ms)};
}

Result<Outcome> measure_shard_scaling(const TargetOptions& options) {
  std::vector<double> busy_cpus;
  std::vector<double> uncontended;
  const auto two_shards = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const ShardRun run, append_on_shards(options, 2, 2));
    busy_cpus.push_back(run.busy_cpus);
    return run.per_second;
  };
  // Two callers contend for one shard, which raises the ratio. A lone caller shows by how much.
  const auto one_shard = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const ShardRun alone, append_on_shards(options, 1, 1));
    uncontended.push_back(alone.per_second);
    ONCELOG_TRY_ASSIGN(const ShardRun run, append_on_shards(options, 1, 2));
    return run.per_second;
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome,
                     measure_pairs(options.rounds, "appends/s", two_shards, one_shard));
  outcome.notes = text("two shards use {:.2f} CPUs; one caller on one shard makes {:.0f} appends/s",
                       median(busy_cpus), median(uncontended));
  return outcome;
}

}  // namespace

std::vector<Target> shard_targets() {
  return {{"S3", "shard-scaling",
           "unsynced 100-byte appends by two callers to two logs on two shards, vs. one shard",
           Target::Bound::kAtLeast, 1.5, measure_shard_scaling}};
}

}  // namespace oncelog::tools::bench
