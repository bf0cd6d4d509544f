// Compares the two stored start offsets of a log.
#include "recovery/analysis/log_start.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "recovery/analysis/analyse_names.h"
#include "recovery/analysis/epoch_recovery.h"
#include "recovery/plan/file_slice.h"
#include "recovery/plan/plan.h"

namespace oncelog {
namespace {

bool shows_later_deletion(const std::optional<Sidecar>& sidecar, std::optional<Offset> entry) {
  if (!sidecar) return false;
  const SidecarSegment& first =
      sidecar->sealed.empty() ? sidecar->active.segment : sidecar->sealed.front();
  return sidecar->log_start > std::max(entry.value_or(0), first.base_offset);
}

Result<std::optional<Offset>> read_log_start_once(FileSystem& files, const std::string& directory,
                                                  const CheckpointedState& checkpointed) {
  ONCELOG_TRY_ASSIGN(SidecarFindings read, read_sidecar(files, directory));
  if (!shows_later_deletion(read.sidecar, checkpointed.log_start)) return checkpointed.log_start;
  RecoveryPlan plan;
  plan.directory = directory;
  ONCELOG_TRY_ASSIGN(plan.names, classify_directory(files, directory));
  ONCELOG_TRY(EpochRecovery(plan).load(files));
  std::vector<OpenSegment> segments;
  for (const SegmentFiles& names : plan.names.segments) {
    const std::string path = plan.path_of(names.log);
    ONCELOG_TRY_ASSIGN(const FileStat stat, files.stat(path));
    segments.push_back({names.base_offset, make_file_slice(files, path, 0, stat.size), stat.size});
  }
  const SidecarQuery query{.plan = &plan.names,
                           .segments = segments,
                           .clean = checkpointed.clean,
                           .recovery_point = checkpointed.recovery_point,
                           .log_start = checkpointed.log_start.value_or(0),
                           .epochs = plan.epochs,
                           .unchanged_below = std::numeric_limits<Offset>::max()};
  ONCELOG_TRY_ASSIGN(const SidecarFindings compared,
                     compare_sidecar(files, directory, query, std::move(read)));
  return log_start_of(checkpointed.log_start, compared, segments);
}

}  // namespace

std::optional<Offset> log_start_of(std::optional<Offset> entry, const SidecarFindings& compared,
                                   std::span<const OpenSegment> segments) {
  const std::optional<Sidecar>& sidecar = compared.sidecar;  // empty if it is stale
  if (!sidecar || compared.foreign_writer || !shows_later_deletion(sidecar, entry)) return entry;
  if (!segments.empty() && sidecar->log_start <= segments.front().base_offset) return entry;
  return sidecar->log_start;
}

Result<std::optional<Offset>> read_log_start(FileSystem& files, const std::string& directory,
                                             const CheckpointedState& checkpointed) {
  constexpr int kAttemptsMax = 20;  // a running writer can delete a segment that was just listed
  for (int attempt = 1;; ++attempt) {
    Result<std::optional<Offset>> start = read_log_start_once(files, directory, checkpointed);
    if (start.ok() || start.error().code == ErrorCode::kIo) return start;
    if (start.error().code != ErrorCode::kNotFound) return checkpointed.log_start;  // cannot load
    if (attempt == kAttemptsMax) return start;
  }
}

}  // namespace oncelog
