// Truncates one log, or all at once as in a failover.
#include <algorithm>
#include <optional>
#include <vector>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// The offset after the last record of a sealed segment, if a gap follows it. A truncation there
/// removes no byte of that segment, and makes it the active one again.
std::optional<Offset> draw_segment_end(const Log& log, sim::Random& random) {
  const Result<LogState> state = log.state();
  const Result<ObservedLog> observed = observe(log);
  if (!state.ok() || !observed.ok()) return std::nullopt;
  std::vector<Offset> ends;
  for (const SegmentInfo& segment : state->segments) {
    const auto next = std::ranges::lower_bound(observed->records, segment.base_offset, {},
                                               &ObservedRecord::offset);
    if (next != observed->records.begin() && next[-1].offset + 1 < segment.base_offset)
      ends.push_back(next[-1].offset + 1);
  }
  if (ends.empty()) return std::nullopt;
  return ends[random.below(ends.size())];
}

/// Aims at a corrupt batch or the one after it, at the end of a segment, or anywhere.
Offset draw_truncation(Node& node, std::size_t log, const std::vector<FileFault>& faults,
                       sim::Random& random) {
  const LogOffsets offsets = node.handle(log).offsets();
  Offset first = offsets.log_start;
  if (node.swarm.is_tiered(log)) {  // sealed segments may be in the bucket
    const std::vector<Offset> bases =
        segment_bases(node.machine.disk(), node.handle(log).directory());
    first = bases.empty() ? offsets.log_end : std::max(first, bases.back()) + 1;
  }
  Offset offset = draw_offset(node.swarm.corrupts ? std::max(first, offsets.log_end - 20) : first,
                              offsets.log_end, random);
  if (!faults.empty() && random.percent(60)) {
    const FileFault& aim = faults[random.below(faults.size())];
    if (aim.is_in_segment()) offset = aim.offset + (random.percent(30) ? 3 : 0);
  } else if (faults.empty() && !node.world.is_overlapping && random.percent(60)) {
    offset = draw_segment_end(node.handle(log), random).value_or(offset);
  }
  offset = History(node.incarnation(log)).batch_start(offset);
  return offset >= first ? offset : std::max(first, offsets.log_end);
}

void on_truncated(Node& node, std::size_t log, const Log& handle, Offset offset,
                  const Status& status) {
  LogNotes& notes = node.session.notes[log];
  const auto is_removed = [&](const FileFault& fault) {
    return fault.is_removed_by(notes.truncated_to_max);
  };
  const bool is_damaged = !status.ok() && status.error().code == ErrorCode::kDamaged;
  if (!node.is_disturbed() && notes.may_alarm &&
      (status.ok() || status.error().code != ErrorCode::kNotOpen) &&
      std::ranges::all_of(faults_in(node, log, handle.directory()), is_removed))
    node.expect_ok(status, Invariant::kCorruptionBlocks, log, "a truncation below the corruption");
  if (node.succeeded("Log::truncate", status)) {
    const Offset end = handle.offsets().log_end;
    node.expect(end <= offset, Invariant::kCameBack, log,
                "the log ends at offset " + std::to_string(end) + " after a truncation to " +
                    std::to_string(offset));
    Incarnation& model = node.incarnation(log);
    model.end_truncation(offset);
    if (offset != notes.truncated_to) return;  // `end` may be that of a lower one
    // The log can end lower, at the start of a gap.
    std::erase_if(model.records,
                  [end](const ModelRecord& one) { return one.removable && one.offset >= end; });
    notes.producers_from = end;
    return truncate_faults(node, log, end);
  }
  if (is_damaged && !node.is_disturbed()) expect_reported(node, log, "truncate");
  // If only the reload failed, the files are truncated, and must not get their batches back.
  std::erase_if(node.known.files[log].faults, [&](const FileFault& fault) {
    return is_damaged && fault.shortens() && fault.offset == offset &&
           !is_summarized(node.machine.disk(), handle.directory(), fault);
  });
  node.session.needs_restart = true;  // the truncation may still be completed later
}

void request_truncation(Node& node, std::size_t log, Offset offset) {
  LogNotes& notes = node.session.notes[log];
  ++notes.truncations;
  notes.truncated_to_max = notes.truncated_to ? std::max(notes.truncated_to_max, offset) : offset;
  notes.truncated_to = std::min(offset, notes.truncated_to.value_or(offset));
  node.allow_maintenance(log);
  node.incarnation(log).begin_truncation(offset);
  if (node.swarm.is_tiered(log)) forget_backups(node, log);
  node.trace("  " + to_string(name_of_log(log)) + " to " + std::to_string(offset));
  Log& handle = node.handle(log);
  handle.truncate(offset, node.track([&node, log, &handle, offset](const Status& status) {
    on_truncated(node, log, handle, offset, status);
  }));
}

void truncate_fully(Node& node, std::size_t log, sim::Random& random) {
  Log& handle = node.handle(log);
  const Offset offset = draw_offset(0, handle.offsets().log_end + 5, random);
  Incarnation& model = node.incarnation(log);
  ++node.session.notes[log].truncations;
  model.begin_truncation(0);
  model.allow_removal_below(kUnlimited);
  const Status truncated =
      random.percent(50)
          ? handle.truncate_fully(offset)
          : node.await([&](const auto& done) { handle.truncate_fully(offset, done); });
  if (!node.succeeded("Log::truncate_fully", truncated)) {
    node.session.needs_restart = true;
    return;
  }
  model.records.clear();
  model.start_min = offset;
}

/// All logs get a tail and are truncated at once, and then all start an epoch.
void fail_over(Node& node, sim::Random& random) {
  const auto on_all = [&node](const auto& call) {
    for (std::size_t log = node.swarm.first_plain_log(); log < node.swarm.logs; ++log) {
      if (node.can_use(log)) call(log);
    }
    node.drain();
  };
  LeaderEpoch& epoch = node.session.leader_epoch;
  on_all([&](std::size_t log) { append_to(node, log, random); });
  on_all([&](std::size_t log) {
    const LogOffsets offsets = node.handle(log).offsets();
    epoch = std::max(epoch, node.handle(log).leader_epoch() + 1);
    const Offset offset =
        History(node.incarnation(log))
            .batch_start(draw_offset(offsets.log_start, offsets.log_end - 1, random));
    if (offset >= offsets.log_start) request_truncation(node, log, offset);
  });
  ++epoch;
  on_all([&](std::size_t log) {
    node.handle(log).assign_leader_epoch(epoch, node.track([&node](const Status& status) {
      node.succeeded("Log::assign_leader_epoch", status);
    }));
  });
}

}  // namespace

void start_truncation(Node& node, std::size_t log, sim::Random& random) {
  const Operation operation(node, log, "truncation");
  // After an interrupted truncation, the workload could not tell which bytes to restore.
  if (node.is_fault_armed() && std::ranges::any_of(operation.faults(), &FileFault::shortens))
    return;
  request_truncation(node, log, draw_truncation(node, log, operation.faults(), random));
}

void truncate_log(Node& node, std::size_t log, sim::Random& random) {
  if (!node.world.is_overlapping && !node.has_file_faults() && node.swarm.is_plain(log)) {
    node.drain();
    const std::size_t logs = node.swarm.logs - node.swarm.first_plain_log();
    if (logs > 1 && !node.interference && random.percent(logs > 3 ? 70 : 20))
      return fail_over(node, random);
    if (random.percent(10)) return truncate_fully(node, log, random);
  }
  start_truncation(node, log, random);
  node.drain();
}

}  // namespace oncelog::torture::store_level
