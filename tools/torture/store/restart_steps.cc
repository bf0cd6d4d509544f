// Stops the store in every way, starts it again and compares it with the model.
#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/log_settings.h"

#include "recovery/inspect/recorded_loss.h"
#include "storage/internal/own_files.h"
#include "storage/journal/journal_loss.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void note_event(Node& node, const StoreEvent& event) {
  if (node.report.trace) {
    const std::string line = to_string(event);
    node.trace("   " + line.substr(0, line.find("\\n")));  // without the details
  }
  for (std::size_t log = 0; event.kind == StoreEvent::Kind::kDamaged && log < node.swarm.all_logs();
       ++log) {
    if (event.log == node.swarm.name_of(log)) node.session.notes[log].has_alarmed = true;
  }
}

StoreOptions options_of_store(Node& node, sim::Random& random) {
  const Directories& directories = node.known.directories;
  StoreOptions options;
  options.data_dirs = directories.paths;
  if (directories.is_left_out()) std::erase(options.data_dirs, directories.missing);
  options.io = node.machine.io();
  options.driver = Driver::kCaller;
  options.background = node.swarm.background;
  options.recovery_threads = 1;
  options.cluster_id = node.swarm.cluster_id;
  options.node_id = 1;
  options.verify_identity = node.swarm.is_member;
  options.listener = [&node](const StoreEvent& event) { note_event(node, event); };
  options.retention_interval_ms = options.compaction_interval_ms = options.remote.interval_ms =
      node.swarm.maintains ? kMaintenanceIntervalMs : 0;
  options.producer_expiry_interval_ms = 0;  // the `producers` workload draws it
  if (node.swarm.has_bucket()) options.remote.store = node.world.bucket;
  options.remote.upload_wait_ms_max = -1;  // the steps decide when a segment is sealed
  options.remote.block_bytes = one_of<std::int64_t>(random, {1, 250, 1 << 20});
  options.remote.cache_bytes = one_of<std::int64_t>(random, {0, 4000, 1 << 20});
  options.commit = node.swarm.commit;
  options.journal_bytes_max = node.swarm.journal_bytes_max;
  options.journal_memory_bytes = random.percent(50) ? 16 << 10 : 64 << 10;
  if (node.swarm.has_bulk) options.journal_memory_bytes *= 16;
  options.reserve_bytes = 64 << 10;
  options.shards_per_directory = 1 + random.below(node.swarm.shards_max);
  return options;
}

/// Only the other directories know that a disk was retired. If a fault takes them offline, the disk
/// looks like the survivor of their failure, so its refusal must be tested in another start.
bool hides_retirement(const Node& node, const Store& store) {
  if (node.known.directories.retirement == Retirement::kNone || node.has_outage()) return false;
  return node.machine.met_fault() &&
         std::ranges::any_of(store.data_dirs(), [](const DataDirSummary& directory) {
           return directory.state == DataDirSummary::State::kFailed;
         });
}

/// Sets `loss` to the name of any file in which the journal's replay records lost data.
Result<std::shared_ptr<Store>> open_and_watch_losses(Node& node, const StoreOptions& options,
                                                     std::string& loss) {
  const auto interference = node.interference;
  node.interference = [&](const SimOperation& operation) {
    if (interference) interference(operation);
    const std::string name = operation.path.substr(operation.path.rfind('/') + 1);
    const bool writes = changes_disk(operation.kind) && operation.kind != SimOperationKind::kUnlink;
    if (writes && (parse_journal_loss(name) || parse_loss_file_name(name))) loss = operation.path;
  };
  auto store = Store::open(options);
  node.interference = interference;
  return store;
}

/// Removes the causes of a refusal, one at a time, until the store opens.
bool open_store(Node& node, sim::Random& random) {
  const Directories& directories = node.known.directories;
  while (true) {
    const bool is_unreadable = directories.absence == Absence::kUnreadable;
    node.machine.start_process(random.next(), is_unreadable ? directories.missing : "");
    ++node.report.tally.recoveries;

    std::string loss;
    auto store = open_and_watch_losses(node, options_of_store(node, random), loss);
    node.attempted("Store::open", store.status());
    if (store.ok() && !hides_retirement(node, **store)) {
      node.count_check(Invariant::kDoesNotOpen);
      node.session.backend.store = std::move(store).value();
      // No step loses a journal, or changes a log that has entries in one.
      if (!loss.empty() && !node.has_file_faults())
        node.fail(Invariant::kUnexpectedError, 0, "the replay records a loss in " + loss);
      return node.is_running();
    }
    if (node.machine.has_crashed()) return false;
    node.machine.disk().kill(0);
    // Without a directory that has data, the store cannot know its identity.
    const bool may_refuse = directories.absence == Absence::kForeign ||
                            (is_unreadable && !directories.has_other_member);
    if (node.machine.met_fault()) {
      node.machine.clear_faults();
    } else if (may_refuse) {
      end_outage(node);
    } else if (directories.retirement != Retirement::kNone && !node.has_outage() &&
               store.error().code == ErrorCode::kInvalidArgument) {
      discard_retired_disk(node);
    } else {
      node.fail(Invariant::kDoesNotOpen, 0, "the store: " + to_string(store.error()));
      return false;
    }
  }
}

bool must_open(const Node& node, std::size_t log) {
  if (node.machine.met_fault() || node.machine.has_crashed()) return false;
  if (!node.has_outage()) return true;
  const NameModel& name = node.known.names[log];
  if (name.may_be_absent) return false;
  const std::string& directory = name.candidates.back().directory;
  return !directory.empty() && directory != node.known.directories.missing;
}

std::vector<OpenOutcome> open_listed_logs(Node& node, sim::Random& random) {
  Store& store = node.store();
  const bool opens_read_only = node.may_alarm() && random.percent(30);
  const auto options_of = [&](const TopicPartition& name) {
    const std::size_t log = node.swarm.number_of(name);
    LogOptions options = node.known.options[log];
    // As in the broker, which notices that an offline command has changed the directory.
    if (node.known.files[log].was_repaired) options.sole_writer = false;
    if (opens_read_only) options.on_damage = OnDamage::kReadOnly;
    return options;
  };
  bool keeps_stored =
      node.swarm.seed % 2 == 0 && !node.swarm.corrupts;  // if that gives each log its options
  for (const LogSummary& log : store.logs()) {
    if (log.name.topic != "t") continue;
    const auto number = static_cast<std::size_t>(log.name.partition);
    const Result<LogOptions> stored = store.stored_options(log.name);
    node.attempted("Store::stored_options", stored.status());
    if (stored.ok() && !stored->user_data.empty())
      ++node.report.tally.calls["LogOptions::user_data"];
    if (!node.machine.has_crashed())
      node.accept(number, check_settings(node.known.names[number], stored));
    const LogOptions& wanted = node.known.options[number];
    keeps_stored = keeps_stored && stored.ok() && stored_config(*stored) == stored_config(wanted) &&
                   wanted.durability == Durability::kDurable && !wanted.visibility &&
                   !wanted.sole_writer;
  }
  std::vector<OpenOutcome> outcomes;
  const bool together = random.percent(40);
  const char* bulk_call = keeps_stored ? "Store::open_logs_with" : "Store::open_logs";
  if (together && !keeps_stored && node.swarm.seed % 3 == 0) {
    bulk_call = "open_logs_as";
    std::vector<LogWithOrigin> logs;
    for (const LogSummary& log : store.logs()) {
      if (!log.open)
        logs.push_back({{log.name, options_of(log.name)}, origin_of_broker(options_of(log.name))});
    }
    outcomes = open_logs_as(store, logs);
  } else if (together) {
    outcomes = keeps_stored ? store.open_logs_with({}) : store.open_logs(options_of);
  }
  for (const LogSummary& log : together ? std::vector<LogSummary>() : store.logs()) {
    if (log.name.topic == "t" || node.swarm.corrupts)
      outcomes.push_back({log.name, store.open_log(log.name, options_of(log.name))});
  }
  for (const OpenOutcome& outcome : outcomes)
    node.attempted(together ? bulk_call : "Store::open_log", outcome.log.status());
  return outcomes;
}

void check_log(Node& node, std::size_t log, const std::vector<OpenOutcome>& outcomes,
               bool is_resolved) {
  const auto outcome = std::ranges::find(outcomes, name_of_log(log), &OpenOutcome::name);
  if (outcome == outcomes.end()) {
    if (log == node.swarm.replicated_log()) return;
    if (must_open(node, log)) node.accept(log, reconcile_absent(node.known.names[log]));
    return;
  }
  if (!outcome->log.ok()) {
    if (must_open(node, log))
      node.fail(Invariant::kDoesNotOpen, log, to_string(outcome->log.error()));
    return;
  }
  adopt_log(node, log, *outcome->log);
  const LogOffsets offsets = (*outcome->log)->offsets();
  if (!is_resolved || log >= node.swarm.transactional_logs || !node.can_use(log) ||
      node.incarnation(log).awaits_bucket || offsets.last_stable == offsets.high_watermark)
    return;
  node.fail(Invariant::kTransactionSplit, log,
            "a transaction that the coordinator has ended is open at offset " +
                std::to_string(offsets.last_stable));
}

void check_broker_epoch(Node& node) {
  const std::int64_t closed_with = std::exchange(node.known.broker_epoch, -1);
  const std::int64_t found = node.store().identity().previous_broker_epoch;
  if (found == -1 || found == closed_with) return;
  node.fail(
      Invariant::kCameBack, 0,
      "the store claims a clean shutdown in the outdated broker epoch " + std::to_string(found));
}

/// The next start then upgrades the data directories, as it does those of release 0.1.9.
void remove_format_versions(Node& node) {
  for (const std::string& path : node.machine.disk().paths()) {
    if (!path.ends_with(kFormatFile) || path.starts_with("backup-")) continue;
    if (node.machine.disk().remove_file('/' + path).ok()) node.trace("  without /" + path);
  }
}

/// Returns false if corruption prevents the start.
bool try_start(Node& node, sim::Random& random, bool resolves_transactions) {
  if (node.known.last_id % 8 == 5) remove_format_versions(node);
  if (!open_store(node, random)) return true;
  for (std::size_t log = 0; log < node.swarm.all_logs(); ++log)
    node.session.notes[log].may_alarm = review_faults(node, log);
  std::vector<OpenOutcome> outcomes = open_table_log(node);
  std::ranges::move(open_listed_logs(node, random), std::back_inserter(outcomes));
  for (const OpenOutcome& outcome : outcomes) {
    if (is_refused_as_corrupt(node, outcome)) return false;
  }
  bool is_resolved = false;
  if (node.swarm.transactional_logs > 0 && node.known.is_home) {
    if (node.known.last_id % 2 == 0) recover_transactions(node, outcomes);
    open_coordinator(node);
    is_resolved = resolves_transactions && resolve_transactions(node);
    if (node.may_alarm() &&
        (node.session.backend.coordinator == nullptr || node.session.needs_restart))
      return false;
  }
  for (std::size_t log = 0; log <= node.swarm.logs; ++log)
    check_log(node, log, outcomes, is_resolved);
  if (node.number < node.swarm.replicas && node.is_running() && !node.is_usable())
    open_or_create(node, node.swarm.replicated_log());
  if (is_resolved) check_group(node);
  if (is_resolved) restore_table(node, random);
  return true;
}

}  // namespace

void crash(Node& node, sim::Random& random) {
  constexpr std::array kModes{PowerCut::kNoneKept, PowerCut::kNoneKept, PowerCut::kSubset,
                              PowerCut::kSubset,   PowerCut::kPrefix,   PowerCut::kTorn};
  node.machine.reboot();
  node.last_crash = SimCrash::draw(random, 35, kModes);
  node.last_crash.apply(node.machine.disk());
  if (node.last_crash.power_loss) {
    for (NameModel& name : node.known.names)
      name.lose_power();
  }
  node.trace("  " + node.last_crash.describe());
  node.drop_session();
}

bool close_store(Node& node) {
  node.known.broker_epoch = static_cast<std::int64_t>(node.known.last_id);
  const Status closed = node.store().close(node.known.broker_epoch);
  const bool is_clean = node.succeeded("Store::close", closed) && !node.is_disturbed();
  for (std::size_t log = 0; log <= node.swarm.logs; ++log) {
    if (is_clean && node.session.logs[log] != nullptr) node.incarnation(log).sync();
  }
  node.machine.disk().kill(0);
  node.drop_session();
  return is_clean;
}

void stop_store(Node& node, sim::Random& random) {
  if (node.session.backend.store == nullptr) return;
  // A scheduled crash must not be cancelled by an earlier one.
  if (random.percent(45) || node.machine.is_crash_scheduled()) {
    close_store(node);
  } else {
    crash(node, random);
  }
}

void start_store(Node& node, sim::Random& random, bool resolves_transactions) {
  undo_unpredictable_faults(node);
  check_offline_commands(node);
  if (!try_start(node, random, resolves_transactions) && node.is_running()) {
    stop_store(node, random);
    accept_journal_losses(node);
    undo_faults(node);
    if (!try_start(node, random, resolves_transactions) && node.is_running())
      node.fail(Invariant::kCorruptionSpread, 0, "the start fails although no file is corrupt");
  }
  if (!node.is_running() || node.is_disturbed()) return;
  check_broker_epoch(node);
  Directories& directories = node.known.directories;
  directories.joined = true;
  if (std::exchange(directories.retirement, Retirement::kNone) == Retirement::kDone)
    node.fail(Invariant::kCameBack, 0, "the store uses the retired " + directories.missing);
}

void restart_store(Node& node, sim::Random& random) {
  stop_store(node, random);
  start_store(node, random, random.percent(60));
}

void run_tool(Node& node, sim::Random& random, const std::function<void(FileSystem&)>& tool) {
  if (random.percent(40)) {
    node.machine.start_process(random.next());
    node.machine.crash_after(random.below(25U << random.below(5)));
    tool(node.machine.io()->files());
    const bool was_interrupted = node.machine.has_crashed();
    crash(node, random);
    if (!was_interrupted) return;
  }
  node.machine.start_process(random.next());
  tool(node.machine.io()->files());
}

}  // namespace oncelog::torture::store_level
