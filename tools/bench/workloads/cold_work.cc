// Consumers, compactions, scrubs and moves of uncached logs.
#include "tools/bench/workloads/cold_work.h"

#include <future>
#include <utility>

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/keyed_log.h"

namespace oncelog::tools::bench {
namespace {

/// The consumer of one log.
class ColdConsumer {
 public:
  explicit ColdConsumer(std::shared_ptr<Log> log) : log_(std::move(log)) {}

  /// The result is the size of the page.
  std::future<Result<std::int64_t>> start_fetch() {
    const auto fetched = std::make_shared<std::promise<Result<std::int64_t>>>();
    const auto done = [this, fetched](const Result<FetchPage>& page) {
      fetched->set_value(advance(page));
    };
    std::future<Result<std::int64_t>> bytes = fetched->get_future();
    if (const auto page = log_->fetch_async({.offset = next_offset_}, buffer_, done)) done(*page);
    return bytes;
  }

 private:
  Result<std::int64_t> advance(const Result<FetchPage>& page) {
    ONCELOG_TRY(page.status());
    next_offset_ = page->next_offset;
    return page->bytes;
  }

  std::shared_ptr<Log> log_;
  FetchBuffer buffer_;
  Offset next_offset_ = 0;
};

Result<std::int64_t> fetch_from_all(std::vector<ColdConsumer>& consumers) {
  std::vector<std::future<Result<std::int64_t>>> fetches;
  fetches.reserve(consumers.size());
  for (ColdConsumer& consumer : consumers)
    fetches.push_back(consumer.start_fetch());
  for (const auto& fetch : fetches)
    fetch.wait();  // also after an error, because the fetches use the buffers
  std::int64_t total = 0;
  for (auto& fetch : fetches) {
    ONCELOG_TRY_ASSIGN(const std::int64_t bytes, fetch.get());
    total += bytes;
  }
  return total;
}

/// Each step calls `work` with the index of the next log.
ColdStep step_per_log(const ColdLogs& cold, std::function<Status(Log&, std::size_t)> work) {
  return [cold, work = std::move(work), next = std::size_t{0}]() mutable -> Result<std::int64_t> {
    if (next == cold.logs.size()) return std::int64_t{0};
    const std::size_t index = next++;
    ONCELOG_TRY(work(*cold.logs[index], index));
    return cold.bytes_each;
  };
}

}  // namespace

Result<ColdLogs> create_cold_logs(Store& store, std::int64_t count, std::int64_t bytes_each) {
  const std::vector<DataDirSummary> data_dirs = store.data_dirs();
  const LogOptions options{
      .file_delete_delay_ms = 0, .cleanup_compact = true, .durability = Durability::kWritten};
  std::vector<NewLog> wanted;
  wanted.reserve(static_cast<std::size_t>(count));
  for (std::int32_t partition = 0; partition < count; ++partition) {
    wanted.push_back({.name = {"cold", partition},
                      .options = options,
                      .data_dirs = {data_dirs[wanted.size() % data_dirs.size()].path}});
  }
  ColdLogs cold{{}, bytes_each};
  for (const OpenOutcome& outcome : store.create_logs(wanted)) {
    ONCELOG_TRY(outcome.log.status());
    ONCELOG_TRY(fill_keyed_log(**outcome.log, bytes_each, 1000));
    cold.logs.push_back(*outcome.log);
  }
  return cold;
}

ColdStep consume_steps(Store& /*store*/, const ColdLogs& cold) {
  const auto consumers =
      std::make_shared<std::vector<ColdConsumer>>(cold.logs.begin(), cold.logs.end());
  return [consumers] { return fetch_from_all(*consumers); };
}

ColdStep compact_steps(Store& /*store*/, const ColdLogs& cold) {
  return step_per_log(cold, [](Log& log, std::size_t) { return log.compact().status(); });
}

ColdStep scrub_steps(Store& /*store*/, const ColdLogs& cold) {
  return step_per_log(cold, [](Log& log, std::size_t) { return log.scrub().status(); });
}

ColdStep move_steps(Store& store, const ColdLogs& cold) {
  return step_per_log(cold, [&store, data_dirs = store.data_dirs()](Log& log, std::size_t index) {
    return store.move_log(log.name(), data_dirs[(index + 1) % data_dirs.size()].path);
  });
}

double mb_per_second_between(const std::vector<ColdProgress>& progress, std::int64_t begin_ns,
                             std::int64_t end_ns) {
  ColdProgress first;
  ColdProgress last;
  for (const ColdProgress& entry : progress) {
    if (entry.time_ns <= begin_ns) first = entry;
    if (entry.time_ns <= end_ns) last = entry;
  }
  if (last.time_ns == first.time_ns) return 0;
  return static_cast<double>(last.bytes - first.bytes) * 1000 /
         static_cast<double>(last.time_ns - first.time_ns);
}

ColdWorker::ColdWorker(Store& store, ColdStep step)
    : store_(store), progress_{{real_clock().now_ns(), 0}}, thread_([this, step = std::move(step)] {
        status_ = run_steps(step);
        ended_ = true;
      }) {}

ColdWorker::~ColdWorker() {
  static_cast<void>(finish());
}

Status ColdWorker::run_steps(const ColdStep& step) {
  do {
    ONCELOG_TRY_ASSIGN(const std::int64_t bytes, step());
    if (bytes == 0) break;
    progress_.push_back({real_clock().now_ns(), progress_.back().bytes + bytes});
  } while (!stopping_);
  return {};
}

Result<std::vector<ColdProgress>> ColdWorker::finish() {
  stopping_ = true;
  while (!ended_)
    store_.poll(1'000'000);
  if (thread_.joinable()) thread_.join();
  ONCELOG_TRY(status_);
  return progress_;
}

}  // namespace oncelog::tools::bench
