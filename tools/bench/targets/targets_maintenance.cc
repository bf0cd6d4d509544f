// Targets of compaction, retention and scrubbing: their speed and their effect on append latency.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/keyed_log.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using MaintenanceClock = std::chrono::steady_clock;

constexpr std::int64_t kBytesPerMib = 1 << 20;
constexpr std::int64_t kKeyedSegmentBytes = 16 * kBytesPerMib;
constexpr std::int64_t kAppendsPerSecond = 2000;

double elapsed_seconds(MaintenanceClock::time_point begin) {
  return std::chrono::duration<double>(MaintenanceClock::now() - begin).count();
}

/// Compaction removes half of each segment of this log.
struct KeyedLog {
  std::int64_t bytes;
  std::int64_t value_bytes = 1000;
  LogOptions options;

  explicit KeyedLog(const TargetOptions& target) : bytes(target.size(256, 2) * kBytesPerMib) {
    options.segment_bytes = kKeyedSegmentBytes;
    options.durability = Durability::kWritten;
    options.cleanup_compact = true;
    options.file_delete_delay_ms = 0;
  }
};

/// Flushes the log, so that a measurement does not wait for its writes.
Result<std::shared_ptr<Log>> make_keyed_log(Store& store, const KeyedLog& wanted) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Log> log, store.open_log({"keyed", 0}, wanted.options));
  ONCELOG_TRY(fill_keyed_log(*log, wanted.bytes, wanted.value_bytes));
  return log;
}

struct Compacted {
  double seconds = 0;
  CompactionResult result;
  double megabytes() const {
    return static_cast<double>(result.bytes_read + result.bytes_written) / 1e6;
  }
};

Result<Compacted> compact_once(Store& store, const KeyedLog& wanted) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Log> log, make_keyed_log(store, wanted));
  const auto begin = MaintenanceClock::now();
  Compacted out;
  ONCELOG_TRY_ASSIGN(out.result, log->compact());
  out.seconds = elapsed_seconds(begin);
  ONCELOG_TRY(store.delete_log(log->name()));
  return out;
}

/// Reads, writes and syncs as many bytes as a compaction did. Returns the MB/s of both directions.
Result<double> bare_copy(FileSystem& files, const std::string& source, const std::string& target,
                         const CompactionResult& bytes) {
  std::vector<std::byte> piece(static_cast<std::size_t>(kBytesPerMib));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from, files.open(source, OpenMode::kRead));
  const auto begin = MaintenanceClock::now();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to, files.open(target, OpenMode::kCreate));
  std::int64_t written = 0;
  for (std::int64_t read = 0; read < bytes.bytes_read; read += kBytesPerMib) {
    ONCELOG_TRY(from->read_at(read, piece));
    if (written >= bytes.bytes_written) continue;
    ONCELOG_TRY(to->write_at(written, piece));
    written += kBytesPerMib;
  }
  ONCELOG_TRY(to->sync());
  const double seconds = elapsed_seconds(begin);
  ONCELOG_TRY(files.unlink(target));
  return static_cast<double>(bytes.bytes_read + bytes.bytes_written) / 1e6 / seconds;
}

Result<std::shared_ptr<Store>> open_maintenance_store(const TargetOptions& options) {
  return Store::open({.data_dirs = {options.directory + "/data"},
                      .retention_interval_ms = 0,
                      .compaction_interval_ms = 0,
                      .commit = options.commit});
}

Result<Outcome> measure_compaction_throughput(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_maintenance_store(options));
  const KeyedLog wanted(options);
  ONCELOG_TRY_ASSIGN(const Compacted first, compact_once(*store, wanted));
  const std::string source = options.directory + "/raw";
  {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       io->files().open(source, OpenMode::kCreate));
    RecordValues pieces(kBytesPerMib);
    for (std::int64_t at = 0; at < first.result.bytes_read; at += kBytesPerMib)
      ONCELOG_TRY(file->write_at(at, std::as_bytes(std::span(pieces.next()))));
    ONCELOG_TRY(file->sync());
  }
  Result<Outcome> outcome = measure_pairs(
      options.rounds, "MB/s",
      [&]() -> Result<double> {
        ONCELOG_TRY_ASSIGN(const Compacted done, compact_once(*store, wanted));
        return done.megabytes() / done.seconds;
      },
      [&] { return bare_copy(io->files(), source, source + ".copy", first.result); });
  ONCELOG_TRY(io->files().unlink(source));
  return outcome;
}

/// The keys exceed the memory budget. Further memory must not grow with the size of the log.
Result<Outcome> measure_compaction_memory(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_maintenance_store(options));
  KeyedLog wanted(options);
  wanted.value_bytes = 100;
  wanted.options.cleaner_memory_bytes_max = 16 * kBytesPerMib;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Log> log, make_keyed_log(*store, wanted));
  const std::int64_t before = resident_bytes();
  std::atomic<bool> done{false};
  std::int64_t most = before;
  std::thread watcher([&] {
    while (!done) {
      most = std::max(most, resident_bytes());
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  });
  const Result<CompactionResult> result = log->compact();
  done = true;
  watcher.join();
  ONCELOG_TRY(result.status());
  Outcome outcome;
  outcome.unit = "MiB";
  outcome.ours = static_cast<double>(most - before) / static_cast<double>(kBytesPerMib);
  outcome.baseline = static_cast<double>(wanted.options.cleaner_memory_bytes_max) / kBytesPerMib;
  outcome.value = outcome.ours / outcome.baseline;
  outcome.notes = text("keys of {:.0f} % of the log in one pass",
                       100.0 * static_cast<double>(result->cleaned_to) /
                           static_cast<double>(std::max<Offset>(result->cleanable_to, 1)));
  return outcome;
}

/// The indexes of many segments are synced in the background, which delays appends for seconds.
Status wait_until_sealed(Log& log) {
  constexpr int kAttemptsMax = 3000;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    ONCELOG_TRY_ASSIGN(const LogState state, log.state());
    if (state.recovery_point == state.log_end) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return make_error(ErrorCode::kIo, "segments were not sealed within 30 seconds");
}

using MaintenanceTask = std::function<Status(Log&)>;

/// The p99 of durable appends at a fixed rate, in microseconds. If there is a `task`, it runs
/// concurrently on another log of the store, and the load ends early when it completes.
Result<double> append_p99(const TargetOptions& options, const ScratchStore& scratch,
                          const AppendWork& work, const KeyedLog& log,
                          const MaintenanceTask& task) {
  const LoadTimes times{
      .rate = kAppendsPerSecond, .warm_up_ms = options.size(100, 0), .run_ms = options.run_ms()};
  constexpr Concurrency kCallers{.callers = 16};  // so that one is free when an append is due
  std::shared_ptr<Log> other;
  if (task) {
    ONCELOG_TRY_ASSIGN(other, make_keyed_log(scratch.store(), log));
    ONCELOG_TRY(wait_until_sealed(*other));
  }
  AppendLoad appends(scratch.opened(), work, kCallers);
  Load load(real_clock(), times);
  Status task_status;
  std::thread worker;
  if (task) {
    worker = std::thread([&] {
      load.clock().sleep_until(load.begin_ns());
      task_status = task(*other);
      load.stop();
    });
  }
  const LoadResult result = appends.run(load);
  if (worker.joinable()) worker.join();
  ONCELOG_TRY(task_status);
  ONCELOG_TRY(result.status);
  if (other) {
    ONCELOG_TRY(scratch.store().delete_log(other->name()));
  }
  return result.latency.quantile_us(0.99);
}

Result<Outcome> measure_during_maintenance(const TargetOptions& options, const KeyedLog& log,
                                           const MaintenanceTask& task) {
  const AppendWork work{.commit = options.commit};
  ONCELOG_TRY_ASSIGN(const ScratchStore scratch, ScratchStore::open(options.directory, work));
  return measure_pairs(
      options.rounds, "us", [&] { return append_p99(options, scratch, work, log, task); },
      [&] { return append_p99(options, scratch, work, log, nullptr); });
}

/// Retention returns only after earlier file removals, which are part of the measured work.
Status wait_for_removals(Log& log) {
  return log.apply_retention().status();
}

Result<Outcome> measure_during_compaction(const TargetOptions& options) {
  return measure_during_maintenance(options, KeyedLog(options), [](Log& log) -> Status {
    ONCELOG_TRY(log.compact().status());
    return wait_for_removals(log);
  });
}

Result<Outcome> measure_during_retention(const TargetOptions& options) {
  KeyedLog log(options);
  log.options.cleanup_compact = false;
  log.options.retention_bytes = 0;
  log.options.segment_bytes = 256 << 10;  // a thousand segments
  return measure_during_maintenance(options, log, [](Log& deleted) -> Status {
    ONCELOG_TRY(deleted.apply_retention().status());
    return wait_for_removals(deleted);
  });
}

Result<Outcome> measure_during_scrub(const TargetOptions& options) {
  return measure_during_maintenance(options, KeyedLog(options), [&options](Log& log) -> Status {
    // One scrub takes 0.1 s, which is too short for a p99.
    const auto begin = MaintenanceClock::now();
    do {
      ONCELOG_TRY(log.scrub().status());
    } while (MaintenanceClock::now() - begin < std::chrono::milliseconds(options.run_ms()));
    return {};
  });
}

}  // namespace

std::vector<Target> maintenance_targets() {
  constexpr auto kAtMost = Target::Bound::kAtMost;
  return {
      {"U1", "compaction-throughput",
       "compaction of 256 MiB, half superseded, vs. reading and writing the same bytes",
       Target::Bound::kAtLeast, 0.3, measure_compaction_throughput},
      {"U2", "compaction-memory",
       "memory of a compaction whose keys exceed its budget, vs. the budget", kAtMost, 2,
       measure_compaction_memory},
      {"U3", "append-during-compaction",
       "p99 of 2,000 durable appends/s during a compaction, vs. without", kAtMost, 2,
       measure_during_compaction},
      {"U4", "append-during-retention",
       "p99 of 2,000 durable appends/s while 1,000 segments are deleted, vs. without", kAtMost, 2,
       measure_during_retention},
      {"U5", "append-during-scrub", "p99 of 2,000 durable appends/s during a scrub, vs. without",
       kAtMost, 2, measure_during_scrub},
  };
}

}  // namespace oncelog::tools::bench
