// `oncelog bench targets`: runs the targets and says which hold.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/target.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using bench::Outcome;
using bench::Target;

struct TargetsArguments {
  std::string only;
  std::string directory = ".";
  std::int64_t rounds = 5;
  bool json = false;
};

std::vector<Target> all_targets() {
  std::vector<Target> all;
  for (auto* area : {bench::append_targets, bench::journal_targets, bench::fetch_targets,
                     bench::open_targets, bench::index_targets, bench::upkeep_targets}) {
    for (Target& target : area())
      all.push_back(std::move(target));
  }
  std::sort(all.begin(), all.end(), [](const Target& a, const Target& b) {
    return std::make_pair(a.id.size(), a.id) < std::make_pair(b.id.size(), b.id);
  });
  return all;
}

/// The targets named in "P1,P4", in their order; all for an empty text.
Result<std::vector<Target>> choose(const std::string& only) {
  std::vector<Target> all = all_targets();
  if (only.empty()) return all;
  std::vector<Target> chosen;
  for (std::size_t begin = 0; begin <= only.size();) {
    const std::size_t end = std::min(only.find(',', begin), only.size());
    const std::string id = only.substr(begin, end - begin);
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const Target& target) { return target.id == id; });
    if (found == all.end()) {
      return make_error(ErrorCode::kInvalidArgument, "--only: there is no target '" + id + "'");
    }
    chosen.push_back(*found);
    begin = end + 1;
  }
  return chosen;
}

void print_row(const Target& target, const Outcome& outcome) {
  const bool at_most = target.bound == Target::Bound::kAtMost;
  print_line("{:<4} {:>12.1f} {:>12.1f} {:<10} {:>8.2f} {} {:<6g} {}  {}", target.id, outcome.ours,
             outcome.baseline, outcome.unit, outcome.value, at_most ? "<=" : ">=", target.limit,
             target.holds(outcome) ? "holds" : "FAILS", target.work);
  if (!outcome.notes.empty()) print_line("     {}", outcome.notes);
}

Json row_of(const Target& target, const Outcome& outcome) {
  return Json::object({{"id", target.id},
                       {"work", target.work},
                       {"unit", outcome.unit},
                       {"ours", outcome.ours},
                       {"baseline", outcome.baseline},
                       {"ratio", outcome.value},
                       {"bound", target.bound == Target::Bound::kAtMost ? "at most" : "at least"},
                       {"target", target.limit},
                       {"holds", target.holds(outcome)},
                       {"notes", outcome.notes}});
}

int run(const TargetsArguments& arguments) {
  const Result<std::vector<Target>> targets = choose(arguments.only);
  if (!targets.ok()) return fail(targets.error());
  const Result<TemporaryDirectory> scratch =
      TemporaryDirectory::make_in(arguments.directory, "oncelog-bench");
  if (!scratch.ok()) return fail(scratch.error());
  if (!arguments.json) {
    print_line("{:<4} {:>12} {:>12} {:<10} {:>8}    {:<6}", "", "ours", "baseline", "", "ratio",
               "target");
  }
  int code = kExitFine;
  Json::Array rows;
  for (const Target& target : *targets) {
    const auto outcome = target.measure({scratch->path(), static_cast<int>(arguments.rounds)});
    if (!outcome.ok()) {
      code = std::max(code, fail(outcome.error()));
      continue;
    }
    if (!target.holds(*outcome)) code = std::max<int>(code, kExitDamaged);
    if (!arguments.json) print_row(target, *outcome);
    rows.push_back(row_of(target, *outcome));
  }
  if (arguments.json) {
    print_line("{}",
               to_text(Json::object({{"holds", code == kExitFine}, {"targets", std::move(rows)}})));
  }
  return code;
}

}  // namespace

void add_bench_targets(Command& bench) {
  const auto arguments = std::make_shared<TargetsArguments>();
  bench
      .add(
          "targets",
          "Measure what we promise about speed: for each promise our figure, the baseline's, the\n"
          "ratio and whether it holds. Both run in turns, so the ratio counts and not the figure.\n"
          "Needs the program oncelog-baseline, which is built with the tests. Exit code 1 when a\n"
          "promise does not hold.",
          "oncelog bench targets --only P1,P2 --dir /var/tmp")
      .text("--only", arguments->only, "these only, e.g. P1,P4")
      .text("--dir", arguments->directory, "where scratch files go: the disk that is measured")
      .number("--rounds", arguments->rounds, "pairs of runs for each", 1, 1000)
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
