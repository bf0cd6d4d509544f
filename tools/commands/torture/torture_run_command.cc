// `oncelog torture run`: crash tests of the user's own program.
#include <limits>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/torture/torture_parts.h"
#include "tools/commands/torture/torture_report.h"
#include "tools/common/shell_word.h"
#include "tools/common/text.h"
#include "tools/torture/report/html_report.h"
#include "tools/torture/run/program_run.h"

namespace oncelog::tools {
namespace {

struct TortureRunArguments {
  torture::ProgramOptions program;
  std::string crash;
  std::string file_system;
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> states;
  std::optional<std::int64_t> seed;
  std::string html;
  bool json = false;
};

struct ProgramReport {
  torture::ProgramOptions options;
  std::vector<std::string> warnings = {};
  torture::ProgramResult result = {};
  std::vector<std::pair<double, double>> curve = {{0, 0}};

  std::string crash() const {
    if (!options.replay.empty()) return "replay";
    return options.file_system ? "power" : "kill";
  }
  std::string method() const {
    if (options.file_system) return text("power loss on {}", to_string(*options.file_system));
    return options.replay.empty() ? "kills only, no power loss" : "replay";
  }
  std::string repeat_command() const {
    if (result.failure->kept.empty()) return {};
    const bool has_limit = options.check_ms != torture::ProgramOptions().check_ms;
    return text(
        "oncelog torture run --replay {} --check {}{}", shell_word(result.failure->kept),
        shell_word(options.check),
        has_limit ? text(" --check-seconds {}", static_cast<double>(options.check_ms) / 1000) : "");
  }
  void warn(const std::string& warning) {
    warnings.push_back(warning);
    print_error("WARNING: " + warning);
  }
};

Result<ProgramReport> plan_program(const TortureRunArguments& arguments) {
  ProgramReport report{arguments.program};
  torture::ProgramOptions& options = report.options;
  if (options.check.empty() || options.workload.empty() == options.replay.empty())
    return make_error(ErrorCode::kInvalidArgument,
                      "give --check, and either --workload or --replay");
  if (!options.replay.empty()) return report;
  if (arguments.states) {
    options.states = static_cast<std::uint64_t>(*arguments.states);
    options.seconds = std::numeric_limits<double>::infinity();
  }
  if (arguments.seconds) options.seconds = static_cast<double>(*arguments.seconds);
  options.seed =
      arguments.seed ? static_cast<std::uint64_t>(*arguments.seed) : std::random_device()();
  if (arguments.crash == "kill") return report;
  const auto kind = torture::disk::file_system_of(arguments.file_system);
  std::optional<std::string> why = torture::disk::why_no_disks();
  if (!why) why = torture::disk::why_unavailable(*kind);
  if (!why) {
    options.file_system = kind;
  } else if (arguments.crash == "power") {
    return make_error(ErrorCode::kIo, "cannot simulate power loss: " + *why);
  } else {
    report.warn(text(
        "POWER LOSS IS NOT TESTED: {}. Kills are used instead, and cannot reveal a missing sync.",
        *why));
  }
  return report;
}

Json program_json(const ProgramReport& report) {
  const torture::ProgramResult& result = report.result;
  Json failure;
  if (result.failure) {
    failure = Json::object({{"crash", result.failure->crash},
                            {"what", result.failure->what},
                            {"output", result.failure->output},
                            {"kept", result.failure->kept},
                            {"repeat", report.repeat_command()}});
  }
  const auto& kind = report.options.file_system;
  return Json::object({{"mode", "run"},
                       {"crash", report.crash()},
                       {"file_system", kind ? Json(to_string(*kind)) : Json()},
                       {"seed", report.options.seed},
                       {"seconds", rounded(result.seconds)},
                       {"workloads", result.workloads},
                       {"states", result.states},
                       {"states_with_lines", result.states_with_lines},
                       {"interrupted", result.interrupted},
                       {"warnings", Json::array_of(report.warnings)},
                       {"violations", result.failure ? 1 : 0},
                       {"failure", std::move(failure)}});
}

torture::HtmlReport program_html(const ProgramReport& report) {
  const torture::ProgramResult& result = report.result;
  torture::HtmlReport page;
  page.title = "oncelog torture run: " + report.method();
  page.passed = !result.failure;
  for (const std::string& warning : report.warnings)
    page.facts.push_back({"WARNING", warning});
  page.facts.push_back({"workload", report.options.workload});
  page.facts.push_back({"check", report.options.check});
  page.facts.push_back(
      {"crash states", text("{} in {:.1f} s, {} with acknowledged lines", result.states,
                            result.seconds, result.states_with_lines)});
  page.states = {{report.crash(), report.curve}};
  for (const auto& [fault, states] : result.states_by_fault)
    page.faults.push_back({fault, percent(states, result.states)});
  if (result.failure) {
    page.failures.push_back({result.failure->what + ": " + result.failure->crash,
                             result.failure->output + '\n' + report.repeat_command()});
  }
  return page;
}

void print_program(const ProgramReport& report) {
  const torture::ProgramResult& result = report.result;
  if (result.failure) {
    print_line("{}: {}", result.failure->what, result.failure->crash);
    print_lines(result.failure->output);
    if (!result.failure->kept.empty()) print_lines("repeat it with: " + report.repeat_command());
  }
  const char* const verdict = result.interrupted ? "interrupted" : "passed";
  print_line("{} ({}): {}, {} with acknowledged lines, from {} in {:.1f} s",
             result.failure ? "FAILED" : verdict, report.method(),
             count_text(result.states, "crash state"), result.states_with_lines,
             count_text(result.workloads, "workload run"), result.seconds);
}

int run_users_program(const TortureRunArguments& arguments) {
  Result<ProgramReport> report = plan_program(arguments);
  if (!report.ok()) return fail(report.error());
  ProgressLine line;
  report->options.progress = [&](const torture::ProgramResult& now) {
    if (now.seconds < report->curve.back().first + 0.5) return;
    report->curve.emplace_back(now.seconds, static_cast<double>(now.states));
    line.show(text("{:.0f} s: {} crash states ({})", now.seconds, now.states, report->method()));
  };
  const Result<torture::ProgramResult> result = torture_program(report->options);
  line.show("");
  if (!result.ok()) return fail(result.error());
  report->result = *result;
  report->curve.emplace_back(result->seconds, static_cast<double>(result->states));
  if (result->interrupted) {
    report->warn("the run was interrupted");
  } else if (result->workloads > 0 && result->states_with_lines == 0) {
    report->warn(
        "the workload printed no line before any crash; flush its output after each line, or raise "
        "--workload-seconds");
  }
  if (arguments.json) {
    print_line("{}", to_text(program_json(*report)));
  } else {
    print_program(*report);
  }
  if (!arguments.html.empty()) {
    const Status written = write_html(program_html(*report), arguments.html);
    if (!written.ok()) return fail(written.error());
  }
  if (result->failure) return kExitDamaged;
  return result->interrupted ? kExitTrouble : kExitFine;
}

}  // namespace

void add_torture_run(Command& torture) {
  constexpr std::int64_t kDayMs = 86'400'000;
  const auto arguments = std::make_shared<TortureRunArguments>();
  auto& program = arguments->program;
  torture
      .add("run",
           "Crash-test your own program.\n"
           "The workload starts in an empty directory and prints a line for everything that it\n"
           "considers acknowledged. The check runs in that directory after each crash, reads the\n"
           "lines printed before the crash, and exits with 0 if all is well. Power loss needs\n"
           "root, /dev/fuse and loop devices; without them, the workload is only killed.\n"
           "Exits with 1 at the first failed check, and keeps its state.",
           "oncelog torture run --workload \"$PWD/app write\" --check \"$PWD/app check\"")
      .text("--workload", program.workload, "shell command that writes")
      .text("--check", program.check, "shell command that recovers and verifies")
      .choice("--crash", arguments->crash, {"auto", "power", "kill"},
              "kind of crash; auto falls back from power loss to kills")
      .choice("--fs", arguments->file_system, {"ext4", "xfs", "btrfs"},
              "file system that loses power")
      .number("--disk-mib", program.disk_mib, "size of that file system", 300, 65536)
      .number("--seconds", arguments->seconds, "time limit (default: 60, or none with --states)", 1,
              86400)
      .number("--states", arguments->states, "stop after this many crash states", 1)
      .seconds("--workload-seconds", program.workload_ms, "crash a workload that runs this long", 1,
               kDayMs)
      .seconds("--check-seconds", program.check_ms, "fail a check that runs this long", 1, kDayMs)
      .number("--seed", arguments->seed, "seed of the crash points (default: random)", 0)
      .text("--keep", program.keep,
            "directory for a failing state (default: the temporary directory)")
      .text("--replay", program.replay, "run the check on a copy of this kept state")
      .text("--html", arguments->html, "write a report to this file")
      .flag("--json", arguments->json, "print the summary as a JSON object")
      .action([arguments] { return run_users_program(*arguments); });
}

}  // namespace oncelog::tools
