// Times only the fetch, not the append or the eviction before it.
#include "tools/bench/workloads/timed_fetches.h"

#include <random>
#include <vector>

#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/fetch_caller.h"

namespace oncelog::tools::bench {
namespace {

Result<RunFigures> time_fetches_of(Log& log, const TimedFetches& work, FetchKind kind) {
  std::vector<std::string> evicted;
  if (kind == FetchKind::kCold) {
    ONCELOG_TRY_ASSIGN(evicted, evict_partition(log.directory()));
  }
  FetchRequest request{.bytes_max = kTimedFetchBytes};
  if (kind == FetchKind::kCommitted) request.isolation = Isolation::kReadCommitted;
  FetchBuffer buffer;
  std::mt19937_64 random(1);
  RecordValues values(work.shape.value_bytes);
  Histogram latency;
  std::int64_t bytes = 0;
  const std::int64_t device_bytes = device_bytes_read();
  const std::int64_t end_ns = real_clock().now_ns() + work.run_ms * 1'000'000;
  do {
    request.offset = log.offsets().log_end;
    if (kind == FetchKind::kTailing) {
      ONCELOG_TRY(log.append(batch_of_shape(work.shape, values), {}).status());
    } else {
      request.offset = std::uniform_int_distribution<Offset>(0, request.offset - 1)(random);
      ONCELOG_TRY(evict_clean_files(evicted));
    }
    const std::int64_t before_ns = real_clock().now_ns();
    ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
    latency.record(real_clock().now_ns() - before_ns);
    bytes += page.bytes;
  } while (real_clock().now_ns() < end_ns);
  const auto count = static_cast<double>(latency.count());
  return RunFigures{
      .per_second = count * 1000 / static_cast<double>(work.run_ms),
      .p50_us = latency.quantile_us(0.5),
      .p99_us = latency.quantile_us(0.99),
      .read_bytes = static_cast<double>(bytes) / count,
      .read_device_bytes = static_cast<double>(device_bytes_read() - device_bytes) / count};
}

}  // namespace

Result<RunFigures> time_fetches(const std::string& directory, const TimedFetches& work,
                                FetchKind kind) {
  const bool is_tailing = kind == FetchKind::kTailing;
  // Without background work, a new store does not allocate its reserve during the run.
  ONCELOG_TRY_ASSIGN(
      const StoreLogs opened,
      create_store_logs({.data_dirs = {directory}, .background = false, .commit = work.commit}, 1,
                        {.durability = is_tailing ? Durability::kDurable : Durability::kWritten}));
  Log& log = *opened.logs.front();
  if (!is_tailing) {
    ONCELOG_TRY(kind == FetchKind::kCommitted ? fill_transactions(log, work.shape)
                                              : fill_log(log, work.shape));
    ONCELOG_TRY(log.flush());
  }
  return time_fetches_of(log, work, kind);
}

}  // namespace oncelog::tools::bench
