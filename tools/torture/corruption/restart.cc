// Stops the store, and starts it again with or without the corruption.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "index/sidecar.h"
#include "storage/journal/journal_format.h"
#include "storage/segment/file_names.h"
#include "tools/torture/corruption/steps.h"
#include "tools/torture/harness/sim_crash.h"

namespace oncelog::torture::corruption {
namespace {

void drop_session(World& world) {
  world.interference = nullptr;
  world.session.backend.coordinator = nullptr;
  world.session.backend.offsets = nullptr;
  world.session = {};
}

StoreOptions store_options(World& world) {
  StoreOptions options;
  options.data_dirs = world.data_dirs;
  options.io = world.machine.io();
  options.driver = Driver::kCaller;
  options.background = world.setup.background;
  options.retention_interval_ms = options.compaction_interval_ms = kMaintenanceIntervalMs;
  options.recovery_threads = 1;
  options.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  options.commit = world.setup.commit;
  options.journal_bytes_max = 64 << 10;
  options.journal_logs_min = 1;
  options.journal_memory_bytes = 16 << 10;
  options.reserve_bytes = 64 << 10;
  options.shards_per_directory = world.setup.shards;
  options.verify_identity = world.setup.sole_writer;
  options.listener = [&world](const StoreEvent& event) {
    if (world.run.trace) {
      const std::string line = to_string(event);
      world.trace("  " + line.substr(0, line.find("\\n")));  // without the details
    }
    for (std::size_t log = 0; log < world.session.logs.size(); ++log) {
      if (event.kind == StoreEvent::Kind::kDamaged && event.log == world.known.logs[log].name)
        world.session.logs[log].has_alarmed = true;
    }
  };
  return options;
}

/// Forgets the shortened segments that are whole again, because a compaction may now shorten them.
/// Returns whether a fault is present.
bool review_faults(World& world, std::size_t log) {
  std::vector<FileFault>& faults = world.known.logs[log].faults;
  if (faults.empty()) return false;
  const SimDisk& disk = world.machine.disk();
  const std::vector<std::string> directories = world.directories_of(log);
  bool has_fault = false;
  std::erase_if(faults, [&](const FileFault& fault) {
    bool exists = false;
    for (const std::string& directory : directories) {
      if (is_present(disk, directory, fault)) {
        has_fault = true;
        return false;
      }
      exists = exists || disk.read_file(directory + '/' + fault.file).ok();
    }
    return exists && fault.shortens();
  });
  return has_fault;
}

/// A journal cannot be replayed into a corrupt segment, and the log records that as a loss.
void accept_journal_losses(World& world, std::size_t log) {
  KnownLog& known = world.known.logs[log];
  if (world.setup.commit != CommitStrategy::kSharedJournal) return;
  for (const std::string& directory : world.directories_of(log)) {
    if (std::ranges::none_of(world.faults_in(log, directory), &FileFault::is_in_segment)) continue;
    const auto losses =
        accept_recorded_losses(world.machine.operator_process()->files(), directory);
    for (const RecordedLoss& loss : losses.value()) {
      if (known.model) known.model->begin_truncation(loss.first_offset);
    }
  }
}

/// Whether a journal may be replayed into a corrupt segment of an internal topic. The loss that
/// this records takes the coordinators back to an earlier state, which the workload cannot predict.
bool risks_coordinator_state(const World& world, std::size_t log) {
  const KnownLog& known = world.known.logs[log];
  if (known.model) return false;
  const SimDisk& disk = world.machine.disk();
  const auto is_journal = [](const std::string& path) {
    return path.find(kJournalFile) != std::string::npos;
  };
  if (std::ranges::none_of(disk.paths(), is_journal)) return false;
  for (const std::string& directory : world.directories_of(log)) {
    const Offset synced_end = durable_recovery_point(disk, directory, known.name);
    Offset first_unsynced = 0;
    for (const Offset base : segment_bases(disk, directory)) {
      if (base <= synced_end) first_unsynced = base;
    }
    for (const FileFault& fault : world.faults_in(log, directory)) {
      if (fault.is_in_segment() && fault.segment_base >= first_unsynced) return true;
    }
  }
  return false;
}

/// Returns false if the log was refused or found corrupt.
bool open_log(World& world, std::size_t log, sim::Random& random) {
  KnownLog& known = world.known.logs[log];
  OpenLog& open = world.session.logs[log];
  LogOptions options = known.options;
  // As in the broker, which notices that an offline command has changed the directory.
  if (known.was_repaired) options.sole_writer = false;
  if (random.percent(30)) options.on_damage = OnDamage::kReadOnly;
  const auto opened = world.session.backend.store->open_log(known.name, options);
  const Status status = opened.ok() ? (*opened)->integrity() : opened.status();
  const std::string outcome = "open: " + (status.ok() ? "ok" : to_string(status.error()));
  world.trace("  " + to_string(known.name) + ' ' + outcome);
  const bool is_excused =
      open.may_alarm && !status.ok() && status.error().code == ErrorCode::kDamaged;
  world.expect(status.ok() || is_excused,
               known.was_corrupted ? Invariant::kCorruptionSpread : Invariant::kDoesNotOpen, log,
               outcome);
  if (!opened.ok()) return false;
  open.handle = *opened;
  if (!status.ok()) {
    check_shown_records(world, log);
    return false;
  }
  known.was_repaired = false;
  // An offset or time index may stay missing until a scrub rebuilds it.
  std::erase_if(known.faults, [&](const FileFault& fault) {
    if (fault.file == kSidecarFile) return true;
    const bool is_lazy = fault.file.ends_with(".index") || fault.file.ends_with(".timeindex");
    return fault.kind == Kind::kDerivedRemoved &&
           !(is_lazy && is_present(world.machine.disk(), open.handle->directory(), fault));
  });
  adopt_log_end(world, log, open.handle->offsets().log_end);
  return true;
}

/// Returns false if corruption prevents the start.
bool try_start(World& world, sim::Random& random) {
  world.machine.start_process(random.next());
  const auto store = Store::open(store_options(world));
  if (!store.ok()) {
    world.fail(Invariant::kDoesNotOpen, 0, "the store: " + to_string(store.error()));
    return false;
  }
  world.session.backend.store = *store;
  world.session.logs.resize(world.known.logs.size());
  for (std::size_t log = 0; log < world.known.logs.size(); ++log)
    world.session.logs[log].may_alarm = review_faults(world, log);
  for (std::size_t log = 0; log < world.known.logs.size(); ++log) {
    if (!open_log(world, log, random)) return false;
  }
  if (!world.setup.has_internal_topics) return true;
  if (!open_coordinators(world)) return false;
  check_coordinators(world);
  return !world.session.needs_restart;
}

}  // namespace

void crash(World& world, sim::Random& random) {
  constexpr std::array kModes{PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kPrefix,
                              PowerCut::kTorn};
  world.machine.reboot();
  const SimCrash drawn = SimCrash::draw(random, 40, kModes);
  world.trace("  " + drawn.describe());
  drawn.apply(world.machine.disk());
  drop_session(world);
}

bool close_store(World& world) {
  const Status closed = world.session.backend.store->close();
  world.trace("  close: " + (closed.ok() ? "ok" : to_string(closed.error())));
  const bool is_clean = closed.ok() && !world.is_disturbed();
  world.machine.disk().kill(0);
  drop_session(world);
  return is_clean;
}

bool has_undetectable_fault(const World& world, std::size_t log) {
  const SimDisk& disk = world.machine.disk();
  for (const FileFault& fault : world.known.logs[log].faults) {
    if (!fault.needs_summary()) continue;
    for (const std::string& directory : world.directories_of(log)) {
      if (is_present(disk, directory, fault) && !is_summarized(disk, directory, fault)) return true;
    }
  }
  return false;
}

void stop_store(World& world, sim::Random& random) {
  if (random.percent(50)) {
    close_store(world);
  } else {
    crash(world, random);
  }
}

void run_tool(World& world, sim::Random& random, const std::function<void(FileSystem&)>& tool) {
  if (random.percent(40)) {
    world.machine.start_process(random.next());
    world.machine.crash_after(random.below(25U << random.below(5)));
    tool(world.machine.io()->files());
    const bool was_interrupted = world.machine.has_crashed();
    crash(world, random);
    if (!was_interrupted) return;
  }
  world.machine.start_process(random.next());
  tool(world.machine.io()->files());
}

void start_store(World& world, sim::Random& random) {
  for (std::size_t log = 0; log < world.known.logs.size(); ++log) {
    if (has_undetectable_fault(world, log) || risks_coordinator_state(world, log))
      undo_faults(world);
  }
  if (try_start(world, random) || world.tally.violations > 0) return;
  stop_store(world, random);
  for (std::size_t log = 0; log < world.known.logs.size(); ++log)
    accept_journal_losses(world, log);
  undo_faults(world);
  if (!try_start(world, random))
    world.fail(Invariant::kCorruptionSpread, 0, "the start fails although no file is corrupt");
}

void adopt_log_end(World& world, std::size_t log, Offset end) {
  KnownLog& known = world.known.logs[log];
  if (!known.model) return;
  if (const std::optional<Violation> found = known.model->settle(end))
    world.fail(found->invariant, log, found->what);
  std::vector<FileFault> kept;
  for (FileFault& fault : known.faults) {
    if (survives_truncation(fault, end)) kept.push_back(std::move(fault));
  }
  known.faults = std::move(kept);
}

}  // namespace oncelog::torture::corruption
