// A read-only store finds each log in the data directories, and views it with an inspector.
#include "oncelog/read_only_store.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "oncelog/journal_view.h"

#include "storage/segment/file_names.h"
#include "txn/datadir/startup_scan.h"

namespace oncelog {
namespace {

/// A writer that is changing a log's files can interfere with more than one attempt.
constexpr int kViewAttemptsMax = 8;

/// The errors of a read whose files were deleted, truncated or replaced.
bool may_be_outdated(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.code == ErrorCode::kDamaged ||
         error.code == ErrorCode::kBusy;
}

}  // namespace

class ReadOnlyDirectories {
 public:
  ReadOnlyDirectories(ReadOnlyOptions options, std::shared_ptr<Io> io)
      : options_(std::move(options)),
        io_(std::move(io)),
        files_(with_journal_cache(io_->files())) {}

  FileSystem& files() const { return *files_; }
  const std::vector<std::string>& paths() const { return options_.data_dirs; }

  Result<PartitionInspector> view(const TopicPartition& name) const {
    ONCELOG_TRY(check_topic_name(name.topic));
    InspectOptions inspect;
    if (!options_.checkpointed_high_watermark) inspect.high_watermark = kUnlimited;
    const auto open = [&]() -> Result<PartitionInspector> {
      ONCELOG_TRY_ASSIGN(const std::string path, locate(name));
      ONCELOG_TRY_ASSIGN(PartitionInspector found,
                         PartitionInspector::open(files(), path, inspect));
      if (found.offsets().high_watermark_source != HighWatermarkSource::kLogEnd) return found;
      return PartitionInspector::open(files(), path, {.high_watermark = 0});  // none checkpointed
    };
    for (int attempt = 1;; ++attempt) {
      Result<PartitionInspector> opened = open();
      if (opened.ok() || !may_be_outdated(opened.error()) || attempt == kViewAttemptsMax)
        return opened;
      if (opened.error().path != to_string(name)) pause(attempt);  // unless there is no such log
    }
  }
  /// Gives the writer time to finish replacing files.
  void pause(int attempt) const { io_->clock().sleep_ns(std::int64_t{500'000} << attempt); }

 private:
  Result<std::string> locate(const TopicPartition& name) const;

  const ReadOnlyOptions options_;
  const std::shared_ptr<Io> io_;
  const std::shared_ptr<FileSystem> files_;
};

/// A move leaves a log in two directories for a moment, and a crash can leave it so.
Result<std::string> ReadOnlyDirectories::locate(const TopicPartition& name) const {
  std::string found;
  for (const std::string& data_dir : paths()) {
    std::string path = data_dir + '/' + to_string(name);
    const Result<FileStat> stat = files().stat(path);
    if (!stat.ok() && stat.error().code == ErrorCode::kNotFound) continue;
    ONCELOG_TRY(stat.status());
    if (!found.empty()) {
      return make_error(ErrorCode::kBusy, "the log is also in " + found +
                                              "; retry, or open the store to finish its move")
          .at(path);
    }
    found = std::move(path);
  }
  if (found.empty()) return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
  return found;
}

ReadOnlyLog::ReadOnlyLog(std::shared_ptr<const ReadOnlyDirectories> directories,
                         TopicPartition name, PartitionInspector view)
    : directories_(std::move(directories)), name_(std::move(name)), view_(std::move(view)) {}

Status ReadOnlyLog::refresh() {
  ONCELOG_TRY_ASSIGN(view_, directories_->view(name_));
  return {};
}

template <class T, class Call>
Result<T> ReadOnlyLog::refreshing(const Call& call) {
  for (int attempt = 1;; ++attempt) {
    Result<T> result = call();
    if (result.ok() || !may_be_outdated(result.error()) || attempt == kViewAttemptsMax)
      return result;
    if (attempt > 1) directories_->pause(attempt);
    ONCELOG_TRY(refresh());
  }
}

Result<Offset> ReadOnlyLog::read(const RecordReadOptions& options,
                                 const PartitionInspector::RecordVisitor& visit) {
  if (!visit) return view_.read(options, visit);
  RecordReadOptions rest = options;
  const auto visit_once = [&](const RecordView& record) {
    rest.from = record.offset + 1;
    return visit(record);
  };
  for (;;) {  // only attempts that visit nothing count against the limit
    const std::optional<Offset> before = rest.from;
    Result<Offset> next =
        refreshing<Offset>([&] { return view_.read(RecordReadOptions(rest), visit_once); });
    if (next.ok() || !may_be_outdated(next.error()) || rest.from == before) return next;
  }
}

Result<std::optional<Offset>> ReadOnlyLog::offset_for_time(TimestampMs timestamp) {
  return refreshing<std::optional<Offset>>([&] { return view_.offset_for_time(timestamp); });
}

Result<LogState> ReadOnlyLog::state() {
  return refreshing<LogState>([&] { return view_.state(); });
}

Result<LogOptions> ReadOnlyLog::options() {
  return refreshing<LogOptions>([&]() -> Result<LogOptions> {
    FileSystem& files = directories_->files();
    const std::string& directory = view_.directory().path;
    ONCELOG_TRY_ASSIGN(const std::optional<LogOptions> stored,
                       read_stored_options(files, directory));
    if (!stored) ONCELOG_TRY(files.stat(directory).status());  // the log may have moved
    return stored.value_or(LogOptions());
  });
}

ReadOnlyStore::ReadOnlyStore(std::shared_ptr<const ReadOnlyDirectories> directories)
    : directories_(std::move(directories)) {}

Result<std::shared_ptr<ReadOnlyStore>> ReadOnlyStore::open(const ReadOnlyOptions& options) {
  if (options.data_dirs.empty())
    return make_error(ErrorCode::kInvalidArgument, "data_dirs is empty");
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Io> io, options.io ? options.io : make_system_io());
  for (const std::string& path : options.data_dirs)
    ONCELOG_TRY(io->files().stat(path).status());
  ONCELOG_TRY(check_store_exists(io->files(), options.data_dirs));
  return std::make_shared<ReadOnlyStore>(
      std::make_shared<const ReadOnlyDirectories>(options, std::move(io)));
}

Result<std::vector<TopicPartition>> ReadOnlyStore::logs() const {
  std::set<TopicPartition> names;
  for (const std::string& data_dir : directories_->paths()) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, directories_->files().list(data_dir));
    for (const DirEntry& entry : entries) {
      if (entry.type != FileType::kDirectory || is_broker_directory(entry.name)) continue;
      if (std::optional<TopicPartition> name = parse_partition_name(entry.name))
        names.insert(*std::move(name));
    }
  }
  return std::vector<TopicPartition>(names.begin(), names.end());
}

Result<std::unique_ptr<ReadOnlyLog>> ReadOnlyStore::open_log(const TopicPartition& name) const {
  ONCELOG_TRY_ASSIGN(PartitionInspector view, directories_->view(name));
  return std::make_unique<ReadOnlyLog>(directories_, name, std::move(view));
}

}  // namespace oncelog
