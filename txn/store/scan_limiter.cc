// Chooses the logs whose sidecars are saved.
//
// Each shard counts the bytes in its segment files that follow their sidecars' checkpoints. As it
// nears its part of the limit, it syncs the logs with the most, including `kWritten` ones, and
// saves their sidecars. `CheckpointScheduler` has the saves that a log makes by itself.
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
/// The logs are visited whenever this part of the target has been appended.
constexpr std::int64_t kVisitsPerTarget = 32;
/// Tails also reach their segments while nothing is appended.
constexpr int kTicksPerVisitMax = ticks_in_ms(500);

struct SaveCandidate {
  CheckpointScheduler* log = nullptr;
  std::int64_t bytes = 0;
  std::int64_t rank = 0;
};

}  // namespace

ScanLimiter::ScanLimiter(std::size_t shards)
    : target_bytes_min_(kScanTargetBytes / static_cast<std::int64_t>(shards)),
      target_bytes_(target_bytes_min_) {}

void ScanLimiter::tick(const LogRegistry& logs, std::int64_t appended_bytes) {
  // A visit of thousands of logs delays appends, so it waits until they can exceed the target.
  const std::int64_t added = appended_bytes - appended_bytes_;
  if (unsaved_bytes_ + added <= target_bytes_ && added < target_bytes_min_ / 2) return;
  if (++ticks_ < kTicksPerVisitMax && added < target_bytes_ / kVisitsPerTarget) return;
  ticks_ = 0;
  appended_bytes_ = appended_bytes;
  save_largest(logs);
}

void ScanLimiter::save_largest(const LogRegistry& logs) {
  const std::vector<std::shared_ptr<LogCore>> cores = logs.cores_here();
  std::vector<SaveCandidate> candidates;
  std::int64_t busy_logs = 0;
  std::int64_t due_bytes = 0;
  unsaved_bytes_ = 0;
  for (const std::shared_ptr<LogCore>& core : cores) {
    CheckpointScheduler* const log = core->checkpoints();
    if (log == nullptr) continue;
    const CheckpointScheduler::Backlog backlog = log->backlog();
    if (backlog.file_bytes + backlog.tail_bytes > 0) ++busy_logs;
    unsaved_bytes_ += backlog.file_bytes + backlog.tail_bytes;
    due_bytes += backlog.due_bytes;
    // A save writes the tail, so it is cheapest when that is nearly due anyway.
    if (backlog.due_bytes > 0)
      candidates.push_back({log, backlog.due_bytes, backlog.due_bytes + backlog.tail_bytes});
  }
  target_bytes_ = std::max(target_bytes_min_, busy_logs * kScanTargetBytesPerLog);
  if (due_bytes <= target_bytes_) return;

  std::ranges::stable_sort(candidates, std::greater(), &SaveCandidate::rank);
  for (const SaveCandidate& candidate : candidates) {
    candidate.log->save_sidecar({});
    due_bytes -= candidate.bytes;
    if (due_bytes <= target_bytes_) break;
  }
}

}  // namespace oncelog
