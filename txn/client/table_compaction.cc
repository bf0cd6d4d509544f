// When a changelog is compacted, and how often in a row.
#include "txn/client/table_compaction.h"

#include <algorithm>

#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kChangelogBytesMin = 1 << 20;

std::int64_t changelog_bytes_below(const LogCore& log, Offset end) {
  if (log.is_closed()) return 0;
  const auto list = log.view().segments();
  std::int64_t bytes = 0;
  for (const auto& segment : list->segments) {
    if (segment->base_offset() < end) bytes += segment->size();
  }
  return bytes;
}

}  // namespace

void TableCompaction::check(LogCore& log, const LiveState& live, bool always_waits) {
  // A topic that keeps its tombstones is meant for other readers too, and keeps its schedule.
  if (log.options().delete_retention_ms != 0) return;
  // This fails only inside a callback, and a later check then does the work.
  static_cast<void>(wait_for_status(log.route(), [&](const Done& resume) {
    const std::int64_t bytes = changelog_bytes_below(log, kUnlimited);
    const std::int64_t needed = std::max(kChangelogBytesMin, compacted_bytes(live));
    if (bytes > 2 * needed) {
      log.background().start(BackgroundTask::kCompaction,
                             [&](const Done& done) { run_pass(log, live, 1, done); });
    }
    if (!is_running_ || (!always_waits && bytes <= 3 * needed)) return resume({});
    waiter_ = resume;
  }));
}

/// One pass removes old values. A tombstone needs two, and the marker of removed records three.
void TableCompaction::run_pass(LogCore& log, const LiveState& live, int number, const Done& done) {
  constexpr int kPassesMax = 3;
  is_running_ = true;
  const auto on_passed = [this, self = shared_from_this(), core = log.shared_from_this(), live,
                          number, done](const Result<CompactionResult>& pass) {
    if (pass.ok()) {
      const std::int64_t left = changelog_bytes_below(*core, pass->cleanable_to);
      const std::int64_t expected = compacted_bytes(live);
      if (number < kPassesMax && left > expected + std::max(expected, kChangelogBytesMin) / 4) {
        // The finished pass must release the log first.
        core->route().post(
            [self, core, live, number, done] { self->run_pass(*core, live, number + 1, done); });
        return;
      }
      overhead_per_key_ =
          std::clamp<std::int64_t>((left - live.bytes) / std::max<std::int64_t>(live.keys, 1), 0,
                                   number == kPassesMax ? kTransactionBytes : overhead_per_key_);
    }
    is_running_ = false;
    done(pass.status());
    if (waiter_) std::exchange(waiter_, nullptr)({});
  };
  log.compact({.rolls_first = number == 1}, on_passed);
}

}  // namespace oncelog
