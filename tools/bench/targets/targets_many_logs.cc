// Targets of the many-log workload: against the disk's limit, RocksDB and per-log syncs.
#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "tools/bench/host/slow_disk.h"
#include "tools/bench/peers/group_peers.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using GroupRun = std::function<Result<RunFigures>()>;

ManyLogsWork many_logs_work(const TargetOptions& options, std::int64_t logs) {
  return {.logs = options.size(logs, std::min<std::int64_t>(logs, 16)),
          .journal_mib = options.size(64, 1),
          .run_ms = options.size(2000, 20)};
}

/// Pairs the journal with `baseline`. Compares rates, or median latencies if `work` fixes the rate.
Result<Outcome> journal_against(const TargetOptions& options, const ManyLogsWork& work,
                                const GroupRun& baseline) {
  const auto figure = work.rate > 0 ? &RunFigures::p50_us : &RunFigures::per_second;
  double laps = std::numeric_limits<double>::infinity();
  std::vector<double> cpu_us;
  std::vector<double> p99_us;
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const ManyLogsRun run, append_to_many_logs(options.directory, work,
                                                                  CommitStrategy::kSharedJournal));
    laps = std::min(laps, run.journal_laps);
    cpu_us.push_back(run.figures.cpu_us);
    p99_us.push_back(run.figures.p99_us);
    return run.figures.*figure;
  };
  const auto theirs = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const RunFigures figures, baseline());
    return figures.*figure;
  };
  const char* const unit = work.rate > 0 ? "us" : "appends/s";
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, unit, ours, theirs));
  outcome.notes = text("{}{:.1f} laps of a {} MiB journal; p99 {:.0f} us; {:.1f} us of CPU each",
                       laps < kJournalLapsMin ? "WARNING: only " : "", laps, work.journal_mib,
                       median(p99_us), median(cpu_us));
  return outcome;
}

Result<Outcome> against_two_copy(const TargetOptions& options, std::int64_t logs) {
  const ManyLogsWork work = many_logs_work(options, logs);
  return journal_against(options, work, [&] { return run_two_copy(options.directory, work); });
}

Result<Outcome> against_rocksdb(const TargetOptions& options, std::int64_t logs) {
  const ManyLogsWork work = many_logs_work(options, logs);
  return journal_against(options, work,
                         [&] { return run_rocksdb_groups(options.directory, work); });
}

Result<Outcome> against_limit_on_slow_disk(const TargetOptions& options, std::int64_t logs) {
  ONCELOG_TRY_ASSIGN(const auto disk, SlowDisk::create({.size_mib = options.size(1024, 128)}));
  disk->set_flush_delay(std::chrono::milliseconds(2));
  const TargetOptions slow{disk->directory(), options.rounds, options.smoke};
  // The limit defers no work, so it can run for less than the laps of the journal.
  const ManyLogsWork brief{.journal_mib = options.size(16, 1), .run_ms = options.size(1000, 20)};
  ManyLogsWork work = many_logs_work(options, logs);
  work.run_ms = options.size(7000, 20);
  return journal_against(slow, work, [&] { return run_journal_limit(slow.directory, brief); });
}

Result<Outcome> measure_latency_at_rate(const TargetOptions& options) {
  ManyLogsWork work = many_logs_work(options, 1024);
  work.rate = 100'000;
  ManyLogsWork bare = work;
  bare.in_flight = 1024;  // all that is due, up to a frame of about 1 MiB
  return journal_against(options, work, [&] { return run_journal_limit(options.directory, bare); });
}

Result<Outcome> measure_bulk_by_strategy(const TargetOptions& options) {
  const ManyLogsWork work{
      .records = 16, .journal_mib = options.size(64, 1), .run_ms = options.run_ms()};
  const auto megabytes = [&](CommitStrategy commit) -> Result<double> {
    ONCELOG_TRY_ASSIGN(const ManyLogsRun run, append_to_many_logs(options.directory, work, commit));
    return run.figures.per_second * static_cast<double>(work.batch_bytes()) / 1e6;
  };
  return measure_strategies(options.rounds, "MB/s", megabytes);
}

/// Adds `pattern` for 1, 64 and 1,024 logs. Its name is that of the first.
void add_for_log_counts(std::vector<Target>& targets, const Target& pattern,
                        const std::array<const char*, 3>& ids,
                        Result<Outcome> (*measure)(const TargetOptions&, std::int64_t logs)) {
  constexpr std::array<std::int64_t, 3> kCounts{1, 64, 1024};
  for (std::size_t i = 0; i < kCounts.size(); ++i) {
    const std::int64_t logs = kCounts[i];
    Target& target = targets.emplace_back(pattern);
    target.id = ids[i];
    if (logs > 1) target.name += text("-{}-logs", logs);
    target.work = text("durable 1 KiB appends to {} log{}, 64 in flight, vs. {}", logs,
                       logs > 1 ? "s" : "", pattern.work);
    target.measure = [measure, logs](const TargetOptions& options) {
      return measure(options, logs);
    };
  }
}

}  // namespace

std::vector<Target> many_logs_targets() {
  using enum Target::Bound;
  std::vector<Target> targets{
      {"P15", "journal-latency", "p50 of 100,000 appends/s to 1,024 logs, vs. a bare journal",
       kAtMost, 2, measure_latency_at_rate, nullptr, kJournalStrategy},
      {"J2", "journal-vs-per-log-bulk",
       "durable 16 KiB appends to one log, 64 in flight, vs. per-log syncs", kAtLeast, 0.9,
       measure_bulk_by_strategy, nullptr, kBothStrategies}};
  add_for_log_counts(targets,
                     {"", "append-throughput", "the two-copy baseline", kAtLeast, 0.75, nullptr,
                      nullptr, kJournalStrategy},
                     {"P2", "P2b", "P2c"}, against_two_copy);
  add_for_log_counts(targets,
                     {"", "append-vs-rocksdb", "one synced RocksDB write batch per 64", kAtLeast,
                      1.25, nullptr, [] { return check_peer(kRocksDb); }, kJournalStrategy},
                     {"P3", "P3c", "P3d"}, against_rocksdb);
  add_for_log_counts(targets,
                     {"", "slow-disk-throughput", "one journal write and 2 ms flush per 64",
                      kAtLeast, 0.9, nullptr, SlowDisk::check_support, kJournalStrategy},
                     {"S4", "S4b", "S4c"}, against_limit_on_slow_disk);
  return targets;
}

}  // namespace oncelog::tools::bench
