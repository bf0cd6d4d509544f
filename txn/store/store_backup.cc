// Lists and pins the logs, and then copies one after the other.
#include "txn/store/store_backup.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "recovery/inspect/journal_cache.h"
#include "storage/io/mount_points.h"
#include "storage/scheduler/scheduled_files.h"
#include "txn/log/copy/directory_copy.h"
#include "txn/log/copy/directory_source.h"
#include "txn/log/copy/log_backup.h"
#include "txn/log/pinned_log.h"
#include "txn/log/settings/settings_file.h"
#include "txn/store/interrupted_parts.h"
#include "txn/store/missing_directories.h"

namespace oncelog {
namespace {

/// A store takes the subdirectories of its data directories for logs, and Kafka refuses others.
Status require_outside(FileSystem& files, const std::string& destination,
                       const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const FileStat source, files.stat(data_dir));
  for (std::string path = destination; !path.empty();) {
    const Result<FileStat> found = files.stat(path);
    if (path == data_dir || (found.ok() && source.inode != 0 && found->inode == source.inode &&
                             found->device == source.device)) {
      return make_error(ErrorCode::kInvalidArgument,
                        "a backup must be outside the data directory " + data_dir)
          .at(destination);
    }
    const std::size_t slash = path.rfind('/');
    path.resize(slash == std::string::npos || path.ends_with("/..") ? 0 : slash);
  }
  return {};
}

Error tiered_backup_error(const TopicPartition& name) {
  return make_error(ErrorCode::kPolicyViolation,
                    "a tiered log cannot be backed up as of one instant, because its copy would "
                    "continue with the later records in the bucket")
      .at(to_string(name));
}

class StoreBackup {
 public:
  StoreBackup(const BackupSource& store, std::string destination)
      : store_(store),
        files_(store.io.files(), IoClass::kCopy),
        io_(store.io.base()),
        destination_(std::move(destination)) {}

  Status run() {
    ONCELOG_TRY(check_wanted());
    std::vector<std::string> sources;
    for (const std::unique_ptr<DataDir>& data_dir : store_.directories.data_dirs()) {
      ONCELOG_TRY_ASSIGN(std::string path, store_.io.files().absolute_path(data_dir->path()));
      ONCELOG_TRY(require_outside(io_.files(), destination_, path));
      sources.push_back(std::move(path));
    }
    ONCELOG_TRY(check_mounted(io_, destination_));
    DataDirCopy destination(io_.files(), sources, destination_);
    ONCELOG_TRY(destination.begin());
    ONCELOG_TRY(choose_instant());
    for (; !left_.empty(); left_.pop_front()) {
      const Status copied = copy_log(left_.front(), destination);
      ONCELOG_TRY(check_wanted());  // first, because it may be the cause
      ONCELOG_TRY(copied);
    }
    std::vector<MissingPartition> missing;
    missing.reserve(store_.lost_logs.size());
    for (const TopicPartition& name : store_.lost_logs)
      missing.push_back({name, {}});
    ONCELOG_TRY(destination.finish(missing));
    return missing.empty() ? release_guard_of_copy(io_.files(), destination_) : Status();
  }

 private:
  struct Source {
    TopicPartition name;
    RegisteredLog listed;
    std::unique_ptr<PinnedLog> pinned;  // null for a log that is not open
  };

  /// Each call checks some of the remaining logs, so that a backup which is bound to fail ends
  /// early. A log is also checked while it is copied.
  Status check_wanted() {
    constexpr std::size_t kLogsPerCheck = 32;
    ONCELOG_TRY(store_.check_open());
    if (const auto missing = store_.directories.unavailable().all(); !missing.empty())
      return missing.front().error;
    for (const std::unique_ptr<DataDir>& data_dir : store_.directories.data_dirs()) {
      ONCELOG_TRY(data_dir->failure());
      if (!data_dir->reserve().is_full()) continue;
      return make_error(ErrorCode::kDiskFull,
                        "the disk is full, and a backup would keep retention from freeing space")
          .at(data_dir->path());
    }
    for (std::size_t i = 0; i <= std::min(kLogsPerCheck, left_.size()) && !left_.empty(); ++i) {
      const Source& log = left_[i == 0 ? 0 : ++checks_ % left_.size()];
      if (log.pinned) ONCELOG_TRY(log.pinned->check_pinned());
    }
    return {};
  }

  /// Whether the log has not been opened, moved or deleted since it was listed.
  bool is_as_listed(const Source& log) const {
    const RegisteredLog now = store_.registry.describe(log.name);
    return now.is_stored() && now.location.directory == log.listed.location.directory &&
           now.core == log.listed.core && now.closed_segments == log.listed.closed_segments;
  }

  /// A log that is opened after the listing can take appends before the instant.
  Status choose_instant() {
    constexpr int kListingsMax = 20;
    const auto is_same = [this](const LogSummary& now, const Source& log) {
      return now.name == log.name && is_as_listed(log);
    };
    for (int attempt = 0; attempt < kListingsMax; ++attempt) {
      ONCELOG_TRY(list_and_pin());
      if (std::ranges::equal(store_.registry.summaries(), left_, is_same)) return check_wanted();
    }
    return make_error(ErrorCode::kBusy,
                      "logs were opened or deleted during every attempt to start the backup");
  }

  Status list_and_pin() {
    left_.clear();
    std::vector<PinnedLog*> open;
    for (const LogSummary& summary : store_.registry.summaries()) {
      Source log{summary.name, store_.registry.describe(summary.name), nullptr};
      if (log.listed.is_offline()) return offline_log_error(summary.directory);
      if (log.listed.is_open()) {
        if (log.listed.core->manifest_copy().is_tiered()) return tiered_backup_error(log.name);
        log.pinned =
            std::make_unique<PinnedLog>(files_, log.listed.core, [this] { return check_wanted(); });
        open.push_back(log.pinned.get());
      }
      left_.push_back(std::move(log));
    }
    return PinnedLog::pin_together(store_.control, open);
  }

  Result<PartitionCopy> copy_closed_log(const Source& log, DataDirCopy& destination) {
    DirectorySource source(closed_files_, io_.clock(), log.listed.location.directory, {});
    Result<PartitionCopy> copy = back_up_log(io_, source, log.name, destination);
    if (is_as_listed(log)) return copy;
    return make_error(ErrorCode::kBusy, "the log was opened or deleted during the backup")
        .at(to_string(log.name));
  }

  Status copy_log(const Source& log, DataDirCopy& destination) {
    ONCELOG_TRY_ASSIGN(const PartitionCopy copy,
                       log.pinned ? back_up_log(io_, *log.pinned, log.name, destination)
                                  : copy_closed_log(log, destination));
    if (copy.corruption) {
      Error error = *copy.corruption;
      error.message += "; run `oncelog verify` on its source " + log.listed.location.directory;
      return error;
    }
    if (log.pinned && copy.log_end != log.pinned->end()) {
      return make_error(ErrorCode::kDamaged, "the batches end at offset " +
                                                 std::to_string(copy.log_end) + " instead of " +
                                                 std::to_string(log.pinned->end()))
          .at(log.listed.location.directory);
    }
    // The log may be closed, or may have become tiered since it was listed.
    ONCELOG_TRY_ASSIGN(const auto settings, load_settings(io_.files(), copy.path));
    return settings && settings->remote_storage_enable ? tiered_backup_error(log.name) : Status();
  }

  const BackupSource& store_;
  ScheduledFiles files_;
  JournalCache cache_{store_.io.files()};
  ScheduledFiles closed_files_{cache_, IoClass::kCopy};
  Io& io_;  // for the destination: a close waits for the changes that are made through `store_.io`
  const std::string destination_;
  std::deque<Source> left_;  // the logs that have not been copied yet
  std::size_t checks_ = 0;
};

}  // namespace

Status back_up_store(const BackupSource& store, const std::string& data_dir) {
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  ONCELOG_TRY_ASSIGN(std::string destination, store.io.base().files().absolute_path(data_dir));
  return StoreBackup(store, std::move(destination)).run();
}

}  // namespace oncelog
