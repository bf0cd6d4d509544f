// `oncelog torture self-test`: the tool must find faults that were planted for it.
#include <unistd.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/common/cli.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/mutants/self_test.h"

namespace oncelog::tools {
namespace {

using torture::FoundFault;

constexpr std::string_view kMutantsProgram = "oncelog-mutants";

struct TortureSelfTestArguments {
  std::int64_t seeds = 400;
  std::optional<std::int64_t> first_seed;
  std::string range;
  std::int64_t jobs = 2;
  std::string fault;
  std::string history;
  bool json = false;
};

/// Executes the program with planted faults. Returns only if that fails.
int run_mutants_program(const TortureSelfTestArguments& options) {
  const std::string program = program_beside(kMutantsProgram);
  std::vector<std::string> words{program,
                                 "torture",
                                 "self-test",
                                 "--seeds-max",
                                 std::to_string(options.seeds),
                                 "--jobs",
                                 std::to_string(options.jobs)};
  if (options.first_seed)
    words.insert(words.end(), {"--first-seed", std::to_string(*options.first_seed)});
  if (!options.range.empty()) words.insert(words.end(), {"--seeds", options.range});
  if (!options.fault.empty()) words.insert(words.end(), {"--fault", options.fault});
  if (!options.history.empty()) words.insert(words.end(), {"--history", options.history});
  if (options.json) words.emplace_back("--json");
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::execv(program.c_str(), arguments.data());
  print_error(
      text("{}: the program with planted faults is missing; install the whole package or tarball, "
           "or build the target oncelog_mutants",
           program));
  return kExitTrouble;
}

bool is_right(const FoundFault& fault) {
  const bool control = fault.name == torture::kControlName;
  return fault.found != control;
}

void print_row(const FoundFault& fault) {
  if (!fault.found) {
    print_line("{:<22} {:>9} {:>6} {:>9}  {}", fault.name, "not found", fault.seed, fault.states,
               fault.what);
    return;
  }
  print_line("{:<22} {:>9} {:>6} {:>9}  {} ({})", fault.name, "found", fault.seed, fault.states,
             fault.what, fault.by);
}

torture::CheckCounts checks_of(const std::vector<FoundFault>& faults) {
  torture::CheckCounts checks;
  for (const FoundFault& fault : faults)
    checks.add(fault.checks);
  return checks;
}

Json summary(const std::vector<FoundFault>& faults) {
  Json rows = Json::array();
  std::int64_t found = 0;
  bool passed = true;
  bool control_clean = false;
  for (const FoundFault& fault : faults) {
    passed = passed && is_right(fault);
    if (fault.name == torture::kControlName) {
      control_clean = !fault.found;
    } else if (fault.found) {
      ++found;
    }
    rows.push(Json::object({{"name", fault.name},
                            {"found", fault.found},
                            {"seed", fault.seed},
                            {"crash_states", fault.states},
                            {"by", fault.by},
                            {"what", fault.what}}));
  }
  return Json::object({{"mode", "self-test"},
                       {"planted", static_cast<std::int64_t>(faults.size()) - 1},
                       {"found", found},
                       {"control_clean", control_clean},
                       {"passed", passed},
                       {"faults", rows},
                       {"guarantees", guarantees_json(checks_of(faults))}});
}

int run_here(const TortureSelfTestArguments& options) {
  const Result<SeedRange> range = choose_seeds(options.range, options.first_seed);
  if (!range.ok()) return fail(range.error());
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  torture::SelfTestOptions test;
  test.history = options.history;
  test.seeds_max = static_cast<std::uint64_t>(range->count_or(options.seeds));
  test.first_seed = range->first;
  test.jobs = static_cast<std::size_t>(options.jobs);
  if (!options.fault.empty()) test.only.push_back(options.fault);
  if (!options.json) {
    print_line("{:<22} {:>9} {:>6} {:>9}  {}", "planted fault", "", "seed", "states",
               "effect (violated guarantee)");
  }
  const auto faults = torture::run_self_test(test, [&](const FoundFault& fault) {
    if (!options.json) print_row(fault);
  });
  if (!faults.ok()) return fail(faults.error());
  bool passed = true;
  for (const FoundFault& fault : *faults)
    passed = passed && is_right(fault);
  if (options.json) {
    print_line("{}", to_text(summary(*faults)));
  } else {
    print_line("");
    print_guarantees(checks_of(*faults));
    print_line("self-test {}", passed ? "passed" : "failed");
  }
  return passed ? kExitFine : kExitDamaged;
}

}  // namespace

void add_torture_self_test(Command& torture) {
  const auto options = std::make_shared<TortureSelfTestArguments>();
  torture
      .add("self-test",
           "Check that the torture tests detect planted faults.\n"
           "Runs seeds against each fault until it is detected. Exits with 1 if a fault is\n"
           "missed or the control run reports a violation.",
           "oncelog torture self-test")
      .text("--seeds", options->range, kSeedsHelp)
      .number("--seeds-max", options->seeds, "maximum number of seeds per fault", 1, 1'000'000)
      .number("--first-seed", options->first_seed, "first seed", 0)
      .number("--jobs", options->jobs, "number of faults to test concurrently", 1, 64)
      .text("--fault", options->fault, "test only this fault and the control")
      .text("--history", options->history,
            "write the history that detects --fault to this file as JSON lines")
      .flag("--json", options->json, "print the table as a JSON object")
      .action([options] {
        return torture::engine_switch() == nullptr ? run_mutants_program(*options)
                                                   : run_here(*options);
      });
}

}  // namespace oncelog::tools
