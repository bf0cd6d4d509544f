// Targets of the fetch path, with every page of the log in the page cache.
#include <algorithm>
#include <chrono>
#include <ctime>
#include <functional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

#include "tools/bench/peers/baseline.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/fill_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using ReadClock = std::chrono::steady_clock;

constexpr std::int64_t kReadMiB = 1 << 20;

double seconds_since(ReadClock::time_point begin) {
  return std::chrono::duration<double>(ReadClock::now() - begin).count();
}

/// An unsynced log of one segment.
struct CachedLog {
  std::shared_ptr<Store> store;
  std::shared_ptr<Log> log;
  std::string first_file() const { return log->directory() + "/00000000000000000000.log"; }
};

Result<CachedLog> open_cached_log(const TargetOptions& target) {
  LogOptions options;
  options.durability = Durability::kWritten;
  options.segment_bytes = 2000 * kReadMiB;
  options.retention_ms = -1;
  CachedLog opened;
  ONCELOG_TRY_ASSIGN(opened.store, Store::open({.data_dirs = {target.directory + "/data"},
                                                .commit = target.commit}));
  ONCELOG_TRY_ASSIGN(opened.log, opened.store->open_log({.topic = "t", .partition = 0}, options));
  return opened;
}

double cpu_seconds() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

/// Reads a whole log as a consumer would, in pages of the default size. Returns MB per second of
/// CPU time, which other processes do not affect.
Result<double> read_whole_log(const Log& log, FetchBuffer& buffer) {
  FetchRequest request;
  request.isolation = Isolation::kReadCommitted;
  request.verify_crc = true;
  const Offset end = log.offsets().last_stable;
  std::int64_t bytes = 0;
  const double begin = cpu_seconds();
  while (request.offset < end) {
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    bytes += page.bytes;
    request.offset = page.next_offset;
  }
  return static_cast<double>(bytes) / 1e6 / (cpu_seconds() - begin);
}

Result<Outcome> measure_fetch_throughput(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const CachedLog opened, open_cached_log(options));
  ONCELOG_TRY(
      fill_log(*opened.log,
               {.bytes = options.size(1024, 4) * kReadMiB, .records = 10, .value_bytes = 1024}));
  ONCELOG_TRY(opened.log->flush());
  FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(
      const Outcome outcome,
      measure_pairs(
          options.rounds, "MB/s", [&] { return read_whole_log(*opened.log, buffer); },
          [&] {
            return run_baseline({"read-crc", "--file", opened.first_file()}, "mb_per_second");
          }));
  ONCELOG_TRY(opened.store->close());
  return outcome;
}

/// Reads a log of durable 1 KiB appends. It is not flushed, and the store is not polled meanwhile,
/// so with the journal the newest batches come from memory.
Result<double> fetch_durable_log(const TargetOptions& options, CommitStrategy commit) {
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own,
                     TemporaryDirectory::make_in(options.directory, "run"));
  ONCELOG_TRY_ASSIGN(
      const StoreLogs one,
      create_store_logs({.data_dirs = {own.path()}, .driver = Driver::kCaller, .commit = commit},
                        1));
  const Log& log = *one.logs.front();
  AppendLoad appends(one, {}, {.in_flight = 32, .polls_store = true});
  ONCELOG_TRY(
      appends.run_until(1, [&] { return log.offsets().log_end >= options.size(32'768, 64); }));
  FetchBuffer buffer;
  std::vector<double> rates;
  const auto read = [&]() -> Status {
    ONCELOG_TRY_ASSIGN(const double rate, read_whole_log(log, buffer));
    rates.push_back(rate);
    return {};
  };
  ONCELOG_TRY(measure_calls(options.run_ms() / 2, read).status());
  return median(std::move(rates));
}

Result<Outcome> measure_fetch_by_strategy(const TargetOptions& options) {
  return measure_strategies(options.rounds, "MB/s", [&](CommitStrategy commit) {
    return fetch_durable_log(options, commit);
  });
}

/// Median time of fetches like `request`, at random offsets.
Result<double> random_fetch_p50(const TargetOptions& options, const Log& log, FetchRequest request,
                                FetchBuffer& buffer) {
  std::mt19937_64 random(1);
  const Offset visible_end = request.isolation == Isolation::kReadCommitted
                                 ? log.offsets().last_stable
                                 : log.offsets().high_watermark;
  std::uniform_int_distribution<Offset> offsets(0, visible_end - 1);
  const auto fetch = [&]() -> Status {
    request.offset = offsets(random);
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    if (!page.batches().empty()) return {};
    return make_error(ErrorCode::kIo,
                      text("the fetch at offset {} returned no batch", request.offset));
  };
  ONCELOG_TRY_ASSIGN(const LoadResult result, measure_calls(options.run_ms(), fetch));
  return result.latency.quantile_us(0.5);
}

Result<Outcome> measure_fetch_latency(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(const CachedLog opened, open_cached_log(options));
  ONCELOG_TRY(fill_log(
      *opened.log, {.bytes = options.size(256, 1) * kReadMiB, .records = 1, .value_bytes = 950}));
  ONCELOG_TRY(opened.log->flush());
  FetchBuffer buffer;
  FetchRequest request;
  request.bytes_max = 4096;
  ONCELOG_TRY_ASSIGN(const Outcome outcome,
                     measure_pairs(
                         options.rounds, "us",
                         [&] { return random_fetch_p50(options, *opened.log, request, buffer); },
                         [&] {
                           return run_baseline({"read-one", "--file", opened.first_file(), "--ms",
                                                std::to_string(options.run_ms())},
                                               "p50_us");
                         }));
  ONCELOG_TRY(opened.store->close());
  return outcome;
}

Result<Outcome> measure_fetch_with_aborts(const TargetOptions& options) {
  ONCELOG_TRY_ASSIGN(CachedLog opened, open_cached_log(options));
  ONCELOG_TRY(fill_aborted(
      *opened.log,
      {.segments = options.size(1000, 4), .per_segment = options.size(1000, 50), .open = 50}));
  ONCELOG_TRY(opened.log->flush());
  FetchBuffer buffer;
  FetchRequest undecided;  // the first transaction is open, so nothing after it is committed
  undecided.bytes_max = 4096;
  undecided.verdicts = true;
  std::vector<double> while_open;
  for (int i = 0; i < options.rounds; ++i) {
    ONCELOG_TRY_ASSIGN(const double p50, random_fetch_p50(options, *opened.log, undecided, buffer));
    while_open.push_back(p50);
  }
  ONCELOG_TRY(abort_first(*opened.log));
  ONCELOG_TRY(opened.store->close());

  ONCELOG_TRY_ASSIGN(opened, open_cached_log(options));
  FetchRequest committed;
  committed.bytes_max = 4096;
  committed.isolation = Isolation::kReadCommitted;
  committed.offset = opened.log->offsets().high_watermark / 2;
  const auto before = ReadClock::now();
  ONCELOG_TRY_ASSIGN(const FetchPage page, opened.log->fetch(committed, buffer));
  const double first_us = seconds_since(before) * 1e6;
  const std::size_t found = page.aborted().size();
  std::vector<double> ended;
  for (int i = 0; i < options.rounds; ++i) {
    ONCELOG_TRY_ASSIGN(const double p50, random_fetch_p50(options, *opened.log, committed, buffer));
    ended.push_back(p50);
  }
  ONCELOG_TRY(opened.store->close());
  Outcome outcome;
  outcome.unit = "us";
  outcome.ours = std::max(median(while_open), median(ended));
  outcome.value = outcome.ours;
  outcome.notes = text(
      "whole fetch; {:.1f} us while the first transaction is open, {:.1f} when "
      "it was aborted at the end; {} transactions found; {:.0f} us with no "
      "index in memory",
      median(while_open), median(ended), found, first_us);
  return outcome;
}

}  // namespace

std::vector<Target> fetch_targets() {
  using enum Target::Bound;
  return {{"P6", "fetch-throughput",
           "read_committed fetch of 1 GiB with CRC checks, vs. reading and hashing the file",
           kAtLeast, 0.85, measure_fetch_throughput},
          {"P7", "fetch-latency",
           "p50 of a fetch at a random offset, 1 KiB batches, vs. one 4 KiB read", kAtMost, 3,
           measure_fetch_latency},
          {"P12", "fetch-with-aborts",
           "p50 of a fetch among 1,000,000 aborted transactions in 1,000 segments", kAtMost, 50,
           measure_fetch_with_aborts},
          {"J3", "journal-vs-per-log-fetch",
           "fetch of 32,768 durable 1 KiB appends with CRC checks, vs. per-log syncs", kAtLeast,
           0.9, measure_fetch_by_strategy, nullptr, kBothStrategies}};
}

}  // namespace oncelog::tools::bench
