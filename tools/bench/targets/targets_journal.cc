// Targets of the shared journal: many logs that commit at once, and what opening costs afterwards.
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
#include "tools/bench/measure/rate_search.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/journal_load.h"
#include "tools/bench/workloads/left_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

namespace fs = std::filesystem;
using SteadyClock = std::chrono::steady_clock;

constexpr std::int64_t kMiB = 1 << 20;

Result<Outcome> measure_p4(const TargetOptions& options) {
  const std::string directory = options.directory + "/p4";
  const std::int64_t files = options.size(256, 16);
  const std::int64_t journal_mib = options.size(256, 2);
  const StoreOptions store = journal_store_options(directory, journal_mib * kMiB);
  ONCELOG_TRY_ASSIGN(JournalLogs logs, create_journal_logs(store, files));
  const auto ours = [&] { return append_closed_loop(logs, 64, options.run_time()); };
  ONCELOG_TRY(fill_journal(logs, store));
  const auto baseline = [&] {
    return run_baseline({"append-files", "--dir", directory + ".raw", "--files",
                         std::to_string(files), "--outstanding", "64", "--ms", options.run_ms()},
                        "per_second");
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, "appends/s", ours, baseline));
  logs.logs.clear();
  ONCELOG_TRY(logs.store->close());
  return outcome;
}

/// Searches for the highest rates of oncelog and of a journal of raw I/O, with interleaved probes.
Result<Outcome> measure_p15(const TargetOptions& options) {
  constexpr double kP99MsMax = 20;
  const std::string directory = options.directory + "/p15";
  const std::int64_t files = options.size(1024, 16);
  const std::int64_t journal_mib = options.size(256, 2);
  allow_many_files();
  const StoreOptions store = journal_store_options(directory, journal_mib * kMiB);
  ONCELOG_TRY_ASSIGN(const JournalLogs logs, create_journal_logs(store, files));
  ONCELOG_TRY(fill_journal(logs, store));  // the baseline's is preallocated too
  // A probe writes more than half of the journal, so it includes the syncs that reclaim space.
  const auto probe_time = [&](double rate) {
    const auto fill_ms = static_cast<std::int64_t>(150'000 / rate * 1000);
    return std::chrono::milliseconds(options.size(std::max<std::int64_t>(fill_ms, 2000), 20));
  };
  RateSearch ours(10'000, 320'000);
  RateSearch raw = ours;
  std::string notes = "p99 by rate:";
  for (int step = 0; step < options.size(5, 1); ++step) {
    ONCELOG_TRY_ASSIGN(const Histogram latency,
                       append_at_rate(logs, ours.rate(), probe_time(ours.rate())));
    const double p99_ms = static_cast<double>(latency.quantile(0.99)) / 1e6;
    notes += text("{} {:.0f}/s {:.1f} ms", step == 0 ? "" : ",", ours.rate(), p99_ms);
    ours.record(p99_ms < kP99MsMax);
    ONCELOG_TRY_ASSIGN(
        const double raw_p99_us,
        run_baseline({"journal-rate", "--dir", directory + ".raw", "--files", std::to_string(files),
                      "--rate", text("{:.0f}", raw.rate()), "--ms",
                      std::to_string(probe_time(raw.rate()).count()), "--journal-mib",
                      std::to_string(journal_mib), "--sync-mib", std::to_string(journal_mib / 2)},
                     "p99_us"));
    raw.record(raw_p99_us / 1000 < kP99MsMax);
  }
  ONCELOG_TRY(logs.store->close());
  return Outcome{.ours = ours.best(),
                 .baseline = raw.best(),
                 .value = ours.best(),
                 .unit = "appends/s",
                 .notes = std::move(notes)};
}

/// A data directory as a killed process leaves it, with 512 MiB in its journal.
Status leave_journal(const TargetOptions& options, const std::string& directory) {
  std::error_code ignored;
  fs::remove_all(directory, ignored);
  // So large that nothing makes room in it.
  const StoreOptions store = journal_store_options(directory, options.size(1200, 64) * kMiB);
  ONCELOG_TRY_ASSIGN(const JournalLogs logs, create_journal_logs(store, options.size(256, 16)));
  const fs::path journal = fs::path(directory) / kJournalFile;
  for (;;) {
    ONCELOG_TRY(
        append_closed_loop(logs, 1024, std::chrono::milliseconds(options.size(100, 10))).status());
    if (options.smoke ||
        fs::file_size(journal, ignored) >= static_cast<std::uintmax_t>(1030 * kMiB))
      return {};
  }
}

/// Takes from the logs' files what only the journal makes durable: the last entries of each log
/// that follow one another.
Status cut_to_journal(const std::string& directory) {
  struct Run {
    std::int64_t begin = 0;
    std::int64_t end = -1;
  };
  std::map<std::int32_t, Run> runs;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  ONCELOG_TRY_ASSIGN(
      std::shared_ptr<File> file,
      io->files().open(directory + '/' + std::string(kJournalFile), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(JournalReader reader, JournalReader::open(std::move(file)));
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) break;
    Run& run = runs[entry->partition];
    if (entry->position != run.end) run.begin = entry->position;
    run.end = entry->position + static_cast<std::int64_t>(entry->batches.size());
  }
  for (const auto& [partition, run] : runs) {
    const std::string log = directory + '/' + to_string(TopicPartition{"t", partition});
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

Result<Outcome> measure_open(const TargetOptions& options, bool power_cut) {
  const std::string directory = options.directory + "/p16";
  const std::string journal = directory + '/' + std::string(kJournalFile);
  const auto baseline = [&]() -> Result<double> {
    ONCELOG_TRY(leave_journal(options, directory));
    return run_baseline({"read-cold", "--file", journal, "--bytes", std::to_string(512 * kMiB)},
                        "ms");
  };
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY(leave_journal(options, directory));
    if (power_cut) ONCELOG_TRY(cut_to_journal(directory));
    ONCELOG_TRY(run_baseline({"read-cold", "--file", journal, "--bytes", "0"}, "ms").status());
    return time_to_open(directory);
  };
  return measure_pairs(options.rounds, "ms", ours, baseline);
}

}  // namespace

std::vector<Target> journal_targets() {
  return {
      {"P4", "journal-throughput",
       "durable 1 KiB appends to 256 logs, 64 in flight, vs. one fdatasync per file",
       Target::Bound::kAtLeast, 5, measure_p4},
      {"P15", "journal-latency",
       "highest rate to 1,024 logs with a p99 under 20 ms; baseline: a journal of raw I/O",
       Target::Bound::kAtLeast, 50'000, measure_p15},
      {"P16a", "journal-replay-kill",
       "open with a 512 MiB journal after a kill, vs. a cold read of it", Target::Bound::kAtMost,
       1.5, [](const TargetOptions& options) { return measure_open(options, false); }},
      {"P16b", "journal-replay-power-loss",
       "open with a 512 MiB journal after a power loss, vs. a cold read of it",
       Target::Bound::kAtMost, 3.5,
       [](const TargetOptions& options) { return measure_open(options, true); }}};
}

}  // namespace oncelog::tools::bench
