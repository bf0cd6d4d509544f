// oncelog's side of the many-log workload.
#include "tools/bench/workloads/many_logs.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <thread>
#include <vector>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/journal_laps.h"
#include "tools/bench/workloads/journal_load.h"
#include "tools/bench/workloads/left_logs.h"

namespace oncelog::tools::bench {
namespace {

Result<ManyLogsRun> warm_up_and_measure(const JournalLogs& logs, const StoreOptions& options,
                                        const ManyLogsWork& work) {
  const AppendWork batches{.record_bytes = work.record_bytes, .records = work.records};
  AppendLoop loop(*logs.store, logs.logs, BatchSource(batches, 0).next().bytes);
  const std::chrono::milliseconds time(work.run_ms);
  const auto warm_up_step = std::min(time, std::chrono::milliseconds(100));
  do {
    ONCELOG_TRY(loop.run(work.in_flight, warm_up_step).status());
  } while (options.commit == CommitStrategy::kSharedJournal &&
           !is_journal_warm(*logs.store, options));

  const std::string& data_dir = options.data_dirs.front();
  const JournalProgress before = read_journal_progress(data_dir);
  ONCELOG_TRY_ASSIGN(const AppendFigures figures, work.rate > 0 ? loop.run_at_rate(work.rate, time)
                                                                : loop.run(work.in_flight, time));
  ONCELOG_TRY(loop.drain());
  return ManyLogsRun{figures, before.file_bytes, journal_laps_since(data_dir, before)};
}

/// On a file system mounted with `discard`, each removal can wait milliseconds for the disk.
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

}  // namespace

Result<ManyLogsRun> append_to_many_logs(const std::string& parent, const ManyLogsWork& work,
                                        CommitStrategy commit) {
  allow_many_files();
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(parent, "store"));
  StoreOptions options = journal_store_options(own.path(), work.journal_mib << 20);
  options.driver = Driver::kCaller;
  options.commit = commit;
  ONCELOG_TRY_ASSIGN(const JournalLogs logs, create_journal_logs(options, work.logs));
  ONCELOG_TRY(settle_file_system(own.path()));
  ONCELOG_TRY_ASSIGN(const ManyLogsRun run, warm_up_and_measure(logs, options, work));
  std::vector<std::string> directories;
  directories.reserve(logs.logs.size());
  for (const std::shared_ptr<Log>& log : logs.logs)
    directories.push_back(log->directory());
  ONCELOG_TRY(logs.store->close());
  remove_concurrently(directories);
  return run;
}

Status settle_file_system(const std::string& directory) {
  const UniqueFd file(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!file.valid() || ::syncfs(file.get()) != 0)
    return os_error(errno, "cannot sync the file system", directory);
  return {};
}

}  // namespace oncelog::tools::bench
