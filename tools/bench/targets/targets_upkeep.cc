// Targets of what goes on beside appends: compaction, retention and scrubbing, how fast and how
// little they are felt.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/keyed_log.h"
#include "tools/bench/workloads/left_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using UpkeepClock = std::chrono::steady_clock;

constexpr std::int64_t kUpkeepMiB = 1 << 20;
constexpr std::int64_t kUpkeepSegmentBytes = 16 * kUpkeepMiB;
constexpr std::int64_t kAppendsPerSecond = 2000;

double upkeep_seconds_since(UpkeepClock::time_point begin) {
  return std::chrono::duration<double>(UpkeepClock::now() - begin).count();
}

/// A log of which half goes by compaction, everywhere: every second record has one of few keys.
struct KeyedLog {
  std::int64_t bytes;
  std::int64_t value_bytes = 1000;
  LogOptions options;

  explicit KeyedLog(const TargetOptions& target) : bytes(target.size(256, 2) * kUpkeepMiB) {
    options.segment_bytes = kUpkeepSegmentBytes;
    options.durability = Durability::kWritten;
    options.cleanup_compact = true;
    options.file_delete_delay_ms = 0;
  }
};

/// All of it is on the disk when this returns: what is measured then does not wait for it.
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
  const auto begin = UpkeepClock::now();
  Compacted out;
  ONCELOG_TRY_ASSIGN(out.result, log->compact());
  out.seconds = upkeep_seconds_since(begin);
  ONCELOG_TRY(store.delete_log(log->name()));
  return out;
}

/// Reads so many bytes of a file and writes so many to another, and syncs it. MB/s of both.
Result<double> bare_copy(FileSystem& files, const std::string& source, const std::string& target,
                         const CompactionResult& bytes) {
  std::vector<std::byte> piece(static_cast<std::size_t>(kUpkeepMiB));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from, files.open(source, OpenMode::kRead));
  const auto begin = UpkeepClock::now();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to, files.open(target, OpenMode::kCreate));
  std::int64_t written = 0;
  for (std::int64_t read = 0; read < bytes.bytes_read; read += kUpkeepMiB) {
    ONCELOG_TRY(from->read_at(read, piece));
    if (written >= bytes.bytes_written) continue;
    ONCELOG_TRY(to->write_at(written, piece));
    written += kUpkeepMiB;
  }
  ONCELOG_TRY(to->sync());
  const double seconds = upkeep_seconds_since(begin);
  ONCELOG_TRY(files.unlink(target));
  return static_cast<double>(bytes.bytes_read + bytes.bytes_written) / 1e6 / seconds;
}

Result<std::shared_ptr<Store>> open_upkeep_store(const TargetOptions& options,
                                                 const std::string& name) {
  return Store::open({.data_dirs = {options.directory + '/' + name}, .commit = options.commit});
}

Result<Outcome> measure_u1(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_upkeep_store(options, "u1"));
  const KeyedLog wanted(options);
  ONCELOG_TRY_ASSIGN(const Compacted first, compact_once(*store, wanted));
  const std::string source = options.directory + "/u1.raw";
  {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       io->files().open(source, OpenMode::kCreate));
    const std::vector<std::byte> piece(static_cast<std::size_t>(kUpkeepMiB), std::byte{'x'});
    for (std::int64_t at = 0; at < first.result.bytes_read; at += kUpkeepMiB)
      ONCELOG_TRY(file->write_at(at, piece));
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

/// Many keys in a budget that they do not fit: what a pass takes besides must not follow the log.
Result<Outcome> measure_u2(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_upkeep_store(options, "u2"));
  KeyedLog wanted(options);
  wanted.value_bytes = 100;
  wanted.options.cleaner_memory_bytes_max = 16 * kUpkeepMiB;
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
  outcome.ours = static_cast<double>(most - before) / static_cast<double>(kUpkeepMiB);
  outcome.baseline = static_cast<double>(wanted.options.cleaner_memory_bytes_max) / kUpkeepMiB;
  outcome.value = outcome.ours / outcome.baseline;
  outcome.notes = text("keys of {:.0f} % of the log in one pass",
                       100.0 * static_cast<double>(result->cleaned_to) /
                           static_cast<double>(std::max<Offset>(result->cleanable_to, 1)));
  return outcome;
}

/// The indexes of many segments are synced in the background, which appends feel for seconds.
Status wait_until_sealed(Log& log) {
  constexpr int kTurnsMax = 3000;
  for (int turn = 0; turn < kTurnsMax; ++turn) {
    ONCELOG_TRY_ASSIGN(const LogState state, log.state());
    if (state.recovery_point == state.log_end) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return make_error(ErrorCode::kIo, "segments were not sealed within 30 seconds");
}

using Upkeep = std::function<Status(Log&)>;

/// p99 of durable appends that are due at a fixed rate, in microseconds; beside them `upkeep` of
/// another log of the store, as long as that takes, but for a second at most times.
Result<double> append_p99(const TargetOptions& options, const ScratchStore& scratch,
                          const AppendWork& work, const KeyedLog& log, const Upkeep& upkeep) {
  const LoadTimes times{.rate = kAppendsPerSecond,
                        .warm_up_ms = options.size(100, 0),
                        .run_ms = options.run_time().count()};
  constexpr Concurrency kCallers{.callers = 16};  // so that one is free when an append is due
  std::shared_ptr<Log> other;
  if (upkeep) {
    ONCELOG_TRY_ASSIGN(other, make_keyed_log(scratch.store(), log));
    ONCELOG_TRY(wait_until_sealed(*other));  // its making is not what is measured
  }
  Load load(real_clock(), times);
  Status kept;
  std::thread beside;
  if (upkeep) {
    beside = std::thread([&] {
      load.clock().sleep_until(load.begin_ns());
      kept = upkeep(*other);
      load.stop();
    });
  }
  const LoadResult result = run_appends(load, scratch, work, kCallers);
  if (beside.joinable()) beside.join();
  ONCELOG_TRY(kept);
  ONCELOG_TRY(result.status);
  if (other) {
    ONCELOG_TRY(scratch.store().delete_log(other->name()));
  }
  return static_cast<double>(result.latency.quantile(0.99)) / 1e3;
}

Result<Outcome> measure_beside(const TargetOptions& options, const KeyedLog& log,
                               const Upkeep& upkeep) {
  const AppendWork work{.commit = options.commit};
  ONCELOG_TRY_ASSIGN(const ScratchStore scratch, ScratchStore::open(options.directory, work));
  return measure_pairs(
      options.rounds, "us", [&] { return append_p99(options, scratch, work, log, upkeep); },
      [&] { return append_p99(options, scratch, work, log, nullptr); });
}

/// Retention answers when the files that were due before are gone: what gives their space back is
/// a part of the work.
Status wait_for_removals(Log& log) {
  return log.apply_retention().status();
}

Result<Outcome> measure_u3(const TargetOptions& options) {
  return measure_beside(options, KeyedLog(options), [](Log& log) -> Status {
    ONCELOG_TRY(log.compact().status());
    return wait_for_removals(log);
  });
}

Result<Outcome> measure_u4(const TargetOptions& options) {
  KeyedLog log(options);
  log.options.cleanup_compact = false;
  log.options.retention_bytes = 0;
  log.options.segment_bytes = 256 << 10;  // a thousand files go
  return measure_beside(options, log, [](Log& deleted) -> Status {
    ONCELOG_TRY(deleted.apply_retention().status());
    return wait_for_removals(deleted);
  });
}

Result<Outcome> measure_u5(const TargetOptions& options) {
  return measure_beside(options, KeyedLog(options), [&options](Log& log) -> Status {
    // One takes a tenth of a second, which is too short for a 99th percentile.
    const auto begin = UpkeepClock::now();
    do {
      ONCELOG_TRY(log.scrub().status());
    } while (UpkeepClock::now() - begin < options.run_time());
    return {};
  });
}

}  // namespace

std::vector<Target> upkeep_targets() {
  constexpr auto kAtMost = Target::Bound::kAtMost;
  return {
      {"U1", "compaction-throughput",
       "compaction of 256 MiB, half superseded, vs. reading and writing the same bytes",
       Target::Bound::kAtLeast, 0.3, measure_u1},
      {"U2", "compaction-memory",
       "memory of a compaction whose keys exceed its budget, vs. the budget", kAtMost, 2,
       measure_u2},
      {"U3", "append-during-compaction",
       "p99 of 2,000 durable appends/s during a compaction, vs. without", kAtMost, 2, measure_u3},
      {"U4", "append-during-retention",
       "p99 of 2,000 durable appends/s while 1,000 segments are deleted, vs. without", kAtMost, 2,
       measure_u4},
      {"U5", "append-during-scrub", "p99 of 2,000 durable appends/s during a scrub, vs. without",
       kAtMost, 2, measure_u5},
  };
}

}  // namespace oncelog::tools::bench
