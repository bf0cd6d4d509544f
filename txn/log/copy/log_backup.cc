// Repeats passes of the copier until one is consistent, then names the copy.
#include "txn/log/copy/log_backup.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "recovery/inspect/partition_view.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/verify.h"
#include "storage/base/assert.h"
#include "storage/io/pause.h"
#include "storage/journal/journal_filter.h"
#include "storage/journal/journal_loss.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/data_dir.h"
#include "txn/datadir/partition_directory.h"
#include "txn/log/copy/derive_files.h"
#include "txn/log/copy/log_copier.h"
#include "txn/log/copy/unsynced_files.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/settings/settings_file.h"
#include "txn/shard/file_update.h"

namespace oncelog {
namespace {

constexpr int kBackupAttemptsMax = 20;
constexpr std::int64_t kBackupRetryNs = 10'000'000;

/// Refuses a destination in which an earlier log of this name could replace or change the copy.
Status require_unused_name(FileSystem& files, const std::string& data_dir,
                           const TopicPartition& name) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
  for (const DirEntry& entry : entries) {
    const auto parsed = parse_directory_name(entry.name);
    if (!parsed || parsed->partition != name) continue;
    const std::string path = data_dir + '/' + entry.name;
    if (parsed->state == DirectoryState::kLive) {
      return make_error(ErrorCode::kAlreadyExists, "the partition directory already exists")
          .at(path);
    }
    if (parsed->state != DirectoryState::kFuture) continue;
    return make_error(ErrorCode::kAlreadyExists,
                      "an unfinished move of an earlier " + to_string(name) +
                          " could replace the copy; finish the move or remove this directory")
        .at(path);
  }
  // The next startup would take the copy for the obsolete directory, and set it aside.
  ONCELOG_TRY_ASSIGN(const std::optional<CatalogFile> catalog, load_catalog(files, data_dir));
  if (catalog && catalog->contents.entries.contains(name) &&
      catalog->contents.entries.at(name).obsolete_in(catalog->self) != nullptr) {
    return make_error(ErrorCode::kAlreadyExists,
                      "the move or deletion of an earlier " + to_string(name) +
                          " is unfinished; open the store with all its data directories, close it "
                          "and retry")
        .at(data_dir + '/' + std::string(kCatalogFile));
  }
  // A copy keeps its topic id, so a replay would write a deleted original's records into it.
  ONCELOG_TRY_ASSIGN(const auto journal, find_journal_with(files, data_dir, name));
  if (!journal) return {};
  return make_error(ErrorCode::kAlreadyExists,
                    "a journal left by a crash has records of an earlier " + to_string(name) +
                        "; run `oncelog recover` on the data directory, then retry")
      .at(journal_path(data_dir, *journal));
}

/// A corrupt copy has no sidecar, so recovery drops its empty last segment if that follows a gap.
Offset end_without_sidecar(const SourceLog& log) {
  if (!log.is_end_certain) return log.log_end;
  const Offset first_base = log.files.segments.front().base_offset;
  return std::min(log.log_end, std::max({log.durable_end, log.log_start, first_base}));
}

/// As `apply_update`, but without temporary names or an order. No loader reads a staging directory.
Status write_staged_update(FileSystem& files, const FileUpdate& update) {
  for (const std::vector<FileChange>& stage : update.stages) {
    for (const FileChange& change : stage) {
      ONCELOG_ASSERT(!change.truncation && !change.position);
      const std::string path = update.directory + '/' + change.name;
      ONCELOG_TRY(change.bytes ? write_file(files, path, *change.bytes)
                               : remove_if_exists(files, path));
    }
  }
  return files.sync_directory(update.directory);
}

class LogBackup {
 public:
  LogBackup(Io& io, CopySource& source, const TopicPartition& name, const std::string& data_dir,
            DataDirCopy* whole)
      : io_(io),
        scheduled_(io.files(), IoClass::kCopy),
        source_(source),
        name_(name),
        data_dir_(data_dir),
        whole_(whole),
        staging_(staging_path(io, name, data_dir)),
        files_(whole != nullptr && whole->shares_syncs() ? static_cast<FileSystem&>(unsynced_)
                                                         : scheduled_,
               staging_),
        copier_(files_, staging_) {}

  Result<PartitionCopy> run() {
    Result<PartitionCopy> copy = build_and_install();
    if (destination_ == nullptr) return copy;
    // Best effort, because the next open removes the checkpoints and the directory too.
    if (!copy.ok()) static_cast<void>(discard_staging());
    if (whole_ != nullptr) return copy;
    static_cast<void>(destination_->remove_borrowed_lock_file());
    const Status unlocked = destination_->unlock();
    if (copy.ok()) ONCELOG_TRY(unlocked);
    return copy;
  }

 private:
  static std::string staging_path(Io& io, const TopicPartition& name, const std::string& data_dir) {
    const Uuid id = make_uuid(data_dir, io.clock().wall_ms(), io.clock().monotonic_ns());
    return data_dir + '/' + marked_directory_name(name, DirectoryState::kDeleting, hex_of(id));
  }

  /// While the checkpoints may list the log, the directory must stay to mark it as deleted. Its
  /// files go first, because rewriting the checkpoints on a full disk needs their space.
  Status discard_staging() {
    if (has_only_checkpoints_) {
      ONCELOG_TRY(empty_partition_directory(files_, staging_));
      ONCELOG_TRY(destination_->forget(name_));
    }
    return remove_partition_directory(files_, staging_);
  }

  Result<PartitionCopy> build_and_install() {
    ONCELOG_TRY_ASSIGN(SourceLog log, copy_consistently());
    PartitionCopy copy{data_dir_ + '/' + to_string(name_)};
    const Result<std::optional<LogOptions>> settings = load_settings(files_, staging_);
    if (!settings.ok() && settings.error().code != ErrorCode::kDamaged) return settings.error();
    // The source continues to upload, so the bucket will have records that the copy lacks.
    if (std::ranges::count(log.files.other_files, kManifestCopyFile) > 0 ||
        (settings.ok() && settings->value_or(LogOptions()).remote_storage_enable))
      ONCELOG_TRY(mark_unconfirmed(files_, staging_));
    ONCELOG_TRY(finish(log, copy));
    ONCELOG_TRY(uphold_clean_marker(log, copy));
    if (log.has_corrupt_journal) ONCELOG_TRY(record_journal_loss(*data_dir_files_, data_dir_, {}));
    ONCELOG_TRY(install(log, copy));
    if (!settings.ok() && !copy.corruption) {
      copy.corruption = settings.error();
      copy.corruption->path = copy.path + '/' + std::string(kSettingsFile);
    }
    return copy;
  }

  /// Returns the state of the source that the staging directory holds.
  Result<SourceLog> copy_consistently() {
    for (int attempt = 1;; ++attempt) {
      Result<SourceLog> log = source_.describe();
      if (log.ok()) {
        if (destination_ == nullptr) ONCELOG_TRY(open_destination(log->files.directory));
        const Status copied = copy_once(*log, attempt > kExactAttemptsMax);
        if (copied.ok()) return log;
        log = copied.error();
      }
      ONCELOG_TRY(source_.check_wanted());
      const ErrorCode code = log.error().code;
      if (code != ErrorCode::kBusy && code != ErrorCode::kNotFound) return log;
      if (attempt == kBackupAttemptsMax) {
        if (unexplained_count_ == attempt) {
          source_.on_corruption({InvalidReason::kTruncated, *unexplained_});
          return *unexplained_;
        }
        return log.error().path.ends_with(".log") ? source_changed(log.error().path) : log.error();
      }
      ONCELOG_TRY(pause(io_, kBackupRetryNs));
    }
  }

  Status open_destination(const std::string& source) {
    files_.set_partition(source);
    if (whole_ != nullptr) {
      destination_ = &whole_->data_dir();
      data_dir_files_ = &whole_->files();
      return files_.make_directory(staging_);
    }
    // The files of a directory that is in use belong to its other logs too.
    if (require_empty_destination(files_, data_dir_).ok()) {
      new_data_dir_.set_data_dirs({data_dir_above(source)});
      data_dir_files_ = &new_data_dir_;
    }
    std::vector<std::string> notes;
    ONCELOG_TRY_ASSIGN(
        opened_, DataDir::open(*data_dir_files_, {.path = data_dir_, .maintenance = true}, notes));
    destination_ = opened_.get();
    ONCELOG_TRY(require_unused_name(files_, data_dir_, name_));
    return files_.make_directory(staging_);
  }

  /// With `may_shorten`, removes from `log` the segments that the source has deleted meanwhile.
  /// Otherwise they cost another pass, which copies only the new segments.
  Status copy_once(SourceLog& log, bool may_shorten) {
    const auto is_wanted = [this] { return source_.check_wanted(); };
    ONCELOG_TRY_ASSIGN(const CopyPass pass, copier_.copy(log.files, is_wanted));
    ONCELOG_TRY_ASSIGN(const Offset first_base, source_.confirm(log.files));
    if (pass.skipped && pass.skipped->base_offset >= first_base) {
      // A segment is briefly unreadable while it is renamed, and permanently if it is corrupt.
      unexplained_ = pass.skipped->reason;
      ++unexplained_count_;
      return source_changed(unexplained_->path);
    }
    if (first_base <= log.files.segments.front().base_offset) return {};
    if (!may_shorten) return source_changed(log.files.directory);
    return pass.skipped ? drop_segments_below(pass.skipped->base_offset + 1, log) : Status{};
  }

  /// kBusy if no record remains. REQUIRES: all segments that remain have been copied.
  Status drop_segments_below(Offset first, SourceLog& log) {
    std::vector<SourceSegment>& segments = log.files.segments;
    std::erase_if(segments, [first](const SourceSegment& one) { return one.base_offset < first; });
    if (segments.empty() || segments.front().base_offset >= log.log_end)
      return source_changed(log.files.directory);
    log.log_start = std::max(log.log_start, segments.front().base_offset);
    ONCELOG_TRY_ASSIGN(const CopyPass trimmed, copier_.copy(log.files));
    ONCELOG_ASSERT(!trimmed.skipped && trimmed.segment_bytes == 0);
    return {};
  }

  Status finish(const SourceLog& log, PartitionCopy& copy) {
    copy = {copy.path, log.log_start, log.log_end, std::ssize(log.files.segments)};
    LeaderEpochCache epochs = log.epochs;
    epochs.truncate_from_end(log.log_end);
    // An empty file would contradict the batches, whereas a missing one is rebuilt from them.
    if (!epochs.entries().empty()) {
      const std::string text = epochs.encode();
      ONCELOG_TRY(write_file(files_, staging_ + '/' + std::string(kLeaderEpochFile),
                             std::as_bytes(std::span(text))));
    }
    const Result<FinalFiles> last = derive_final_files(files_, staging_, log);
    if (last.ok()) {
      copy.log_end = last->end;
      copy.segments = std::ssize(last->sidecar.sealed) + 1;
      ONCELOG_TRY(write_staged_update(files_, last->plan(staging_)));
      return copier_.check(*last, log.options);
    }
    if (last.error().code != ErrorCode::kDamaged) return last.error();
    copy.corruption = last.error();
    copy.log_end = end_without_sidecar(log);
    ONCELOG_TRY_ASSIGN(const std::vector<SegmentFault> faults, copier_.verify(log.files));
    for (const SegmentFault& fault : faults)
      source_.on_corruption(fault);
    if (std::string& path = copy.corruption->path; path.starts_with(staging_))
      path.replace(0, staging_.size(), copy.path);
    return files_.sync_directory(staging_);
  }

  /// A clean-shutdown marker makes Kafka trust the derived files of every log. It is kept, so that
  /// the broker need not recover its other logs, if the copy passes `verify`.
  Status uphold_clean_marker(const SourceLog& log, PartitionCopy& copy) {
    const std::string marker = data_dir_ + '/' + std::string(kCleanShutdownFile);
    if (const auto stat = files_.stat(marker); !stat.ok())
      return stat.error().code == ErrorCode::kNotFound ? Status{} : stat.status();
    if (!copy.corruption) {
      CheckpointedState checkpoints;
      checkpoints.clean = true;
      checkpoints.log_start = log.log_start;
      checkpoints.recovery_point = copy.log_end;
      ONCELOG_TRY_ASSIGN(const auto report, verify_partition(files_, staging_, checkpoints));
      const auto error = std::ranges::find_if(report.findings, [](const VerifyFinding& finding) {
        return finding.severity == Severity::kError && !is_loss_record(finding.file);
      });
      if (error == report.findings.end()) return {};
      copy.corruption = make_error(ErrorCode::kDamaged, error->what)
                            .at(copy.path + '/' + error->file, error->position);
      ONCELOG_TRY(files_.unlink(staging_ + '/' + std::string(kSidecarFile)));
      ONCELOG_TRY(files_.sync_directory(staging_));
    }
    ONCELOG_TRY(files_.unlink(marker));
    return files_.sync_directory(data_dir_);
  }

  void set_checkpoints(const SourceLog& log, const PartitionCopy& copy) {
    DataDir& destination = *destination_;
    const Offset first_base = log.files.segments.front().base_offset;
    const Offset stored = log.stored_log_start.value_or(first_base);
    destination.set_log_start(name_, stored != first_base ? stored : kNoOffset);
    destination.set_recovery_point(
        name_, copy.corruption ? std::min(log.recovery_point, copy.log_end) : copy.log_end);
    if (log.high_watermark) {
      const Offset high_watermark = std::max(*log.high_watermark, log.log_start);
      destination.set_high_watermark(name_, std::min(high_watermark, copy.log_end));
    }
  }

  /// Writes the checkpoints before the rename, so that deleted records cannot reappear. The marker
  /// of an unfinished copy prevents that too.
  Status install(const SourceLog& log, const PartitionCopy& copy) {
    if (whole_ != nullptr) {
      std::int64_t bytes = 0;
      for (const SourceSegment& segment : log.files.segments)
        bytes += segment.bytes;
      ONCELOG_TRY(whole_->add_log(staging_, copy.path, bytes));
      set_checkpoints(log, copy);
      return {};
    }
    // A killed deletion may have freed the name without syncing. That log must not come back under
    // the copy's checkpoints.
    ONCELOG_TRY(files_.sync_directory(data_dir_));
    ONCELOG_TRY(destination_->format().store());
    ONCELOG_TRY(destination_->forget(name_));
    has_only_checkpoints_ = true;
    set_checkpoints(log, copy);
    ONCELOG_TRY(destination_->write());
    ONCELOG_TRY(files_.rename(staging_, copy.path));
    has_only_checkpoints_ = false;
    return files_.sync_directory(data_dir_);
  }

  Io& io_;
  ScheduledFiles scheduled_;
  UnsyncedFiles unsynced_{scheduled_};
  CopySource& source_;
  const TopicPartition& name_;
  const std::string& data_dir_;
  DataDirCopy* const whole_;  // null if only this log is copied
  const std::string staging_;
  RestrictedFiles files_;
  RestrictedFiles new_data_dir_{io_.files(), data_dir_};
  FileSystem* data_dir_files_ = &io_.files();
  LogCopier copier_;
  std::unique_ptr<DataDir> opened_;
  DataDir* destination_ = nullptr;     // set once the source is known to be readable
  std::optional<Error> unexplained_;   // why an unchanged segment could not be copied
  int unexplained_count_ = 0;          // attempts that ended that way
  bool has_only_checkpoints_ = false;  // the destination lists the copy, which has no name yet
};

}  // namespace

Result<PartitionCopy> back_up_log(Io& io, CopySource& source, const TopicPartition& name,
                                  const std::string& data_dir) {
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  return LogBackup(io, source, name, data_dir, nullptr).run();
}

Result<PartitionCopy> back_up_log(Io& io, CopySource& source, const TopicPartition& name,
                                  DataDirCopy& destination) {
  return LogBackup(io, source, name, destination.data_dir().path(), &destination).run();
}

}  // namespace oncelog
