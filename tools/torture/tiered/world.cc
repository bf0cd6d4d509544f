// Bookkeeping shared by the steps of the tiered workload.
#include "tools/torture/tiered/world.h"

#include <algorithm>
#include <array>
#include <vector>

#include "tools/torture/sim/describe.h"
#include "txn/engine/remote/manifest.h"

namespace oncelog::torture::tiered {

World::World(const RunOptions& run_options, const Setup& run_setup, Tally& run_tally)
    : run(run_options),
      setup(run_setup),
      tally(run_tally),
      bucket(std::make_shared<SimBucket>(setup.list_entries_max)) {
  bucket->on_request([this](const BucketRequest& request) { return on_request(request); });
  for (std::size_t i = 0; i < setup.replicas; ++i) {
    const MetadataMode mode =
        (run.seed + i) % 3 == 0 ? MetadataMode::kJournalled : MetadataMode::kStrict;
    Machine& machine = replicas
                           .emplace_back(i, Machine(std::make_shared<SimDisk>(mode),
                                                    SimClock::kStartMs, run.wrap_io))
                           .machine;
    if (!run.trace) continue;
    machine.on_operation([this, i](const SimOperation& operation) {
      trace("    replica " + std::to_string(i) + ' ' + torture::describe(operation));
    });
  }
}

World::~World() {
  bucket->on_request([](const BucketRequest&) { return BucketFault::kOutage; });
  for (Replica& replica : replicas) {
    replica.machine.disk().kill(0);
    replica.log = nullptr;
    replica.store = nullptr;
  }
}

BucketFault World::on_request(const BucketRequest& request) {
  constexpr std::array kKinds{"GET ", "PUT ", "LIST ", "DELETE "};
  constexpr std::array kFaults{
      "", ": outage", ": lost reply", ": late write", ": wrong bytes", ": ignored", ": hang"};
  // The copy lets the function replace itself.
  if (const auto hook = interference) hook();
  BucketFault fault = bucket_faults ? bucket_faults(request) : BucketFault::kNone;
  // A dead process sends nothing, and only the replica of the current call can have crashed.
  if (std::ranges::any_of(replicas, [](const Replica& one) { return one.machine.has_crashed(); }))
    fault = BucketFault::kOutage;
  met_bucket_fault = met_bucket_fault || fault != BucketFault::kNone;
  if (run.trace) {
    trace("   " + (kKinds.at(static_cast<std::size_t>(request.kind)) + request.key) +
          kFaults.at(static_cast<std::size_t>(fault)));
  }
  return fault;
}

bool World::succeeded(Replica& replica, std::string_view call, const Status& status) {
  const std::string outcome =
      std::string(call) + ": " + (status.ok() ? "ok" : to_string(status.error()));
  trace("  replica " + std::to_string(replica.number) + ' ' + outcome);
  if (replica.machine.has_crashed()) return false;
  if (replica.machine.met_fault()) return status.ok();
  const auto is = [&status](ErrorCode code) { return !status.ok() && status.error().code == code; };
  const bool is_remote = is(ErrorCode::kRemoteUnavailable) || is(ErrorCode::kRemoteCorrupt);
  expect(status.ok() || is(ErrorCode::kBusy) || (is_remote && met_bucket_fault),
         Invariant::kUnexpectedError, replica, outcome);
  return status.ok();
}

bool World::changed(Replica& replica, std::string_view call, const Status& status) {
  if (succeeded(replica, call, status)) return true;
  replica.needs_reopen = true;
  return false;
}

void World::expect(bool holds, Invariant invariant, const Replica& replica,
                   const std::string& what) {
  tally.checks.count(invariant);
  if (holds || tally.violations > 0) return;  // the models are void after the first
  const std::string text = "replica " + std::to_string(replica.number) + ": " + what;
  trace("    VIOLATION " + std::string(to_string(invariant)) + ' ' + text + " (" + step + ")");
  tally.fail({run.seed, tally.tiered_states, "tiered workload, " + step, {invariant, 0, text}});
}

void World::trace(const std::string& line) const {
  if (run.trace) run.trace(line);
}

bool World::poll_until(Replica& replica, const std::function<bool()>& is_done) {
  constexpr int kPollsMax = 6000;
  for (int polls = 0; polls < kPollsMax && !is_done() && !replica.machine.has_crashed(); ++polls)
    replica.store->poll(10'000'000);
  expect(is_done() || replica.machine.has_crashed(), Invariant::kCallHangs, replica,
         "a call has no response");
  return is_done();
}

bool World::is_usable(const Replica& replica) const {
  return replica.log != nullptr && !replica.needs_reopen && !replica.machine.has_crashed() &&
         tally.violations == 0;
}

LogOptions World::options_of(const Replica& replica) const {
  LogOptions own = options;
  own.segment_bytes = replica.segment_bytes;
  return own;
}

RemoteManifest World::read_manifest() const {
  const std::optional<std::vector<std::byte>> bytes = bucket->read(key_of(kManifestObject));
  return bytes ? decode_manifest(*bytes).value() : RemoteManifest{};
}

std::string World::key_of(std::string_view name) const {
  return to_string(id.name) + '/' + id.topic_id + '/' + std::string(name);
}

TimestampMs World::now_ms() const {
  TimestampMs latest = 0;
  for (const Replica& replica : replicas)
    latest = std::max(latest, replica.machine.clock().wall_ms());
  return latest;
}

void World::allow_retention() {
  for (Replica& replica : replicas)
    replica.history.allow_retention(options, now_ms());
}

}  // namespace oncelog::torture::tiered
