// When a changelog is compacted, and how often in a row.
#include "txn/client/table_compaction.h"

#include <algorithm>

#include "txn/client/prompt_removal.h"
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

std::int64_t changelog_overhead(std::int64_t bytes, const TableCompaction::LiveState& state) {
  return std::clamp<std::int64_t>((bytes - state.bytes) / std::max<std::int64_t>(state.keys, 1), 0,
                                  TableCompaction::kTransactionBytes);
}

}  // namespace

void TableCompaction::on_restored(const LogCore& log, Offset cleaned_to, const LiveState& kept) {
  if (kept.keys > 0)
    overhead_per_key_ = changelog_overhead(changelog_bytes_below(log, cleaned_to), kept);
}

void TableCompaction::check(LogCore& log, const LiveState& live, bool always_waits) {
  const Result<std::int64_t> free_bytes = files_.free_bytes(log.directory());
  bool is_space_short = false;
  // This fails only inside a callback, and a later check then does the work.
  static_cast<void>(wait_for_status(log.route(), [&](const Done& resume) {
    const std::int64_t bytes = changelog_bytes_below(log, kUnlimited);
    const std::int64_t needed = std::max(kChangelogBytesMin, compacted_bytes(live));
    // A topic that keeps its tombstones is meant for other readers too, and keeps its schedule.
    if (log.options().delete_retention_ms != 0) {
      if (bytes > 3 * needed) warn_of_growth(log, bytes, live);
      return resume({});
    }
    // A pass writes a copy of the state. If the job took that space, the log could never shrink.
    is_space_short = free_bytes.ok() && *free_bytes < 3 * needed;
    // While a backup holds the segments, a pass would only roll the log.
    if (bytes > needed + (is_space_short ? needed / 2 : needed) &&
        log.gate().available_end(LogOperation::kCompaction, 0) == kUnlimited) {
      log.background().start(BackgroundTask::kCompaction,
                             [&](const Done& done) { run_pass(log, live, 1, done); });
    }
    const bool waits = always_waits || is_space_short || bytes > 3 * needed;
    if (!is_running_ || !waits) return resume({});
    waiter_ = resume;
  }));
  // After a failure, the log's own removal retries and reports it.
  if (is_space_short) static_cast<void>(remove_deleted_files_now(files_, log.directory()));
}

void TableCompaction::warn_of_growth(const LogCore& log, std::int64_t bytes,
                                     const LiveState& live) {
  if (std::exchange(has_warned_, true)) return;
  log.notify(StoreEvent::Kind::kWarning,
             "the changelog has " + std::to_string(bytes) + " bytes for " +
                 std::to_string(live.bytes) +
                 " bytes of state; if no other reader needs its tombstones, set "
                 "delete.retention.ms=0 and file.delete.delay.ms=0, and the table keeps it small");
}

/// One pass removes old values. A tombstone needs two, and the marker of removed records three.
/// After the last, the `left` bytes show the overhead.
bool TableCompaction::needs_next_pass(const LiveState& live, int number, std::int64_t left) {
  constexpr int kPassesMax = 3;
  const std::int64_t expected = compacted_bytes(live);
  if (number < kPassesMax && left > expected + std::max(expected, kChangelogBytesMin) / 4)
    return true;
  const std::int64_t overhead = changelog_overhead(left, live);
  if (number == kPassesMax || overhead < overhead_per_key_) overhead_per_key_ = overhead;
  return false;
}

void TableCompaction::run_pass(LogCore& log, const LiveState& live, int number, const Done& done) {
  is_running_ = true;
  const auto on_passed = [this, self = shared_from_this(), core = log.shared_from_this(), live,
                          number, done](const Result<CompactionResult>& pass) {
    const auto next = [self, core, live, number, done] {
      self->run_pass(*core, live, number + 1, done);
    };
    if (pass.ok() &&
        needs_next_pass(live, number, changelog_bytes_below(*core, pass->cleanable_to)))
      return core->route().post(next);  // the finished pass must release the log first
    is_running_ = false;
    done(pass.status());
    if (waiter_) std::exchange(waiter_, nullptr)({});
  };
  log.compact({.rolls_first = number == 1}, on_passed);
}

}  // namespace oncelog
