// Chooses the files that opening a log reads.
#include "txn/store/log_prefetch.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <thread>
#include <utility>

#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/io/background_thread.h"
#include "storage/io/read_together.h"
#include "storage/segment/file_names.h"
#include "txn/store/parallel_for.h"

namespace oncelog {
namespace {

constexpr std::size_t kLogsPerPrefetch = 64;
constexpr std::size_t kReadsPerPrefetchMax = 512;
/// Has the last batch and the last index interval, unless the batches are large.
constexpr std::int64_t kSegmentEndBytes = 8 << 10;

/// How many files of this kind an open reads, from the newest.
std::size_t files_read_at_open(FileKind kind, bool is_clean) {
  if (kind == FileKind::kTxnIndex) return SIZE_MAX;
  if (kind == FileKind::kSnapshot) return 2;
  return kind != FileKind::kLog || is_clean ? 1 : 0;
}

class PrefetchGroup {
 public:
  PrefetchGroup(Io& io, std::size_t descriptors_max)
      : files_(io.files()),
        uses_ring_(io.description().starts_with("io_uring")),
        reads_max_(std::min(descriptors_max, kReadsPerPrefetchMax)) {}

  void run(std::span<const PrefetchedLog> logs) {
    if (is_cached(logs.back()) && is_cached(logs[logs.size() / 2])) return;
    for (const PrefetchedLog& log : logs)
      add_log(log);
    read_together(reads_, uses_ring_);
  }

 private:
  bool is_cached(const PrefetchedLog& log) {
    const auto file = files_.open(log.directory + '/' + std::string(kSidecarFile), OpenMode::kRead);
    return file.ok() && (*file)->is_resident(0, 1);
  }

  void add_log(const PrefetchedLog& log) {
    Result<std::vector<DirEntry>> entries = files_.list(log.directory);
    if (!entries.ok()) return;
    std::map<FileKind, std::size_t> seen;
    std::ranges::reverse(*entries);  // the newest files first
    for (const DirEntry& entry : *entries) {
      if (entry.type != FileType::kRegular) continue;
      const std::optional<PartitionFileName> name = parse_file_name(entry.name);
      const bool is_read =
          name ? name->stage == FileStage::kLive &&
                     seen[name->kind]++ < files_read_at_open(name->kind, log.is_clean)
               : is_own_file_name(entry.name) || is_partition_text_file(entry.name);
      if (is_read) add_file(log.directory + '/' + entry.name, name && name->kind == FileKind::kLog);
    }
  }

  void add_file(const std::string& path, bool is_segment) {
    Result<std::shared_ptr<File>> file = files_.open(path, OpenMode::kRead);
    if (!file.ok()) return;
    const Result<FileStat> stat = (*file)->stat();
    if (!stat.ok()) return;
    const std::int64_t bytes = is_segment ? std::min(stat->size, kSegmentEndBytes) : stat->size;
    if (bytes == 0 || bytes > SmallRead::kBytesMax) return;
    reads_.push_back({std::move(file).value(), stat->size - bytes, bytes});
    if (reads_.size() >= reads_max_) read_together(std::exchange(reads_, {}), uses_ring_);
  }

  FileSystem& files_;
  const bool uses_ring_;
  const std::size_t reads_max_;
  std::vector<SmallRead> reads_;
};

}  // namespace

std::uint32_t threads_for_logs(Io& io, std::size_t logs, std::size_t devices) {
  constexpr std::size_t kThreadsPerDevice = 8;
  constexpr std::size_t kLogsPerThread = 16;
  constexpr std::size_t kDescriptorsPerThread = 512;
  const std::size_t threads = std::min({kThreadsPerDevice * devices, logs / kLogsPerThread,
                                        io.files().descriptor_limit() / kDescriptorsPerThread});
  return static_cast<std::uint32_t>(std::max<std::size_t>(threads, 1));
}

void prefetch_logs(Io& io, const std::vector<PrefetchedLog>& logs, std::size_t devices,
                   const std::stop_token& stop) {
  if (!io.has_threads() || logs.size() < kLogsPerPrefetch) return;
  const std::uint32_t threads = threads_for_logs(io, logs.size(), devices);
  const std::size_t descriptors_each = io.files().descriptor_limit() / 8 / threads;
  const auto load_group = [&](std::size_t group) {
    if (stop.stop_requested()) return;
    const auto rest = std::span(logs).subspan(group * kLogsPerPrefetch);
    PrefetchGroup(io, descriptors_each).run(rest.first(std::min(rest.size(), kLogsPerPrefetch)));
  };
  // The caller's thread must not submit to a ring.
  Result<std::thread> thread = start_background_thread("oncelog-open", [&] {
    parallel_for(io, threads, (logs.size() + kLogsPerPrefetch - 1) / kLogsPerPrefetch, load_group);
  });
  if (thread.ok()) thread->join();
}

void prefetch_all_logs(Io& io, const std::vector<std::string>& data_dirs,
                       const std::stop_token& stop) {
  if (!io.has_threads()) return;
  std::multimap<TopicPartition, PrefetchedLog> found;
  for (const std::string& data_dir : data_dirs) {
    const Result<std::vector<DirEntry>> entries = io.files().list(data_dir);
    if (!entries.ok()) continue;
    const bool is_clean = std::ranges::count(*entries, kCleanShutdownFile, &DirEntry::name) > 0;
    for (const DirEntry& entry : *entries) {
      const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
      if (name && name->state == DirectoryState::kLive)
        found.insert({name->partition, {data_dir + '/' + entry.name, is_clean}});
    }
  }
  std::vector<PrefetchedLog> logs;
  logs.reserve(found.size());
  for (auto& [name, log] : found)
    logs.push_back(std::move(log));
  prefetch_logs(io, logs, data_dirs.size(), stop);
}

BackgroundPrefetch::BackgroundPrefetch(StoreIo& io, const std::vector<std::string>& data_dirs)
    : io_(io), usual_evict_(io.on_descriptor_shortage([this] {
        cancel();
        return true;
      })) {
  Result<std::thread> started = start_background_thread(
      "oncelog-open", [&files = io.underlying(), data_dirs, stop = stop_.get_token()] {
        prefetch_all_logs(files, data_dirs, stop);
      });
  if (started.ok()) thread_ = std::move(started).value();
}

BackgroundPrefetch::~BackgroundPrefetch() {
  cancel();
  io_.on_descriptor_shortage(std::move(usual_evict_));
}

void BackgroundPrefetch::wait() {
  const MutexLock lock(mutex_);
  if (thread_.joinable()) thread_.join();
}

void BackgroundPrefetch::cancel() {
  stop_.request_stop();
  wait();
}

}  // namespace oncelog
