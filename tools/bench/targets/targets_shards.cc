// The target for several shards in one data directory.
#include <ctime>
#include <memory>
#include <vector>

#include "tools/bench/measure/load.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_work.h"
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
                        .commit = options.commit};
  ONCELOG_TRY_ASSIGN(ScratchStore scratch, ScratchStore::open(options.directory, work));
  const Buffer batch = BatchSource(work, 0).next().bytes;
  std::vector<BlockingOperation> operations;
  for (const std::shared_ptr<Log>& log : scratch.logs()) {
    operations.push_back(
        {[] {}, [&batch, log] { return log->append(Buffer::copy_of(batch.bytes())).status(); }});
  }
  ShardRun run;
  // On a busy machine, a smoke run can end before its first append does.
  for (std::int64_t run_ms = options.run_time().count(); run.per_second == 0; run_ms *= 2) {
    const std::clock_t cpu_before = std::clock();
    Load load(real_clock(), {.run_ms = run_ms});
    const LoadResult result = run_blocking(load, operations);
    ONCELOG_TRY(result.status);
    const double cpu_ms = static_cast<double>(std::clock() - cpu_before) * 1000 / CLOCKS_PER_SEC;
    run = {result.per_second(), cpu_ms / static_cast<double>(run_ms)};
  }
  ONCELOG_TRY(scratch.close());
  return run;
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
