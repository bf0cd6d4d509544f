// Steps that create, reopen, move and delete logs.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// One of two ids, so that a new log often has the id of a deleted one.
std::string draw_topic_id(sim::Random& random) {
  return random.percent(50) ? "dG9ydHVyZS10b3BpYy1pZA" : "b3RoZXItdG9waWMtaWQtMg";
}

/// If the log must exist, a call that creates it has lost it.
void allow_creation(StoreWorld& world, std::size_t log, const std::string& topic_id) {
  NameModel& name = world.known.names[log];
  if (!name.may_be_absent) return;
  name.candidates.emplace_back().store_settings(world.known.options[log], true);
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

void create_in_bulk(StoreWorld& world, const std::vector<std::size_t>& logs, sim::Random& random) {
  std::vector<NewLog> wanted;
  for (const std::size_t log : logs) {
    wanted.push_back({name_of_log(log), world.known.options[log],
                      random.percent(60) ? draw_topic_id(random) : ""});
    allow_creation(world, log, wanted.back().topic_id);
    if (log % 2 == 1 && !world.has_outage())
      wanted.back().data_dirs = {world.known.directories.paths.back()};
  }
  Store& store = *world.session.backend.store;
  const auto start = [&](const auto& done) { store.create_logs_async(wanted, done); };
  const std::vector<OpenOutcome> outcomes = wanted.size() == 2
                                                ? await_call<std::vector<OpenOutcome>>(store, start)
                                                : store.create_logs(wanted);
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (world.succeeded(wanted.size() == 2 ? "Store::create_logs_async" : "Store::create_logs",
                        outcomes[i].log.status(), {ErrorCode::kAlreadyExists}))
      adopt_log(world, logs[i], *outcomes[i].log);
  }
}

/// Counts the guarantees that `reconcile` is about to check for this log.
void count_reconciliation(StoreWorld& world, std::size_t log, const ObservedLog& observed) {
  for (const Invariant invariant :
       {Invariant::kAcknowledgedLost, Invariant::kCameBack, Invariant::kWatermarkBack})
    world.count_check(invariant);
  const auto is_placed = [](const Incarnation& one) { return !one.directory.empty(); };
  if (std::ranges::any_of(world.known.names[log].candidates, is_placed))
    world.count_check(Invariant::kWrongDirectory);
  if (observed.records.empty()) return;
  world.count_check(Invariant::kHole);
  world.count_check(Invariant::kValueChanged);
  const auto is_transactional = [](const ObservedRecord& record) {
    return record.verdict != BatchVerdict::kNonTransactional;
  };
  if (std::ranges::none_of(observed.records, is_transactional)) return;
  world.count_check(Invariant::kAbortedVisible);
  world.count_check(Invariant::kTransactionSplit);
}

}  // namespace

void adopt_log(StoreWorld& world, std::size_t log, const std::shared_ptr<Log>& handle) {
  const std::int64_t hits = world.machine.fault_hits();
  const Result<ObservedLog> observed = observe(*handle);
  if (world.machine.has_crashed() || (!observed.ok() && world.machine.fault_hits() > hits)) return;
  if (!observed.ok())
    return world.fail(Invariant::kAcknowledgedLost, log, to_string(observed.error()));
  count_reconciliation(world, log, *observed);
  if (!world.accept(log, reconcile(world.known.names[log], *observed, world.known.outcomes)))
    return;
  world.trace("  " + handle->directory() + " has offsets " + std::to_string(observed->start) +
              ".." + std::to_string(observed->end));
  world.report.tally.acknowledged_checked += observed->records.size();
  if (!world.is_disturbed()) world.incarnation(log).directory = observed->directory;
  world.incarnation(log).store_settings(world.known.options[log], !world.is_disturbed());
  world.session.logs[log] = handle;
}

void open_or_create(StoreWorld& world, std::size_t log) {
  allow_creation(world, log, "");
  Store& store = *world.session.backend.store;
  const LogOptions& options = world.known.options[log];
  const bool replaces = log % 2 == 0;
  const auto opened =
      replaces ? store.open_log(name_of_log(log), options)
               : store.open_log_with(name_of_log(log), {.durability = options.durability,
                                                        .visibility = options.visibility,
                                                        .config = stored_config(options)});
  if (world.succeeded(replaces ? "Store::open_log" : "Store::open_log_with", opened.status()))
    adopt_log(world, log, *opened);
}

void create_logs(StoreWorld& world, sim::Random& random) {
  std::vector<std::size_t> logs;
  for (std::size_t log = 0; log < world.swarm.logs; ++log) {
    if (world.session.logs[log] == nullptr) logs.push_back(log);
  }
  if (logs.empty()) return;
  if (random.percent(50)) return create_in_bulk(world, logs, random);
  for (const std::size_t log : logs)
    open_or_create(world, log);
}

void delete_logs(StoreWorld& world, std::size_t log, sim::Random& random) {
  std::vector<std::size_t> logs{log};
  const bool in_bulk = random.percent(30);
  for (std::size_t other = 0; in_bulk && other < world.swarm.logs; ++other) {
    if (other != log && random.percent(world.swarm.logs > 8 ? 95 : 50)) logs.push_back(other);
  }
  std::vector<TopicPartition> names;
  std::vector<NameModel> before;
  for (const std::size_t one : logs) {
    names.push_back(name_of_log(one));
    world.trace("  " + to_string(names.back()));
    before.push_back(world.known.names[one]);
    world.known.names[one].may_be_absent = true;
    world.release(one);
    world.session.clients[1].sequences.erase(one);
  }
  Store& store = *world.session.backend.store;
  const std::vector<Status> results =
      in_bulk ? delete_in_bulk(store, names) : std::vector{store.delete_log(names[0])};
  const char* const bulk_call =
      names.size() == 2 ? "Store::delete_logs_async" : "Store::delete_logs";
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const bool deleted = world.succeeded(in_bulk ? bulk_call : "Store::delete_log", results[i],
                                         {ErrorCode::kNotFound});
    if (!deleted && world.is_disturbed()) continue;
    if (!deleted) world.accept(logs[i], reconcile_absent(before[i]));
    world.known.names[logs[i]] = {};
  }
  if (in_bulk && world.session.backend.coordinator != nullptr) {
    world.session.backend.coordinator->forget_absent("t");
    world.attempted("TransactionCoordinator::forget_absent", {});
  }
  if (random.percent(45) && world.is_running()) create_logs(world, random);
}

void close_log(StoreWorld& world, std::size_t log) {
  const std::shared_ptr<Log> handle = world.session.logs[log];
  world.release(log);
  if (world.succeeded("Log::close", handle->close()) && !world.is_disturbed())
    world.incarnation(log).sync();
  world.drain();
}

void reopen_log(StoreWorld& world, std::size_t log, sim::Random& random) {
  close_log(world, log);
  if (random.percent(75) && world.is_running()) open_or_create(world, log);
}

void move_log(StoreWorld& world, std::size_t log, sim::Random& random) {
  Store& store = *world.session.backend.store;
  std::vector<std::string> targets = world.known.directories.paths;
  if (world.session.backend.coordinator != nullptr && random.percent(25)) {
    const TopicPartition name{random.percent(60) ? "__transaction_state" : "__consumer_offsets", 0};
    world.succeeded("Store::move_log", store.move_log(name, targets[random.below(targets.size())]));
    return;
  }
  std::erase(targets, data_directory_of(*world.session.logs[log]));
  if (targets.empty()) return;
  const std::string& target = targets[random.below(targets.size())];
  world.trace("  " + to_string(name_of_log(log)) + " to " + target);
  world.incarnation(log).directory.clear();
  if (random.percent(30)) interfere_with_copy(world, log, target, random, nullptr);
  const Status moved = store.move_log(name_of_log(log), target);
  world.interference = nullptr;
  if (world.succeeded("Store::move_log", moved, {ErrorCode::kBusy}))
    world.incarnation(log).directory = target;
}

}  // namespace oncelog::torture::store_level
