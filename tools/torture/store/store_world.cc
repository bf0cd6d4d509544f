// Bookkeeping shared by the steps of the simulated store.
#include "tools/torture/store/store_world.h"

#include <algorithm>
#include <array>
#include <utility>

#include "txn/log/remote/manifest.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::uint64_t kStepOperationsMax = 500'000;
constexpr std::int64_t kResponseMsMax = 60'000;

void before_operation(Node& node, const SimOperation& operation) {
  if (node.report.trace) {
    node.trace("    io " + std::to_string(operation.index) + ' ' +
               std::string(to_string(operation.kind)) + ' ' + operation.path +
               (operation.bytes > 0 ? ' ' + std::to_string(operation.bytes) + " at " +
                                          std::to_string(operation.position)
                                    : ""));
  }
  if (++node.world.step_operations == kStepOperationsMax) {
    node.fail(Invariant::kCallHangs, 0, "a step does not end; it is at " + operation.path);
    node.machine.crash_after(0);
  }
  if (node.watch) node.watch();
  if (node.world.on_operation) node.world.on_operation(node, operation);
  // The copy lets the function replace itself.
  if (const Hook hook = node.interference) hook(operation);
}

BucketFault before_request(World& world, const BucketRequest& request) {
  constexpr std::array kKinds{"GET ", "PUT ", "LIST ", "DELETE "};
  constexpr std::array kFaults{
      "", ": outage", ": lost reply", ": late write", ": wrong bytes", ": ignored", ": hang"};
  if (world.is_dropping) return BucketFault::kOutage;
  if (const auto hook = world.interference) hook();
  BucketFault fault = world.bucket_faults ? world.bucket_faults(request) : BucketFault::kNone;
  // A dead process sends nothing, and only the node of the current call can have crashed.
  if (std::ranges::any_of(world.nodes, [](const Node& one) { return one.machine.has_crashed(); }))
    fault = BucketFault::kOutage;
  world.met_bucket_fault = world.met_bucket_fault || fault != BucketFault::kNone;
  if (world.report.trace) {
    world.report.trace("   " + (kKinds.at(static_cast<std::size_t>(request.kind)) + request.key) +
                       kFaults.at(static_cast<std::size_t>(fault)));
  }
  return fault;
}

bool is_explained(const World& world, ErrorCode code) {
  if (code == ErrorCode::kBusy)
    return world.is_overlapping || world.swarm.maintains || world.swarm.has_bucket();
  if (code == ErrorCode::kNotOpen) return world.is_overlapping;
  return world.met_bucket_fault &&
         (code == ErrorCode::kRemoteUnavailable || code == ErrorCode::kRemoteCorrupt);
}

}  // namespace

std::string object_key(const RemoteLogId& log, std::string_view name) {
  return to_string(log.name) + '/' + log.topic_id + '/' + std::string(name);
}

std::string outcome_text(std::string_view call, const Status& status) {
  return std::string(call) + ": " + (status.ok() ? "ok" : to_string(status.error()));
}

TopicPartition name_of_log(std::size_t log) {
  return {"t", static_cast<std::int32_t>(log)};
}

Node::Node(World& its_world, Knowledge knowledge, Machine host)
    : world(its_world),
      swarm(world.swarm),
      report(world.report),
      number(world.nodes.size()),
      known(std::move(knowledge)),
      machine(std::move(host)) {
  drop_session();
  machine.on_operation(
      [this](const SimOperation& operation) { before_operation(*this, operation); });
  machine.disk().set_capacity(swarm.disk_bytes);
}

Node::~Node() {
  machine.disk().kill(0);
  drop_session();
}

bool Node::attempted(std::string_view call, const Status& status) {
  if (status.ok()) ++report.tally.calls[call];
  if (report.trace) trace("  " + outcome_text(call, status));
  return status.ok() && !machine.has_crashed();
}

bool Node::judge(std::string_view call, const Status& status,
                 std::initializer_list<ErrorCode> expected) {
  if (report.trace) trace("  " + outcome_text(call, status));
  if (is_disturbed() || may_alarm()) return status.ok() && !machine.has_crashed();
  count_check(Invariant::kUnexpectedError);
  if (!status.ok() && !is_explained(world, status.error().code) &&
      std::ranges::count(expected, status.error().code) == 0)
    fail(Invariant::kUnexpectedError, 0, outcome_text(call, status));
  return status.ok();
}

bool Node::succeeded(std::string_view call, const Status& status,
                     std::initializer_list<ErrorCode> expected) {
  if (status.ok()) ++report.tally.calls[call];
  return judge(call, status, expected);
}

bool Node::changed(std::string_view call, const Status& status) {
  if (judge(call, status)) return true;
  session.needs_restart = true;
  return false;
}

void Node::expect(bool holds, Invariant invariant, std::size_t log, const std::string& what) {
  count_check(invariant);
  if (!holds) fail(invariant, log, what);
}

void Node::expect_ok(const Status& status, Invariant invariant, std::size_t log,
                     const std::string& call) {
  expect(status.ok(), invariant, log, status.ok() ? "" : outcome_text(call, status));
}

void Node::fail(Invariant invariant, std::size_t log, std::string what) {
  if (report.tally.violations > 0) return;  // the model is void after the first
  what = to_string(swarm.name_of(log)) + (number > 0 ? " on node " + std::to_string(number) : "") +
         ": " + what;
  if (report.trace) {
    report.trace("    VIOLATION " + std::string(to_string(invariant)) + ' ' + what + " (" +
                 world.origin + ")");
    for (const std::string& path : machine.disk().paths()) {
      const auto bytes = machine.disk().read_file(path);
      if (bytes.ok()) report.trace("      " + path + ' ' + std::to_string(bytes->size()));
    }
  }
  report.tally.fail({swarm.seed,
                     report.tally.states,
                     "simulated store, " + world.origin,
                     {invariant, static_cast<LogNumber>(log), std::move(what)}});
}

bool Node::accept(std::size_t log, const std::optional<Violation>& finding) {
  if (finding) fail(finding->invariant, log, finding->what);
  return !finding;
}

void Node::trace(const std::string& line) const {
  if (report.trace)
    report.trace(number == 0 ? line : line + " [node " + std::to_string(number) + ']');
}

bool Node::is_running() const {
  return session.backend.store != nullptr && !machine.has_crashed() && report.tally.violations == 0;
}

std::optional<std::size_t> Node::pick_log(sim::Random& random, std::size_t first,
                                          std::size_t end) const {
  std::vector<std::size_t> open;
  for (std::size_t log = first; log < end; ++log) {
    if (session.logs[log] != nullptr) open.push_back(log);
  }
  if (open.empty()) return std::nullopt;
  return open[random.below(open.size())];
}

ModelRecord Node::submit(std::size_t log, sim::Random& random, std::size_t value_bytes,
                         TransactionId transaction) {
  ModelRecord record{.id = ++known.last_id, .value_bytes = value_bytes, .transaction = transaction};
  record.key =
      random.percent(60) ? static_cast<std::uint32_t>(random.below(2)) : record.id + kSharedKeys;
  record.time_ms = machine.clock().wall_ms();
  incarnation(log).records.push_back(record);
  return record;
}

void Node::release(std::size_t log) {
  session.logs[log] = nullptr;
  if (log >= swarm.transactional_logs) return;
  session.lost_partition = true;
  // A Producer could resend its unsynced batches, in another order or to another incarnation.
  Client& client = session.clients[0];
  if (client.sequences.contains(log)) client.must_abort = true;
}

bool Node::has_file_faults() const {
  return std::ranges::any_of(known.files,
                             [](const KnownFiles& log) { return !log.faults.empty(); });
}

bool Node::may_alarm() const {
  return std::ranges::any_of(session.notes, &LogNotes::may_alarm);
}

void Node::allow_maintenance(std::size_t log) {
  if (log == swarm.replicated_log()) return world.allow_retention();
  for (Incarnation& candidate : known.names[log].candidates) {
    candidate.allow_retention(known.options[log], machine.clock().wall_ms());
    if (swarm.maintains && known.options[log].cleanup_compact)
      candidate.allow_compaction(known.outcomes);
  }
}

bool Node::poll_until(const std::function<bool()>& is_done, std::int64_t limit_ms) const {
  const std::int64_t end_ns = machine.clock().monotonic_ns() + limit_ms * 1'000'000;
  while (is_running() && !is_done() && machine.clock().monotonic_ns() < end_ns)
    store().poll(10'000'000);
  return is_running() && is_done();
}

void Node::await_response(const std::function<bool()>& is_done) {
  const bool has_ended = poll_until(is_done, kResponseMsMax);
  if (is_running())
    expect(has_ended, Invariant::kCallHangs, 0, "a call has no response after 60 s");
}

void Node::drain(const std::function<void()>& after_poll) {
  if (session.calls_in_flight > 0) {
    await_response([&] {
      if (after_poll) after_poll();
      return session.calls_in_flight == 0;
    });
  }
  for (LogNotes& notes : session.notes)
    notes.truncated_to.reset();
}

void Node::drop_session() {
  world.is_dropping = true;  // a store finishes its queued calls when it is destroyed
  interference = nullptr;
  std::shared_ptr<Store> dead = std::move(session.backend.store);
  session.clients = {};
  session.logs.assign(swarm.all_logs(), nullptr);
  session.backend.coordinator = nullptr;
  session.backend.offsets = nullptr;
  dead = nullptr;
  const LeaderEpoch epoch = session.leader_epoch;  // a controller never assigns an earlier one
  session = {};
  session.leader_epoch = epoch;
  session.logs.resize(swarm.all_logs());
  session.notes.resize(swarm.all_logs());
  if (world.leader == this) world.leader = nullptr;
  world.is_dropping = false;
}

World::World(const StoreSwarm& run_swarm, Report& run_report, const Objects& objects)
    : swarm(run_swarm),
      report(run_report),
      bucket(std::make_shared<SimBucket>(swarm.seed % 2 == 0 ? 4 : 1000)),
      id{name_of_log(swarm.replicated_log()), "AAAAAAAAAAAAAAAAAAAAAw"} {
  for (const auto& [key, bytes] : objects)
    bucket->write(key, bytes);
  bucket->on_request(
      [this](const BucketRequest& request) { return before_request(*this, request); });
}

World::~World() {
  on_operation = nullptr;
  bucket->on_request([](const BucketRequest&) { return BucketFault::kOutage; });
}

Objects World::objects() const {
  Objects all;
  for (const std::string& key : bucket->keys())
    all[key] = bucket->read(key).value_or(Bytes());
  return all;
}

RemoteManifest World::read_manifest(const RemoteLogId& log) const {
  const std::optional<Bytes> bytes = bucket->read(object_key(log, kManifestObject));
  return bytes ? decode_manifest(*bytes).value() : RemoteManifest{log};
}

TimestampMs World::now_ms() const {
  TimestampMs latest = 0;
  for (const Node& node : nodes)
    latest = std::max(latest, node.machine.clock().wall_ms());
  return latest;
}

void World::allow_retention() {
  std::vector<Incarnation*> logs{&official_log};
  for (Node& node : nodes) {
    node.model().allow_retention(node.known.options[swarm.replicated_log()], now_ms());
    logs.push_back(&node.model());
  }
  // Turning tiering off deletes the uploaded records, and uploads continue until it has succeeded.
  if (!nodes.front().known.options[swarm.replicated_log()].remote_storage_enable) {
    const RemoteManifest manifest = read_manifest(id);
    for (Incarnation* const log : logs) {
      if (!manifest.segments.empty()) log->allow_removal_below(manifest.end);
    }
  }
  for (int pass = 0; pass < 2; ++pass) {
    for (Incarnation* const log : logs) {
      for (ModelRecord& record : log->records) {
        if (record.id >= is_deletable.size()) is_deletable.resize(std::size_t{record.id} + 1);
        record.removable = record.removable || is_deletable[record.id];
        is_deletable[record.id] = record.removable;
      }
    }
  }
}

}  // namespace oncelog::torture::store_level
