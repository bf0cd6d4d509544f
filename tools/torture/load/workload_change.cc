// The operations other than appends: rolls, truncations, deletions, options and the clock.
#include <algorithm>
#include <limits>
#include <utility>

#include "tools/torture/load/workload.h"

namespace oncelog::torture {

void Workload::change(const Operation& operation, LogNumber log, sim::Random& random) {
  Log& target = *logs_[log];
  if (operation.kind == OperationKind::kRoll) {
    check(target.roll().status(), log, "roll");
  } else if (operation.kind == OperationKind::kTruncate) {
    truncate(log, random);
  } else if (operation.kind == OperationKind::kDeleteRecords) {
    delete_records(log, random);
    if (random.percent(50) && usable(log) && !ended()) apply_retention(log);
  } else if (operation.kind == OperationKind::kRetention) {
    apply_retention(log);
  } else if (operation.kind == OperationKind::kFlush) {
    const Status flushed = target.flush();
    if (ended()) return;
    if (check(flushed, log, "flush")) report(Event::Kind::kFlushed, log);
  } else if (operation.kind == OperationKind::kHighWatermark) {
    if (options_[log].effective_visibility() != Visibility::kEmbedder) return append(random);
    raise_high_watermark(log, random);
  } else if (operation.kind == OperationKind::kOptions) {
    change_options(log, random);
  } else if (operation.kind == OperationKind::kCompact) {
    compact(log);
  }
}

void Workload::compact(LogNumber log) {
  if (!options_[log].cleanup_compact) return;
  drain();
  if (!usable(log) || ended()) return;
  // Compaction syncs the log first. Where that raises the last stable offset, the history needs
  // the raised one as the bound of what may be removed.
  const LogOffsets before = logs_[log]->offsets();
  if (options_[log].effective_visibility() == Visibility::kDurable &&
      before.high_watermark < before.log_end) {
    if (!check(logs_[log]->flush(), log, "flush") || ended()) return;
  }
  const LogOffsets offsets = logs_[log]->offsets();
  report(Event::Kind::kCompacting, log, offsets.last_stable);
  compacted_[log] = offsets.high_watermark;
  Result<CompactionResult> done = logs_[log]->compact();
  // A pending reload interrupts the first attempt.
  if (!done.ok() && done.error().code == ErrorCode::kBusy && !ended()) done = logs_[log]->compact();
  if (!done.ok() && done.error().code == ErrorCode::kDiskFull) return;  // rejected, as appends are
  if (!ended() && check(done.status(), log, "compact")) report(Event::Kind::kCompacted, log);
}

/// To where a batch ends, as replicas do.
void Workload::raise_high_watermark(LogNumber log, sim::Random& random) {
  const LogOffsets offsets = logs_[log]->offsets();
  Offset to = offsets.log_end;
  if (random.percent(60)) {
    for (const Offset start : statuses_[log].starts) {
      if (start > offsets.high_watermark) to = std::min(to, start);
    }
  }
  check(logs_[log]->set_high_watermark(to).status(), log, "high watermark");
}

void Workload::truncate(LogNumber log, sim::Random& random) {
  drain();
  if (random.percent(20)) return restart(log, random);
  std::vector<Offset>& starts = statuses_[log].starts;
  if (!usable(log) || starts.size() < 4) return;
  // Sometimes across segments, and below the log end at this process's start.
  const std::size_t back = 1 + random.below(random.percent(65) ? 3 : starts.size() - 1);
  const Offset end = starts[starts.size() - back];
  // Truncating an abort marker would reopen a transaction whose data may be compacted away, and
  // truncating a key's last record would not restore older ones. Followers never request that.
  if (end < std::max(logs_[log]->offsets().log_start + 1, compacted_[log])) return;
  report(Event::Kind::kTruncating, log, end);
  statuses_[log].is_truncating = true;
  const Status cut = logs_[log]->truncate(end);
  if (ended()) return;
  if (!check(cut, log, "truncate")) {
    statuses_[log].failed = true;
    return;
  }
  report(Event::Kind::kTruncated, log, end);
  statuses_[log].is_truncating = false;
  statuses_[log].shown_acknowledged = kNoOffset;
  starts.resize(starts.size() - back);
  statuses_[log].acked_end = end;
  resume_clients(log);
}

/// As a follower does that shares no record with its leader. The new start is usually past the end.
void Workload::restart(LogNumber log, sim::Random& random) {
  if (!usable(log)) return;
  const LogOffsets offsets = logs_[log]->offsets();
  Offset start = offsets.log_end + static_cast<Offset>(random.below(30));
  if (random.percent(30)) {
    start = static_cast<Offset>(random.below(static_cast<std::uint64_t>(offsets.log_end) + 1));
  }
  report(Event::Kind::kRestarting, log, start);
  statuses_[log].is_truncating = true;
  const Status restarted = logs_[log]->truncate_fully(start);
  if (ended()) return;
  if (!check(restarted, log, "truncate_fully")) {
    statuses_[log].failed = true;
    return;
  }
  report(Event::Kind::kRestarted, log, start);
  statuses_[log].is_truncating = false;
  statuses_[log].shown_acknowledged = kNoOffset;
  statuses_[log].starts.clear();
  statuses_[log].acked_end = start;
  compacted_[log] = 0;
  resume_clients(log);
}

void Workload::delete_records(LogNumber log, sim::Random& random) {
  const LogOffsets offsets = logs_[log]->offsets();
  const auto room = static_cast<std::uint64_t>(offsets.high_watermark - offsets.log_start);
  if (room == 0) return;
  const Offset start =
      offsets.log_start + 1 + static_cast<Offset>(random.below(std::min<std::uint64_t>(room, 20)));
  report(Event::Kind::kDeleting, log, start);
  const Result<Offset> deleted = logs_[log]->delete_records(start);
  if (ended()) return;
  if (check(deleted.status(), log, "delete_records")) report(Event::Kind::kDeleted, log, *deleted);
}

void Workload::apply_retention(LogNumber log) {
  // The call returns the number of deleted segments, not the new log start.
  const bool by_time = options_[log].retention_ms >= 0;  // may delete everything
  const std::int64_t bytes_kept = by_time ? -1 : options_[log].retention_bytes;
  Event deleting;
  deleting.kind = Event::Kind::kDeleting;
  deleting.log = log;
  deleting.offset = bytes_kept < 0 && !by_time ? logs_[log]->offsets().log_start
                                               : logs_[log]->offsets().high_watermark;
  // Appends in flight can raise the high watermark first, and may have expired already.
  if (by_time && !in_flight_.empty()) deleting.offset = std::numeric_limits<Offset>::max();
  deleting.second = bytes_kept;
  events_.record(deleting);
  const Result<std::size_t> done = logs_[log]->apply_retention();
  if (ended()) return;
  if (check(done.status(), log, "retention"))
    report(Event::Kind::kDeleted, log, logs_[log]->offsets().log_start);
}

/// Checks cost in proportion to what the logs hold.
void Workload::keep_small(LogNumber log) {
  if (!usable(log) || ended()) return;
  const LogOffsets offsets = logs_[log]->offsets();
  const auto kept = static_cast<Offset>(swarm_.batches_kept);
  const Offset start = std::min(offsets.high_watermark, offsets.log_end - kept);
  if (start - offsets.log_start < kept / 2) return;
  report(Event::Kind::kDeleting, log, start);
  const Result<Offset> deleted = logs_[log]->delete_records(start);
  if (ended() || !check(deleted.status(), log, "delete_records")) return;
  report(Event::Kind::kDeleted, log, *deleted);
  apply_retention(log);
}

void Workload::move_clock(sim::Random& random) {
  if (random.percent(40) && environment_.jump_ms) {
    const auto by = static_cast<std::int64_t>(random.below(7'200'000));
    environment_.jump_ms(random.percent(50) ? by : -by);
  } else if (environment_.pass_ms) {
    environment_.pass_ms(static_cast<std::int64_t>(random.below(15'000)));
  }
  poll_some(3);
}

void Workload::change_options(LogNumber log, sim::Random& random) {
  if (random.percent(60)) drain();
  if (!usable(log)) return;
  LogOptions options = options_[log];
  if (random.percent(50)) {
    const bool lower = options.durability == Durability::kDurable;
    options.durability = lower ? Durability::kWritten : Durability::kDurable;
  }
  if (random.percent(30)) options.segment_bytes = 1024 + 512 * static_cast<int>(random.below(4));
  if (random.percent(30)) options.unsynced_bytes_max = 4096 << random.below(3);
  if (random.percent(30)) options.flush_messages = 1 + static_cast<int>(random.below(8));
  const Status changed = logs_[log]->set_options(options);
  if (ended()) return;
  if (!check(changed, log, "set_options")) return;
  options_[log] = options;
  report_opened(log);
}

void Workload::checkpoint() {
  check_store(store_->checkpoint(), "checkpoint");
}

}  // namespace oncelog::torture
