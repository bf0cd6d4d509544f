// Builds the copy under a temporary name and renames it once it is durable.
#include "txn/maintenance/log_copy.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "index/derived_file.h"
#include "recovery/inspect/repair.h"
#include "storage/io/clone_file.h"
#include "storage/journal/journal_filter.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {
namespace {

Error changed_during_copy(const std::string& path) {
  return make_error(ErrorCode::kBusy, "the file changed during the copy; retry").at(path);
}

/// A copy keeps its topic id, so a replay would write a deleted original's records into it.
Status check_not_in_journal(FileSystem& files, const std::string& data_dir,
                            const TopicPartition& name) {
  ONCELOG_TRY_ASSIGN(const auto journal, find_journal_with(files, data_dir, name));
  if (!journal) return {};
  return make_error(ErrorCode::kAlreadyExists,
                    "a journal left by a crash has records of an earlier " + to_string(name) +
                        "; run `oncelog recover` on the data directory, then retry")
      .at(journal_path(data_dir, *journal));
}

class Copier {
 public:
  Copier(Io& io, const CopySource& source, const std::string& data_dir)
      : files_(io.files()),
        source_files_(source.files != nullptr ? *source.files : files_),
        source_(source),
        data_dir_(data_dir) {
    const Uuid id = make_uuid(data_dir, io.clock().wall_ms(), io.clock().monotonic_ns());
    target_ =
        data_dir_ + '/' + marked_directory_name(source.name, DirectoryState::kDeleting, hex_of(id));
  }

  Status make() {
    ONCELOG_TRY(files_.make_directory(target_));
    for (std::size_t i = 0; i < source_.segments.size(); ++i)
      ONCELOG_TRY(copy_segment(i));
    if (!source_.last_is_active) ONCELOG_TRY(add_active_segment());
    ONCELOG_TRY(copy_snapshots());
    ONCELOG_TRY(copy_file(std::string(kPartitionMetadataFile)));
    LeaderEpochCache epochs = source_.epochs;
    epochs.truncate_from_end(source_.log_end);
    // An empty file would contradict the batches, whereas a missing one is rebuilt from them.
    if (epochs.entries().empty()) return files_.sync_directory(target_);
    const std::string text = epochs.encode();
    ONCELOG_TRY(replace_file(files_, target_, std::string(kLeaderEpochFile),
                             std::as_bytes(std::span(text)), false));
    return files_.sync_directory(target_);
  }

  /// The data directory learns of the log before it is there: records that were deleted must not
  /// come back with it.
  Status place(DataDir& root) {
    // A killed deletion may have freed the name without syncing. That log must not come back under
    // the copy's checkpoints.
    ONCELOG_TRY(files_.sync_directory(data_dir_));
    ONCELOG_TRY_ASSIGN(const bool is_clean, uphold_clean_marker());
    ONCELOG_TRY(root.forget(source_.name));
    const bool starts_inside =
        !source_.segments.empty() && source_.log_start > source_.segments.front().base_offset;
    root.set_log_start(source_.name, starts_inside ? source_.log_start : kNoOffset);
    root.set_recovery_point(source_.name, is_clean
                                              ? source_.log_end
                                              : std::min(source_.recovery_point, source_.log_end));
    if (source_.high_watermark) {
      root.set_high_watermark(source_.name, std::min(*source_.high_watermark, source_.log_end));
    }
    ONCELOG_TRY(root.write());
    ONCELOG_TRY(files_.rename(target_, data_dir_ + '/' + to_string(source_.name)));
    return files_.sync_directory(data_dir_);
  }

  /// Best effort: what stays has a name that the next opening removes.
  void give_up() {
    const Result<std::vector<DirEntry>> entries = files_.list(target_);
    if (!entries.ok()) return;
    for (const DirEntry& entry : *entries)
      static_cast<void>(files_.unlink(target_ + '/' + entry.name));
    static_cast<void>(files_.remove_directory(target_));
  }

 private:
  /// A clean-shutdown marker makes Kafka trust the indexes and producer snapshot of every log.
  /// Builds them for the copy, or removes the marker if the copy is corrupt. Returns whether the
  /// destination has a marker afterwards.
  Result<bool> uphold_clean_marker() {
    const std::string marker = data_dir_ + '/' + std::string(kCleanShutdownFile);
    if (const auto stat = files_.stat(marker); !stat.ok()) {
      if (stat.error().code == ErrorCode::kNotFound) return false;
      return stat.error();
    }
    RootFacts facts;
    facts.log_start = source_.log_start;
    facts.recovery_point = source_.log_end;
    ONCELOG_TRY_ASSIGN(Repair repair, plan_log_repair(files_, target_, facts, {}));
    if (repair.needs_cut || !repair.left.empty()) {
      ONCELOG_TRY(files_.unlink(marker));
      ONCELOG_TRY(files_.sync_directory(data_dir_));
      return false;
    }
    if (repair.plan != nullptr) ONCELOG_TRY(apply(files_, std::move(repair.plan)));
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(target_));
    for (const DirEntry& entry : entries) {
      ONCELOG_TRY_ASSIGN(const auto file,
                         files_.open(target_ + '/' + entry.name, OpenMode::kReadWrite));
      ONCELOG_TRY(file->sync());
    }
    ONCELOG_TRY(files_.sync_directory(target_));
    return true;
  }

  Status copy_segment(std::size_t i) {
    const CopySource::Segment& segment = source_.segments[i];
    const bool last = i + 1 == source_.segments.size();
    const std::string name = file_name(FileKind::kLog, segment.base_offset);
    if (last && source_.last_is_active) return copy_part(name, segment.bytes);
    const std::string path = source_.directory + '/' + name;
    if (source_.hard_links && source_files_.link(path, target_ + '/' + name).ok()) {
      ONCELOG_TRY(sync(name, segment.bytes));
    } else {
      ONCELOG_TRY_ASSIGN(const auto from, source_files_.open(path, OpenMode::kRead));
      ONCELOG_TRY_ASSIGN(const FileStat stat, from->stat());
      if (stat.size != segment.bytes) return changed_during_copy(path);
      ONCELOG_TRY(copy_to_new_file(*from, segment.bytes, files_, target_ + '/' + name));
    }
    const Offset end = last ? source_.log_end : source_.segments[i + 1].base_offset;
    if (end > source_.recovery_point) return {};
    for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex})
      ONCELOG_TRY(copy_file(file_name(kind, segment.base_offset)));
    return {};
  }

  /// What is linked has to be as it was said to be, and its bytes may never have been synced.
  Status sync(const std::string& name, std::int64_t bytes) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       files_.open(target_ + '/' + name, OpenMode::kReadWrite));
    ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
    if (stat.size != bytes) return changed_during_copy(source_.directory + '/' + name);
    return file->sync();
  }

  Status copy_part(const std::string& name, std::int64_t bytes) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from,
                       source_files_.open(source_.directory + '/' + name, OpenMode::kRead));
    return copy_to_new_file(*from, bytes, files_, target_ + '/' + name);
  }

  /// A small file, when it is there.
  Status copy_file(const std::string& name) {
    const Result<FileStat> stat = source_files_.stat(source_.directory + '/' + name);
    if (!stat.ok()) return stat.error().code == ErrorCode::kNotFound ? Status{} : stat.status();
    return copy_part(name, stat->size);
  }

  Status copy_snapshots() {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, source_files_.list(source_.directory));
    for (const DirEntry& entry : entries) {
      const auto name = parse_file_name(entry.name);
      const bool wanted = entry.type == FileType::kRegular && name &&
                          name->kind == FileKind::kSnapshot && name->stage == FileStage::kLive &&
                          name->base_offset <= source_.log_end;
      if (wanted) ONCELOG_TRY(copy_file(entry.name));
    }
    return {};
  }

  /// Appends to the copy go to a file of its own.
  Status add_active_segment() {
    const std::string path = target_ + '/' + file_name(FileKind::kLog, source_.log_end);
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path, OpenMode::kCreate));
    ONCELOG_TRY(file->sync());
    return file->close();
  }

  FileSystem& files_;
  FileSystem& source_files_;
  const CopySource& source_;
  const std::string& data_dir_;
  std::string target_;
};

}  // namespace

CopySource copy_source_of(const TopicPartition& name, const std::string& directory,
                          const LogState& state, Offset end, bool is_moved) {
  CopySource source;
  source.name = name;
  source.directory = directory;
  for (const SegmentInfo& segment : state.segments) {
    if (segment.base_offset < end) source.segments.push_back({segment.base_offset, segment.size});
  }
  source.log_start = std::min(state.log_start, end);
  source.log_end = end;
  source.recovery_point = state.recovery_point;
  if (is_moved) source.high_watermark = state.high_watermark;
  for (const LeaderEpochInfo& epoch : state.leader_epochs)
    source.epochs.assign(epoch.epoch, epoch.start_offset);
  return source;
}

Status copy_to_new_file(File& from, std::int64_t bytes, FileSystem& files,
                        const std::string& path) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, from.stat());
  if (stat.size < bytes) return changed_during_copy(from.path());
  ONCELOG_TRY_ASSIGN(const auto to, files.open(path, OpenMode::kCreateExclusive));
  if (!clone_file(from, *to)) ONCELOG_TRY(copy_bytes(from, 0, bytes, *to));
  ONCELOG_TRY_ASSIGN(const FileStat copied, to->stat());
  if (copied.size < bytes) return changed_during_copy(from.path());
  if (copied.size > bytes) ONCELOG_TRY(to->truncate(bytes));
  // Retention uses the modification time for segments without timestamps.
  ONCELOG_TRY(to->set_modified_ms(stat.modified_ms));
  ONCELOG_TRY(to->sync());
  return to->close();
}

Status copy_partition(Io& io, const CopySource& source, const std::string& data_dir,
                      const std::function<Result<bool>()>& is_unchanged) {
  std::vector<std::string> notes;
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<DataDir> root,
                     DataDir::open(io.files(), {.path = data_dir, .maintenance = true}, notes));
  const std::string directory = data_dir + '/' + to_string(source.name);
  const Result<FileStat> there = io.files().stat(directory);
  if (there.ok()) {
    static_cast<void>(root->remove_borrowed_lock_file());
    return make_error(ErrorCode::kAlreadyExists, "the partition directory already exists")
        .at(directory);
  }
  if (there.error().code != ErrorCode::kNotFound) return there.error();
  ONCELOG_TRY(check_not_in_journal(io.files(), data_dir, source.name));
  Copier copier(io, source, data_dir);
  Status status = copier.make();
  if (status.ok()) {
    const Result<bool> unchanged = is_unchanged();
    status = unchanged.status();
    if (status.ok() && !*unchanged) {
      status = make_error(ErrorCode::kBusy, "segments were deleted during the copy; retry")
                   .at(source.directory);
    }
  }
  if (status.ok()) status = copier.place(*root);
  if (!status.ok()) copier.give_up();
  static_cast<void>(root->remove_borrowed_lock_file());
  const Status unlocked = root->unlock();
  return status.ok() ? unlocked : status;
}

}  // namespace oncelog
