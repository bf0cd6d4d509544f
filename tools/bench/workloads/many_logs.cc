// oncelog's side of the many-log workload.
#include "tools/bench/workloads/many_logs.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_load.h"
#include "tools/bench/workloads/cache_evictor.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/fetch_caller.h"
#include "tools/bench/workloads/journal_progress.h"
#include "tools/common/open_file_limit.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// `encoded_bytes` is the size of a batch with its headers.
Result<ManyLogsRun> measure_warm_store(AppendLoad& appends, const std::string& data_dir,
                                       const ManyLogsWork& work, std::size_t encoded_bytes,
                                       const CacheEvictor& evictor) {
  const JournalProgress before = read_journal_progress(data_dir);
  ManyLogsRun run{.figures = {}, .journal_bytes = before.file_bytes};
  LoadResult total;
  double count = 0;
  do {
    const double evictor_ms = evictor.cpu_ms();
    ONCELOG_TRY_ASSIGN(const LoadResult part,
                       appends.measure({.rate = work.rate, .run_ms = work.run_ms}));
    total.cpu_ms += part.cpu_ms - (evictor.cpu_ms() - evictor_ms);
    total.latency.merge(part.latency);
    total.unbegun += part.unbegun;
    count += part.per_second() * static_cast<double>(part.run_ms) / 1000;
    run.run_ms += part.run_ms;
    run.journal_final_bytes = read_journal_progress(data_dir).file_bytes;
    if (run.journal_final_bytes == 0) break;
    run.journals_appended =
        count * static_cast<double>(encoded_bytes) / static_cast<double>(run.journal_final_bytes);
  } while (work.extends_run && run.journals_appended < kJournalLapsMin);
  run.figures = figures_of(total);
  run.figures.per_second = count * 1000 / static_cast<double>(run.run_ms);
  run.journal_laps = journal_laps_since(data_dir, before);
  return run;
}

Result<ManyLogsRun> warm_up_and_measure(const StoreLogs& logs, const StoreOptions& options,
                                        const ManyLogsWork& work) {
  const AppendWork batches{
      .record_bytes = work.record_bytes, .records = work.records, .log_choice = LogChoice::kRandom};
  const Buffer batch = BatchSource(batches, 0).next().bytes;
  const auto is_warm = [&] {
    const std::uint64_t appended = logs.store->metrics().appended_bytes;
    if (work.warm_up_mib > 0)
      return std::cmp_greater_equal(appended / batch.size(),
                                    (work.warm_up_mib << 20) / work.batch_bytes());
    return std::cmp_greater_equal(appended, work.cache_warm_up_mib() << 20) &&
           (options.commit != CommitStrategy::kSharedJournal ||
            is_journal_warm(*logs.store, options));
  };
  const std::string& data_dir = options.data_dirs.front();
  const CacheEvictor evictor(data_dir, work.cache_mib << 20);
  AppendLoad closed_loop(logs, batches, {.in_flight = work.in_flight, .polls_store = true});
  std::optional<AppendLoad> open_loop;
  if (work.rate > 0) open_loop.emplace(logs, batches, Concurrency{0, kOpenLoopInFlightMax, true});
  ONCELOG_TRY(closed_loop.run_until(std::min<std::int64_t>(work.run_ms, 100), is_warm));
  return measure_warm_store(open_loop ? *open_loop : closed_loop, data_dir, work, batch.size(),
                            evictor);
}

/// Returns the number of bytes.
Result<std::int64_t> fetch_whole_log(Log& log, FetchBuffer& buffer) {
  std::int64_t bytes = 0;
  for (Offset offset = 0; offset < log.offsets().log_end;) {
    ONCELOG_TRY_ASSIGN(const FetchPage page,
                       log.fetch({.offset = offset, .verify_crc = true}, buffer));
    if (page.next_offset <= offset)
      return make_error(ErrorCode::kIo, text("a fetch at offset {} returned nothing", offset))
          .at(log.directory());
    offset = page.next_offset;
    bytes += page.bytes;
  }
  return bytes;
}

/// Opens the closed store again, evicts the logs to be read, and fetches them without a pause.
Status read_cold_logs(const std::string& data_dir, const StoreLogs& closed,
                      const ManyLogsWork& work, RunFigures& figures) {
  ONCELOG_TRY_ASSIGN(
      const std::shared_ptr<Store> store,
      Store::open({.data_dirs = {data_dir}, .background = false, .reserve_bytes = 0}));
  std::vector<std::shared_ptr<Log>> logs;
  for (std::int64_t i = 0; i < work.cold_logs(); ++i) {
    const auto index = static_cast<std::size_t>(i * work.logs / work.cold_logs());
    ONCELOG_TRY_ASSIGN(auto log, store->open_log(closed.logs[index]->name(), IfMissing::kFail));
    logs.push_back(std::move(log));
  }
  ONCELOG_TRY(sync_file_system(data_dir));
  for (const std::shared_ptr<Log>& log : logs)
    ONCELOG_TRY(drop_cached(log->directory()));
  const std::int64_t device_bytes = device_bytes_read();
  const std::int64_t begin_ns = real_clock().now_ns();
  FetchBuffer buffer;
  for (const std::shared_ptr<Log>& log : logs) {
    ONCELOG_TRY_ASSIGN(const std::int64_t bytes, fetch_whole_log(*log, buffer));
    figures.cold_logs += 1;
    figures.cold_ms = static_cast<double>(real_clock().now_ns() - begin_ns) / 1e6;
    // The peers count only the values, so this omits the headers of the batches and records.
    figures.cold_bytes += static_cast<double>(log->offsets().log_end * work.record_bytes);
    figures.cold_device_bytes = static_cast<double>(device_bytes_read() - device_bytes);
    if (log != logs.front()) continue;
    figures.read_ms = figures.cold_ms;
    figures.read_bytes = static_cast<double>(bytes);
    figures.read_device_bytes = figures.cold_device_bytes;
  }
  return store->close();
}

}  // namespace

Result<ManyLogsRun> append_to_many_logs(const std::string& parent, const ManyLogsWork& work,
                                        CommitStrategy commit) {
  raise_open_file_limit();
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(parent, "store"));
  StoreOptions options{.data_dirs = {own.path()}};
  if (work.journal_mib > 0) options = journal_store_options(own.path(), work.journal_mib << 20);
  options.driver = Driver::kCaller;
  options.commit = commit;
  ONCELOG_TRY_ASSIGN(const StoreLogs logs, create_store_logs(options, work.logs));
  ONCELOG_TRY(sync_file_system(own.path()));
  ONCELOG_TRY_ASSIGN(ManyLogsRun run, warm_up_and_measure(logs, options, work));
  std::vector<std::string> directories;
  directories.reserve(logs.logs.size());
  for (const std::shared_ptr<Log>& log : logs.logs)
    directories.push_back(log->directory());
  ONCELOG_TRY(logs.store->close());
  if (work.cold_read) ONCELOG_TRY(read_cold_logs(own.path(), logs, work, run.figures));
  remove_concurrently(directories);
  return run;
}

Status fill_journal(const StoreLogs& logs, const StoreOptions& options) {
  return AppendLoad(logs, kRandomKibBatches, {.in_flight = 64}).run_until(50, [&] {
    return is_journal_warm(*logs.store, options);
  });
}

Status sync_file_system(const std::string& directory) {
  const UniqueFd file(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!file.valid() || ::syncfs(file.get()) != 0)
    return os_error(errno, "cannot sync the file system", directory);
  return {};
}

void remove_concurrently(const std::vector<std::string>& directories) {
  const std::size_t count = std::min<std::size_t>(directories.size(), 32);
  std::vector<std::thread> threads;
  threads.reserve(count);
  for (std::size_t first = 0; first < count; ++first) {
    threads.emplace_back([&directories, first, count] {
      std::error_code ignored;  // the temporary directory is removed afterwards
      for (std::size_t i = first; i < directories.size(); i += count)
        std::filesystem::remove_all(directories[i], ignored);
    });
  }
  for (std::thread& thread : threads)
    thread.join();
}

}  // namespace oncelog::tools::bench
