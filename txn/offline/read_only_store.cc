// A read-only store finds each log in the data directories, and views it with an inspector.
#include "oncelog/read_only_store.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "oncelog/journal_view.h"

#include "recovery/inspect/format_file.h"
#include "storage/base/message_text.h"
#include "storage/base/xxh3.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/startup_scan.h"
#include "txn/datadir/unfinished_copy.h"
#include "txn/log/remote/uploaded_part.h"
#include "txn/offline/log_locator.h"
#include "txn/offline/offline_reader.h"
#include "txn/offsets/offset_table.h"

namespace oncelog {
namespace {

/// A writer that is changing a log's files can interfere with more than one attempt.
constexpr int kViewAttemptsMax = 8;

/// The errors of a read whose files were deleted, truncated or replaced.
bool may_be_outdated(const Error& error) {
  return error.code == ErrorCode::kNotFound || error.code == ErrorCode::kDamaged ||
         error.code == ErrorCode::kBusy;
}

/// Identifies a record among those that its offset has had.
struct VisitedRecord {
  explicit VisitedRecord(const RecordView& record)
      : offset(record.offset),
        timestamp(record.timestamp),
        key_hash(record.key ? xxh3_64(*record.key) : 0),
        value_hash(record.value ? xxh3_64(*record.value) : 0) {}
  friend bool operator==(const VisitedRecord&, const VisitedRecord&) = default;

  Offset offset;
  TimestampMs timestamp;
  std::uint64_t key_hash;
  std::uint64_t value_hash;
};

/// A read must not continue in a view that has another record in place of the last visited one.
Status check_not_replaced(const PartitionInspector& view, const VisitedRecord& last) {
  if (last.offset < view.offsets().log_start) return {};
  bool is_replaced = false;
  ONCELOG_TRY(view.read({last.offset, Isolation::kLogEnd}, [&](const RecordView& record) {
    is_replaced = record.offset == last.offset && VisitedRecord(record) != last;
    return false;
  }));
  if (!is_replaced) return {};
  return make_error(ErrorCode::kOffsetOutOfRange,
                    "the log was truncated or recreated during the read, and has another record "
                    "at a visited offset")
      .at(view.directory().path)
      .with_offset(last.offset);
}

Result<OffsetTable> read_offset_table(const PartitionInspector& log) {
  OffsetTable table;
  const auto apply = [&](const RecordBatchView& batch) -> Status {
    const Status applied = table.apply(batch);
    if (applied.ok()) return {};
    return make_error(ErrorCode::kDamaged,
                      "cannot decode offset commit record: " + applied.error().message)
        .at(log.directory().path)
        .with_offset(applied.error().offset);
  };
  ONCELOG_TRY(log.read_batches(apply));
  return table;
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
      ONCELOG_TRY_ASSIGN(const std::string path, locate_log(files(), paths(), name));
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
  const ReadOnlyOptions options_;
  const std::shared_ptr<Io> io_;
  const std::shared_ptr<FileSystem> files_;
};

ReadOnlyLog::ReadOnlyLog(std::shared_ptr<const ReadOnlyDirectories> directories,
                         TopicPartition name, PartitionInspector view)
    : directories_(std::move(directories)),
      name_(std::move(name)),
      view_(std::move(view)),
      offsets_(view_.offsets()) {}

/// The copy of the manifest is read after the view, so it has all that local retention deleted.
Status ReadOnlyLog::adopt(PartitionInspector view) {
  std::optional<RemoteManifest> copy;
  if (view.offsets().local_start > 0) {
    ONCELOG_TRY_ASSIGN(copy,
                       read_uploaded_part(directories_->files(), view.directory().path, name_));
  }
  view_ = std::move(view);
  offsets_ = view_.offsets();
  uploaded_ = nullptr;
  if (!copy || copy->start >= offsets_.local_start) return {};
  offsets_.log_start = copy->start;
  uploaded_ = std::make_shared<const RemoteManifest>(*std::move(copy));
  return {};
}

Error ReadOnlyLog::remote_error() const {
  return make_error(ErrorCode::kRemoteUnavailable,
                    "a ReadOnlyLog cannot read the bucket, which has " +
                        offset_range_text(offsets_.log_start, offsets_.local_start - 1) +
                        "; read from the local start offset, or use a Store")
      .at(view_.directory().path)
      .with_offset(offsets_.local_start);
}

Status ReadOnlyLog::refresh() {
  ONCELOG_TRY_ASSIGN(PartitionInspector view, directories_->view(name_));
  return adopt(std::move(view));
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

/// A range that begins in the bucket can be read if its last records are all local.
Result<Offset> ReadOnlyLog::read_view(RecordReadOptions options, const RecordVisitor& visit) const {
  const Offset from = options.from.value_or(offsets_.log_start);
  if (from >= offsets_.log_start && from < offsets_.local_start) {
    if (!options.last || options.end.value_or(kUnlimited) < offsets_.local_start)
      return remote_error();
    options.from = offsets_.local_start;
    RecordReadOptions all = options;
    all.count.reset();
    std::int64_t missing = *options.last;
    ONCELOG_TRY(view_.read(all, [&missing](const RecordView&) { return --missing > 0; }));
    if (missing > 0) return remote_error();
  }
  return view_.read(options, visit);
}

Result<Offset> ReadOnlyLog::read(const RecordReadOptions& options,
                                 const PartitionInspector::RecordVisitor& visit) {
  ONCELOG_TRY(check_read_arguments(options, visit));
  RecordReadOptions rest = options;
  std::optional<VisitedRecord> last;
  Offset first_end = kUnlimited;  // of the view in which the first record was visited
  const auto visit_once = [&](const RecordView& record) {
    if (!last) first_end = visible_end(offsets_, options.isolation);
    rest.from = record.offset + 1;
    rest.last.reset();
    if (rest.count) --*rest.count;
    last.emplace(record);
    return visit(record);
  };
  for (;;) {  // only attempts that visit nothing count against the limit
    const std::optional<Offset> before = rest.from;
    Result<Offset> next = refreshing<Offset>([&]() -> Result<Offset> {
      if (last) ONCELOG_TRY(check_not_replaced(view_, *last));
      // Without `last`, the read goes on to the new end, because a compaction may have removed a
      // record in favour of one there. In a view that has not grown, an end would hide a lost tail.
      if (options.last && visible_end(offsets_, options.isolation) > first_end)
        rest.end = std::min(first_end, options.end.value_or(kUnlimited));
      return read_view(rest, visit_once);
    });
    if (next.ok() || !may_be_outdated(next.error()) || rest.from == before) return next;
  }
}

Result<std::optional<Offset>> ReadOnlyLog::offset_for_time(TimestampMs timestamp) {
  const auto may_have_it = [&](const RemoteSegment& segment) {
    return segment.base_offset < offsets_.local_start && segment.largest_timestamp >= timestamp;
  };
  return refreshing<std::optional<Offset>>([&]() -> Result<std::optional<Offset>> {
    if (uploaded_ && (uploaded_->end < offsets_.local_start ||
                      std::ranges::any_of(uploaded_->segments, may_have_it)))
      return remote_error();
    return view_.offset_for_time(timestamp);
  });
}

Result<LogState> ReadOnlyLog::state() {
  Result<LogState> state = refreshing<LogState>([&] { return view_.state(); });
  if (state.ok()) state->log_start = offsets_.log_start;
  return state;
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
  for (const std::string& path : options.data_dirs) {
    ONCELOG_TRY(io->files().stat(path).status());
    ONCELOG_TRY(refuse_later_format(io->files(), path));
    if (const auto entries = io->files().list(path); entries.ok())
      ONCELOG_TRY(refuse_unfinished_copy(path, *entries));
  }
  ONCELOG_TRY(check_store_exists(io->files(), options.data_dirs));
  return std::make_shared<ReadOnlyStore>(
      std::make_shared<const ReadOnlyDirectories>(options, std::move(io)));
}

Result<std::vector<TopicPartition>> ReadOnlyStore::logs() const {
  return list_logs(directories_->files(), directories_->paths());
}

Result<std::unique_ptr<ReadOnlyLog>> ReadOnlyStore::open_log(const TopicPartition& name) const {
  ONCELOG_TRY_ASSIGN(PartitionInspector view, directories_->view(name));
  auto log = std::make_unique<ReadOnlyLog>(directories_, name, view);
  ONCELOG_TRY(log->adopt(std::move(view)));
  return log;
}

Result<std::map<std::string, std::vector<GroupOffset>>> ReadOnlyStore::group_offsets() const {
  std::map<std::string, std::vector<GroupOffset>> groups;
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> names, logs());
  for (const TopicPartition& name : names) {
    if (name.topic != kOffsetsLogTopic) continue;
    ONCELOG_TRY_ASSIGN(const std::unique_ptr<ReadOnlyLog> log, open_log(name));
    const auto read = [&log] { return read_offset_table(log->view_); };
    ONCELOG_TRY_ASSIGN(const OffsetTable table, log->refreshing<OffsetTable>(read));
    for (const auto& [group, entries] : table.groups()) {
      for (const auto& [partition, entry] : entries)
        groups[group].push_back(to_group_offset(partition, entry));
    }
  }
  return groups;
}

}  // namespace oncelog
