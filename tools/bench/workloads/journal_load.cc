// Closed-loop and fixed-rate appends to many logs.
#include "tools/bench/workloads/journal_load.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <random>
#include <thread>
#include <utility>

#include "oncelog/record_batch.h"

#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/journal_laps.h"

namespace oncelog::tools::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kAppendValueBytes = 950;  // with its headers a batch of 1 KiB

std::vector<std::byte> sample_batch() {
  const std::string value(kAppendValueBytes, 'x');
  RecordBatchBuilder batch(RecordBatchOptions{});
  batch.add({.timestamp_ms = 0, .value = value});
  const Buffer bytes = std::move(batch).finish();
  return {bytes.bytes().begin(), bytes.bytes().end()};
}

/// Keeps a number of appends in flight, each answer beginning the next one, on the thread that
/// answers. Counts acknowledged ones.
class ClosedLoop {
 public:
  explicit ClosedLoop(const JournalLogs& logs) : logs_(logs), batch_(sample_batch()) {}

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

  const JournalLogs& logs_;
  const std::vector<std::byte> batch_;
  SteadyClock::time_point end_;
  std::uint64_t acknowledged_ = 0;  // the answering thread's
  std::mutex mutex_;
  std::condition_variable ended_;
  int running_ = 0;
  std::optional<Error> failure_;
};

/// Latencies of appends that are due at a fixed rate, whatever the ones before them do.
class FixedRate {
 public:
  explicit FixedRate(const JournalLogs& logs) : logs_(logs), batch_(sample_batch()) {}

  Result<Histogram> run(double per_second, std::chrono::milliseconds time) {
    const auto begin = SteadyClock::now();
    const auto count =
        static_cast<std::size_t>(per_second * std::chrono::duration<double>(time).count());
    std::mt19937_64 random(1);
    for (std::size_t sent = 0; sent < count;) {
      const std::chrono::duration<double> passed = SteadyClock::now() - begin;
      const auto due = std::min(count, static_cast<std::size_t>(passed.count() * per_second) + 1);
      for (; sent < due; ++sent) {
        const std::chrono::duration<double> offset(static_cast<double>(sent) / per_second);
        append(*logs_.logs[random() % logs_.logs.size()],
               begin + std::chrono::duration_cast<SteadyClock::duration>(offset));
      }
      std::this_thread::sleep_for(std::chrono::microseconds(20));
    }
    while (answered_ < count)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    ONCELOG_TRY(status_);
    return std::move(latency_);
  }

 private:
  void append(Log& log, SteadyClock::time_point due) {
    log.append(Buffer::copy_of(batch_), {}, [this, due](const Result<AppendResult>& result) {
      latency_.record(std::chrono::nanoseconds(SteadyClock::now() - due).count());
      if (status_.ok()) status_ = result.status();
      ++answered_;
    });
  }

  const JournalLogs& logs_;
  const std::vector<std::byte> batch_;
  // Only callbacks use these two until all appends are acknowledged.
  Histogram latency_;
  Status status_;
  std::atomic<std::size_t> answered_{0};
};

}  // namespace

StoreOptions journal_store_options(const std::string& directory, std::int64_t journal_bytes) {
  return {.data_dirs = {directory},
          .open_files_max = 4096,
          .commit = CommitStrategy::kSharedJournal,
          .journal_bytes_max = journal_bytes,
          .reserve_bytes = 0};
}

Result<JournalLogs> create_journal_logs(const StoreOptions& options, std::int64_t count,
                                        const LogOptions& log_options) {
  JournalLogs out;
  ONCELOG_TRY_ASSIGN(out.store, Store::open(options));
  ONCELOG_TRY_ASSIGN(out.logs, create_partitions(*out.store, "t", count, log_options));
  return out;
}

Result<double> append_closed_loop(const JournalLogs& logs, int in_flight,
                                  std::chrono::milliseconds time) {
  return ClosedLoop(logs).run(in_flight, time);
}

Result<Histogram> append_at_rate(const JournalLogs& logs, double per_second,
                                 std::chrono::milliseconds time) {
  return FixedRate(logs).run(per_second, time);
}

bool is_journal_warm(const Store& store, const StoreOptions& options) {
  const std::uint64_t appended = store.metrics().appended_bytes;
  if (options.journal_bytes_max == 0) {
    const std::int64_t file_bytes = read_journal_progress(options.data_dirs.front()).file_bytes;
    return std::cmp_greater_equal(appended,
                                  bytes_to_wrap(std::max(file_bytes, kFewLogsJournalBytes)));
  }
  if (std::cmp_less(appended, options.journal_bytes_max)) return false;
  return std::cmp_greater_equal(appended, 4 * options.journal_bytes_max) ||
         read_journal_progress(options.data_dirs.front()).file_bytes >= options.journal_bytes_max;
}

Status fill_journal(const JournalLogs& logs, const StoreOptions& options) {
  while (!is_journal_warm(*logs.store, options))
    ONCELOG_TRY(append_closed_loop(logs, 64, std::chrono::milliseconds(50)).status());
  return {};
}

}  // namespace oncelog::tools::bench
