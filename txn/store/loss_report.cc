// Decides which missing records are a loss, and reports them.
#include "txn/store/loss_report.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/table_marks.h"
#include "recovery/plan/plan.h"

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

Result<std::int64_t> report_committed_losses(FileSystem& files, RecoveryPlan& plan,
                                             const TopicPartition& name, const LogOptions& options,
                                             const EventSink& events) {
  ONCELOG_TRY(record_losses(files, plan.directory, losses_hidden_by(files, plan, options)));
  ONCELOG_TRY(record_table_truncation(files, plan));
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_log_losses(files, plan.directory, plan.log_start, plan.log_end));
  std::int64_t offsets = 0;
  for (const RecordedLoss& loss : losses) {
    offsets += std::min(loss.last_offset - loss.first_offset + 1,
                        std::numeric_limits<std::int64_t>::max() - offsets);
    plan.report.notes.push_back(to_string(loss));
    events.emit(StoreEvent::Kind::kDamaged, name,
                to_string(loss) + "; restore the partition, or acknowledge the loss with " +
                    "`oncelog recover " + plan.directory + " --accept-loss`");
  }
  return offsets;
}

}  // namespace oncelog
