// The producer and the two consumers of the mixed workload.
#include "tools/bench/workloads/mixed_load.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <functional>
#include <future>
#include <mutex>
#include <random>
#include <utility>
#include <vector>

#include "oncelog/presets.h"

#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/fetch_caller.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kMixedValueBytesMax = 256 << 10;
constexpr std::int64_t kTailingPollsPerSecond = 500;
constexpr std::int64_t kColdFetchesPerSecond = 10;

/// Fetches each acknowledged batch once.
class TailingConsumer {
 public:
  /// From any thread.
  void add(const Log& log, Offset offset) {
    const std::lock_guard lock(mutex_);
    unread_.emplace_back(&log, offset);
  }
  /// Looks for new batches whenever `polls` is due.
  Result<LoadResult> run(Load& polls) {
    LoadResult result = polls.empty_result();
    FetchBuffer buffer;
    while (polls.next()) {
      for (const auto& [log, offset] : take()) {
        const std::int64_t begun_ns = polls.clock().now_ns();
        const auto page = log->fetch(
            {.offset = offset, .bytes_max = 1, .isolation = Isolation::kReadCommitted}, buffer);
        if (offset < log->offsets().log_start) continue;  // retention came first
        ONCELOG_TRY(page.status());
        polls.record(result, begun_ns);
      }
    }
    result.rate = 0;
    return result;
  }

 private:
  std::vector<std::pair<const Log*, Offset>> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(unread_, {});
  }

  std::mutex mutex_;
  std::vector<std::pair<const Log*, Offset>> unread_;
};

/// One idempotent producer. Log i gets a share of 1 / (i + 1) of the first one's appends.
class UnevenProducer {
 public:
  UnevenProducer(const StoreLogs& target, TailingConsumer& consumer, RecordValues& values)
      : logs_(target.logs),
        consumer_(consumer),
        sequences_(logs_.size()),
        choose_log_(logs_.size(), 0.5, static_cast<double>(logs_.size()) + 0.5,
                    [](double rank) { return 1 / rank; }),
        values_(values) {}

  void append(std::function<void(Status)> done) {
    constexpr std::uint32_t kKeys = 1'000;
    const std::size_t index = choose_log_(random_);
    const auto sequence = static_cast<Sequence>(sequences_[index]++ & INT32_MAX);
    const auto bytes = static_cast<std::size_t>(choose_bytes_(random_));
    RecordBatchBuilder batch({.producer = producer_of(0), .base_sequence = sequence});
    batch.add({.timestamp_ms = std::int64_t{std::time(nullptr)} * 1'000,
               .key = std::to_string(random_() % kKeys),
               .value = values_.next(bytes)});
    Log& log = *logs_[index];
    log.append(std::move(batch).finish(), {},
               [this, &log, then = std::move(done)](const Result<AppendResult>& result) {
                 if (result.ok()) consumer_.add(log, result->last_offset);
                 then(result.status());
               });
  }

 private:
  const std::vector<std::shared_ptr<Log>>& logs_;
  TailingConsumer& consumer_;
  std::vector<std::int64_t> sequences_;
  std::mt19937 random_{static_cast<std::uint32_t>(logs_.size())};
  std::discrete_distribution<std::size_t> choose_log_;
  std::lognormal_distribution<double> choose_bytes_{std::log(1024.0), 1.5};
  RecordValues& values_;
};

/// Reads the start of the log from the disk, once its first segment is sealed.
Result<LoadResult> fetch_old_segments(const Log& log, Load& turns) {
  LoadResult result = turns.empty_result();
  FetchBuffer buffer;
  while (turns.next()) {
    const Offset start = log.offsets().log_start;
    ONCELOG_TRY_ASSIGN(const LogState state, log.state());
    if (state.segments.size() < 2) continue;
    const Status evicted = evict_clean_files({text("{}/{:020}.log", log.directory(), start)});
    const std::int64_t begun_ns = turns.clock().now_ns();
    const auto page = log.fetch({.offset = start, .bytes_max = 256 << 10}, buffer);
    if (start < log.offsets().log_start) continue;  // retention came first
    ONCELOG_TRY(evicted);
    ONCELOG_TRY(page.status());
    turns.record(result, begun_ns);
  }
  result.rate = 0;
  return result;
}

}  // namespace

Result<StoreLogs> create_mixed_logs(const std::string& directory, std::int64_t count,
                                    CommitStrategy commit) {
  StoreOptions options = broker_preset({directory});
  options.commit = commit;
  options.retention_interval_ms = 10'000;
  StoreLogs out;
  ONCELOG_TRY_ASSIGN(out.store, Store::open(options));
  std::vector<NewLog> wanted;
  for (std::int32_t i = 0; i < count; ++i) {
    LogOptions& log = wanted.emplace_back(NewLog{{"bench", i}}).options;
    log.segment_bytes = 16 << 20;
    log.retention_bytes = 32 << 20;
    log.file_delete_delay_ms = 1'000;
    log.cleanup_compact = i % 10 == 2;
    log.cleanup_delete = !log.cleanup_compact;
  }
  for (OpenOutcome& created : out.store->create_logs(wanted)) {
    ONCELOG_TRY_ASSIGN(out.logs.emplace_back(), std::move(created.log));
  }
  return out;
}

MixedLoads::MixedLoads(const LoadTimes& times)
    : values(kMixedValueBytesMax),
      appends(real_clock(), times),
      tailing_polls(real_clock(), {kTailingPollsPerSecond, times.warm_up_ms, times.run_ms}),
      cold_fetches(real_clock(), {kColdFetchesPerSecond, times.warm_up_ms, times.run_ms}) {}

Result<MixedResult> run_mixed_load(const StoreLogs& target, MixedLoads& loads) {
  TailingConsumer consumer;
  UnevenProducer producer(target, consumer, loads.values);
  auto tailing = std::async(std::launch::async, [&] { return consumer.run(loads.tailing_polls); });
  auto cold = std::async(std::launch::async, [&] {
    return fetch_old_segments(*target.logs.front(), loads.cold_fetches);
  });
  const AsyncOperation append{[] {}, std::bind_front(&UnevenProducer::append, &producer)};
  MixedResult result;
  result.appends =
      run_async(loads.appends, std::vector<AsyncOperation>(kOpenLoopInFlightMax, append));
  loads.tailing_polls.stop();
  loads.cold_fetches.stop();
  ONCELOG_TRY(result.appends.status);
  ONCELOG_TRY_ASSIGN(result.tailing_fetches, tailing.get());
  ONCELOG_TRY_ASSIGN(result.cold_fetches, cold.get());
  return result;
}

}  // namespace oncelog::tools::bench
