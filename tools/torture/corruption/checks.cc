// Compares fetches, scrubs and alarms with the models and the faults that are present.
#include <algorithm>
#include <string>
#include <utility>

#include "oncelog/verify.h"

#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

std::string text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Adds one page to `reading`, and returns the next offset.
Result<Offset> read_page(const Log& log, Offset offset, Reading& reading) {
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
    Entry& entry = reading.records.emplace_back();
    entry.offset = visible.record.offset;
    entry.leader_epoch = visible.batch->header().leader_epoch;
    if (visible.record.key) entry.key = text_of(*visible.record.key);
    if (visible.record.value) entry.value = text_of(*visible.record.value);
  }
  return page.next_offset;
}

/// Reads on after errors, and returns them by offset. A corrupt offset can give a read-only log a
/// distant end, so no fetch starts past the model's.
std::map<Offset, Error> read_log(const Log& log, const LogModel& model, Reading& reading) {
  const LogOffsets offsets = log.offsets();
  reading = {offsets.log_start, offsets.last_stable};
  std::map<Offset, Error> errors;
  for (Offset offset = reading.start; offset < reading.end && offset <= model.end();) {
    const Result<Offset> next = read_page(log, offset, reading);
    if (!next.ok()) errors.emplace(offset, next.error());
    offset = next.ok() ? std::max(*next, offset + 1) : offset + 1;
  }
  return errors;
}

/// The base offset of the next segment, if the fault's segment is sealed.
std::optional<Offset> sealed_end(const World& world, std::size_t log, const FileFault& fault) {
  const std::vector<Offset> bases =
      segment_bases(world.machine.disk(), world.handle(log).directory());
  const auto next = std::ranges::upper_bound(bases, fault.segment_base);
  return next == bases.end() ? std::nullopt : std::optional(*next);
}

/// A wrong record is blamed on the corruption if there was any.
void accept(World& world, std::size_t log, const std::optional<Violation>& found,
            Invariant after_corruption) {
  const bool was_corrupted = world.known.logs[log].was_corrupted;
  world.tally.checks.count(was_corrupted ? after_corruption : Invariant::kAbortedVisible);
  if (found) world.fail(was_corrupted ? after_corruption : found->invariant, log, found->what);
}

void expect_withheld(World& world, std::size_t log, const FileFault& fault, RangeCheck check,
                     const std::string& reason) {
  if (fault.shortens()) return;
  FetchBuffer buffer;
  const Result<FetchPage> page = world.handle(log).fetch({.offset = fault.offset,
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
  world.expect(!page.ok() || std::ranges::none_of(page->file_ranges(), has_fault),
               Invariant::kCorruptionServed, log,
               "a file range has a corrupt batch that " + reason + ": " + describe(fault));
}

void check_verify(World& world, std::size_t log, const std::string& directory) {
  const Result<VerifyReport> report =
      verify_partition(world.machine.operator_process()->files(), directory);
  if (!report.ok()) return world.fail(Invariant::kFalseAlarm, log, to_string(report.error()));
  const auto error =
      std::ranges::find(report->findings, Severity::kError, &VerifyFinding::severity);
  const bool is_quiet = error == report->findings.end();
  world.expect(is_quiet, Invariant::kFalseAlarm, log,
               is_quiet ? "" : "verify reports " + to_string(*error));
}

/// REQUIRES: the store is stopped.
void check_without_faults(World& world, sim::Random& random) {
  ++world.tally.corruption_states;
  undo_faults(world);
  start_store(world, random);
  std::vector<std::string> directories;
  for (std::size_t log = 0; log < world.known.logs.size() && world.is_running(); ++log) {
    directories.push_back(world.handle(log).directory());
    check_reads(world, log);
    run_maintenance(world, log, Maintenance::kScrub, random);
  }
  if (!world.is_running()) return;
  check_alarms(world);
  if (random.percent(60) || !close_store(world)) return;
  for (std::size_t log = 0; log < directories.size(); ++log)
    check_verify(world, log, directories[log]);
}

Machine clone_machine(const World& world) {
  return {world.machine.disk().clone(), world.machine.clock().wall_ms(), world.run.wrap_io};
}

}  // namespace

void check_alarms(World& world) {
  for (std::size_t log = 0; log < world.session.logs.size(); ++log) {
    const OpenLog& open = world.session.logs[log];
    const Status integrity = open.handle->integrity();
    if (!open.may_alarm) {
      world.expect(integrity.ok() && !open.has_alarmed, Invariant::kFalseAlarm, log,
                   integrity.ok() ? "a kDamaged event" : to_string(integrity.error()));
    } else if (open.has_alarmed) {
      expect_reported(world, log, "the sender of a kDamaged event");
    }
  }
}

void expect_reported(World& world, std::size_t log, const std::string& operation) {
  world.expect(!world.handle(log).integrity().ok(), Invariant::kDamageSilent, log,
               operation + " has read corrupt bytes, but Log::integrity succeeds");
}

void check_reads(World& world, std::size_t log) {
  const std::optional<LogModel>& model = world.known.logs[log].model;
  if (!model) return check_coordinators(world);
  Reading reading;
  std::map<Offset, Error> errors = read_log(world.handle(log), *model, reading);
  const std::vector<FileFault> faults = world.present_faults(log);
  // Fetches check the offsets of a compacted segment once; after that only a scrub finds one that
  // moves within a gap (docs/reference/repair.md#limits).
  if (world.known.logs[log].options.cleanup_compact && model->check_shown(reading) &&
      std::ranges::count(faults, FileFault::Kind::kBaseOffset, &FileFault::kind) > 0) {
    static_cast<void>(world.handle(log).scrub());
    errors = read_log(world.handle(log), *model, reading);
  }
  for (const FileFault& fault : faults) {
    // Any fetch may need a transaction index.
    const Offset end =
        fault.is_in_segment() ? sealed_end(world, log, fault).value_or(reading.end) : reading.end;
    for (const auto& [offset, error] : errors) {
      if (offset >= fault.segment_base && offset < end) reading.excused.insert(offset);
    }
  }
  for (const auto& [offset, error] : errors) {
    if (error.code == ErrorCode::kOffsetGap) continue;  // the model decides if records are lost
    if (!faults.empty()) expect_reported(world, log, "a fetch");
    if (faults.empty()) world.fail(Invariant::kFalseAlarm, log, "fetch: " + to_string(error));
  }
  const bool has_fault = !faults.empty();
  accept(world, log, model->check_shown(reading),
         has_fault ? Invariant::kCorruptionServed : Invariant::kCorruptionSpread);
  accept(world, log, model->check_complete(reading), Invariant::kCorruptionSpread);
}

void check_shown_records(World& world, std::size_t log) {
  const std::optional<LogModel>& model = world.known.logs[log].model;
  if (!model) return;
  Reading reading;
  read_log(world.handle(log), *model, reading);
  accept(world, log, model->check_shown(reading), Invariant::kCorruptionServed);
}

void check_first_fetch(World& world, std::size_t log, const FileFault& fault) {
  if (fault.is_in_segment() && !fault.needs_summary() && !fault.in_page_cache)
    expect_withheld(world, log, fault, RangeCheck::kWhenInDoubt, "comes from the disk");
}

void check_file_ranges(World& world, std::size_t log) {
  for (const FileFault& fault : world.present_faults(log)) {
    if (!fault.is_in_segment() || fault.needs_summary()) continue;
    expect_withheld(world, log, fault, RangeCheck::kAlways, "was to be verified");
    expect_withheld(world, log, fault, RangeCheck::kWhenInDoubt, "a fetch has found");
  }
}

void check_scrub(World& world, std::size_t log, const std::vector<FileFault>& faults,
                 const ScrubReport& report) {
  if (!world.session.logs[log].may_alarm) {
    world.expect(report.findings.empty(), Invariant::kFalseAlarm, log,
                 report.findings.empty() ? "" : "a scrub reports " + to_string(report.findings[0]));
  }
  for (const FileFault& fault : faults) {
    world.expect(std::ranges::count(report.findings, fault.file, &ScrubFinding::file) > 0,
                 Invariant::kCorruptionHidden, log, "a scrub passes " + describe(fault));
    expect_reported(world, log, "a scrub");
    expect_withheld(world, log, fault, RangeCheck::kWhenInDoubt, "a scrub has found");
  }
}

void check_crash_state(World& world, sim::Random& random) {
  World clone(world.run, world.setup, world.tally, world.known, clone_machine(world));
  clone.history = world.history + ", then a crash, without the corruption";
  world.trace("  in a clone:");
  crash(clone, random);
  check_without_faults(clone, random);
  world.trace("  end of the clone");
}

void check_backup(World& world, std::size_t log, const std::string& data_dir, Offset end,
                  sim::Random& random) {
  Setup setup;
  Knowledge known;
  KnownLog& copy = known.logs.emplace_back(world.known.logs[log]);
  copy.options.sole_writer = false;
  if (!copy.model) return;
  copy.model->begin_truncation(end);
  World clone(world.run, setup, world.tally, std::move(known), clone_machine(world));
  clone.data_dirs = {data_dir};
  clone.history = world.history + ", in the backup, without the corruption";
  world.trace("  in the backup:");
  crash(clone, random);
  check_without_faults(clone, random);
  world.trace("  end of the backup");
}

}  // namespace oncelog::torture::corruption
