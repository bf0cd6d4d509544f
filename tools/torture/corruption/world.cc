// Bookkeeping shared by the steps of the corruption workload.
#include "tools/torture/corruption/world.h"

#include <algorithm>
#include <utility>

#include "tools/torture/sim/describe.h"

namespace oncelog::torture::corruption {
namespace {

constexpr std::uint64_t kStepOperationsMax = 200'000;
constexpr std::int64_t kResponseMsMax = 60'000;

}  // namespace

World::World(const RunOptions& options, const Setup& run_setup, Tally& run_tally,
             Knowledge knowledge, Machine host)
    : run(options),
      setup(run_setup),
      tally(run_tally),
      known(std::move(knowledge)),
      machine(std::move(host)) {
  machine.on_operation([this](const SimOperation& operation) { before(operation); });
}

World::~World() {
  machine.disk().kill(0);
  session.backend = {};
  session.logs.clear();
}

void World::before(const SimOperation& operation) {
  if (run.trace) trace("    " + torture::describe(operation));
  if (++step_operations_ == kStepOperationsMax) {
    fail(Invariant::kCallHangs, 0, "a step does not end; it is at " + operation.path);
    machine.crash_after(0);
  }
  // The copy lets the function replace itself.
  if (const auto hook = interference) hook(operation);
}

bool World::succeeded(std::size_t log, std::string_view call, const Status& status) {
  const std::string outcome =
      std::string(call) + ": " + (status.ok() ? "ok" : to_string(status.error()));
  trace("  " + to_string(known.logs[log].name) + ' ' + outcome);
  if (!is_disturbed() && !session.logs[log].may_alarm) {
    expect(status.ok() || status.error().code == ErrorCode::kBusy, Invariant::kUnexpectedError, log,
           outcome);
  }
  return status.ok() && !machine.has_crashed();
}

void World::expect(bool holds, Invariant invariant, std::size_t log, const std::string& what) {
  tally.checks.count(invariant);
  if (!holds) fail(invariant, log, what);
}

void World::fail(Invariant invariant, std::size_t log, const std::string& what) {
  if (tally.violations > 0) return;  // the models are void after the first
  const std::string text = to_string(known.logs[log].name) + ": " + what;
  trace("    VIOLATION " + std::string(to_string(invariant)) + ' ' + text + " (" + history + ")");
  tally.fail({run.seed,
              tally.corruption_states,
              "corruption workload, " + history,
              {invariant, static_cast<LogNumber>(log), text}});
}

void World::trace(const std::string& line) const {
  if (run.trace) run.trace(line);
}

bool World::is_running() const {
  return session.backend.store != nullptr && !machine.has_crashed() && tally.violations == 0;
}

bool World::is_disturbed() const {
  return machine.met_fault() || machine.has_crashed() || session.needs_restart;
}

bool World::poll_until(const std::function<bool()>& is_done, std::int64_t limit_ms) {
  const std::int64_t end_ns = machine.clock().monotonic_ns() + limit_ms * 1'000'000;
  while (!is_done() && is_running() && machine.clock().monotonic_ns() < end_ns)
    session.backend.store->poll(10'000'000);
  return is_done();
}

void World::await_calls() {
  if (session.calls_in_flight == 0) return;
  const bool ended = poll_until([this] { return session.calls_in_flight == 0; }, kResponseMsMax);
  if (is_running()) expect(ended, Invariant::kCallHangs, 0, "a call has no response after 60 s");
}

std::vector<FileFault> World::present_faults(std::size_t log) const {
  return faults_in(log, handle(log).directory());
}

std::vector<FileFault> World::faults_in(std::size_t log, const std::string& directory) const {
  std::vector<FileFault> present = known.logs[log].faults;
  std::erase_if(present, [&](const FileFault& fault) {
    return !is_present(machine.disk(), directory, fault);
  });
  return present;
}

std::vector<std::string> World::directories_of(std::size_t log) const {
  std::vector<std::string> directories;
  const std::vector<std::string> paths = machine.disk().paths();
  for (const std::string& data_dir : data_dirs) {
    const std::string prefix = data_dir.substr(1) + '/' + to_string(known.logs[log].name);
    for (const std::string& path : paths) {
      if (path.starts_with(prefix) && path.ends_with('/'))
        directories.push_back('/' + path.substr(0, path.size() - 1));
    }
  }
  return directories;
}

}  // namespace oncelog::torture::corruption
