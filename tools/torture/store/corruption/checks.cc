// Compares fetches, scrubs and alarms with the models and the faults that are present.
#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "oncelog/verify.h"

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// Adds one page to `reading`, and returns the next offset.
Result<Offset> read_page(const Log& log, Offset offset, ObservedLog& reading) {
  FetchBuffer buffer;
  const FetchRequest request{.offset = offset,
                             .bytes_max = 700,
                             .isolation = Isolation::kReadCommitted,
                             .verify_epochs = true};
  ONCELOG_TRY_ASSIGN(const FetchPage page, log.fetch(request, buffer));
  std::vector<Records> storage;
  ONCELOG_TRY_ASSIGN(const std::vector<VisibleRecord> records,
                     visible_records(page, offset, Isolation::kReadCommitted, storage));
  for (const VisibleRecord& visible : records) {
    reading.records.push_back(observe(visible.record));
    reading.records.back().leader_epoch = visible.batch->header().leader_epoch;
  }
  return page.next_offset;
}

/// Reads on after errors, and returns them by offset. A corrupt offset can give a read-only log a
/// distant end, so their number is limited.
std::map<Offset, Error> read_log(const Log& log, ObservedLog& reading) {
  const LogOffsets offsets = log.offsets();
  reading = {.start = offsets.log_start, .end = offsets.last_stable};
  std::map<Offset, Error> errors;
  for (Offset offset = reading.start; offset < reading.end && errors.size() < 1000;) {
    const Result<Offset> next = read_page(log, offset, reading);
    if (!next.ok()) errors.emplace(offset, next.error());
    offset = next.ok() ? std::max(*next, offset + 1) : offset + 1;
  }
  return errors;
}

/// Fetches check the offsets of a compacted segment once. After that, only a scrub finds one that
/// moves within a gap (docs/guides/cluster.md#limits-of-repair).
std::map<Offset, Error> read_confirmed(Node& node, std::size_t log, const Log& handle,
                                       ObservedLog& reading) {
  std::map<Offset, Error> errors = read_log(handle, reading);
  if (!node.known.options[log].cleanup_compact ||
      !std::ranges::contains(present_faults(node, log), Kind::kBaseOffset, &FileFault::kind) ||
      !check_shown(node.incarnation(log), reading, node.known.outcomes))
    return errors;
  static_cast<void>(node.handle(log).scrub());
  return read_log(handle, reading);
}

/// The base offset of the next segment, if the fault's segment is sealed.
std::optional<Offset> sealed_end(const Node& node, std::size_t log, const FileFault& fault) {
  const std::vector<Offset> bases =
      segment_bases(node.machine.disk(), node.handle(log).directory());
  const auto next = std::ranges::upper_bound(bases, fault.segment_base);
  return next == bases.end() ? std::nullopt : std::optional(*next);
}

/// A wrong record is blamed on the corruption if there was any.
void accept(Node& node, std::size_t log, const std::optional<Violation>& found,
            Invariant after_corruption) {
  const bool was_corrupted = node.known.files[log].was_corrupted;
  node.report.tally.checks.count(was_corrupted ? after_corruption : Invariant::kAbortedVisible);
  if (found) node.fail(was_corrupted ? after_corruption : found->invariant, log, found->what);
}

void expect_withheld(Node& node, std::size_t log, const FileFault& fault, RangeCheck check,
                     const std::string& reason) {
  if (fault.shortens()) return;
  FetchBuffer buffer;
  const Result<FetchPage> page = node.handle(log).fetch({.offset = fault.offset,
                                                         .bytes_max = 1,
                                                         .file_ranges_only = true,
                                                         .range_check = check,
                                                         .verify_epochs = true},
                                                        buffer);
  const auto has_fault = [&fault](const FileRange& range) {
    const auto position = static_cast<std::int64_t>(fault.position);
    return range.file->path().ends_with(fault.file) && range.position <= position &&
           position < range.position + range.bytes;
  };
  node.expect(!page.ok() || std::ranges::none_of(page->file_ranges(), has_fault),
              Invariant::kCorruptionServed, log,
              "a file range has a corrupt batch that " + reason + ": " + describe(fault));
}

void check_verify(Node& node, std::size_t log, const std::string& directory) {
  const Result<VerifyReport> report =
      verify_partition(node.machine.operator_process()->files(), directory);
  if (!report.ok()) return node.fail(Invariant::kFalseAlarm, log, to_string(report.error()));
  const auto error =
      std::ranges::find(report->findings, Severity::kError, &VerifyFinding::severity);
  const bool is_quiet = error == report->findings.end();
  node.expect(is_quiet, Invariant::kFalseAlarm, log,
              is_quiet ? "" : "verify reports " + to_string(*error));
}

}  // namespace

void check_alarms(Node& node) {
  for (std::size_t log = 0; log < node.session.logs.size(); ++log) {
    if (node.session.logs[log] == nullptr) continue;
    const LogNotes& open = node.session.notes[log];
    const Status integrity = node.handle(log).integrity();
    if (!integrity.ok() && integrity.error().sys_errno == EIO && node.is_disturbed())
      continue;  // a file may be unreadable
    if (!open.may_alarm) {
      node.expect(integrity.ok() && (!open.has_alarmed || node.machine.met_fault()),
                  Invariant::kFalseAlarm, log,
                  integrity.ok() ? "a kDamaged event" : to_string(integrity.error()));
    } else if (open.has_alarmed &&
               !node.swarm.is_tiered(log)) {  // whose bucket may replace the segment
      expect_reported(node, log, "the sender of a kDamaged event");
    }
  }
}

void expect_reported(Node& node, std::size_t log, const std::string& operation) {
  if (node.session.logs[log] == nullptr) return;
  node.expect(!node.handle(log).integrity().ok(), Invariant::kDamageSilent, log,
              operation + " has read corrupt bytes, but Log::integrity succeeds");
}

void check_committed_reads(Node& node, std::size_t log) {
  node.drain();
  if (!node.can_use(log)) return;
  if (node.is_disturbed()) return check_shown_records(node, log, node.handle(log));
  const Incarnation& model = node.incarnation(log);
  const Outcomes& outcomes = node.known.outcomes;
  ObservedLog reading;
  const std::map<Offset, Error> errors = read_confirmed(node, log, node.handle(log), reading);
  const std::vector<FileFault> faults = present_faults(node, log);
  for (const FileFault& fault : faults) {
    // Any fetch may need a transaction index.
    const Offset end =
        fault.is_in_segment() ? sealed_end(node, log, fault).value_or(reading.end) : reading.end;
    for (const auto& [offset, error] : errors) {
      if (offset >= fault.segment_base && offset < end) reading.unreadable.insert(offset);
    }
  }
  for (const auto& [offset, error] : errors) {
    if (offset < node.handle(log).offsets().log_start) continue;
    if (error.code == ErrorCode::kOffsetGap) continue;  // the model decides if records are lost
    if (!faults.empty()) expect_reported(node, log, "a fetch");
    if (faults.empty()) node.fail(Invariant::kFalseAlarm, log, "fetch: " + to_string(error));
  }
  node.allow_maintenance(log);
  const bool has_fault = !faults.empty();
  accept(node, log, check_shown(model, reading, outcomes),
         has_fault ? Invariant::kCorruptionServed : Invariant::kCorruptionSpread);
  accept(node, log, check_complete(model, reading, outcomes), Invariant::kCorruptionSpread);
  const LogOffsets offsets = node.handle(log).offsets();
  if (!node.swarm.is_plain(log) || has_fault) return;
  node.expect(
      offsets.last_stable >= History(model).last_stable(0, offsets.high_watermark),
      Invariant::kLsoWrong, log,
      "no transaction is open at the last stable offset " + std::to_string(offsets.last_stable));
}

void check_shown_records(Node& node, std::size_t log, const Log& handle) {
  if (log >= node.swarm.logs || node.known.names[log].candidates.size() != 1) return;
  ObservedLog reading;
  read_confirmed(node, log, handle, reading);
  accept(node, log, check_shown(node.incarnation(log), reading, node.known.outcomes),
         Invariant::kCorruptionServed);
}

void check_first_fetch(Node& node, std::size_t log, const FileFault& fault) {
  if (fault.is_in_segment() && !fault.needs_summary() && !fault.in_page_cache)
    expect_withheld(node, log, fault, RangeCheck::kWhenInDoubt, "comes from the disk");
}

void check_file_ranges(Node& node, std::size_t log) {
  for (const FileFault& fault : present_faults(node, log)) {
    if (!fault.is_in_segment() || fault.needs_summary()) continue;
    expect_withheld(node, log, fault, RangeCheck::kAlways, "was to be verified");
    expect_withheld(node, log, fault, RangeCheck::kWhenInDoubt, "a fetch has found");
  }
}

void check_scrub(Node& node, std::size_t log, const std::vector<FileFault>& faults,
                 const ScrubReport& report) {
  if (!node.session.notes[log].may_alarm && !node.is_disturbed()) {
    node.expect(report.findings.empty(), Invariant::kFalseAlarm, log,
                report.findings.empty() ? "" : "a scrub reports " + to_string(report.findings[0]));
  }
  for (const FileFault& fault : faults) {
    node.expect(std::ranges::count(report.findings, fault.file, &ScrubFinding::file) > 0,
                Invariant::kCorruptionHidden, log, "a scrub passes " + describe(fault));
    expect_reported(node, log, "a scrub");
    expect_withheld(node, log, fault, RangeCheck::kWhenInDoubt, "a scrub has found");
  }
}

void read_committed(Node& node, std::size_t log, sim::Random& random) {
  if (random.percent(50)) check_file_ranges(node, log);
  check_committed_reads(node, log);
}

void check_without_faults(Node& node, sim::Random& random) {
  node.world.origin += ", without the corruption";
  undo_faults(node);
  start_store(node, random);
  std::map<std::size_t, std::string> directories;
  for (std::size_t log = 0; log < node.swarm.all_logs(); ++log) {
    if (!node.can_use(log) || !node.known.files[log].was_corrupted) continue;
    directories[log] = node.handle(log).directory();
    if (log < node.swarm.logs) check_committed_reads(node, log);
    scrub_log(node, log, random);
  }
  if (!node.is_running()) return;
  check_alarms(node);
  if (random.percent(60) || !close_store(node)) return;
  for (const auto& [log, directory] : directories)
    check_verify(node, log, directory);
}

Operation::Operation(Node& node, std::size_t log, const std::string& name)
    : node_(node), log_(log), handle_(node.session.logs[log]) {
  if (!node.world.is_overlapping) node.drain();
  const LogNotes& notes = node.session.notes[log];
  truncations_ = notes.truncations - (notes.truncated_to ? 1 : 0);
  before_ = present_faults(node, log);
  count_combinations(node, log, name, before_);
  node.trace("  " + name + " of " + to_string(handle_->name()));
}

std::vector<FileFault> Operation::lasting_faults() const {
  if (!node_.can_use(log_) || node_.is_disturbed() || was_truncated()) return {};
  std::vector<FileFault> faults = before_;
  std::erase_if(faults, [this](const FileFault& fault) {
    return !fault.is_in_segment() || fault.offset < handle_->offsets().local_start ||
           !is_present(node_.machine.disk(), handle_->directory(), fault);
  });
  return faults;
}

bool Operation::succeeded(std::string_view call, const Status& status) const {
  if (node_.succeeded(call, status)) return true;
  if (!status.ok() && status.error().code == ErrorCode::kDamaged && !node_.is_disturbed())
    expect_reported(node_, log_, std::string(call));
  return false;
}

}  // namespace oncelog::torture::store_level
