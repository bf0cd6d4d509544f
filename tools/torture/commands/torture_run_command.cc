// `oncelog torture run`: crash tests of the user's own program.
#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <optional>
#include <random>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "tools/common/html/page.h"
#include "tools/common/links.h"
#include "tools/common/text.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/crash_test/crash_test.h"
#include "tools/torture/crash_test/report/report.h"

namespace oncelog::tools {
namespace {

struct TortureRunArguments {
  crash_test::TestOptions program;
  std::string crash;
  std::string file_system;
  std::string faults;
  std::string baseline;
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> states;
  std::optional<std::int64_t> seed;
  std::string html;
  bool json = false;
};

constexpr auto kAcceptableGaps = std::to_array<std::string_view>(
    {"check", "no_lines", "late_lines", "unsynced_file_elsewhere", "workload_stopped", "call_sites",
     "pairs", "faults", "slow_syncs"});

std::string acceptable_gaps_text() {
  std::string list;
  for (const std::string_view kind : kAcceptableGaps)
    list += text("{}{}", list.empty() ? "" : ", ", kind);
  return list;
}

Status check_accepted_gaps(const std::vector<std::string>& kinds) {
  for (const std::string& kind : kinds) {
    if (std::ranges::count(kAcceptableGaps, kind) > 0) continue;
    return make_error(
        ErrorCode::kInvalidArgument,
        text("--accept-gap: cannot accept '{}'; expected one of {}", kind, acceptable_gaps_text()));
  }
  return {};
}

Result<std::vector<crash_test::FaultKind>> parse_fault_kinds(const std::string& list) {
  std::vector<crash_test::FaultKind> kinds;
  std::istringstream words(list);
  for (std::string word; std::getline(words, word, ',');) {
    if (word != "sync" && word != "space") {
      return make_error(ErrorCode::kInvalidArgument,
                        text("--faults: unknown fault '{}'; expected sync or space", word));
    }
    kinds.push_back(word == "sync" ? crash_test::FaultKind::kSync : crash_test::FaultKind::kSpace);
  }
  return kinds;
}

Status choose_crash_method(const TortureRunArguments& arguments, crash_test::TestOptions& options) {
  const auto real = torture::disk::file_system_of(arguments.file_system);
  if (arguments.file_system == "journaled") options.ordering = MetadataMode::kJournalled;
  if (arguments.crash != "kill" && !real) return {};
  if (!options.faults.empty() || !options.recover.empty() || options.keeps_going ||
      options.jobs > 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--faults, --recover, --keep-going, --baseline and --jobs need power loss "
                      "with --fs posix or --fs journaled");
  }
  if (arguments.crash == "kill") {
    options.method = crash_test::Method::kKill;
    return {};
  }
  const std::optional<std::string> why = crash_test::why_no_block_recorder(*real);
  if (!why) {
    options.method = crash_test::Method::kBlocks;
    options.file_system = *real;
    return {};
  }
  const std::string problem =
      text("cannot simulate power loss on {}: {}", arguments.file_system, *why);
  if (arguments.crash == "power") return make_error(ErrorCode::kIo, problem);
  options.on_warning(problem + "; using --fs journaled");
  options.ordering = MetadataMode::kJournalled;
  return {};
}

Result<crash_test::TestOptions> plan_program(const TortureRunArguments& arguments) {
  crash_test::TestOptions options = arguments.program;
  options.on_warning = [](const std::string& warning) { print_error("WARNING: " + warning); };
  if (options.check.empty() || options.workload.empty() == options.replay.empty())
    return make_error(ErrorCode::kInvalidArgument,
                      "give --check, and either --workload or --replay");
  ONCELOG_TRY(check_accepted_gaps(options.accepted_gaps));
  if (!options.replay.empty()) {
    options.method = crash_test::Method::kReplay;
    return options;
  }
  if (arguments.states) {
    options.states = static_cast<std::uint64_t>(*arguments.states);
    options.seconds = std::numeric_limits<double>::infinity();
  }
  if (arguments.seconds) options.seconds = static_cast<double>(*arguments.seconds);
  options.seed =
      arguments.seed ? static_cast<std::uint64_t>(*arguments.seed) : std::random_device()();
  ONCELOG_TRY_ASSIGN(options.faults, parse_fault_kinds(arguments.faults));
  if (!arguments.baseline.empty()) {
    ONCELOG_TRY_ASSIGN(options.baseline, crash_test::Baseline::load(arguments.baseline));
    options.keeps_going = true;
  }
  ONCELOG_TRY(choose_crash_method(arguments, options));
  return options;
}

int run_users_program(const TortureRunArguments& arguments) {
  Result<crash_test::TestOptions> options = plan_program(arguments);
  if (!options.ok()) return fail(options.error());
  for (const std::string& directory : {options->keep, options->replay}) {
    if (const Status links = check_links_into(directory); !links.ok()) return fail(links.error());
  }
  if (const Status path = check_report_path(arguments.html); !path.ok()) return fail(path.error());
  ProgressLine line;
  options->on_progress = [&](std::string_view progress) { line.show(progress); };
  const Result<crash_test::TestResult> result = run_crash_test(*options);
  line.show("");
  if (!result.ok()) return fail(result.error());
  const crash_test::Report report{*options, *result};
  print_lines(arguments.json ? to_text(report.json()) : report.text());
  if (!arguments.html.empty()) {
    const Status written = html::write_page(html_page(report), arguments.html);
    if (!written.ok()) return fail(written.error());
  }
  if (report.outcome() == crash_test::Outcome::kFailed) return kExitDamaged;
  return report.outcome() == crash_test::Outcome::kPassed ? kExitFine : kExitTrouble;
}

constexpr const char* kTortureRunDescription =
    "Crash-test your own program.\n"
    "The workload starts in an empty directory and prints a line for everything that it\n"
    "considers acknowledged. The check runs in that directory after each crash, reads the\n"
    "lines printed before the crash, and exits with 0 if all is well.\n"
    "\n"
    "Exits with 1 at the first failed check, names the missing sync, and keeps the state.\n"
    "The search for that sync gets the time limit again, and at least 60 s. A check that gives\n"
    "different results for one state is reported as not repeatable, without a cause.\n"
    "Exits with 2 if the workload failed, changed no file or exceeded --recording-mib, if a\n"
    "check failed on a full disk, or if a report could not be written.\n"
    "\n"
    "A run that left something untested says INCOMPLETE in its first line. These kinds of\n"
    "gap exit with 2:\n"
    "  check             the check accepts both lost and corrupt data, or was not tested\n"
    "  no_lines          the workload printed nothing\n"
    "  late_lines        it printed its lines in blocks\n"
    "  data_elsewhere    it synced more data outside its directory than it wrote inside\n"
    "  ended_early       an interrupt or an error ended the run; exits with 1 after a failure\n"
    "These exit with 0, unless --strict is given, or no call site or no fault was tested:\n"
    "  call_sites, pairs, faults, slow_syncs   a limit ended the run before all were tested\n"
    "  workload_stopped                        the default of --workload-seconds stopped it\n"
    "  unsynced_file_elsewhere                 as data_elsewhere, for files without a sync\n"
    "A real --fs and --crash kill detect only check, no_lines, ended_early and\n"
    "workload_stopped.\n"
    "\n"
    "In an id, * stands for a number, hash or random name, and (any) for sibling directories\n"
    "that get the same calls. A + joins losses that fail only together. An id can end with\n"
    "'after a fault', 'after a restart' or 'before the first line'; a baseline's entry without\n"
    "that ending accepts it too. The entry 'premature print' accepts every early line. An\n"
    "entry with a directory's name instead of (any) accepts the cause only there.\n"
    "\n"
    "The recorder cannot record 32-bit programs, device files, RENAME_EXCHANGE, user.*\n"
    "attributes or a fallocate that moves data, and makes FICLONE fail. Without root, it cannot\n"
    "record a process that is not dumpable, or changes of names and modes below a directory\n"
    "that its owner cannot search. Crash states lose sockets and modification times.\n"
    "\n"
    "With --json, failures lists each failure with its id, in_baseline and repeatable. failure\n"
    "is the first that is not in the baseline, and violations counts those. If incomplete is\n"
    "true, untested lists each gap with its kind, and whether it was accepted.";

}  // namespace

void add_torture_run(Command& torture) {
  constexpr std::int64_t kDayMs = 86'400'000;
  const auto arguments = std::make_shared<TortureRunArguments>();
  auto& program = arguments->program;
  torture
      .add("run", kTortureRunDescription,
           "oncelog torture run --workload \"$PWD/app write\" --check \"$PWD/app check\"")
      .text("--workload", program.workload, "shell command that writes")
      .text("--check", program.check, "shell command that recovers and verifies")
      .text(
          "--setup", program.setup,
          "shell command that prepares the directory; it is not crashed, and its files are durable")
      .text("--recover", program.recover, "shell command that recovers; it is crashed too")
      .text("--faults", arguments->faults,
            "also fail one sync or fill the disk: sync,space. Syncs include msync, syncfs and "
            "O_DSYNC writes. A full disk fails new names and unreserved space, but no store to a "
            "mapping")
      .flag("--keep-going", program.keeps_going,
            "continue after a failure, and list each distinct cause once")
      .text("--baseline", arguments->baseline,
            "keep going, and accept the causes whose ids are in this file, one per line; # starts "
            "a comment. The report lists the entries that it did not find")
      .flag("--strict", program.is_strict, "exit with 2 if the run is incomplete in any way")
      .texts("--accept-gap", program.accepted_gaps,
             "a kind of incomplete run that passes, and is still reported; repeatable: " +
                 acceptable_gaps_text())
      .number("--jobs", program.jobs,
              "checks to run at once, each with its own directory and $ONCELOG_JOB, from 0; "
              "recordings and the search for a cause are not parallel",
              1, 256)
      .choice("--crash", arguments->crash, {"auto", "power", "kill"},
              "kind of crash; auto is power loss, and simulates an unavailable --fs")
      .choice("--fs", arguments->file_system, {"posix", "journaled", "ext4", "xfs", "btrfs"},
              "file system that loses power; the first two are simulated, and the others need root")
      .number("--disk-mib", program.disk_mib, "size of a real file system", 300, 65536)
      .number("--recording-mib", program.recording_mib, "limit of a recording of system calls", 1,
              1 << 20)
      .number("--seconds", arguments->seconds, "time limit (default: 60, or none with --states)", 1,
              86400)
      .number("--states", arguments->states, "stop after this many crash states", 1)
      .seconds("--workload-seconds", program.workload_ms,
               "crash a workload this long after its first line (default: 2, and the run is "
               "incomplete if that stops it); it has that time plus 30 s to print the line",
               1, kDayMs)
      .seconds("--check-seconds", program.check_ms, "fail a check that runs this long", 1, kDayMs)
      .number("--seed", arguments->seed,
              "seed of the crash points (default: random); a real program's timing still varies", 0)
      .text("--keep", program.keep,
            "run the commands under this directory, and keep a failing state there (default: the "
            "temporary directory)")
      .text("--replay", program.replay,
            "run the check on a copy of this kept state: a directory with the files (state), the "
            "printed lines (acknowledged) and the recording (operations)")
      .text("--html", arguments->html, "write a report to this file")
      .flag("--json", arguments->json, "print the summary as a JSON object")
      .action([arguments] { return run_users_program(*arguments); });
}

}  // namespace oncelog::tools
