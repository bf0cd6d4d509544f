// Compaction, retention, truncation, moves, backups and scrubs, alone or one during another.
//
// The simulator has one thread, so operations overlap in three ways. Background work and calls with
// a callback are left running. A blocking call starts another at one of its I/O operations. And the
// clock jumps, which starts background work.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "tools/torture/corruption/steps.h"

namespace oncelog::torture::corruption {
namespace {

/// The index of the pseudo-operation that a scrub reports between two reads.
constexpr std::uint64_t kBetweenScrubReads = UINT64_MAX;

/// One call of an operation. Its checks apply to the faults that are present before and after it.
class Call {
 public:
  Call(World& world, std::size_t log, sim::Random& random)
      : world_(world),
        log_(log),
        handle_(world.handle(log)),
        random_(random),
        before_(world.present_faults(log)) {}

  void run(Maintenance operation);
  /// Starts an operation without blocking. Returns false if it has only a blocking form.
  bool start(Maintenance operation);

 private:
  void count(Maintenance operation);
  void compact();
  void start_deletion();
  void start_truncation();
  void move();
  void back_up();
  void scrub();
  bool succeeded(std::string_view call, const Status& status);
  std::vector<FileFault> lasting_faults() const;

  World& world_;
  std::size_t log_;
  Log& handle_;
  sim::Random& random_;
  std::vector<FileFault> before_;
};

void Call::count(Maintenance operation) {
  count_combinations(world_, log_, std::string(to_string(operation)), before_);
}

/// The faults in segments that an operation over the whole log must have met.
std::vector<FileFault> Call::lasting_faults() const {
  if (!world_.is_running() || world_.is_disturbed() || world_.session.logs[log_].truncated_to)
    return {};
  std::vector<FileFault> faults = before_;
  std::erase_if(faults, [this](const FileFault& fault) {
    return !fault.is_in_segment() || fault.offset < handle_.offsets().log_start ||
           !is_present(world_.machine.disk(), handle_.directory(), fault);
  });
  return faults;
}

bool Call::succeeded(std::string_view call, const Status& status) {
  if (world_.succeeded(log_, call, status)) return true;
  if (!status.ok() && status.error().code == ErrorCode::kDamaged && !world_.is_disturbed())
    expect_reported(world_, log_, std::string(call));
  return false;
}

void Call::compact() {
  const Result<CompactionResult> pass = handle_.compact();
  if (!succeeded("compact", pass.status())) return;
  if (!pass->skipped.empty()) expect_reported(world_, log_, "compact");
  for (const FileFault& fault : lasting_faults()) {
    if (pass->segments_read > 0 && fault.offset < pass->cleaned_to)
      expect_reported(world_, log_, "compact");
  }
}

void Call::start_deletion() {
  const LogOffsets offsets = handle_.offsets();
  const Offset offset = offsets.log_start +
                        static_cast<Offset>(random_.below(static_cast<std::uint64_t>(
                            std::max<Offset>(offsets.high_watermark - offsets.log_start, 0) / 2)));
  world_.known.logs[log_].model->allow_start(offset);
  world_.trace("  delete records below " + std::to_string(offset));
  ++world_.session.calls_in_flight;
  handle_.delete_records(offset, [&world = world_, log = log_](const Result<Offset>& start) {
    --world.session.calls_in_flight;
    const bool was_overtaken = !start.ok() && world.session.logs[log].truncated_to &&
                               start.error().code == ErrorCode::kOffsetOutOfRange;
    if (!was_overtaken) world.succeeded(log, "delete_records", start.status());
  });
}

/// Truncates near the end, or at a corrupt batch or the one after it.
void Call::start_truncation() {
  LogModel& model = *world_.known.logs[log_].model;
  const std::vector<Offset> batches = model.batch_offsets(handle_.offsets().log_start);
  if (batches.empty()) return;
  // After an interrupted truncation, the workload could not tell which bytes to restore.
  if (world_.session.is_fault_armed && std::ranges::any_of(before_, &FileFault::shortens)) return;
  const std::size_t removed = random_.below(std::min<std::size_t>(batches.size(), 12));
  Offset offset = batches[batches.size() - 1 - removed];
  if (!before_.empty() && random_.percent(60)) {
    const Offset aim =
        before_[random_.below(before_.size())].offset + (random_.percent(30) ? 1 : 0);
    const auto found = std::ranges::lower_bound(batches, aim);
    if (aim >= 0 && found != batches.end()) offset = *found;
  }
  std::optional<Offset>& lowest = world_.session.logs[log_].truncated_to;
  Offset& highest = world_.session.logs[log_].truncated_to_max;
  highest = lowest ? std::max(highest, offset) : offset;
  lowest = std::min(offset, lowest.value_or(offset));
  model.begin_truncation(offset);
  world_.trace("  truncate to " + std::to_string(offset));
  ++world_.session.calls_in_flight;
  handle_.truncate(offset, [&world = world_, log = log_, offset](const Status& status) {
    --world.session.calls_in_flight;
    const std::vector<FileFault> faults = world.present_faults(log);
    const auto is_removed = [&](const FileFault& fault) {
      return fault.is_removed_by(world.session.logs[log].truncated_to_max);
    };
    if (!world.is_disturbed() && world.session.logs[log].may_alarm &&
        std::ranges::all_of(faults, is_removed)) {
      world.expect(status.ok(), Invariant::kCorruptionBlocks, log,
                   "a truncation to offset " + std::to_string(offset) + ", below the corruption, " +
                       (status.ok() ? "" : "fails: " + to_string(status.error())));
    }
    if (world.succeeded(log, "truncate", status)) return;
    if (!status.ok() && status.error().code == ErrorCode::kDamaged) {
      if (!world.is_disturbed()) expect_reported(world, log, "truncate");
      // If only the reload failed, the files are truncated, and must not get their batches back.
      std::erase_if(world.known.logs[log].faults, [&](const FileFault& fault) {
        return fault.shortens() && fault.offset == offset &&
               !is_summarized(world.machine.disk(), world.handle(log).directory(), fault);
      });
    }
    world.session.needs_restart = true;
  });
}

void Call::move() {
  const bool is_in_first = handle_.directory().starts_with(kDataDirs[0]);
  const Status moved =
      world_.session.backend.store->move_log(handle_.name(), kDataDirs[is_in_first ? 1 : 0]);
  if (succeeded("move_log", moved) && !lasting_faults().empty())
    expect_reported(world_, log_, "move_log");
  // The log is offline if its reload has met the corruption too.
  if (!moved.ok() && moved.error().code == ErrorCode::kDamaged && !handle_.flush().ok())
    world_.session.needs_restart = true;
}

void Call::back_up() {
  const std::string data_dir = "/copy" + std::to_string(++world_.known.last_number);
  const Result<Offset> end = handle_.checkpoint_to(data_dir);
  const bool is_copied = succeeded("checkpoint_to", end.status());
  const std::vector<FileFault> faults = lasting_faults();
  if (!faults.empty() && std::ranges::none_of(before_, &FileFault::shortens) && !end.ok())
    world_.expect(end.error().code == ErrorCode::kBusy, Invariant::kCorruptionBlocks, log_,
                  "a backup fails: " + to_string(end.error()));
  if (!is_copied) return;
  for (const FileFault& fault : faults) {
    world_.expect(
        is_present(world_.machine.disk(), data_dir + '/' + to_string(handle_.name()), fault),
        Invariant::kCorruptionBlocks, log_, "a backup lacks the bytes of " + describe(fault));
    expect_reported(world_, log_, "checkpoint_to");
  }
  if (world_.is_running() && !world_.is_disturbed() && !world_.session.logs[log_].truncated_to)
    check_backup(world_, log_, data_dir, *end, random_);
}

void Call::scrub() {
  const auto on_read = [this](std::int64_t) {
    if (const auto hook = world_.interference) hook({.index = kBetweenScrubReads, .path = {}});
    return true;
  };
  const Result<ScrubReport> report = handle_.scrub({.on_read = on_read});
  if (succeeded("scrub", report.status())) check_scrub(world_, log_, lasting_faults(), *report);
}

void Call::run(Maintenance operation) {
  count(operation);
  switch (operation) {
    case Maintenance::kCompact:
      return compact();
    case Maintenance::kRetention:
      start_deletion();
      world_.await_calls();
      succeeded("apply_retention", handle_.apply_retention().status());
      return;
    case Maintenance::kTruncate:
      start_truncation();
      return world_.await_calls();
    case Maintenance::kMove:
      return move();
    case Maintenance::kBackup:
      return back_up();
    case Maintenance::kScrub:
      return scrub();
  }
}

bool Call::start(Maintenance operation) {
  if (operation == Maintenance::kTruncate) {
    start_truncation();
  } else if (operation == Maintenance::kRetention) {
    start_deletion();
  } else if (operation != Maintenance::kCompact || !world_.setup.background) {
    return false;
  }
  if (operation != Maintenance::kTruncate) world_.machine.clock().advance_ms(1100);
  count(operation);
  return true;
}

/// Whether a blocking call is possible here: a scrub or a copy is running on the caller's thread.
bool allows_blocking_call(World& world, std::size_t log, const SimOperation& operation) {
  const bool is_copying =
      operation.path.ends_with(".log") && operation.path.find("-delete/") != std::string::npos;
  return (is_copying || operation.index == kBetweenScrubReads) &&
         world.handle(log).wait(0, Isolation::kLogEnd, 0).ok();
}

void count_overlap(World& world, std::string_view second, Maintenance first) {
  const std::string name = std::string(second) + " during " + std::string(to_string(first));
  world.trace("  " + name);
  ++world.tally.combinations[name];
}

/// Runs an operation with a blocking call, or else appends.
void run_second(World& world, std::size_t log, Maintenance first, Maintenance second,
                sim::Random& random) {
  if (random.percent(85) || !world.known.logs[log].model) {
    count_overlap(world, to_string(second), first);
    return run_maintenance(world, log, second, random);
  }
  count_overlap(world, "append", first);
  append_batches(world, log, random);
}

/// Leaves `first` running in the store for some I/O operations, and then calls `second`.
void overlap_background(World& world, std::size_t log, Maintenance first, Maintenance second,
                        sim::Random& random) {
  const bool compacts = first == Maintenance::kCompact;
  const std::string prefix = world.handle(log).directory() + '/';
  // After the time index of a cleaned segment, the swap begins.
  const bool aims_at_swap = compacts && random.percent(50);
  const char* const suffix = aims_at_swap ? ".timeindex.cleaned" : ".cleaned";
  std::uint64_t left = aims_at_swap ? 2 : 1 + random.below(compacts ? 24 : 8);
  world.interference = [&](const SimOperation& operation) {
    const bool counts =
        !compacts || (operation.path.starts_with(prefix) && operation.path.ends_with(suffix));
    if (counts && left > 0) --left;
  };
  const auto has_ended = [&] { return !compacts && world.session.calls_in_flight == 0; };
  world.poll_until([&] { return left == 0 || has_ended(); }, 3 * kMaintenanceIntervalMs);
  world.interference = nullptr;
  if (left == 0 && world.is_running()) run_second(world, log, first, second, random);
}

/// Calls `first`, and starts `second` or flips a bit at one of its I/O operations.
void overlap_call(World& world, std::size_t log, Maintenance first, Maintenance second,
                  sim::Random& random) {
  const bool flips = random.percent(15);
  const bool blocks = !flips && first != Maintenance::kCompact && random.percent(60);
  std::uint64_t left = random.below(first == Maintenance::kScrub ? 12 : 60);
  world.interference = [&](const SimOperation& operation) {
    if (left > 0 && --left > 0) return;
    const auto hook = std::exchange(world.interference, nullptr);
    if (flips) {
      count_overlap(world, "corruption", first);
      flip_bit(world, log, random);
    } else if (!blocks && Call(world, log, random).start(second)) {
      count_overlap(world, to_string(second), first);
    } else if (allows_blocking_call(world, log, operation)) {
      run_second(world, log, first, second, random);
    } else {
      world.interference = hook;
    }
  };
  run_maintenance(world, log, first, random);
  world.interference = nullptr;
}

}  // namespace

std::string_view to_string(Maintenance operation) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"compaction", "retention", "truncation", "move", "backup", "scrub"});
  return kNames.at(static_cast<std::size_t>(operation));
}

void count_combinations(World& world, std::size_t log, const std::string& operation,
                        const std::vector<FileFault>& faults) {
  const KnownLog& known = world.known.logs[log];
  for (const FileFault& fault : faults) {
    ++world.tally.combinations[operation + " with " + std::string(to_string(fault.kind))];
    if (!known.model) ++world.tally.combinations[operation + " with corrupt " + known.name.topic];
  }
  if (faults.size() > 1) ++world.tally.combinations[operation + " with two corrupt files"];
}

Maintenance draw_maintenance(const World& world, std::size_t log, sim::Random& random) {
  using Op = Maintenance;
  const KnownLog& known = world.known.logs[log];
  while (true) {
    const Op kind =
        one_of(random, {Op::kCompact, Op::kCompact, Op::kCompact, Op::kRetention, Op::kTruncate,
                        Op::kTruncate, Op::kMove, Op::kBackup, Op::kScrub});
    if (kind == Op::kCompact && !known.options.cleanup_compact) continue;
    if (known.model || (kind != Op::kRetention && kind != Op::kTruncate)) return kind;
  }
}

void run_maintenance(World& world, std::size_t log, Maintenance operation, sim::Random& random) {
  Call(world, log, random).run(operation);
}

void run_overlapping(World& world, std::size_t log, sim::Random& random) {
  const Maintenance first = draw_maintenance(world, log, random);
  const Maintenance second = draw_maintenance(world, log, random);
  if (first == Maintenance::kCompact) {
    world.succeeded(log, "roll", world.handle(log).roll().status());
    // The swap must then wait for the journal, if there is one.
    if (world.known.logs[log].model && random.percent(50)) append_batches(world, log, random);
  }
  if (random.percent(75) && Call(world, log, random).start(first)) {
    overlap_background(world, log, first, second, random);
  } else {
    overlap_call(world, log, first, second, random);
  }
}

void finish_operations(World& world) {
  world.await_calls();
  for (std::size_t log = 0; log < world.session.logs.size(); ++log) {
    if (!world.session.logs[log].truncated_to || !world.is_running()) continue;
    if (world.is_disturbed()) {
      world.session.needs_restart = true;
      continue;
    }
    const Offset offset = *std::exchange(world.session.logs[log].truncated_to, {});
    const Offset end = world.handle(log).offsets().log_end;
    world.expect(end <= offset, Invariant::kCameBack, log,
                 "the log ends at offset " + std::to_string(end) + " after a truncation to " +
                     std::to_string(offset));
    adopt_log_end(world, log, end);
    resume_writes(world, log);
  }
}

}  // namespace oncelog::torture::corruption
