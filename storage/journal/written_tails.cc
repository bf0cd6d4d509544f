// Collects the logs of a set, and syncs a few of them at a time.
#include "storage/journal/written_tails.h"

#include <cstddef>
#include <utility>

#include "storage/base/tick.h"
#include "storage/journal/journal_limits.h"

namespace oncelog {
namespace {

/// The metadata of more files would make the file system's commit a long write.
constexpr std::size_t kSetLogsMax = 128;
/// These limit what a replay finds both in the journal and in the segments.
constexpr std::int64_t kSetBytesMax = 32 << 20;
constexpr int kSetTicksMax = ticks_in_ms(1000);

}  // namespace

void WrittenTails::add(JournalLog& log, std::int64_t bytes) {
  bytes_ += bytes;
  if (!std::exchange(log.awaits_sync_, true)) filling_.push_back(&log);
}

void WrittenTails::run(std::int64_t writebacks_begun, std::int64_t writebacks_done,
                       const BackgroundPace& pace) {
  if (due_.empty()) {
    const bool has_room = pace.is_burst() || filling_.size() < kSetLogsMax;
    if (has_room && bytes_ < kSetBytesMax && ticks_ < kSetTicksMax) return;
    due_.assign(filling_.begin(), filling_.end());
    filling_.clear();
    bytes_ = 0;
    ticks_ = 0;
    awaited_writebacks_ = writebacks_begun;
  }
  if (writebacks_done < awaited_writebacks_) return;
  const bool is_late = bytes_ >= kSetBytesMax || ticks_ >= kSetTicksMax;  // the next set is due
  const std::size_t syncs_max = is_late ? kConcurrentSyncsMax : pace.share_of(kConcurrentSyncsMax);
  while (!due_.empty() && syncing_.size() < syncs_max) {
    JournalLog* const log = due_.front();
    due_.pop_front();
    log->awaits_sync_ = false;
    if (log->is_healthy() && log->client()->sync_written()) syncing_.push_back(log);
  }
}

}  // namespace oncelog
