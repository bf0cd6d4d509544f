// Chooses the logs whose sidecars are saved.
//
// Each shard counts the bytes in its segment files that follow their sidecars' checkpoints. As it
// nears its part of the limit, it syncs the logs with the most, including `kWritten` ones, and
// saves their sidecars. `CheckpointScheduler` has the saves that a log makes by itself.
//
// A save has to write the log's tail, and commits would wait for a burst of such writes. So a log
// with a tail is chosen somewhat earlier, and saves when the journal writes that tail anyway.
#include "txn/store/scan_limiter.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <vector>

#include "storage/base/tick.h"
#include "txn/log/log_core.h"
#include "txn/store/log_registry.h"

namespace oncelog {
namespace {

// Five eighths of the limit. The rest is for the appends that arrive during the saves.
constexpr std::int64_t kScanTargetBytes = 160 << 20;
constexpr std::int64_t kScanTargetBytesPerLog = 160 << 10;
/// The logs are visited whenever a part of the target has been appended. With many logs the part is
/// larger, so that the visits cost each append about the same.
constexpr std::int64_t kVisitsPerTargetMax = 32;
constexpr std::int64_t kVisitsPerTargetMin = 8;
/// Tails also reach their segments while nothing is appended, so time triggers a visit too.
constexpr std::int64_t kTicksPerVisitMin = ticks_in_ms(500);
constexpr std::int64_t kVisitedLogsPerTick = 256;

struct SaveCandidate {
  CheckpointScheduler* log = nullptr;
  std::int64_t bytes = 0;
  std::int64_t rank = 0;
};

}  // namespace

ScanLimiter::ScanLimiter(std::size_t shards)
    : target_bytes_min_(kScanTargetBytes / static_cast<std::int64_t>(shards)),
      target_bytes_(target_bytes_min_) {}

/// Leaves room for the appends between two visits, twice, because a chosen tail may not be next.
std::int64_t ScanLimiter::early_target_bytes() const {
  return target_bytes_ - 2 * target_bytes_ / kVisitsPerTargetMin;
}

void ScanLimiter::tick(const LogRegistry& logs, std::int64_t appended_bytes) {
  // A visit of thousands of logs delays appends, so it waits until they can exceed the target.
  const std::int64_t added = appended_bytes - appended_bytes_;
  if (unsaved_bytes_ + added <= early_target_bytes() && added < target_bytes_min_ / 2) return;
  const std::int64_t visit_bytes =
      std::clamp(log_count_ * kScanTargetBytesPerLog / kVisitsPerTargetMin,
                 target_bytes_ / kVisitsPerTargetMax, target_bytes_ / kVisitsPerTargetMin);
  const std::int64_t visit_ticks = std::max(kTicksPerVisitMin, log_count_ / kVisitedLogsPerTick);
  if (++ticks_ < visit_ticks && added < visit_bytes) return;
  ticks_ = 0;
  appended_bytes_ = appended_bytes;
  save_largest(logs);
}

void ScanLimiter::save_largest(const LogRegistry& logs) {
  const std::vector<std::shared_ptr<LogCore>> cores = logs.cores_here();
  std::vector<SaveCandidate> candidates;
  std::int64_t busy_logs = 0;
  std::int64_t due_bytes = 0;
  log_count_ = std::ssize(cores);
  unsaved_bytes_ = 0;
  for (const std::shared_ptr<LogCore>& core : cores) {
    CheckpointScheduler* const log = core->checkpoints();
    if (log == nullptr) continue;
    const CheckpointScheduler::Backlog backlog = log->backlog();
    if (backlog.file_bytes + backlog.tail_bytes > 0) ++busy_logs;
    unsaved_bytes_ += backlog.file_bytes + backlog.tail_bytes;
    due_bytes += backlog.due_bytes;
    // The tail counts, because a large one is the next to be written.
    if (backlog.due_bytes > 0)
      candidates.push_back({log, backlog.due_bytes, backlog.due_bytes + backlog.tail_bytes});
  }
  target_bytes_ = std::max(target_bytes_min_, busy_logs * kScanTargetBytesPerLog);
  if (due_bytes <= early_target_bytes()) return;

  std::ranges::stable_sort(candidates, std::greater(), &SaveCandidate::rank);
  for (const SaveCandidate& candidate : candidates) {
    if (due_bytes > target_bytes_) {
      candidate.log->save_sidecar({});
    } else {
      candidate.log->save_with_next_tail();
    }
    due_bytes -= candidate.bytes;
    if (due_bytes <= early_target_bytes()) break;
  }
}

}  // namespace oncelog
