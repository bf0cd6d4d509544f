// Prints the results of the simulated modes.
#include "tools/torture/commands/torture_report.h"

#include <unistd.h>

#include <array>
#include <charconv>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "tools/common/cli.h"
#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/version.h"

namespace oncelog::tools {
namespace {

/// Names the seed in which an assertion failed or the process crashed.
void report_aborted_seed(int signal) {
  std::array<char, 48> line{"aborted in seed "};
  char* const number = line.data() + std::string_view(line.data()).size();
  char* const end = std::to_chars(number, &line.back(), torture::current_seed()).ptr;
  *end = '\n';
  [[maybe_unused]] const auto written =
      ::write(STDERR_FILENO, line.data(), static_cast<std::size_t>(end + 1 - line.data()));
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

using torture::Failure;
using torture::SeedsResult;
using torture::Tally;

std::string hexadecimal(std::uint64_t value) {
  return text("{:016x}", value);
}

Json coverage_json(const Tally& tally) {
  Json faults = Json::object();
  for (std::size_t kind = 0; kind < torture::kFaultKinds; ++kind) {
    faults.set(to_string(static_cast<torture::FaultKind>(kind)),
               rounded(percent(tally.faults[kind], tally.states)));
  }
  Json combinations = Json::object();
  for (const auto& [combination, count] : tally.combinations)
    combinations.set(combination, count);
  Json overlaps = Json::object();
  for (const auto& [pair, count] : tally.overlaps)
    overlaps.set(pair, count);
  return Json::object(
      {{"open_txn_percent", rounded(percent(tally.open_txn, tally.states))},
       {"three_segments_percent", rounded(percent(tally.three_segments, tally.states))},
       {"crashed_in_recovery_percent", rounded(percent(tally.crashed_in_recovery, tally.states))},
       {"process_kill_percent", rounded(percent(tally.after_kill, tally.states))},
       {"shared_journal_percent", rounded(percent(tally.shared_journal, tally.states))},
       {"store_workload_percent", rounded(percent(tally.store_states, tally.states))},
       {"security_crash_states", tally.security_states},
       {"producer_restarts", tally.producer_states},
       {"operations_median", tally.operations_median()},
       {"fault_percent", faults},
       {"corruption_crash_states", tally.corruption_states},
       {"corruption_combinations", combinations},
       {"tiered_crash_states", tally.tiered_states},
       {"producer_commits", tally.producer_commits},
       {"single_frame_commits", tally.single_frame_commits},
       {"fast_device_crash_states", tally.fast_device_states},
       {"overlaps", overlaps}});
}

}  // namespace

double percent(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : 100.0 * static_cast<double>(part) / static_cast<double>(whole);
}

std::int64_t per_minute(std::uint64_t count, double seconds) {
  return seconds <= 0 ? 0 : static_cast<std::int64_t>(static_cast<double>(count) * 60 / seconds);
}

double rounded(double value) {
  return static_cast<double>(std::llround(value * 100)) / 100;
}

void print_failure(std::string_view mode, const Failure& failure) {
  print_line("{}", to_text(Json::object({{"mode", mode},
                                         {"seed", failure.seed},
                                         {"version", kVersion},
                                         {"state", failure.state},
                                         {"invariant", to_string(failure.violation.invariant)},
                                         {"log", failure.violation.log},
                                         {"what", failure.violation.what},
                                         {"how", failure.how}})));
}

void name_seed_on_crash(std::string_view mode, torture::SeedsOptions& seeds) {
  std::signal(SIGABRT, report_aborted_seed);
  std::signal(SIGSEGV, report_aborted_seed);
  seeds.on_stuck = [mode](std::uint64_t seed) {
    print_failure(
        mode, {.seed = seed,
               .how = "the run itself",
               .violation = {torture::Invariant::kUnexpectedError, 0, "a call does not return"}});
    std::fflush(stdout);
    std::_Exit(kExitDamaged);
  };
}

Json summary_json(std::string_view mode, const SeedsResult& result) {
  const Tally& tally = result.tally;
  Json failing = Json::array();
  for (const std::uint64_t seed : tally.failing_seeds())
    failing.push(seed);
  return Json::object({{"mode", mode},
                       {"seconds", rounded(result.seconds)},
                       {"first_seed", result.first},
                       {"last_seed", result.last},
                       {"crash_states", tally.states},
                       {"recoveries", tally.recoveries},
                       {"acked_checked", tally.acknowledged_checked},
                       {"violations", tally.violations},
                       {"failing_seeds", failing},
                       {"states_per_minute", per_minute(tally.states, result.seconds)},
                       {"trace_hash", hexadecimal(result.trace_hash)},
                       {"coverage", coverage_json(tally)},
                       {"guarantees", guarantees_json(tally.checks)}});
}

void print_summary(const SeedsResult& result) {
  const Tally& tally = result.tally;
  print_guarantees(tally.checks);
  print_line("seeds {}..{} in {:.1f} s", result.first, result.last, result.seconds);
  print_line("crash states:          {} ({} per minute), {} recoveries", tally.states,
             per_minute(tally.states, result.seconds), tally.recoveries);
  print_line("acknowledged checked:  {} records, same offset, same bytes",
             tally.acknowledged_checked);
  print_line("with open transaction: {:.1f} %, three segments or more: {:.1f} %",
             percent(tally.open_txn, tally.states), percent(tally.three_segments, tally.states));
  print_line("crash during recovery: {:.1f} %, kill instead of power loss: {:.1f} %",
             percent(tally.crashed_in_recovery, tally.states),
             percent(tally.after_kill, tally.states));
  print_line("commit strategy:       shared journal {:.1f} %, otherwise per log",
             percent(tally.shared_journal, tally.states));
  print_line("workload:              simulated store {:.1f} %, otherwise log",
             percent(tally.store_states, tally.states));
  print_line("security workload:     {} further crash states", tally.security_states);
  print_line("producer workload:     {} further restarts", tally.producer_states);
  print_line(
      "with corruption:       {} of the crash states, {} combinations of operations and faults",
      tally.corruption_states, tally.combinations.size());
  print_line("with a bucket:         {} of the crash states", tally.tiered_states);
  print_line("on a fast device:      {} of the crash states", tally.fast_device_states);
  print_line("in a single frame:     {} of {} commits of a Producer", tally.single_frame_commits,
             tally.producer_commits);
  print_line(
      "overlapped:            {} of {} allowed pairs of operations; --json has the counts",
      std::ranges::count_if(tally.overlaps, [](const auto& pair) { return pair.second > 0; }),
      tally.overlaps.size());
  print_line("operations before:     {} (median)", tally.operations_median());
  std::string faults;
  for (std::size_t kind = 0; kind < torture::kFaultKinds; ++kind) {
    faults += text("{}{} {:.1f} %", faults.empty() ? "" : ", ",
                   to_string(static_cast<torture::FaultKind>(kind)),
                   percent(tally.faults[kind], tally.states));
  }
  print_line("faults:                {}", faults);
  print_line("trace hash:            {}", hexadecimal(result.trace_hash));
  print_line("violations:            {}", tally.violations);
  std::string failing;
  for (const std::uint64_t seed : tally.failing_seeds())
    failing += text(" {}", seed);
  if (!failing.empty()) print_line("failing seeds:        {}", failing);
}

}  // namespace oncelog::tools
