// Decides which missing records are a loss, and words the errors.
#include "txn/store/loss_report.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/missing_logs.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/table_marks.h"
#include "recovery/plan/plan.h"
#include "txn/log/settings/listed_settings.h"

namespace oncelog {
namespace {

std::vector<DamageFinding> losses_hidden_by(FileSystem& files, const RecoveryPlan& plan,
                                            const LogOptions& options) {
  if (plan.read_only || !plan.checkpointed.high_watermark) return {};
  const bool is_truncated_on_request = plan.report.verdict == Verdict::kDamage;
  Offset committed_end = *plan.checkpointed.high_watermark;
  if (is_truncated_on_request) committed_end = std::min(committed_end, plan.log_end);
  ReadableLog log = readable_log_of(plan);
  log.may_lack_unsynced_tail = plan.may_lack_unsynced_tail(
      options.durability == Durability::kWritten && options.visibility == Visibility::kEmbedder);
  return find_committed_losses(files, log, plan.report, committed_end);
}

}  // namespace

Error unaccepted_loss_error(const std::string& loss, const std::string& directory,
                            const std::string& accepted_path) {
  return make_error(ErrorCode::kDamaged,
                    loss + "; restore the records, or accept the loss with `oncelog recover " +
                        shell_word(accepted_path) + " --accept-loss` and reset the consumers")
      .at(directory);
}

Result<CommittedLosses> record_committed_losses(FileSystem& files, RecoveryPlan& plan,
                                                const LogOptions& options) {
  ONCELOG_TRY(record_losses(files, plan.directory, losses_hidden_by(files, plan, options)));
  ONCELOG_TRY(record_table_truncation(files, plan));
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_log_losses(files, plan.directory, plan.log_start));
  CommittedLosses found;
  for (const RecordedLoss& loss : losses) {
    found.offsets += std::min(loss.last_offset - loss.first_offset + 1,
                              std::numeric_limits<std::int64_t>::max() - found.offsets);
    plan.report.notes.push_back(to_string(loss));
    found.errors.push_back(unaccepted_loss_error(to_string(loss), plan.directory, plan.directory));
    if (found.refusal.ok() && !is_table_mark(loss.file)) found.refusal = found.errors.back();
  }
  return found;
}

Status check_no_lost_journal(FileSystem& files, DataDir& data_dir) {
  if (!data_dir.has_lost_journal()) return {};
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_recorded_losses(files, data_dir.path()));
  data_dir.set_lost_journal(!losses.empty());  // it may have been accepted since the startup
  if (losses.empty()) return {};
  return unaccepted_loss_error(to_string(losses.front()), data_dir.path(), data_dir.path());
}

Status keep_logs_without_directory(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                                   std::vector<TopicPartition>& names) {
  for (const std::unique_ptr<DataDir>& data_dir : all) {
    if (names.empty() || data_dir->has_failed()) continue;
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir->path()));
    erase_logs_with_directory(entries, names);
  }
  return {};
}

void remove_deletion_markers(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                             const TopicPartition& name) {
  for (const std::unique_ptr<DataDir>& data_dir : all) {
    if (data_dir->has_failed()) continue;
    // There is usually none. After any other error, the next startup removes it.
    std::ignore = files.remove_directory(deletion_marker_path(data_dir->path(), name));
  }
}

Status check_directory_not_lost(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                                const TopicPartition& name) {
  const auto listing = std::ranges::find_if(all, [&name](const std::unique_ptr<DataDir>& one) {
    return !one->has_failed() && one->shows_records(name);
  });
  if (listing == all.end()) return {};
  std::vector<TopicPartition> names{name};
  ONCELOG_TRY(keep_logs_without_directory(files, all, names));
  if (names.empty()) return {};
  const std::string& data_dir = (*listing)->path();
  return unaccepted_loss_error(
      "the offset checkpoints show that the partition has had records, but its directory is "
      "missing",
      data_dir + '/' + to_string(name), data_dir);
}

}  // namespace oncelog
