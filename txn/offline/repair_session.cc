// Executes repair plans under the data directory's lock.
#include "txn/offline/repair_session.h"

#include <utility>

#include "index/derived_file.h"

namespace oncelog {

RepairSession::RepairSession(FileSystem& files, std::unique_ptr<DataDir> directory)
    : files_(&files), directory_(std::move(directory)) {}

Result<RepairSession> RepairSession::lock(FileSystem& files, const std::string& data_dir) {
  ONCELOG_TRY(files.stat(data_dir));  // DataDir::open would create it
  std::vector<std::string> notes;
  ONCELOG_TRY_ASSIGN(auto directory, DataDir::open(files, {data_dir}, notes));
  return RepairSession(files, std::move(directory));
}

Status RepairSession::remove_clean_marker() {
  constexpr std::int64_t kCleanMarkerBytesMax = 1 << 20;
  const std::string path = directory_->path() + '/' + std::string(kCleanShutdownFile);
  auto marker = read_whole_file(*files_, path, kCleanMarkerBytesMax);
  if (!marker.ok() && marker.error().code == ErrorCode::kNotFound) return {};
  ONCELOG_TRY_ASSIGN(removed_marker_, std::move(marker));
  ONCELOG_TRY(files_->unlink(path));
  return files_->sync_directory(directory_->path());
}

Status RepairSession::execute(const PartitionDirectory& partition, Repair repair) {
  ONCELOG_TRY(apply_name_fixes(*files_, partition.path, repair.name_fixes));
  if (repair.plan == nullptr) return {};
  ONCELOG_TRY(remove_clean_marker());
  const TopicPartition& name = *partition.name;
  RecoveryEffects effects;
  effects.before_cut = [&](Offset recovery_point) -> Status {
    directory_->set_recovery_point(name, recovery_point);
    return directory_->write();
  };
  ONCELOG_TRY_ASSIGN(const LoadedLog log, apply(*files_, std::move(repair.plan), effects));
  directory_->lower_high_watermark(name, log.log_end);
  // The marker will be restored, and it implies that the whole log and its indexes are durable.
  if (removed_marker_) directory_->set_recovery_point(name, log.log_end);
  return {};
}

Status RepairSession::finish() {
  ONCELOG_TRY(directory_->write());
  if (!removed_marker_) return {};
  return replace_file(*files_, directory_->path(), std::string(kCleanShutdownFile),
                      *removed_marker_);
}

}  // namespace oncelog
