// `oncelog torture full`: a full disk under load, on a real file system.
#include <algorithm>
#include <memory>
#include <optional>
#include <sstream>
#include <string>

#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/progress_line.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/full/rounds.h"

namespace oncelog::tools {
namespace {

namespace full = torture::full;

struct TortureFullArguments {
  std::optional<std::int64_t> rounds;
  std::optional<std::int64_t> seed;
  std::string seeds;
  std::string history;
  bool json = false;
};

Json json_of(const full::Tally& tally) {
  return Json::object({{"mode", "full"},
                       {"seconds", rounded(tally.seconds)},
                       {"rounds", tally.rounds},
                       {"shared_journal_rounds", tally.journal_rounds},
                       {"kills_on_full_disk", tally.kills_on_full_disk},
                       {"kills_under_load", tally.kills_under_load},
                       {"closes_on_full_disk", tally.closes_on_full_disk},
                       {"acknowledged", tally.acknowledged},
                       {"refused", tally.refused},
                       {"transactions_ended", tally.transactions_ended},
                       {"segments_deleted", tally.segments_deleted},
                       {"violation", tally.violation},
                       {"guarantees", guarantees_json(tally.checks)}});
}

void print(const full::Tally& tally) {
  print_line("rounds:             {} in {:.0f} s, {} with the shared journal", tally.rounds,
             tally.seconds, tally.journal_rounds);
  print_line("killed:             {} times on the full disk, {} under load",
             tally.kills_on_full_disk, tally.kills_under_load);
  print_line("closed when full:   {} times", tally.closes_on_full_disk);
  print_line("acknowledged:       {} records, none lost", tally.acknowledged);
  print_line("rejected when full: {} appends", tally.refused);
  print_line("done when full:     {} transactions ended, {} segments deleted",
             tally.transactions_ended, tally.segments_deleted);
}

int run(const TortureFullArguments& arguments) {
  if (const auto why = full::why_unavailable_here()) {
    print_error("skipped: " + *why);
    if (arguments.json)
      print_line("{}", to_text(Json::object({{"mode", "full"}, {"skipped", true}})));
    return kExitFine;
  }
  const Result<SeedRange> range = choose_seeds(arguments.seeds, arguments.seed);
  if (!range.ok()) return fail(range.error());
  if (const Status cleared = clear_history(arguments.history); !cleared.ok())
    return fail(cleared.error());
  ProgressLine line;
  full::Options options;
  options.rounds = arguments.rounds
                       ? std::min(*arguments.rounds, range->count_or(*arguments.rounds))
                       : range->count_or(options.rounds);
  options.seed = range->first;
  std::ostringstream history;
  options.history = &history;
  options.progress = [&](const full::Tally& tally) {
    line.show(text("{:.0f} s: {} rounds, {} records acknowledged", tally.seconds, tally.rounds,
                   tally.acknowledged));
  };
  const Result<full::Tally> tally = full::run_rounds(options);
  line.show("");
  if (!tally.ok()) return fail(tally.error());
  if (arguments.json) {
    print_line("{}", to_text(json_of(*tally)));
  } else {
    print_guarantees(tally->checks);
    if (tally->violation.empty()) print(*tally);
  }
  if (tally->violation.empty()) return kExitFine;
  print_error("round " + std::to_string(tally->rounds + 1) + ": " + tally->violation);
  const Status exported =
      export_history(arguments.history, [&history](std::ostream& out) { out << history.str(); });
  return exported.ok() ? kExitDamaged : fail(exported.error());
}

}  // namespace

void add_torture_full(Command& torture) {
  const auto arguments = std::make_shared<TortureFullArguments>();
  torture
      .add("full",
           "Repeatedly fill a small in-memory ext4 under load.\n"
           "On the full disk, appends must be rejected, while fetches, transaction markers,\n"
           "deletion, recovery and close must work. Appends must resume when space is freed.\n"
           "Without root or loop devices, it is skipped with a message and exit code 0.\n"
           "Exits with 1 on a violation.",
           "oncelog torture full --rounds 200")
      .number("--rounds", arguments->rounds,
              "times to fill the disk, one per seed (default: 200, or all of --seeds)", 1,
              1'000'000)
      .text("--seeds", arguments->seeds, kSeedsHelp)
      .number("--seed", arguments->seed, "seed of the pauses and kills", 0)
      .text("--history", arguments->history, kFailingHistoryHelp)
      .flag("--json", arguments->json, "print the summary as a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
