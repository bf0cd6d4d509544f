// Targets of the shared journal: the throughput of many logs, and the replay after a crash.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/store.h"

#include "storage/journal/journal_reader.h"
#include "storage/segment/file_names.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/journal_progress.h"
#include "tools/bench/workloads/many_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

namespace fs = std::filesystem;
using SteadyClock = std::chrono::steady_clock;

constexpr std::int64_t kMiB = 1 << 20;

Result<Outcome> measure_journal_throughput(const TargetOptions& options) {
  const std::string directory = options.directory + "/data";
  const std::int64_t files = options.size(256, 16);
  const std::int64_t journal_mib = options.size(256, 2);
  const StoreOptions store = journal_store_options(directory, journal_mib * kMiB);
  ONCELOG_TRY_ASSIGN(StoreLogs logs, create_store_logs(store, files));
  AppendLoad appends(logs, kRandomKibBatches, {.in_flight = 64});
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(const LoadResult result, appends.measure({.run_ms = options.run_ms()}));
    return result.per_second();
  };
  ONCELOG_TRY(fill_journal(logs, store));
  const auto baseline = [&] {
    return run_baseline(
        {"append-files", "--dir", directory + ".raw", "--files", std::to_string(files),
         "--outstanding", "64", "--ms", std::to_string(options.run_ms())},
        "per_second");
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, "appends/s", ours, baseline));
  logs.logs.clear();
  ONCELOG_TRY(logs.store->close());
  return outcome;
}

/// Appends 512 MiB through the journal, and does not close the store.
Status write_crashed_journal(const TargetOptions& options, const std::string& directory) {
  std::error_code ignored;
  fs::remove_all(directory, ignored);
  // The journal is so large that no space is reclaimed.
  const StoreOptions store = journal_store_options(directory, options.size(1200, 64) * kMiB);
  ONCELOG_TRY_ASSIGN(const StoreLogs logs, create_store_logs(store, options.size(256, 16)));
  // Larger groups would be written directly.
  AppendLoad appends(logs, kRandomKibBatches, {.in_flight = 4 * std::ssize(logs.logs)});
  return appends.run_until(20, [&] {
    return std::cmp_greater_equal(logs.store->metrics().appended_bytes,
                                  options.size(512, 1) * kMiB);
  });
}

Result<JournalReader> open_journal_reader(Io& io, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file,
                     io.files().open(directory + '/' + std::string(kJournalFile), OpenMode::kRead));
  return JournalReader::open(file);
}

/// The size of the entries that replay must read. The store may have reclaimed the older ones.
Result<std::int64_t> live_journal_bytes(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(JournalReader reader, open_journal_reader(*io, directory));
  std::size_t bytes = 0;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) return static_cast<std::int64_t>(bytes);
    bytes += kJournalEntryBytes + entry->topic.size() + entry->batches.size();
  }
}

/// Simulates a power loss: removes each log's last contiguous run of entries from its segment.
Status truncate_journaled_bytes(const std::string& directory) {
  struct Run {
    std::int64_t begin = 0;
    std::int64_t end = -1;
  };
  std::map<std::int32_t, Run> runs;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(JournalReader reader, open_journal_reader(*io, directory));
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) break;
    Run& run = runs[entry->partition];
    if (entry->position != run.end) run.begin = entry->position;
    run.end = entry->position + static_cast<std::int64_t>(entry->batches.size());
  }
  for (const auto& [partition, run] : runs) {
    const std::string log = directory + '/' + to_string(TopicPartition{"bench", partition});
    fs::resize_file(log + '/' + file_name(FileKind::kLog, 0), static_cast<std::size_t>(run.begin));
  }
  return {};
}

Result<double> time_to_open(const std::string& directory) {
  const auto begin = SteadyClock::now();
  const Result<std::shared_ptr<Store>> store = Store::open({.data_dirs = {directory}});
  const std::chrono::duration<double, std::milli> time = SteadyClock::now() - begin;
  ONCELOG_TRY(store.status());
  return time.count();
}

Result<Outcome> measure_journal_replay(const TargetOptions& options, bool power_loss) {
  const std::string directory = options.directory + "/data";
  const std::string journal = directory + '/' + std::string(kJournalFile);
  std::int64_t live_bytes = 0;
  const auto baseline = [&]() -> Result<double> {
    ONCELOG_TRY(write_crashed_journal(options, directory));
    ONCELOG_TRY_ASSIGN(live_bytes, live_journal_bytes(directory));
    return run_baseline({"read-cold", "--file", journal, "--bytes", std::to_string(live_bytes)},
                        "ms");
  };
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY(write_crashed_journal(options, directory));
    if (power_loss) ONCELOG_TRY(truncate_journaled_bytes(directory));
    ONCELOG_TRY(run_baseline({"read-cold", "--file", journal, "--bytes", "0"}, "ms").status());
    return time_to_open(directory);
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, "ms", ours, baseline));
  outcome.notes = text("{} MiB of live entries", live_bytes / kMiB);
  return outcome;
}

}  // namespace

std::vector<Target> journal_targets() {
  return {
      {"P4", "journal-throughput",
       "durable 1 KiB appends to 256 logs, 64 in flight, vs. one fdatasync per file",
       Target::Bound::kAtLeast, 5, measure_journal_throughput, nullptr, kJournalStrategy},
      {"P16a", "journal-replay-kill",
       "open with a 512 MiB journal after a kill, vs. a cold read of it", Target::Bound::kAtMost,
       1.5, [](const TargetOptions& options) { return measure_journal_replay(options, false); },
       nullptr, kJournalStrategy},
      {"P16b", "journal-replay-power-loss",
       "open with a 512 MiB journal after a power loss, vs. a cold read of it",
       Target::Bound::kAtMost, 3.5,
       [](const TargetOptions& options) { return measure_journal_replay(options, true); }, nullptr,
       kJournalStrategy}};
}

}  // namespace oncelog::tools::bench
