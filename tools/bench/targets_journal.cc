// Targets of the shared journal: many logs that commit at once, and what opening costs afterwards.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/record_batch.h"
#include "oncelog/store.h"

#include "storage/journal/journal_reader.h"
#include "storage/segment/file_names.h"
#include "tools/bench/baseline.h"
#include "tools/bench/target.h"

namespace oncelog::tools::bench {
namespace {

namespace fs = std::filesystem;
using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kAppendValueBytes = 950;  // with its headers a batch of 1 KiB
constexpr std::int64_t kMiB = 1 << 20;

std::vector<std::byte> sample_batch() {
  const std::string value(kAppendValueBytes, 'x');
  RecordBatchBuilder batch(RecordBatchOptions{});
  batch.add({.timestamp_ms = 0, .value = value});
  const Buffer bytes = std::move(batch).finish();
  return {bytes.bytes().begin(), bytes.bytes().end()};
}

struct Logs {
  std::shared_ptr<Store> store;
  std::vector<std::shared_ptr<Log>> logs;
};

Result<Logs> open_logs(const std::string& directory, std::int64_t count,
                       std::int64_t journal_bytes) {
  StoreOptions options;
  options.data_dirs = {directory};
  options.commit = CommitStrategy::kSharedJournal;
  options.journal_bytes_max = journal_bytes;
  options.open_files_max = 4096;
  options.reserve_bytes = 0;  // nothing writes but the load
  Logs out;
  ONCELOG_TRY_ASSIGN(out.store, Store::open(options));
  for (int i = 0; i < count; ++i) {
    ONCELOG_TRY_ASSIGN(auto log, out.store->open_log({"t", i}, LogOptions{}));
    out.logs.push_back(std::move(log));
  }
  return out;
}

/// Keeps a number of appends in flight, each answer beginning the next one, on the thread that
/// answers. Counts acknowledged ones.
class ClosedLoop {
 public:
  explicit ClosedLoop(const Logs& logs) : logs_(logs), batch_(sample_batch()) {}

  Result<double> run(int in_flight, std::chrono::milliseconds time) {
    const auto begin = SteadyClock::now();
    end_ = begin + time;
    running_ = in_flight;
    for (int i = 0; i < in_flight; ++i)
      append(static_cast<std::uint64_t>(i));
    std::unique_lock lock(mutex_);
    ended_.wait(lock, [this] { return running_ == 0; });
    if (failure_) return *failure_;
    const std::chrono::duration<double> seconds = SteadyClock::now() - begin;
    return static_cast<double>(acknowledged_) / seconds.count();
  }

 private:
  void append(std::uint64_t turn) {
    const std::uint64_t mixed = (turn + 1) * 0x9e3779b97f4a7c15U;
    Log& log = *logs_.logs[(mixed >> 33) % logs_.logs.size()];
    log.append(Buffer::copy_of(batch_), {}, [this, mixed](const Result<AppendResult>& result) {
      if (result.ok() && SteadyClock::now() < end_) {
        ++acknowledged_;
        append(mixed);
        return;
      }
      const std::lock_guard lock(mutex_);
      if (!result.ok()) failure_ = result.error();
      --running_;
      ended_.notify_all();
    });
  }

  const Logs& logs_;
  const std::vector<std::byte> batch_;
  SteadyClock::time_point end_;
  std::uint64_t acknowledged_ = 0;  // the answering thread's
  std::mutex mutex_;
  std::condition_variable ended_;
  int running_ = 0;
  std::optional<Error> failure_;
};

/// Runs a load until the journal's file has its full size: zeros are written to it once, and frames
/// wait for their syncs.
Status fill_journal(const Logs& logs, const std::string& directory, std::int64_t journal_bytes) {
  const fs::path journal = fs::path(directory) / kJournalFile;
  const auto size = static_cast<std::uintmax_t>(journal_bytes);
  std::error_code ignored;
  for (int turn = 0; turn < 300 && fs::file_size(journal, ignored) < size; ++turn)
    ONCELOG_TRY(ClosedLoop(logs).run(64, std::chrono::milliseconds(200)).status());
  return {};
}

Result<Outcome> measure_p4(const TargetOptions& options) {
  const std::string directory = options.directory + "/p4";
  const std::int64_t files = options.size(256, 16);
  const std::int64_t journal_mib = options.size(256, 2);
  ONCELOG_TRY_ASSIGN(Logs logs, open_logs(directory, files, journal_mib * kMiB));
  const auto ours = [&] { return ClosedLoop(logs).run(64, options.run_time()); };
  ONCELOG_TRY(fill_journal(logs, directory, journal_mib * kMiB));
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

/// Latencies of appends that are due at a fixed rate, whatever the ones before them do.
class FixedRate {
 public:
  explicit FixedRate(const Logs& logs) : logs_(logs), batch_(sample_batch()) {}

  Result<std::vector<double>> run(double per_second, std::chrono::milliseconds time) {
    const auto begin = SteadyClock::now();
    const auto count =
        static_cast<std::size_t>(per_second * std::chrono::duration<double>(time).count());
    micros_.reserve(count);
    std::mt19937_64 random(1);
    for (std::size_t sent = 0; sent < count;) {
      const std::chrono::duration<double> passed = SteadyClock::now() - begin;
      const auto due = std::min(count, static_cast<std::size_t>(passed.count() * per_second));
      for (; sent < due; ++sent) {
        const std::chrono::duration<double> offset(static_cast<double>(sent) / per_second);
        append(*logs_.logs[random() % logs_.logs.size()],
               begin + std::chrono::duration_cast<SteadyClock::duration>(offset));
      }
      std::this_thread::sleep_for(std::chrono::microseconds(20));
    }
    while (answered_ < count)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    if (failed_ > 0) return make_error(ErrorCode::kIo, "appends failed");
    return std::move(micros_);
  }

 private:
  void append(Log& log, SteadyClock::time_point due) {
    log.append(Buffer::copy_of(batch_), {}, [this, due](const Result<AppendResult>& result) {
      micros_.push_back(
          std::chrono::duration<double, std::micro>(SteadyClock::now() - due).count());
      if (!result.ok()) ++failed_;
      ++answered_;
    });
  }

  const Logs& logs_;
  const std::vector<std::byte> batch_;
  std::vector<double> micros_;  // the answering thread's, until all are answered
  std::atomic<std::size_t> failed_{0};
  std::atomic<std::size_t> answered_{0};
};

double quantile(std::vector<double>& values, double p) {
  const auto index = static_cast<std::ptrdiff_t>(p * static_cast<double>(values.size() - 1));
  std::nth_element(values.begin(), values.begin() + index, values.end());
  return values[static_cast<std::size_t>(index)];
}

/// The worse of the ratios of p50 and p99. A p99.99 above 100 ms in the best round misses the
/// target, whatever they are.
Result<Outcome> measure_p15(const TargetOptions& options) {
  constexpr double kRate = 100'000;
  constexpr double kWorstUs = 100'000;
  const std::string directory = options.directory + "/p15";
  const std::int64_t files = options.size(1024, 16);
  const std::int64_t journal_mib = options.size(256, 2);
  const std::chrono::milliseconds time(options.size(10'000, 20));
  ONCELOG_TRY_ASSIGN(Logs logs, open_logs(directory, files, journal_mib * kMiB));
  ONCELOG_TRY(fill_journal(logs, directory, journal_mib * kMiB));  // as the baseline's is
  std::vector<double> p50;
  std::vector<double> worst;
  const auto ours = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(std::vector<double> micros, FixedRate(logs).run(kRate, time));
    p50.push_back(quantile(micros, 0.5));
    worst.push_back(quantile(micros, 0.9999));
    return quantile(micros, 0.99);
  };
  std::vector<double> baseline_p50;
  const auto baseline = [&]() -> Result<double> {
    ONCELOG_TRY_ASSIGN(
        const Json answer,
        run_program(kBaselineProgram, {"journal-rate", "--dir", directory + ".raw", "--files",
                                       std::to_string(files), "--ms", std::to_string(time.count()),
                                       "--journal-mib", std::to_string(journal_mib)}));
    baseline_p50.push_back(number_in(answer, "p50_us"));
    return number_in(answer, "p99_us");
  };
  ONCELOG_TRY_ASSIGN(Outcome outcome, measure_pairs(options.rounds, "us", ours, baseline));
  const double half = median(p50);
  const double baseline_half = median(baseline_p50);
  const double least_worst = *std::min_element(worst.begin(), worst.end());
  outcome.notes = "p50 " + std::to_string(half) + " vs. " + std::to_string(baseline_half) +
                  " us, p99.99 of the best round " + std::to_string(least_worst) + " us";
  outcome.value = std::max(outcome.value, half / baseline_half);
  if (least_worst > kWorstUs) outcome.value = std::max(outcome.value, least_worst / kWorstUs * 1.5);
  logs.logs.clear();
  ONCELOG_TRY(logs.store->close());
  return outcome;
}

/// A data directory as a killed process leaves it, with 512 MiB in its journal.
Status leave_journal(const TargetOptions& options, const std::string& directory) {
  std::error_code ignored;
  fs::remove_all(directory, ignored);
  // So large that nothing makes room in it.
  ONCELOG_TRY_ASSIGN(Logs logs,
                     open_logs(directory, options.size(256, 16), options.size(1200, 64) * kMiB));
  const fs::path journal = fs::path(directory) / kJournalFile;
  ClosedLoop load(logs);
  for (;;) {
    ONCELOG_TRY(load.run(1024, std::chrono::milliseconds(options.size(100, 10))).status());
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
       "p50 and p99 of 100,000 appends/s to 1,024 logs, vs. a journal of raw I/O",
       Target::Bound::kAtMost, 1.5, measure_p15},
      {"P16a", "journal-replay-kill",
       "open with a 512 MiB journal after a kill, vs. a cold read of it", Target::Bound::kAtMost,
       1.5, [](const TargetOptions& options) { return measure_open(options, false); }},
      {"P16b", "journal-replay-power-loss",
       "open with a 512 MiB journal after a power loss, vs. a cold read of it",
       Target::Bound::kAtMost, 3.5,
       [](const TargetOptions& options) { return measure_open(options, true); }}};
}

}  // namespace oncelog::tools::bench
