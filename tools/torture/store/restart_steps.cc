// Stops the store in every way, starts it again and compares it with the model.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "recovery/inspect/recorded_loss.h"
#include "storage/journal/journal_loss.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

StoreOptions options_of_store(const StoreWorld& world, sim::Random& random) {
  const Directories& directories = world.known.directories;
  StoreOptions options;
  options.data_dirs = directories.paths;
  if (directories.is_left_out()) std::erase(options.data_dirs, directories.missing);
  options.io = world.machine.io();
  options.driver = Driver::kCaller;
  options.background = world.swarm.background;
  options.recovery_threads = 1;
  options.cluster_id = world.swarm.cluster_id;
  options.node_id = 1;
  options.commit = world.swarm.commit;
  options.journal_bytes_max = world.swarm.journal_bytes_max;
  options.journal_memory_bytes = random.percent(50) ? 16 << 10 : 64 << 10;
  if (world.swarm.has_bulk) options.journal_memory_bytes *= 16;
  options.reserve_bytes = 64 << 10;
  options.shards_per_directory = 1 + random.below(world.swarm.shards_max);
  return options;
}

/// Only the other directories know that a disk was retired. If a fault takes them offline, the disk
/// looks like the survivor of their failure, so its refusal must be tested in another start.
bool hides_retirement(const StoreWorld& world, const Store& store) {
  if (world.known.directories.retirement == Retirement::kNone || world.has_outage()) return false;
  return world.machine.met_fault() &&
         std::ranges::any_of(store.data_dirs(), [](const DataDirSummary& directory) {
           return directory.state == DataDirSummary::State::kFailed;
         });
}

/// Sets `loss` to the name of any file in which the journal's replay records lost data.
Result<std::shared_ptr<Store>> open_and_watch_losses(StoreWorld& world, const StoreOptions& options,
                                                     std::string& loss) {
  const auto interference = world.interference;
  world.interference = [&](const SimOperation& operation) {
    if (interference) interference(operation);
    const std::string name = operation.path.substr(operation.path.rfind('/') + 1);
    if (changes_disk(operation.kind) && (parse_journal_loss(name) || parse_loss_file_name(name)))
      loss = operation.path;
  };
  auto store = Store::open(options);
  world.interference = interference;
  return store;
}

/// Removes the causes of a refusal, one at a time, until the store opens.
bool open_store(StoreWorld& world, sim::Random& random) {
  const Directories& directories = world.known.directories;
  while (true) {
    const bool is_unreadable = directories.absence == Absence::kUnreadable;
    world.machine.start_process(random.next(), is_unreadable ? directories.missing : "");
    ++world.report.tally.recoveries;
    std::string loss;
    auto store = open_and_watch_losses(world, options_of_store(world, random), loss);
    world.attempted("Store::open", store.status());
    if (store.ok() && !hides_retirement(world, **store)) {
      world.count_check(Invariant::kDoesNotOpen);
      world.session.backend.store = std::move(store).value();
      // No step loses a journal, or changes a log that has entries in one.
      if (!loss.empty())
        world.fail(Invariant::kUnexpectedError, 0, "the replay records a loss in " + loss);
      return world.is_running();
    }
    if (world.machine.has_crashed()) return false;
    world.machine.disk().kill(0);
    // Without a directory that has data, the store cannot know its identity.
    const bool may_refuse = directories.absence == Absence::kForeign ||
                            (is_unreadable && !directories.has_other_member);
    if (world.machine.met_fault()) {
      world.machine.clear_faults();
    } else if (may_refuse) {
      end_outage(world);
    } else if (directories.retirement != Retirement::kNone && !world.has_outage() &&
               store.error().code == ErrorCode::kInvalidArgument) {
      discard_retired_disk(world);
    } else {
      world.fail(Invariant::kDoesNotOpen, 0, "the store: " + to_string(store.error()));
      return false;
    }
  }
}

bool must_open(const StoreWorld& world, std::size_t log) {
  if (world.machine.met_fault() || world.machine.has_crashed()) return false;
  if (!world.has_outage()) return true;
  const NameModel& name = world.known.names[log];
  if (name.may_be_absent) return false;
  const std::string& directory = name.candidates.back().directory;
  return !directory.empty() && directory != world.known.directories.missing;
}

std::vector<OpenOutcome> open_listed_logs(StoreWorld& world, sim::Random& random) {
  Store& store = *world.session.backend.store;
  const auto options_of = [&](const TopicPartition& name) {
    if (name.topic == "t") return world.known.options[static_cast<std::size_t>(name.partition)];
    return LogOptions{.cleanup_delete = false, .cleanup_compact = true};
  };
  bool keeps_stored = world.swarm.seed % 2 == 0;  // if that gives each log its options
  for (const LogSummary& log : store.logs()) {
    if (log.name.topic != "t") continue;
    const auto number = static_cast<std::size_t>(log.name.partition);
    const Result<LogOptions> stored = store.stored_options(log.name);
    world.attempted("Store::stored_options", stored.status());
    if (!world.machine.has_crashed())
      world.accept(number, check_settings(world.known.names[number], stored));
    const LogOptions& wanted = world.known.options[number];
    keeps_stored = keeps_stored && stored.ok() && stored_config(*stored) == stored_config(wanted) &&
                   wanted.durability == Durability::kDurable && !wanted.visibility;
  }
  std::vector<OpenOutcome> outcomes;
  const bool together = random.percent(40);
  if (together) outcomes = keeps_stored ? store.open_logs_with({}) : store.open_logs(options_of);
  const char* const bulk_call = keeps_stored ? "Store::open_logs_with" : "Store::open_logs";
  for (const LogSummary& log : together ? std::vector<LogSummary>() : store.logs()) {
    if (log.name.topic == "t")
      outcomes.push_back({log.name, store.open_log(log.name, options_of(log.name))});
  }
  for (const OpenOutcome& outcome : outcomes)
    world.attempted(together ? bulk_call : "Store::open_log", outcome.log.status());
  return outcomes;
}

void check_log(StoreWorld& world, std::size_t log, const std::vector<OpenOutcome>& outcomes,
               bool is_resolved) {
  const auto outcome = std::ranges::find(outcomes, name_of_log(log), &OpenOutcome::name);
  if (outcome == outcomes.end()) {
    if (must_open(world, log)) world.accept(log, reconcile_absent(world.known.names[log]));
    return;
  }
  if (!outcome->log.ok()) {
    if (must_open(world, log))
      world.fail(Invariant::kDoesNotOpen, log, to_string(outcome->log.error()));
    return;
  }
  adopt_log(world, log, *outcome->log);
  const LogOffsets offsets = (*outcome->log)->offsets();
  if (!is_resolved || offsets.last_stable == offsets.high_watermark) return;
  world.fail(Invariant::kTransactionSplit, log,
             "a transaction that the coordinator has ended is open at offset " +
                 std::to_string(offsets.last_stable));
}

void check_broker_epoch(StoreWorld& world) {
  const std::int64_t closed_with = std::exchange(world.known.broker_epoch, -1);
  const std::int64_t found = world.session.backend.store->identity().previous_broker_epoch;
  if (found == -1 || found == closed_with) return;
  world.fail(
      Invariant::kCameBack, 0,
      "the store claims a clean shutdown in the outdated broker epoch " + std::to_string(found));
}

}  // namespace

void crash(StoreWorld& world, sim::Random& random) {
  constexpr std::array kModes{PowerCut::kNoneKept, PowerCut::kNoneKept, PowerCut::kSubset,
                              PowerCut::kSubset,   PowerCut::kPrefix,   PowerCut::kTorn};
  world.machine.reboot();
  world.last_crash = SimCrash::draw(random, 35, kModes);
  world.last_crash.apply(world.machine.disk());
  if (world.last_crash.power_loss) {
    for (NameModel& name : world.known.names)
      name.lose_power();
  }
  world.trace("  " + world.last_crash.describe());
  world.drop_session();
}

bool close_store(StoreWorld& world) {
  world.known.broker_epoch = static_cast<std::int64_t>(world.known.last_id);
  const Status closed = world.session.backend.store->close(world.known.broker_epoch);
  const bool is_clean = world.succeeded("Store::close", closed) && !world.is_disturbed();
  for (std::size_t log = 0; log < world.swarm.logs; ++log) {
    if (is_clean && world.session.logs[log] != nullptr) world.incarnation(log).sync();
  }
  world.machine.disk().kill(0);
  world.drop_session();
  return is_clean;
}

void stop_store(StoreWorld& world, sim::Random& random) {
  // A scheduled crash must not be cancelled by an earlier one.
  if (random.percent(45) || world.machine.is_crash_scheduled()) {
    close_store(world);
  } else {
    crash(world, random);
  }
}

void start_store(StoreWorld& world, sim::Random& random, bool resolves_transactions) {
  if (!open_store(world, random)) return;
  const std::vector<OpenOutcome> outcomes = open_listed_logs(world, random);
  bool is_resolved = false;
  if (world.swarm.transactional_logs > 0) {
    open_coordinator(world);
    is_resolved = resolves_transactions && resolve_transactions(world);
  }
  for (std::size_t log = 0; log < world.swarm.logs; ++log)
    check_log(world, log, outcomes, is_resolved);
  if (is_resolved) check_group(world);
  if (world.is_disturbed()) return;
  check_broker_epoch(world);
  Directories& directories = world.known.directories;
  directories.joined = true;
  if (std::exchange(directories.retirement, Retirement::kNone) == Retirement::kDone)
    world.fail(Invariant::kCameBack, 0, "the store uses the retired " + directories.missing);
}

}  // namespace oncelog::torture::store_level
