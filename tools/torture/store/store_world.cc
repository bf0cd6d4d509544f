// Bookkeeping shared by the steps of the store workload.
#include "tools/torture/store/store_world.h"

#include <algorithm>
#include <utility>

namespace oncelog::torture::store_level {

TopicPartition name_of_log(std::size_t log) {
  return {"t", static_cast<std::int32_t>(log)};
}

StoreWorld::StoreWorld(const StoreSwarm& run_swarm, Report& run_report, Knowledge knowledge,
                       Machine host)
    : swarm(run_swarm), report(run_report), known(std::move(knowledge)), machine(std::move(host)) {
  session.logs.resize(swarm.logs);
  machine.disk().set_capacity(swarm.disk_bytes);
}

StoreWorld::~StoreWorld() {
  machine.disk().kill(0);
  drop_session();
}

bool StoreWorld::attempted(std::string_view call, const Status& status) {
  if (status.ok()) ++report.tally.calls[call];
  if (report.trace)
    trace("  " + std::string(call) + ": " + (status.ok() ? "ok" : to_string(status.error())));
  return status.ok() && !machine.has_crashed();
}

bool StoreWorld::succeeded(std::string_view call, const Status& status,
                           std::initializer_list<ErrorCode> expected) {
  const bool ok = attempted(call, status);
  if (!is_disturbed()) count_check(Invariant::kUnexpectedError);
  if (!status.ok() && !is_disturbed() && std::ranges::count(expected, status.error().code) == 0)
    fail(Invariant::kUnexpectedError, 0, std::string(call) + ": " + to_string(status.error()));
  return ok;
}

void StoreWorld::fail(Invariant invariant, std::size_t log, std::string what) {
  if (report.tally.violations > 0) return;  // the model is void after the first
  if (report.trace) {
    report.trace("    VIOLATION " + std::string(to_string(invariant)) + ' ' +
                 to_string(name_of_log(log)) + ": " + what + " (" + history + ")");
    for (const std::string& path : machine.disk().paths()) {
      const auto bytes = machine.disk().read_file(path);
      if (bytes.ok()) report.trace("      " + path + ' ' + std::to_string(bytes->size()));
    }
  }
  report.tally.fail({swarm.seed,
                     report.tally.states,
                     "store workload, " + history,
                     {invariant, static_cast<LogNumber>(log), std::move(what)}});
}

bool StoreWorld::accept(std::size_t log, const std::optional<Violation>& finding) {
  if (finding) fail(finding->invariant, log, finding->what);
  return !finding;
}

void StoreWorld::trace(const std::string& line) const {
  if (report.trace) report.trace(line);
}

bool StoreWorld::is_running() const {
  return session.backend.store != nullptr && !machine.has_crashed() && report.tally.violations == 0;
}

std::optional<std::size_t> StoreWorld::pick_log(sim::Random& random, std::size_t first) const {
  std::vector<std::size_t> open;
  for (std::size_t log = first; log < session.logs.size(); ++log) {
    if (session.logs[log] != nullptr) open.push_back(log);
  }
  if (open.empty()) return std::nullopt;
  return open[random.below(open.size())];
}

ModelRecord StoreWorld::submit(std::size_t log, sim::Random& random, std::size_t value_bytes,
                               TransactionId transaction) {
  ModelRecord record{.id = ++known.last_id, .value_bytes = value_bytes, .transaction = transaction};
  record.key = random.percent(60) ? static_cast<std::uint32_t>(random.below(2)) : record.id + 1;
  incarnation(log).records.push_back(record);
  return record;
}

void StoreWorld::release(std::size_t log) {
  session.logs[log] = nullptr;
  if (log >= swarm.transactional_logs) return;
  session.lost_partition = true;
  // A Producer could resend its unsynced batches, in another order or to another incarnation.
  Client& client = session.clients[0];
  if (client.sequences.contains(log)) client.must_abort = true;
}

void StoreWorld::drain(const std::function<void()>& after_poll) {
  for (int polls = 0; polls < 10'000 && session.appends_in_flight > 0 && is_running(); ++polls) {
    session.backend.store->poll(1'000'000);
    if (after_poll) after_poll();
    while (machine.io()->executor().run_one()) {
    }
  }
  if (session.appends_in_flight > 0 && is_running())
    fail(Invariant::kUnexpectedError, 0, "an append gets no response");
}

Status StoreWorld::await(const std::function<void(std::function<void(Status)>)>& start) {
  const auto outcome = std::make_shared<std::optional<Status>>();
  start([outcome](Status status) { *outcome = std::move(status); });
  for (int polls = 0; polls < 10'000 && !*outcome && is_running(); ++polls) {
    session.backend.store->poll(1'000'000);
    while (machine.io()->executor().run_one()) {
    }
  }
  if (!*outcome && is_running()) fail(Invariant::kUnexpectedError, 0, "a call gets no response");
  return outcome->value_or(make_error(ErrorCode::kIo, "no response"));
}

void StoreWorld::drop_session() {
  session.clients = {};
  session.logs.assign(swarm.logs, nullptr);
  session.backend.coordinator = nullptr;
  session.backend.offsets = nullptr;
  session.backend.store = nullptr;
  session.appends_in_flight = 0;
  session.leader_epoch = kNoLeaderEpoch;
  session.lost_partition = false;
  session.needs_restart = false;
}

}  // namespace oncelog::torture::store_level
