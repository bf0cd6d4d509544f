// Writes until power is lost, and checks the logs afterwards.
#include "tools/torture/power/power.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <system_error>
#include <utility>

#include "storage/sim/random.h"
#include "tools/torture/check/broker_check.h"
#include "tools/torture/harness/seed_sequence.h"
#include "tools/torture/kafka/journal_guard.h"
#include "tools/torture/load/workload.h"
#include "tools/torture/sim/crash_checker.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kDurablePercent = 90;

/// The same for the writer and the check. Half of the seeds have segments that are large enough for
/// zero-fill.
Swarm draw_power_swarm(std::uint64_t seed, const std::string& directory) {
  Swarm swarm = draw_swarm(seed, directory);
  sim::Random random(seed ^ 0x706F776572U);
  const bool large = random.percent(50);
  for (LogOptions& log : swarm.logs) {
    if (random.percent(kDurablePercent)) log.durability = Durability::kDurable;
    if (large) log.segment_bytes = 1 << 20;
  }
  // The check opens the logs with the options that they were made with.
  for (const OperationKind kind : {OperationKind::kFault, OperationKind::kCrash,
                                   OperationKind::kReopen, OperationKind::kOptions})
    swarm.weights[static_cast<std::size_t>(kind)] = 0;
  return swarm;
}

History fold(const Swarm& swarm, const std::vector<Event>& events) {
  History history = initial_history(swarm);
  for (const Event& event : events)
    if (event.log < swarm.logs.size()) history.record(event);
  return history;
}

Error error_of(const Violation& violation) {
  return make_error(ErrorCode::kIo, std::string(to_string(violation.invariant)) + " t-" +
                                        std::to_string(violation.log) + ": " + violation.what);
}

std::vector<Violation> check_broker_of(const Swarm& swarm, Io& io, const History& history,
                                       CheckCounts& checks) {
  const BrokerOptions options = broker_options_of(swarm.logs, Crash::kPower, io.clock().wall_ms());
  return check_broker(io.files(), swarm.data_dirs, history, options, checks);
}

}  // namespace

Status write_for_power(const PowerWriteOptions& options, AckLink& acks) {
  std::error_code error;
  fs::create_directories(options.directory, error);
  if (error) return make_error(ErrorCode::kIo, error.message()).at(options.directory);
  if (!fs::is_empty(options.directory, error)) {
    return make_error(ErrorCode::kAlreadyExists, "the directory to write to is not empty")
        .at(options.directory);
  }
  const Swarm swarm = draw_power_swarm(options.seed, options.directory);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  Workload workload(swarm, acks, {});
  ONCELOG_TRY(workload.open(io));
  workload.begin();
  sim::Random random(options.seed);
  Stopwatch stopwatch;
  while (options.seconds <= 0 || stopwatch.seconds() < options.seconds) {
    workload.perform(draw_operation(swarm.weights, random.next()));
    acks.push();
    if (const auto violations = workload.take_violations(); !violations.empty())
      return error_of(violations.front());
    if (options.progress && stopwatch.is_progress_due())
      options.progress(acks.events(), stopwatch.seconds());
  }
  workload.close();
  acks.push();
  if (const auto violations = workload.take_violations(); !violations.empty())
    return error_of(violations.front());
  return {};
}

Result<PowerVerdict> verify_after_power(const std::string& directory, const AckRecord& record) {
  std::error_code error;
  if (!fs::is_directory(directory, error))
    return make_error(ErrorCode::kNotFound, "there is no directory to verify").at(directory);
  const Swarm swarm = draw_power_swarm(record.seed, directory);
  const History history = fold(swarm, record.events);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Io> io, make_system_io());
  PowerVerdict verdict;
  verdict.checks = history.checks();
  const auto add = [&](std::vector<Violation> more) {
    std::move(more.begin(), more.end(), std::back_inserter(verdict.violations));
  };
  // Kafka refuses a directory with a guard. Without one, it must find all the data.
  const bool replay_first = kafka::has_journal_guard(io->files(), swarm.data_dirs);
  if (!replay_first) add(check_broker_of(swarm, *io, history, verdict.checks));
  Result<OpenStore> opened = open_store_and_logs(swarm, swarm.logs, io);
  if (!opened.ok()) {
    add(history.violations());  // otherwise `check_recovered` includes them
    add({{Invariant::kDoesNotOpen, 0, "the store: " + to_string(opened.error())}});
    return verdict;
  }
  CheckResult result = check_recovered(opened->logs, opened->errors, history, {Crash::kPower, 0});
  add(std::move(result.violations));
  verdict.checks.add(result.checks);
  verdict.acknowledged_checked = result.acknowledged_checked;
  for (std::size_t n = 0; n < swarm.logs.size(); ++n) {
    const auto number = static_cast<LogNumber>(n);
    PowerVerdict::LogVerdict log;
    log.submitted = history.log(number).batches.size();
    log.guaranteed = history.guaranteed(number, Crash::kPower).most();
    if (n < result.logs.size()) log.recovered = result.logs[n];
    log.lost = log.guaranteed - std::min(log.guaranteed, log.recovered.batches);
    verdict.logs.push_back(std::move(log));
  }
  *opened = {};
  if (replay_first) add(check_broker_of(swarm, *io, history, verdict.checks));
  return verdict;
}

}  // namespace oncelog::torture
