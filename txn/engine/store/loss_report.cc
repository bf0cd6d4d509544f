// Decides which missing records are a loss, and reports them.
#include "txn/engine/store/loss_report.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/plan/plan.h"

namespace oncelog {
namespace {

/// Whether oncelog wrote the log with Durability::kWritten and crashed. Only then can its own
/// checkpoint of the high watermark be above the synced records.
bool may_lose_unsynced_tail(const RecoveryPlan& plan, const LogOptions& options) {
  if (plan.checkpointed.clean || plan.sidecar.foreign_writer) return false;
  if (plan.sidecar.sidecar) return plan.sidecar.window_bytes() == kUnsyncedUnlimited;
  return options.durability == Durability::kWritten && options.visibility == Visibility::kEmbedder;
}

std::vector<DamageFinding> losses_hidden_by(FileSystem& files, const RecoveryPlan& plan,
                                            const LogOptions& options) {
  if (plan.read_only || !plan.checkpointed.high_watermark) return {};
  const bool is_truncated_on_request = plan.report.verdict == Verdict::kDamage;
  Offset committed_end = *plan.checkpointed.high_watermark;
  if (is_truncated_on_request || may_lose_unsynced_tail(plan, options))
    committed_end = std::min(committed_end, plan.log_end);
  return find_committed_losses(files, readable_log_of(plan), plan.report, committed_end);
}

}  // namespace

Result<std::int64_t> report_committed_losses(FileSystem& files, RecoveryPlan& plan,
                                             const TopicPartition& name, const LogOptions& options,
                                             const EventSink& events) {
  ONCELOG_TRY(record_losses(files, plan.directory, losses_hidden_by(files, plan, options)));
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_recorded_losses(files, plan.directory));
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
