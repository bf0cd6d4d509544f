// Writes and recovers crashed logs.
#include "tools/bench/workloads/crashed_logs.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <thread>
#include <utility>

#include "oncelog/partition_directory.h"
#include "oncelog/record_batch.h"
#include "oncelog/store.h"

#include "index/sidecar.h"
#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kProducers = 16;
constexpr std::int64_t kInFlightBytesMax = 8 << 20;

Result<std::shared_ptr<Store>> open_store(const std::string& data_dir, CommitStrategy commit) {
  // Background work would write checkpoints.
  return Store::open(
      {.data_dirs = {data_dir}, .background = false, .recovery_threads = 2, .commit = commit});
}

LogOptions log_options(std::int64_t segment_bytes) {
  LogOptions options;
  options.segment_bytes = segment_bytes;
  return options;
}

/// Appends batches of one record each, many at a time.
class Filler {
 public:
  explicit Filler(std::int64_t batch_bytes)
      : values_(std::max<std::int64_t>(batch_bytes - 80, 1)) {}

  Status append(Log& log, std::int64_t bytes) {
    const auto batch_bytes = static_cast<std::int64_t>(values_.value_bytes()) + 80;
    for (std::int64_t done = 0; done < bytes && !failed_; done += batch_bytes) {
      while (in_flight_ > kInFlightBytesMax)
        std::this_thread::yield();
      in_flight_ += batch_bytes;
      log.append(next_batch(), {}, [this, batch_bytes](const Result<AppendResult>& result) {
        if (!result.ok() && !failed_.exchange(true)) failure_ = result.status();
        in_flight_ -= batch_bytes;
      });
    }
    while (in_flight_ > 0)
      std::this_thread::yield();
    return failure_;
  }

 private:
  Buffer next_batch() {
    const std::int64_t n = count_++;
    RecordBatchOptions options;
    options.producer = {.id = n % kProducers, .epoch = 0};
    options.base_sequence = static_cast<Sequence>(n / kProducers);
    RecordBatchBuilder batch(options);
    batch.add({.timestamp_ms = 1'700'000'000'000 + n, .value = values_.next()});
    return std::move(batch).finish();
  }

  RecordValues values_;
  std::int64_t count_ = 0;
  std::atomic<std::int64_t> in_flight_{0};
  std::atomic<bool> failed_{false};
  Status failure_;  // the first; read when nothing is in flight
};

std::int64_t open_descriptors() {
  std::error_code ignored;
  std::int64_t count = 0;
  for (auto at = std::filesystem::directory_iterator("/proc/self/fd", ignored);
       at != std::filesystem::directory_iterator(); at.increment(ignored)) {
    ++count;
  }
  return count;
}

/// Recovery saves a sidecar of what it has scanned. This puts the earlier ones back, so that each
/// round scans the same bytes.
class SidecarRestorer {
 public:
  explicit SidecarRestorer(const std::string& data_dir) {
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
      std::filesystem::create_hard_link(entry.path() / kSidecarFile, entry.path() / kKept, error);
      if (!error) directories_.push_back(entry.path());
    }
  }
  SidecarRestorer(const SidecarRestorer&) = delete;
  SidecarRestorer& operator=(const SidecarRestorer&) = delete;
  ~SidecarRestorer() {
    std::error_code ignored;
    for (const std::filesystem::path& directory : directories_) {
      std::filesystem::rename(directory / kKept, directory / kSidecarFile, ignored);
      std::filesystem::remove(directory / kKept, ignored);  // it remains if both were one file
    }
  }

 private:
  static constexpr const char* kKept = "oncelog-bench-sidecar";
  std::vector<std::filesystem::path> directories_;
};

Status remove_sidecars(const std::string& data_dir) {
  std::error_code error;
  for (const auto& log : std::filesystem::directory_iterator(data_dir, error)) {
    if (!parse_partition_name(log.path().filename().string())) continue;
    std::filesystem::remove(log.path() / kSidecarFile, error);
    if (error) return make_error(ErrorCode::kIo, error.message()).at(log.path());
  }
  if (error) return make_error(ErrorCode::kIo, error.message()).at(data_dir);
  return {};
}

void add_phases(const std::vector<RecoveryPhase>& from, std::vector<RecoveryPhase>& to) {
  for (const RecoveryPhase& phase : from) {
    const auto same = std::find_if(
        to.begin(), to.end(), [&](const RecoveryPhase& known) { return known.name == phase.name; });
    if (same == to.end()) {
      to.push_back(phase);
      continue;
    }
    same->files += phase.files;
    same->bytes += phase.bytes;
    same->duration_ns += phase.duration_ns;
  }
}

}  // namespace

Status write_crashed_logs(const CrashedLogs& wanted) {
  const auto fill = [&](const std::shared_ptr<Store>& store, std::int64_t bytes,
                        std::vector<std::unique_ptr<Filler>>& fillers) -> Status {
    for (int i = 0; i < wanted.logs; ++i) {
      ONCELOG_TRY_ASSIGN(const auto log, store->open_log({.topic = "bench", .partition = i},
                                                         log_options(wanted.segment_bytes)));
      const auto place = static_cast<std::size_t>(i);
      if (fillers.size() <= place) fillers.resize(place + 1);
      if (!fillers[place]) fillers[place] = std::make_unique<Filler>(wanted.batch_bytes);
      ONCELOG_TRY(fillers[place]->append(*log, bytes));
    }
    return {};
  };
  std::vector<std::unique_ptr<Filler>> fillers;
  if (wanted.saved_bytes > 0) {
    ONCELOG_TRY_ASSIGN(const auto store, open_store(wanted.data_dir, wanted.commit));
    ONCELOG_TRY(fill(store, wanted.saved_bytes, fillers));
    ONCELOG_TRY(store->close());  // writes a checkpoint
  }
  ONCELOG_TRY_ASSIGN(const auto store, open_store(wanted.data_dir, wanted.commit));
  return fill(store, wanted.tail_bytes, fillers);
}

Result<OpenFigures> open_crashed_logs(const std::string& data_dir, CommitStrategy commit,
                                      Sidecars sidecars) {
  const auto begin = SteadyClock::now();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_store(data_dir, commit));
  const auto locked = SteadyClock::now();
  if (sidecars == Sidecars::kRemove) ONCELOG_TRY(remove_sidecars(data_dir));
  const SidecarRestorer restorer(data_dir);  // destroyed before the store releases the lock
  const auto prepared = SteadyClock::now();
  const std::vector<OpenOutcome> outcomes = store->open_logs({});
  OpenFigures opened;
  opened.seconds =
      std::chrono::duration<double>((locked - begin) + (SteadyClock::now() - prepared)).count();
  for (const OpenOutcome& outcome : outcomes) {
    ONCELOG_TRY(outcome.log.status());
    const RecoveryReport& report = (*outcome.log)->recovery_report();
    ++opened.logs;
    opened.bytes_scanned += report.bytes_scanned;
    add_phases(report.phases, opened.phases);
  }
  opened.descriptors = open_descriptors();
  opened.resident_bytes = resident_bytes();
  return opened;
}

Status drop_cached(const std::string& directory) {
  std::error_code error;
  for (auto at = std::filesystem::recursive_directory_iterator(directory, error);
       at != std::filesystem::recursive_directory_iterator(); at.increment(error)) {
    if (!at->is_regular_file(error)) continue;
    const int file = ::open(at->path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) continue;
    // Dirty pages cannot be evicted.
    const bool dropped =
        ::fdatasync(file) == 0 && ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) == 0;
    ::close(file);
    if (!dropped) return make_error(ErrorCode::kIo, "cannot drop cached pages").at(at->path());
  }
  if (error) return make_error(ErrorCode::kIo, error.message()).at(directory);
  return {};
}

std::int64_t resident_bytes() {
  std::ifstream file("/proc/self/statm");
  std::int64_t total = 0;
  std::int64_t resident = 0;
  file >> total >> resident;
  return resident * ::sysconf(_SC_PAGESIZE);
}

}  // namespace oncelog::tools::bench
