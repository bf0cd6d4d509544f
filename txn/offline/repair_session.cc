// Executes repair plans under the data directory's lock.
#include "txn/offline/repair_session.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "recovery/inspect/table_marks.h"
#include "recovery/plan/plan.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog {

RepairSession::RepairSession(FileSystem& files, std::unique_ptr<DataDir> directory)
    : files_(&files), directory_(std::move(directory)) {}

Result<RepairSession> RepairSession::lock(FileSystem& files, const std::string& data_dir) {
  ONCELOG_TRY(files.stat(data_dir));  // DataDir::open would create it
  std::vector<std::string> notes;
  ONCELOG_TRY_ASSIGN(auto directory,
                     DataDir::open(files, {.path = data_dir, .maintenance = true}, notes));
  return RepairSession(files, std::move(directory));
}

Status RepairSession::execute(const PartitionDirectory& partition, Repair repair) {
  ONCELOG_ASSERT(partition.name.has_value());
  ONCELOG_TRY(apply_name_fixes(*files_, partition.path, repair.name_fixes));
  if (repair.plan == nullptr) return {};
  const TopicPartition& name = *partition.name;
  // The data directory's marker and checkpoints do not cover the metadata log.
  if (is_broker_directory(to_string(name))) return apply(*files_, std::move(repair.plan)).status();
  if (!std::exchange(has_begun_, true)) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_->list(directory_->path()));
    directory_->guard().load(entries);
    ONCELOG_TRY(directory_->guard().create(directory_->reserve()));
    ONCELOG_TRY(directory_->mark_unclean());
  }
  // The repair may remove the sidecar, which can have the only record of the start offset.
  if (const std::optional<Offset> start = partition.checkpoints.log_start) {
    directory_->raise_log_start(name, *start);
    ONCELOG_TRY(directory_->save_log_start(name));
  }
  ONCELOG_TRY(record_table_truncation(*files_, *repair.plan));
  RecoveryEffects effects;
  effects.before_truncation = [&](Offset end) -> Status {
    directory_->set_recovery_point(name,
                                   std::min(end, partition.checkpoints.recovery_point.value_or(0)));
    directory_->lower_high_watermark(name, end);
    directory_->lower_cleaned_to(name, end);
    return directory_->write();
  };
  const bool moves_start = repair.plan->checkpointed.set_aside_below > 0;
  ONCELOG_TRY_ASSIGN(const LoadedLog log, apply(*files_, std::move(repair.plan), effects));
  if (moves_start) directory_->set_log_start(name, log.log_start);
  if (log.report.verdict != Verdict::kNone) directory_->note_data_loss();
  directory_->lower_high_watermark(name, log.log_end);
  directory_->lower_cleaned_to(name, log.log_end);
  directory_->lower_gaps_end(name, log.log_end);
  // The marker will be restored, and it implies that the whole log and its indexes are durable.
  if (directory_->was_clean()) directory_->set_recovery_point(name, log.log_end);
  return {};
}

Status RepairSession::finish() {
  ONCELOG_TRY(directory_->write());
  if (has_begun_) ONCELOG_TRY(directory_->upgrade_format());
  const bool removes_guard = has_begun_ && !directory_->guard().was_found();
  if (removes_guard) ONCELOG_TRY(directory_->guard().remove());
  if (directory_->was_clean()) return directory_->write_clean_marker();
  return removes_guard ? files_->sync_directory(directory_->path()) : Status{};
}

}  // namespace oncelog
