// Steps that create, reopen, move and delete logs.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/log_settings.h"

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// One of two ids, so that a new log often has the id of a deleted one.
std::string draw_topic_id(sim::Random& random) {
  return random.percent(50) ? "dG9ydHVyZS10b3BpYy1pZA" : "b3RoZXItdG9waWMtaWQtMg";
}

/// If the log must exist, a call that creates it has lost it.
void allow_creation(Node& node, std::size_t log, const std::string& topic_id) {
  NameModel& name = node.known.names[log];
  if (!name.may_be_absent) return;
  name.candidates.emplace_back().store_settings(node.known.options[log], true);
  if (!topic_id.empty()) name.candidates.back().topic_id = topic_id;
}

/// Calls `start` with a callback, and polls until that has run.
template <class Outcome, class Start>
Outcome await_call(Store& store, const Start& start) {
  std::optional<Outcome> outcome;
  start([&outcome](Outcome result) { outcome = std::move(result); });
  while (!outcome)
    store.poll(1'000);
  return *std::move(outcome);
}

std::vector<Status> delete_in_bulk(Store& store, const std::vector<TopicPartition>& names) {
  if (names.size() != 2) return store.delete_logs(names);
  return await_call<std::vector<Status>>(
      store, [&](const auto& done) { store.delete_logs_async(names, done); });
}

void create_in_bulk(Node& node, const std::vector<std::size_t>& logs, sim::Random& random) {
  std::vector<NewLog> wanted;
  for (const std::size_t log : logs) {
    wanted.push_back(
        {name_of_log(log), node.known.options[log],
         !node.swarm.is_tiered(log) && random.percent(60) ? draw_topic_id(random) : ""});
    allow_creation(node, log, wanted.back().topic_id);
    if (log % 2 == 1 && !node.has_outage())
      wanted.back().data_dirs = {node.known.directories.paths.back()};
  }
  Store& store = node.store();
  const auto start = [&](const auto& done) { store.create_logs_async(wanted, done); };
  std::vector<OpenOutcome> outcomes;
  const char* call = "Store::create_logs";
  if (wanted.size() == 2) {
    call = "Store::create_logs_async";
    outcomes = await_call<std::vector<OpenOutcome>>(store, start);
  } else if (wanted.size() == 1 && node.swarm.seed % 3 == 0) {
    call = "create_logs_as";
    outcomes = create_logs_as(store, {{wanted.at(0), origin_of_broker(wanted.at(0).options)}});
  } else {
    outcomes = store.create_logs(wanted);
  }
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (node.succeeded(call, outcomes[i].log.status(), {ErrorCode::kAlreadyExists}))
      adopt_log(node, logs[i], *outcomes[i].log);
  }
}

/// Counts the guarantees that `reconcile` is about to check for this log.
void count_reconciliation(Node& node, std::size_t log, const ObservedLog& observed) {
  for (const Invariant invariant :
       {Invariant::kAcknowledgedLost, Invariant::kCameBack, Invariant::kWatermarkBack})
    node.count_check(invariant);
  const auto is_placed = [](const Incarnation& one) { return !one.directory.empty(); };
  if (std::ranges::any_of(node.known.names[log].candidates, is_placed))
    node.count_check(Invariant::kWrongDirectory);
  if (observed.records.empty()) return;
  node.count_check(Invariant::kHole);
  node.count_check(Invariant::kValueChanged);
  const auto is_transactional = [](const ObservedRecord& record) {
    return record.verdict != BatchVerdict::kNonTransactional;
  };
  if (std::ranges::none_of(observed.records, is_transactional)) return;
  node.count_check(Invariant::kAbortedVisible);
  node.count_check(Invariant::kTransactionSplit);
}

}  // namespace

void adopt_log(Node& node, std::size_t log, const std::shared_ptr<Log>& handle) {
  if (std::ranges::any_of(node.known.names[log].candidates, &Incarnation::awaits_bucket)) {
    node.session.logs[log] = handle;
    return;
  }
  const std::int64_t hits = node.machine.fault_hits();
  // A replica may list deleted objects. Corruption is left for the operations to find.
  Offset from = log == node.swarm.replicated_log() ? handle->offsets().local_start : 0;
  if (node.session.notes[log].may_alarm) from = kUnlimited;
  const auto bucket_faults = std::exchange(node.world.bucket_faults, nullptr);
  const Result<ObservedLog> observed = observe(*handle, from);
  node.world.bucket_faults = bucket_faults;
  if (node.machine.has_crashed() || (!observed.ok() && node.machine.fault_hits() > hits)) return;
  if (!observed.ok())
    return node.fail(Invariant::kAcknowledgedLost, log, to_string(observed.error()));
  count_reconciliation(node, log, *observed);
  node.allow_maintenance(log);
  node.session.notes[log].producers_from = observed->end;
  if (!node.accept(log, reconcile(node.known.names[log], *observed, node.known.outcomes))) return;
  node.trace("  " + handle->directory() + " has offsets " + std::to_string(observed->start) + ".." +
             std::to_string(observed->end));
  node.report.tally.acknowledged_checked += observed->records.size();
  if (!node.is_disturbed()) node.incarnation(log).directory = observed->directory;
  node.incarnation(log).store_settings(node.known.options[log], !node.is_disturbed());
  node.session.logs[log] = handle;
}

void open_with_id(Node& node, std::size_t log, const std::string& topic_id) {
  const LogOptions& options = node.known.options[log];
  auto opened = node.store().open_log(name_of_log(log), options, IfMissing::kFail);
  if (!opened.ok() && opened.error().code == ErrorCode::kNotFound)
    opened = node.store().create_logs({{name_of_log(log), options, topic_id}}).front().log;
  if (node.judge("open", opened.status())) adopt_log(node, log, *opened);
}

void open_or_create(Node& node, std::size_t log) {
  if (log == node.swarm.replicated_log()) return open_with_id(node, log, node.world.id.topic_id);
  allow_creation(node, log, "");
  Store& store = node.store();
  const LogOptions& options = node.known.options[log];
  const bool replaces = log % 2 == 0 || options.sole_writer;
  // `stored_config` omits this setting at its default. The open would then keep the value that a
  // failed change has stored.
  std::map<std::string, std::string> config = stored_config(options);
  config.emplace("local.retention.bytes", std::to_string(options.local_retention_bytes));
  const auto opened = replaces
                          ? store.open_log(name_of_log(log), options)
                          : store.open_log_with(name_of_log(log), {.durability = options.durability,
                                                                   .visibility = options.visibility,
                                                                   .config = config});
  if (node.succeeded(replaces ? "Store::open_log" : "Store::open_log_with", opened.status()))
    adopt_log(node, log, *opened);
}

void create_logs(Node& node, sim::Random& random) {
  std::vector<std::size_t> logs;
  for (std::size_t log = 0; log < node.swarm.logs; ++log) {
    if (node.session.logs[log] == nullptr) logs.push_back(log);
  }
  if (logs.empty() || node.has_file_faults()) return;
  if (random.percent(50)) return create_in_bulk(node, logs, random);
  for (const std::size_t log : logs)
    open_or_create(node, log);
}

void delete_logs(Node& node, std::size_t log, sim::Random& random) {
  std::vector<std::size_t> logs{log};
  const bool in_bulk = random.percent(30);
  for (std::size_t other = 0; in_bulk && other < node.swarm.logs; ++other) {
    if (other != log && random.percent(node.swarm.logs > 8 ? 95 : 50)) logs.push_back(other);
  }
  std::vector<TopicPartition> names;
  std::vector<NameModel> before;
  for (const std::size_t one : logs) {
    names.push_back(name_of_log(one));
    node.trace("  " + to_string(names.back()));
    before.push_back(node.known.names[one]);
    node.known.names[one].may_be_absent = true;
    node.release(one);
    node.session.clients[1].sequences.erase(one);
    if (node.swarm.is_tiered(one)) forget_backups(node, one);
  }
  Store& store = node.store();
  const std::vector<Status> results =
      in_bulk ? delete_in_bulk(store, names) : std::vector{store.delete_log(names[0])};
  const char* const bulk_call =
      names.size() == 2 ? "Store::delete_logs_async" : "Store::delete_logs";
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const bool deleted = node.succeeded(in_bulk ? bulk_call : "Store::delete_log", results[i],
                                        {ErrorCode::kNotFound});
    if (!deleted && node.is_disturbed()) continue;
    if (!deleted) node.accept(logs[i], reconcile_absent(before[i]));
    node.known.names[logs[i]] = {};
  }
  if (in_bulk && node.session.backend.coordinator != nullptr) {
    node.session.backend.coordinator->forget_absent("t");
    node.attempted("TransactionCoordinator::forget_absent", {});
  }
  if (random.percent(45) && node.is_running()) create_logs(node, random);
}

void close_log(Node& node, std::size_t log) {
  const std::shared_ptr<Log> handle = node.session.logs[log];
  const bool is_closed = node.succeeded("Log::close", handle->close());
  node.release(log);
  if (is_closed && !node.is_disturbed()) node.incarnation(log).sync();
  node.drain();
}

void reopen_log(Node& node, std::size_t log, sim::Random& random) {
  close_log(node, log);
  if (random.percent(75) && node.is_running()) open_or_create(node, log);
}

void move_log(Node& node, std::size_t log, sim::Random& random) {
  std::vector<std::string> targets = node.known.directories.paths;
  std::erase(targets, data_directory_of(node.handle(log)));
  if (targets.empty()) return;
  const Operation operation(node, log, "move");
  const std::string& target = targets[random.below(targets.size())];
  node.incarnation(log).directory.clear();
  const Status moved = node.store().move_log(operation.log().name(), target);
  if (operation.succeeded("Store::move_log", moved)) {
    node.incarnation(log).directory = target;
    if (!operation.lasting_faults().empty()) expect_reported(node, log, "move_log");
  }
  // The log is offline if its reload has met the corruption too.
  if (!moved.ok() && moved.error().code == ErrorCode::kDamaged && !operation.log().flush().ok())
    node.session.needs_restart = true;
}

}  // namespace oncelog::torture::store_level
