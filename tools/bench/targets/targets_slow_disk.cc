// Targets that need a disk with slow flushes.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <fstream>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/bench/host/slow_disk.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/fill_log.h"
#include "tools/bench/workloads/journal_progress.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Appends until `stop`, rarely enough to take no noticeable CPU time. Returns the longest latency.
Result<std::chrono::nanoseconds> append_occasionally(Log& log, const std::atomic<bool>& stop) {
  BatchSource source({}, 0);
  std::int64_t longest_ns = 0;
  do {
    const std::int64_t begin_ns = real_clock().now_ns();
    ONCELOG_TRY(log.append(source.next().bytes).status());
    longest_ns = std::max(longest_ns, real_clock().now_ns() - begin_ns);
    real_clock().sleep_until(begin_ns + 200'000'000);
  } while (!stop);
  return std::chrono::nanoseconds(longest_ns);
}

/// Runs one blocking caller on `healthy`. Fails unless `other` waited at least `stall` meanwhile.
Result<LoadResult> append_during_stall(const LoadTimes& times, const StoreLogs& healthy, Log& other,
                                       std::chrono::milliseconds stall) {
  std::atomic<bool> stop{false};
  auto neighbour = std::async(std::launch::async, [&] { return append_occasionally(other, stop); });
  Result<LoadResult> result = AppendLoad(healthy, {}, {.callers = 1}).measure(times);
  stop = true;
  ONCELOG_TRY_ASSIGN(const std::chrono::nanoseconds longest, neighbour.get());
  ONCELOG_TRY(result.status());
  if (longest < stall) {
    return make_error(ErrorCode::kIo, text("no append waited for the {} ms stall", stall.count()))
        .at(other.directory());
  }
  return result;
}

Result<Outcome> measure_stalled_disk(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const auto disk, SlowDisk::create({.size_mib = 128}));
  const StoreOptions store_options{
      .data_dirs = {options.directory + "/healthy", disk->directory() + "/stalled"},
      .commit = options.commit,
      .reserve_bytes = 0};
  ONCELOG_TRY_ASSIGN(const auto store, Store::open(store_options));
  // Each log is created in the first of the directories with the fewest logs.
  ONCELOG_TRY_ASSIGN(const auto healthy_log, store->open_log({"healthy", 0}, {}));
  const StoreLogs healthy{store, {healthy_log}};
  ONCELOG_TRY_ASSIGN(const auto stalled, store->open_log({"stalled", 0}, {}));
  // A rate that overloads the healthy disk would make both sides equally slow and hide the stall.
  LoadTimes times{.run_ms = options.size(2000, 20)};
  ONCELOG_TRY_ASSIGN(const LoadResult capacity, append_during_stall(times, healthy, *stalled, {}));
  times.rate = std::clamp<std::int64_t>(std::llround(capacity.per_second() / 4), 5, 1000);
  const auto run = [&](std::chrono::milliseconds stall) -> Result<double> {
    disk->set_flush_delay(stall);
    ONCELOG_TRY_ASSIGN(const LoadResult result,
                       append_during_stall(times, healthy, *stalled, stall));
    disk->set_flush_delay({});
    std::this_thread::sleep_for(stall);  // a background flush may still be stalled
    return result.latency.quantile_us(0.99);
  };
  const std::chrono::milliseconds stall_time(options.size(500, 20));
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(
                                          options.rounds, "us", [&] { return run(stall_time); },
                                          [&] { return run({}); }));
  outcome.notes = text("at {} appends/s", times.rate);
  return outcome;
}

/// The median time to overwrite and sync one block, which takes one flush of the device.
Result<double> one_flush_us(const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file.valid()) return os_error(errno, "cannot create", path);
  const std::string block(RecordValues(4096).next());
  Histogram latency;
  for (int i = 0; i < 100; ++i) {
    const std::int64_t begin_ns = real_clock().now_ns();
    if (::pwrite(file.get(), block.data(), block.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
      return os_error(errno, "cannot write and sync", path);
    latency.record(real_clock().now_ns() - begin_ns);
  }
  return latency.quantile_us(0.5);
}

/// Waits for background work to finish, because it would inflate the baseline.
void await_idle_disk(const SlowDisk& disk) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    const std::int64_t before = disk.flushes();
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    if (disk.flushes() == before) return;
  }
}

/// The recovery points in a data directory's checkpoint file, by partition.
std::map<int, Offset> stored_recovery_points(const std::string& data_dir) {
  std::ifstream file(data_dir + "/recovery-point-offset-checkpoint");
  std::string skipped;
  file >> skipped >> skipped;  // the version and the number of entries
  std::map<int, Offset> points;
  for (int partition = 0; file >> skipped >> partition;)
    file >> points[partition];
  return points;
}

/// Fills the active segments to different levels, so that the logs roll at a steady rate.
Status stagger_segments(const StoreLogs& logs, std::int64_t segment_bytes) {
  const std::int64_t step = segment_bytes / std::ssize(logs.logs);
  std::int64_t bytes = 0;
  for (const std::shared_ptr<Log>& log : logs.logs) {
    ONCELOG_TRY(log->roll().status());
    ONCELOG_TRY(fill_log(*log, {.bytes = bytes, .records = 1}));
    ONCELOG_TRY(log->flush());
    bytes += step;
  }
  return logs.store->checkpoint();
}

/// Appends, and the background work that completed during them.
struct RollingRun {
  Histogram latency;
  std::int64_t rolls = 0;
  std::int64_t checkpoints = 0;  ///< recovery points that advanced on disk
};

/// Extends the run until it contains both a roll and a checkpoint.
Result<RollingRun> append_across_rolls(const TargetOptions& options, const StoreLogs& logs,
                                       const std::atomic<std::int64_t>& rolls) {
  const std::string data_dir = logs.store->data_dirs().front().path;
  const LoadTimes times{.rate = options.size(5000, 500), .run_ms = options.size(4000, 50)};
  AppendLoad appends(logs, kRandomKibBatches, {.in_flight = kOpenLoopInFlightMax});
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  const std::int64_t rolls_before = rolls;
  std::map<int, Offset> points_before = stored_recovery_points(data_dir);
  RollingRun run;
  do {
    ONCELOG_TRY_ASSIGN(const LoadResult result, appends.measure(times));
    run.latency.merge(result.latency);
    run.rolls = rolls - rolls_before;
    run.checkpoints = 0;
    for (const auto& [partition, point] : stored_recovery_points(data_dir))
      run.checkpoints += point > points_before[partition] ? 1 : 0;
    if (run.rolls > 0 && run.checkpoints > 0) return run;
  } while (std::chrono::steady_clock::now() < give_up);
  return make_error(ErrorCode::kIo, text("only {} rolls and {} checkpoints completed in a minute",
                                         run.rolls, run.checkpoints));
}

Result<Outcome> measure_slow_journal(const TargetOptions& options) {
  raise_open_file_limit();
  ONCELOG_TRY_ASSIGN(const auto disk,
                     SlowDisk::create({.size_mib = options.size(768 + 32 * options.rounds, 128)}));
  std::atomic<std::int64_t> rolls{0};
  StoreOptions store_options =
      journal_store_options(disk->directory() + "/data", options.size(32, 1) << 20);
  store_options.listener = [&rolls](const StoreEvent& event) {
    if (event.kind == StoreEvent::Kind::kRolled) ++rolls;
  };
  const LogOptions log_options{.segment_bytes = options.size(512, 32) << 10};
  ONCELOG_TRY_ASSIGN(const StoreLogs logs,
                     create_store_logs(store_options, options.size(256, 16), log_options));
  ONCELOG_TRY(fill_journal(logs, store_options));
  ONCELOG_TRY(stagger_segments(logs, log_options.segment_bytes));
  await_idle_disk(*disk);
  disk->set_flush_delay(std::chrono::milliseconds(2));

  RollingRun total;
  const auto appends = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const RollingRun run, append_across_rolls(options, logs, rolls));
    total.latency.merge(run.latency);
    total.rolls += run.rolls;
    total.checkpoints += run.checkpoints;
    return run.latency.quantile_us(0.99);
  };
  const auto flush = [&] {
    await_idle_disk(*disk);
    return one_flush_us(disk->directory() + "/block");
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, "us", appends, flush));
  disk->set_flush_delay({});
  outcome.notes = text(
      "{} appends, {} rolls, {} recovery points checkpointed; p50 {:.0f}, p90 {:.0f}, max {:.0f} "
      "us",
      total.latency.count(), total.rolls, total.checkpoints, total.latency.quantile_us(0.5),
      total.latency.quantile_us(0.9), total.latency.quantile_us(1));
  return outcome;
}

}  // namespace

std::vector<Target> slow_disk_targets() {
  return {
      {"S1", "append-during-disk-stall",
       "append p99 in one data directory while another takes 500 ms per flush, vs. no stall",
       Target::Bound::kAtMost, 2, measure_stalled_disk, SlowDisk::check_support},
      {"S2", "slow-disk-journal-latency",
       "p99 of 5,000 appends/s to 256 logs with rolls and checkpoints, vs. one 2 ms flush",
       Target::Bound::kAtMost, 3, measure_slow_journal, SlowDisk::check_support, kJournalStrategy}};
}

}  // namespace oncelog::tools::bench
