// `oncelog torture txn`: transactions through the coordinator on a simulated machine.
#include <cstdio>
#include <memory>
#include <optional>
#include <string>

#include "tools/common/text.h"
#include "tools/torture/commands/guarantee_report.h"
#include "tools/torture/commands/history_option.h"
#include "tools/torture/commands/seed_range.h"
#include "tools/torture/commands/torture_parts.h"
#include "tools/torture/commands/torture_report.h"
#include "tools/torture/harness/seed_sequence.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::tools {
namespace {

struct TortureTxnArguments {
  std::optional<std::int64_t> seconds;
  std::optional<std::int64_t> first;
  std::string seeds;
  std::optional<std::int64_t> only;
  std::string history;
  bool json = false;
};

Json journal_use_json(const torture::JournalUse& use) {
  return Json::object({{"commits_in_one_sync", use.commits_in_one_sync},
                       {"commits_in_several_syncs", use.commits_in_several_syncs},
                       {"journal_failures", use.journal_failures},
                       {"segment_failures", use.segment_failures}});
}

Json shared_journal_json(const torture::TxnRunResult& all) {
  return Json::object({{"seeds", all.journal_seeds},
                       {"coordinator", journal_use_json(all.by_coordinator)},
                       {"producer", journal_use_json(all.by_producer)}});
}

void print_journal_use(const std::string& client, const torture::JournalUse& use) {
  print_line(
      "  {}: {} commits in one sync, {} in several; {} journal failures, {} with a segment failure",
      client, use.commits_in_one_sync, use.commits_in_several_syncs, use.journal_failures,
      use.segment_failures);
}

int run(const TortureTxnArguments& arguments) {
  const Result<SeedRange> range =
      choose_seeds(arguments.seeds, arguments.only ? arguments.only : arguments.first);
  if (!range.ok()) return fail(range.error());
  if (const Status cleared = clear_history(arguments.history); !cleared.ok())
    return fail(cleared.error());
  torture::TxnRunResult all;
  torture::TxnRunOptions options;
  if (arguments.only) options.trace = [](const std::string& line) { print_lines(line); };
  torture::SeedSequence seeds(range->first,
                              arguments.only ? range->first : range->last.value_or(UINT64_MAX),
                              range->seconds(arguments.seconds));
  Json failing_seeds = Json::array();
  while (const std::optional<std::uint64_t> seed = seeds.next()) {
    options.seed = *seed;
    const torture::TxnRunResult result = torture::run_txn_seed(options);
    all.add(result);
    if (!result.violations.empty()) failing_seeds.push(*seed);
    for (const torture::Failure& failure : result.violations) {
      print_error(text("torture txn: seed {}: {}: {}", *seed, failure.how, failure.violation.what));
      print_failure("txn", failure);
    }
    std::fflush(stdout);  // a later seed may abort the process
  }
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"mode", "txn"},
                                           {"seeds", seeds.taken()},
                                           {"first_seed", range->first},
                                           {"transactions", all.transactions},
                                           {"commits", all.commits},
                                           {"prepared", all.prepared},
                                           {"crashes", all.crashes},
                                           {"refused", all.refused},
                                           {"shared_journal", shared_journal_json(all)},
                                           {"violations", all.violations.size()},
                                           {"failing_seeds", failing_seeds},
                                           {"guarantees", guarantees_json(all.checks)}})));
  } else {
    print_guarantees(all.checks);
    print_line(
        "{} seeds: {} transactions, {} committed; {} crashes; {} late or fenced calls; {} "
        "violations",
        seeds.taken(), all.transactions, all.commits, all.crashes, all.refused,
        all.violations.size());
    print_line("{} transactions were prepared for a two-phase commit", all.prepared);
    print_line("{} seeds with the shared journal", all.journal_seeds);
    print_journal_use("coordinator", all.by_coordinator);
    print_journal_use("Producer", all.by_producer);
  }
  if (all.violations.empty()) return kExitFine;
  const Status exported = export_history(arguments.history, [&](std::ostream& out) {
    torture::write_txn_history(all.violations.front().seed, out);
  });
  return exported.ok() ? kExitDamaged : fail(exported.error());
}

}  // namespace

void add_torture_txn(Command& torture) {
  const auto arguments = std::make_shared<TortureTxnArguments>();
  torture
      .add("txn",
           "Crash multi-partition transactions on a simulated disk.\n"
           "Injects lost responses, zombie producers, delayed requests, timeouts, crashes, and\n"
           "I/O errors in the shared journal and in segments.\n"
           "A violation is printed as one JSON line with its seed, and sets exit code 1.",
           "oncelog torture txn --seconds 20")
      .number("--seconds", arguments->seconds, kSecondsHelp, 1, 86400)
      .number("--first", arguments->first, "first seed", 0)
      .text("--seeds", arguments->seeds, kSeedsHelp)
      .number("--seed", arguments->only, "this seed only, with a line for each step", 0)
      .text("--history", arguments->history, kFailingHistoryHelp)
      .flag("--json", arguments->json, "print the summary as a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
