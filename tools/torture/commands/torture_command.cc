// `oncelog torture`: tries to make the engine lose data.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "tools/common/commands.h"
#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_html.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/sim/describe.h"
#include "tools/torture/sim/seeds.h"
#include "tools/torture/sim/shrink.h"

namespace oncelog::tools {
namespace {

struct TortureArguments {
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> states;
  std::string seeds;
  std::int64_t threads = 2;
  std::string html;
  std::string workload;
  std::string skipped_steps;
  std::string history;
  bool json = false;
};

struct TortureSeedArguments {
  std::int64_t seed = 1;
  std::string workload;
  std::string skipped_steps;
  std::string history;
};

constexpr const char* kWorkloadHelp =
    "run only this workload: log, store, security, producers, corruption, tiered or mixed";

constexpr const char* kSkipStepsHelp =
    "leave out these steps of the simulated store, separated by commas";

Result<torture::Workloads> parse_workload(const std::string& name) {
  if (name.empty()) return torture::Workloads::kBoth;
  if (name == "log") return torture::Workloads::kLog;
  if (name == "store") return torture::Workloads::kStore;
  if (name == "producers") return torture::Workloads::kProducers;
  if (name == "security") return torture::Workloads::kSecurity;
  if (name == "corruption") return torture::Workloads::kCorruption;
  if (name == "tiered") return torture::Workloads::kTiered;
  if (name == "mixed") return torture::Workloads::kMixed;
  return make_error(
      ErrorCode::kInvalidArgument,
      "--workload must be log, store, security, producers, corruption, tiered or mixed, got '" +
          name + "'");
}

Result<torture::RunOptions> choose_run(const std::string& workload, const std::string& skipped) {
  torture::RunOptions run;
  ONCELOG_TRY_ASSIGN(run.workloads, parse_workload(workload));
  const std::vector<std::string_view> steps = torture::store_level::step_names();
  std::istringstream names(skipped);
  for (std::string name; std::getline(names, name, ',');) {
    run.skipped_steps.insert(name);
    if (std::ranges::count(steps, name) > 0) continue;
    std::string message = "--skip-steps has the unknown step '" + name + "'; the steps are";
    for (const std::string_view step : steps)
      message.append(" ").append(step);
    return make_error(ErrorCode::kInvalidArgument, message);
  }
  return run;
}

Status export_seed_history(const std::string& path, const torture::RunOptions& run) {
  return export_history(path, [&run](std::ostream& out) { write_seed_history(run, out); });
}

int run_sim(const TortureArguments& options) {
  const Result<SeedRange> range = choose_seeds(options.seeds);
  if (!range.ok()) return fail(range.error());
  const Result<torture::RunOptions> chosen = choose_run(options.workload, options.skipped_steps);
  if (!chosen.ok()) return fail(chosen.error());
  if (const Status path = check_report_path(options.html); !path.ok()) return fail(path.error());
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  torture::SeedsOptions seeds;
  seeds.workloads = chosen->workloads;
  seeds.run = [&chosen](torture::RunOptions run) {
    run.skipped_steps = chosen->skipped_steps;
    return run_seed(run);
  };
  name_seed_on_crash("sim", seeds);
  seeds.first = range->first;
  seeds.last = range->last;
  seeds.states = static_cast<std::uint64_t>(options.states.value_or(0));
  if (options.seconds || !options.states) seeds.seconds = range->seconds(options.seconds);
  seeds.threads = static_cast<std::uint32_t>(options.threads);
  ProgressLine line;
  std::vector<std::pair<double, double>> curve{{0, 0}};
  std::set<std::uint64_t> announced;
  const std::string flags =
      (options.workload.empty() ? "" : " --workload " + options.workload) +
      (options.skipped_steps.empty() ? "" : " --skip-steps " + options.skipped_steps);
  seeds.progress = [&](const torture::Tally& tally, double seconds) {
    for (const std::uint64_t seed : tally.failing_seeds()) {
      if (!announced.insert(seed).second) continue;
      line.show("");
      print_error(
          text("seed {0} has a violation; `torture replay {0}{1}` shows it now", seed, flags));
    }
    curve.emplace_back(seconds, static_cast<double>(tally.states));
    line.show(text("{:.0f} s: {} crash states, {} recoveries, {} violations", seconds, tally.states,
                   tally.recoveries, tally.violations));
  };
  const torture::SeedsResult result = run_seeds(seeds);
  line.show("");
  for (const torture::Failure& failure : result.tally.failures)
    print_failure("sim", failure);
  if (!options.html.empty()) {
    const Status written = write_html(sim_html(result, std::move(curve)), options.html);
    if (!written.ok()) return fail(written.error());
  }
  if (options.json) {
    print_line("{}", to_text(summary_json("sim", result)));
  } else {
    print_summary(result);
  }
  if (result.tally.violations == 0) return kExitFine;
  const Status exported =
      export_seed_history(options.history, {.seed = result.tally.failures.front().seed,
                                            .workloads = chosen->workloads,
                                            .skipped_steps = chosen->skipped_steps});
  return exported.ok() ? kExitDamaged : fail(exported.error());
}

int run_replay(const TortureSeedArguments& options) {
  const Result<torture::RunOptions> chosen = choose_run(options.workload, options.skipped_steps);
  if (!chosen.ok()) return fail(chosen.error());
  torture::RunOptions run = *chosen;
  run.seed = static_cast<std::uint64_t>(options.seed);

  const Status exported = export_seed_history(options.history, run);
  if (!exported.ok()) return fail(exported.error());
  run.trace = [](const std::string& lines) { print_lines(lines); };
  const torture::RunResult result = run_seed(run);
  for (const torture::Failure& failure : result.tally.failures)
    print_failure("replay", failure);
  print_guarantees(result.tally.checks);
  print_line("seed {}: {} crash states, {} violations, trace hash {:016x}", run.seed,
             result.tally.states, result.tally.violations, result.trace_hash);
  return result.tally.violations == 0 ? kExitFine : kExitDamaged;
}

int run_shrink(const TortureSeedArguments& options) {
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  const Result<torture::RunOptions> chosen = choose_run(options.workload, options.skipped_steps);
  if (!chosen.ok()) return fail(chosen.error());
  torture::RunOptions run = *chosen;
  run.seed = static_cast<std::uint64_t>(options.seed);

  ProgressLine line;
  const std::optional<torture::Shrunk> shrunk =
      shrink(run, [&](std::size_t left) { line.show(text("{} operations left", left)); });
  line.show("");
  if (!shrunk) {
    print_guarantees(run_seed(run).tally.checks);
    print_line("seed {} has no violation", run.seed);
    return kExitFine;
  }
  print_line("{} of {} operations reproduce the violation ({} runs):", shrunk->operations,
             shrunk->operations_before, shrunk->runs);
  run = shrunk->run;
  run.trace = [](const std::string& lines) { print_lines(lines); };
  print_guarantees(run_seed(run).tally.checks);
  print_failure("shrink", shrunk->failure);
  const Status exported = export_seed_history(options.history, shrunk->run);
  return exported.ok() ? kExitDamaged : fail(exported.error());
}

}  // namespace

void add_torture(Cli& cli) {
  Command command =
      cli.add("torture",
              "Run crash and fault-injection tests.\n"
              "Each mode crashes a workload, recovers it and checks the engine's guarantees.\n"
              "Except for run, each prints its seed, lists the guarantees that it did and did not\n"
              "check (guarantees in JSON), and exits with 1 on a violation. Except in full, a\n"
              "violation is one JSON line with its mode, seed, invariant and what.",
              "oncelog torture sim --seconds 60");

  const auto options = std::make_shared<TortureArguments>();
  command
      .add("sim",
           "Crash seeded workloads on a simulated disk.\n"
           "Each crash state is recovered and checked. A violation is printed as one JSON line\n"
           "with its seed, and sets exit code 1.",
           "oncelog torture sim --seeds 1..100 --json")
      .number("--seconds", options->seconds, kSecondsHelp, 1, 86400)
      .number("--states", options->states,
              "stop after this many crash states instead of 60 seconds", 1)
      .text("--seeds", options->seeds, kSeedsHelp)
      .number("--threads", options->threads, "number of seeds to run concurrently", 1, 64)
      .text("--workload", options->workload, kWorkloadHelp)
      .text("--skip-steps", options->skipped_steps, kSkipStepsHelp)
      .text("--history", options->history, kFailingHistoryHelp)
      .text("--html", options->html, "write a report to this file")
      .flag("--json", options->json, "print the summary as a JSON object")
      .action([options] { return run_sim(*options); });

  const auto seed = std::make_shared<TortureSeedArguments>();
  command
      .add("replay",
           "Replay one seed of `torture sim`.\n"
           "Prints its operations, I/O, requests, responses and violations.",
           "oncelog torture replay 17")
      .required_number("SEED", seed->seed, "a seed of `torture sim`", 0)
      .text("--workload", seed->workload, kWorkloadHelp)
      .text("--skip-steps", seed->skipped_steps, kSkipStepsHelp)
      .text("--history", seed->history, kHistoryHelp)
      .action([seed] { return run_replay(*seed); });
  command
      .add("shrink",
           "Minimize a failing seed of `torture sim`.\n"
           "Removes operations while the same violation occurs, and prints the remaining ones.",
           "oncelog torture shrink 17")
      .required_number("SEED", seed->seed, "a seed of `torture sim`", 0)
      .text("--workload", seed->workload, kWorkloadHelp)
      .text("--skip-steps", seed->skipped_steps, kSkipStepsHelp)
      .text("--history", seed->history, "write the minimized history to this file as JSON lines")
      .action([seed] { return run_shrink(*seed); });
  add_torture_run(command);
  add_torture_txn(command);
  add_torture_cluster(command);
  add_torture_self_test(command);
  add_torture_disk(command);
  add_torture_full(command);
  add_torture_kill(command);
  add_torture_power(command);
}

}  // namespace oncelog::tools
