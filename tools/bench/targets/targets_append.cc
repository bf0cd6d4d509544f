// Targets of the append path.
#include <atomic>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/store.h"

#include "tools/bench/host/spinners.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_loop.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kValueBytes = 1024;
constexpr std::size_t kInFlight = 64;
constexpr int kNeighbours = 2;

double micros(SteadyClock::duration time) {
  return std::chrono::duration<double, std::micro>(time).count();
}

std::string raw_file_mib(const TargetOptions& options) {
  return std::to_string(options.size(256, 4));
}

Buffer batch_of(int records) {
  const std::string value(kValueBytes, 'x');
  RecordBatchBuilder batch(RecordBatchOptions{});
  for (int i = 0; i < records; ++i)
    batch.add({.timestamp_ms = 0, .value = value});
  return std::move(batch).finish();
}

/// A store with one log, in a directory of its own.
struct OneLog {
  static Result<OneLog> open(const TargetOptions& options, const std::string& name, Driver driver,
                             Durability durability = Durability::kDurable) {
    OneLog out;
    StoreOptions store;
    store.data_dirs = {options.directory + '/' + name};
    store.driver = driver;
    store.commit = options.commit;
    store.reserve_bytes = 0;  // nothing writes but the load
    ONCELOG_TRY_ASSIGN(out.store, Store::open(store));
    LogOptions log;
    log.durability = durability;
    ONCELOG_TRY_ASSIGN(out.log, out.store->open_log({.topic = name, .partition = 0}, log));
    return out;
  }
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
};

/// Median time of a durable append of 1 KiB by one blocking caller.
Result<double> blocking_p50(const TargetOptions& options, Log& log) {
  std::vector<double> times;
  const auto end = SteadyClock::now() + options.run_time();
  for (auto before = SteadyClock::now(); times.empty() || before < end;) {
    ONCELOG_TRY(log.append(batch_of(1)).status());
    const auto after = SteadyClock::now();
    times.push_back(micros(after - before));
    before = after;
  }
  return median(std::move(times));
}

/// Durable appends of 1 KiB per second by as many blocking callers as `kInFlight`.
Result<double> blocking_rate(const TargetOptions& options, Log& log) {
  std::atomic<std::int64_t> appended{0};
  std::atomic<bool> failed{false};
  const auto begin = SteadyClock::now();
  std::vector<std::thread> callers;
  for (std::size_t i = 0; i < kInFlight; ++i) {
    callers.emplace_back([&] {
      std::int64_t own = 0;
      for (; (own == 0 || SteadyClock::now() < begin + options.run_time()) && !failed; ++own) {
        if (!log.append(batch_of(1)).ok()) failed = true;
      }
      appended += own;
    });
  }
  for (std::thread& caller : callers)
    caller.join();
  if (failed) return make_error(ErrorCode::kIo, "an append failed");
  return static_cast<double>(appended) / (micros(SteadyClock::now() - begin) / 1e6);
}

/// The same with all in flight from one thread. The log begins anew afterwards.
Result<double> loop_rate(const TargetOptions& options, const OneLog& one, int records) {
  AppendLoop loop(*one.store, {one.log}, batch_of(records));
  ONCELOG_TRY_ASSIGN(const AppendFigures figures, loop.run(kInFlight, options.run_time()));
  ONCELOG_TRY(loop.drain());
  ONCELOG_TRY(one.log->truncate_fully(0));
  return figures.per_second;
}

Status check_rocksdb() {
  return check_peer(kRocksDb);
}

Result<double> rocksdb_rate(const TargetOptions& options) {
  ONCELOG_TRY(check_rocksdb());
  const std::string directory = options.directory + "/rocksdb";
  std::filesystem::create_directory(directory);
  const Result<Json> answer = run_program(
      kPeersProgram, {kRocksDb.mode, "--dir", directory, "--threads", std::to_string(kInFlight),
                      "--record-bytes", std::to_string(kValueBytes), "--ms", options.run_ms()});
  std::filesystem::remove_all(directory);
  if (!answer.ok()) return answer.error();
  return number_in(*answer, "per_second");
}

Result<Outcome> measure_p1(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const OneLog one, OneLog::open(options, "p1", Driver::kOwnThread));
  const std::string file = options.directory + "/p1.raw";
  return measure_pairs(
      options.rounds, "us", [&] { return blocking_p50(options, *one.log); },
      [&] {
        return run_baseline({"append-one", "--file-mib", raw_file_mib(options), "--file", file,
                             "--ms", options.run_ms()},
                            "p50_us");
      });
}

/// Each run has a new store, so that no background work of one strategy delays the other.
Result<Outcome> measure_latency_by_strategy(const TargetOptions& options) {
  return measure_strategies(options.rounds, "us", [&](CommitStrategy commit) -> Result<double> {
    ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                       TemporaryDirectory::make_in(options.directory, "run"));
    const TargetOptions run{own.path(), options.rounds, options.smoke, commit};
    ONCELOG_TRY_ASSIGN(const OneLog one, OneLog::open(run, "j1", Driver::kOwnThread));
    ONCELOG_TRY(settle_file_system(own.path()));
    return blocking_p50(run, *one.log);
  });
}

Result<Outcome> measure_p3_blocking(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const OneLog one, OneLog::open(options, "p3b", Driver::kOwnThread));
  return measure_pairs(
      options.rounds, "appends/s", [&] { return blocking_rate(options, *one.log); },
      [&] { return rocksdb_rate(options); });
}

Result<Outcome> measure_p5(const TargetOptions& options) {
  constexpr int kRecords = 10;
  ONCELOG_TRY_ASSIGN(const OneLog one,
                     OneLog::open(options, "p5", Driver::kCaller, Durability::kWritten));
  const std::size_t batch_bytes = batch_of(kRecords).size();
  const std::string file = options.directory + "/p5.raw";
  return measure_pairs(
      options.rounds, "MB/s",
      [&]() -> Result<double> {
        ONCELOG_TRY_ASSIGN(const double per_second, loop_rate(options, one, kRecords));
        return per_second * static_cast<double>(batch_bytes) / 1e6;
      },
      [&] {
        return run_baseline({"write-buffered", "--file", file, "--bytes",
                             std::to_string(batch_bytes), "--ms", options.run_ms()},
                            "mb_per_second");
      });
}

/// `run` beside processes that compute, and without them.
Result<Outcome> beside_others(const TargetOptions& options, const std::string& unit,
                              const std::function<Result<double>()>& run) {
  return measure_pairs(
      options.rounds, unit,
      [&]() -> Result<double> {
        ONCELOG_TRY_ASSIGN(const Spinners neighbours, Spinners::start(kNeighbours));
        return run();
      },
      run);
}

Result<Outcome> measure_p14(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const OneLog one, OneLog::open(options, "p14", Driver::kOwnThread));
  return beside_others(options, "us", [&] { return blocking_p50(options, *one.log); });
}

Result<Outcome> measure_p14_rate(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const OneLog one, OneLog::open(options, "p14b", Driver::kCaller));
  return beside_others(options, "appends/s", [&] { return loop_rate(options, one, 1); });
}

}  // namespace

std::vector<Target> append_targets() {
  using Bound = Target::Bound;
  return {{"P1", "append-latency",
           "p50 of a durable 1 KiB append by one blocking caller, vs. one O_DIRECT write",
           Bound::kAtMost, 1.4, measure_p1},
          {"J1", "journal-vs-per-log-latency",
           "p50 of a durable 1 KiB append by one blocking caller, vs. per-log syncs",
           Bound::kAtMost, 1.1, measure_latency_by_strategy, nullptr, kBothStrategies},
          {"P3b", "blocking-append-vs-rocksdb",
           "durable 1 KiB appends by 64 blocking callers, vs. synced RocksDB writes",
           Bound::kAtLeast, 3.5, measure_p3_blocking, check_rocksdb},
          {"P5", "buffered-append-throughput",
           "unsynced appends of 10 x 1 KiB, vs. buffered writes of the same bytes", Bound::kAtLeast,
           0.7, measure_p5},
          {"P14", "append-latency-busy-cpu",
           "append-latency with two CPU-bound processes running, vs. without", Bound::kAtMost, 2,
           measure_p14},
          {"P14b", "append-throughput-busy-cpu",
           "64 appends in flight with two CPU-bound processes running, vs. without",
           Bound::kAtLeast, 0.5, measure_p14_rate}};
}

}  // namespace oncelog::tools::bench
