// `oncelog torture kill`: the real process on the real file system, ended by SIGKILL.
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "oncelog/io.h"

#include "tools/common/io_files.h"
#include "tools/common/links.h"
#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_html.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/kill/kill.h"

namespace oncelog::tools {
namespace {

using torture::KillResult;
using torture::KillTally;

struct TortureKillArguments {
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> seed;
  std::string seeds;
  std::int64_t workers = 4;  // they wait for the disk most of the time
  std::string directory;
  std::string html;
  std::string history;
  bool json = false;
};

Json kill_json(const KillResult& result) {
  const KillTally& tally = result.tally;
  return Json::object(
      {{"mode", "kill"},
       {"seconds", rounded(result.seconds)},
       {"kills", tally.kills},
       {"crash_states", tally.states},
       {"recoveries", tally.recoveries},
       {"acked_checked", tally.acknowledged_checked},
       {"violations", tally.violations},
       {"states_per_minute", per_minute(tally.states, result.seconds)},
       {"trace_hash", ""},
       {"killed", Json::object({{"in_recovery", tally.in_recovery},
                                {"in_load", tally.in_load},
                                {"in_close", tally.in_close}})},
       {"clean_closes", tally.clean_closes},
       {"worlds", tally.directories},
       {"guarantees", guarantees_json(tally.checks)},
       {"coordinator", Json::object({{"worlds", tally.txn_directories},
                                     {"kills", tally.txn_kills},
                                     {"shared_journal_kills", tally.txn_journal_kills},
                                     {"transactions", tally.transactions}})},
       {"coverage",
        Json::object(
            {{"open_txn_percent", rounded(percent(tally.open_txn, tally.states))},
             {"three_segments_percent", rounded(percent(tally.three_segments, tally.states))},
             {"crashed_in_recovery_percent",
              rounded(percent(tally.states_after_recovery, tally.states))},
             {"shared_journal_percent", rounded(percent(tally.shared_journal, tally.states))},
             {"own_thread_percent", rounded(percent(tally.own_thread, tally.states))}})}});
}

void print_kills(const KillResult& result) {
  const KillTally& tally = result.tally;
  print_guarantees(tally.checks);
  print_line("kills:                 {} in {:.1f} s: {} in recovery, {} in load, {} in close",
             tally.kills, result.seconds, tally.in_recovery, tally.in_load, tally.in_close);
  print_line("crash states:          {} ({} per minute), in {} directories", tally.states,
             per_minute(tally.states, result.seconds), tally.directories);
  print_line("acknowledged checked:  {} records, same offset, same bytes",
             tally.acknowledged_checked);
  print_line("with open transaction: {:.1f} %, three segments or more: {:.1f} %",
             percent(tally.open_txn, tally.states), percent(tally.three_segments, tally.states));
  print_line("killed in recovery:    {:.1f} %, driven by the store's own thread: {:.1f} %",
             percent(tally.states_after_recovery, tally.states),
             percent(tally.own_thread, tally.states));
  print_line("coordinators killed:   {} times in {} directories, in {} transactions",
             tally.txn_kills, tally.txn_directories, tally.transactions);
  print_line(
      "shared journal:        {:.1f} % of the crash states, {:.1f} % of the coordinator kills",
      percent(tally.shared_journal, tally.states),
      percent(tally.txn_journal_kills, tally.txn_kills));
  print_line("violations:            {}", tally.violations);
}

/// Copies the history of the first failure that left one.
void copy_first_history(const KillResult& result, const std::string& directory, std::ostream& out) {
  for (const torture::Failure& failure : result.failures) {
    const std::ifstream kept(torture::kill_history_path(directory, failure.seed));
    if (!kept) continue;
    out << kept.rdbuf();
    return;
  }
}

int run_in(const std::string& directory, const TortureKillArguments& options) {
  const Result<SeedRange> range = choose_seeds(options.seeds, options.seed);
  if (!range.ok()) return fail(range.error());
  if (const Status path = check_report_path(options.html); !path.ok()) return fail(path.error());
  if (const Status cleared = clear_history(options.history); !cleared.ok())
    return fail(cleared.error());
  torture::KillOptions kills;
  kills.seconds = range->seconds(options.seconds);
  kills.first = range->first;
  kills.last = range->last.value_or(kills.last);
  kills.workers = static_cast<std::uint32_t>(options.workers);
  kills.directory = directory;
  ProgressLine line;
  std::vector<std::pair<double, double>> curve{{0, 0}};
  kills.progress = [&](const KillTally& tally, double seconds) {
    curve.emplace_back(seconds, static_cast<double>(tally.states));
    line.show(text("{:.0f} s: {} kills, {} crash states, {} violations", seconds, tally.kills,
                   tally.states, tally.violations));
  };
  std::fflush(stdout);
  const Result<KillResult> result = run_kills(kills);
  line.show("");
  if (!result.ok()) return fail(result.error());
  for (const torture::Failure& failure : result->failures)
    print_failure("kill", failure);
  if (!options.html.empty()) {
    const Status written =
        write_html(kill_html(*result, std::move(curve), directory), options.html);
    if (!written.ok()) return fail(written.error());
  }
  if (options.json) {
    print_line("{}", to_text(kill_json(*result)));
  } else {
    print_kills(*result);
  }
  if (result->tally.violations == 0) return kExitFine;
  const Status exported = export_history(
      options.history, [&](std::ostream& out) { copy_first_history(*result, directory, out); });
  if (!exported.ok()) print_error(exported.error());  // the exit code keeps the directory
  return kExitDamaged;
}

int run(const TortureKillArguments& options) {
  // Fails early, because a child process could not report why io_uring is missing.
  SystemIoOptions ring;
  ring.backend = IoBackend::kUring;
  if (const auto io = make_system_io(ring); !io.ok()) return fail(io.error());
  std::error_code error;
  if (options.directory.empty()) {
    auto temporary = TemporaryDirectory::make("oncelog-kill");
    if (!temporary.ok()) return fail(temporary.error());
    const int code = run_in(temporary->path(), options);
    if (code == kExitDamaged) temporary->keep();
    return code;
  }
  if (const Status links = check_links_into(options.directory); !links.ok())
    return fail(links.error());
  std::filesystem::create_directories(options.directory, error);
  if (!error && !std::filesystem::is_empty(options.directory, error) && !error) {
    print_error(options.directory + ": --dir is not empty");
    return kExitTrouble;
  }
  if (error) {
    print_error(options.directory + ": " + error.message());
    return kExitTrouble;
  }
  return run_in(options.directory, options);
}

}  // namespace

void add_torture_kill(Command& torture) {
  const auto options = std::make_shared<TortureKillArguments>();
  torture
      .add(
          "kill",
          "Kill real processes during load, recovery and close.\n"
          "After each SIGKILL, a new process checks the guarantees and continues. Every third\n"
          "directory runs a transaction coordinator whose clients survive. A violation is printed\n"
          "as one JSON line, keeps its directory, and sets exit code 1.",
          "oncelog torture kill --seconds 60")
      .number("--seconds", options->seconds, kSecondsHelp, 1, 86400)
      .text("--seeds", options->seeds, kSeedsHelp)
      .number("--seed", options->seed, "first seed; the timing of kills is not reproducible", 0)
      .number("--workers", options->workers, "number of concurrent workers", 1, 64)
      .text("--dir", options->directory, "an empty directory (default: a temporary one)")
      .text("--history", options->history, kFailingHistoryHelp)
      .text("--html", options->html, "write a report to this file")
      .flag("--json", options->json, "print the summary as a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
