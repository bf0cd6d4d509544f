// Targets of the append path.
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/host/spinners.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kInFlight = 64;
constexpr int kBusyProcesses = 2;

Result<StoreLogs> create_one_log(const TargetOptions& options, Driver driver,
                                 Durability durability = Durability::kDurable) {
  StoreOptions store{.data_dirs = {options.directory + "/data"}};
  store.driver = driver;
  store.commit = options.commit;
  store.reserve_bytes = 0;  // only the load writes
  return create_store_logs(store, 1, {.durability = durability});
}

Result<RunFigures> append_to_one_log(const TargetOptions& options, const StoreLogs& one,
                                     const Concurrency& concurrency, const AppendWork& work = {}) {
  ONCELOG_TRY_ASSIGN(const LoadResult result,
                     AppendLoad(one, work, concurrency).measure({.run_ms = options.run_ms()}));
  return figures_of(result);
}

/// The median latency of one blocking caller.
Result<double> blocking_p50(const TargetOptions& options, const StoreLogs& one) {
  ONCELOG_TRY_ASSIGN(const RunFigures figures, append_to_one_log(options, one, {.callers = 1}));
  return figures.p50_us;
}

/// The appends per second of an event loop. Empties the log afterwards.
Result<double> event_loop_rate(const TargetOptions& options, const StoreLogs& one,
                               std::int64_t records) {
  ONCELOG_TRY_ASSIGN(const RunFigures figures,
                     append_to_one_log(options, one, {.in_flight = kInFlight, .polls_store = true},
                                       {.records = records, .log_choice = LogChoice::kRandom}));
  ONCELOG_TRY(one.logs.front()->truncate_fully(0));
  return figures.per_second;
}

Status check_rocksdb() {
  return check_peer(kRocksDb);
}

Result<double> rocksdb_rate(const TargetOptions& options) {
  ONCELOG_TRY(check_rocksdb());
  const std::string directory = options.directory + "/rocksdb";
  std::filesystem::create_directory(directory);
  const Result<Json> output = run_program(
      kPeersProgram, {kRocksDb.mode, "--dir", directory, "--threads", std::to_string(kInFlight),
                      "--record-bytes", "1024", "--ms", std::to_string(options.run_ms())});
  std::filesystem::remove_all(directory);
  if (!output.ok()) return output.error();
  return number_in(*output, "per_second");
}

Result<Outcome> measure_append_latency(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const StoreLogs one, create_one_log(options, Driver::kOwnThread));
  const std::string file = options.directory + "/raw";
  return measure_pairs(
      options.rounds, "us", [&] { return blocking_p50(options, one); },
      [&] {
        return run_baseline({"append-one", "--file-mib", std::to_string(options.size(256, 4)),
                             "--file", file, "--ms", std::to_string(options.run_ms())},
                            "p50_us");
      });
}

/// Each run has a new store, so that no background work of one strategy delays the other.
Result<Outcome> measure_latency_by_strategy(const TargetOptions& options) {
  return measure_strategies(options.rounds, "us", [&](CommitStrategy commit) -> Result<double> {
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                       TemporaryDirectory::make_in(options.directory, "run"));
    const TargetOptions run{own.path(), options.rounds, options.smoke, commit};
    ONCELOG_TRY_ASSIGN(const StoreLogs one, create_one_log(run, Driver::kOwnThread));
    ONCELOG_TRY(sync_file_system(own.path()));
    return blocking_p50(run, one);
  });
}

Result<Outcome> measure_blocking_appends(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const StoreLogs one, create_one_log(options, Driver::kOwnThread));
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const RunFigures figures,
                       append_to_one_log(options, one, {.callers = kInFlight}));
    return figures.per_second;
  };
  return measure_pairs(options.rounds, "appends/s", ours, [&] { return rocksdb_rate(options); });
}

Result<Outcome> measure_buffered_appends(const TargetOptions& options) {
  constexpr int kRecords = 10;
  ONCELOG_TRY_ASSIGN(const StoreLogs one,
                     create_one_log(options, Driver::kCaller, Durability::kWritten));
  const std::size_t batch_bytes = BatchSource({.records = kRecords}, 0).next().bytes.size();
  const std::string file = options.directory + "/raw";
  return measure_pairs(
      options.rounds, "MB/s",
      [&]() -> Result<double> {
        ONCELOG_TRY_ASSIGN(const double per_second, event_loop_rate(options, one, kRecords));
        return per_second * static_cast<double>(batch_bytes) / 1e6;
      },
      [&] {
        return run_baseline({"write-buffered", "--file", file, "--bytes",
                             std::to_string(batch_bytes), "--ms", std::to_string(options.run_ms())},
                            "mb_per_second");
      });
}

/// Compares `run` with and without CPU-bound processes.
Result<Outcome> with_busy_cpus(const TargetOptions& options, const std::string& unit,
                               const std::function<Result<double>()>& run) {
  return measure_pairs(
      options.rounds, unit,
      [&]() -> Result<double> {
        ONCELOG_TRY_ASSIGN(const Spinners spinners, Spinners::start(kBusyProcesses));
        return run();
      },
      run);
}

Result<Outcome> measure_latency_with_busy_cpus(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const StoreLogs one, create_one_log(options, Driver::kOwnThread));
  return with_busy_cpus(options, "us", [&] { return blocking_p50(options, one); });
}

Result<Outcome> measure_rate_with_busy_cpus(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const StoreLogs one, create_one_log(options, Driver::kCaller));
  return with_busy_cpus(options, "appends/s", [&] { return event_loop_rate(options, one, 1); });
}

}  // namespace

std::vector<Target> append_targets() {
  using Bound = Target::Bound;
  return {{"P1", "append-latency",
           "p50 of a durable 1 KiB append by one blocking caller, vs. one O_DIRECT write",
           Bound::kAtMost, 1.4, measure_append_latency},
          {"J1", "journal-vs-per-log-latency",
           "p50 of a durable 1 KiB append by one blocking caller, vs. per-log syncs",
           Bound::kAtMost, 1.1, measure_latency_by_strategy, nullptr, kBothStrategies},
          {"P3b", "blocking-append-vs-rocksdb",
           "durable 1 KiB appends by 64 blocking callers, vs. synced RocksDB writes",
           Bound::kAtLeast, 3.5, measure_blocking_appends, check_rocksdb},
          {"P5", "buffered-append-throughput",
           "unsynced appends of 10 x 1 KiB, vs. buffered writes of the same bytes", Bound::kAtLeast,
           0.7, measure_buffered_appends},
          {"P14", "append-latency-busy-cpu",
           "append-latency with two CPU-bound processes running, vs. without", Bound::kAtMost, 2,
           measure_latency_with_busy_cpus},
          {"P14b", "append-throughput-busy-cpu",
           "64 appends in flight with two CPU-bound processes running, vs. without",
           Bound::kAtLeast, 0.5, measure_rate_with_busy_cpus}};
}

}  // namespace oncelog::tools::bench
