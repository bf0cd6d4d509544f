// `oncelog bench targets`: runs the targets and says which hold.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/bench/commands.h"
#include "tools/bench/host/disk_options.h"
#include "tools/bench/measure/default_directory.h"
#include "tools/bench/report/environment.h"
#include "tools/bench/targets/target.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using bench::Outcome;
using bench::Target;

struct TargetsArguments {
  std::string only;
  std::string commit;
  std::string directory = bench::default_directory();
  std::optional<std::int64_t> rounds;
  bench::DiskArguments cloud_disk;
  bool json = false;
  bool list = false;
  bool smoke = false;
};

std::vector<Target> all_targets() {
  std::vector<Target> all;
  for (auto* area : {bench::append_targets, bench::journal_targets, bench::many_logs_targets,
                     bench::fetch_targets, bench::open_targets, bench::index_targets,
                     bench::maintenance_targets, bench::slow_disk_targets,
                     bench::cloud_disk_targets, bench::restart_targets, bench::shard_targets}) {
    for (Target& target : area())
      all.push_back(std::move(target));
  }
  std::sort(all.begin(), all.end(), [](const Target& a, const Target& b) {
    return std::make_pair(a.id.size(), a.id) < std::make_pair(b.id.size(), b.id);
  });
  return all;
}

/// The targets in a comma-separated list of names or ids; all if it is empty.
Result<std::vector<Target>> choose(const std::string& only) {
  std::vector<Target> all = all_targets();
  if (only.empty()) return all;
  std::vector<Target> chosen;
  for (std::size_t begin = 0; begin <= only.size();) {
    const std::size_t end = std::min(only.find(',', begin), only.size());
    const std::string id = only.substr(begin, end - begin);
    const auto found = std::find_if(all.begin(), all.end(), [&](const Target& target) {
      return target.name == id || target.id == id;
    });
    if (found == all.end()) {
      return make_error(ErrorCode::kInvalidArgument,
                        "--only: unknown target '" + id + "'; see --list");
    }
    chosen.push_back(*found);
    begin = end + 1;
  }
  return chosen;
}

std::string strategy_of(const Target& target, const TargetsArguments& arguments) {
  return target.strategy != nullptr ? target.strategy : arguments.commit;
}

void print_row(const Target& target, const Outcome& outcome, const TargetsArguments& arguments) {
  const char* const verdict = target.holds(outcome) ? "met" : "MISSED";
  const bool at_most = target.bound == Target::Bound::kAtMost;
  print_line("{:<30} {:>12.1f} {:>12.1f} {:<10} {:>8.2f} {} {:<6g} {:<6} {:<7}  {}", target.name,
             outcome.ours, outcome.baseline, outcome.unit, outcome.value,
             at_most ? "<=" : ">=", target.limit, arguments.smoke ? "ran" : verdict,
             strategy_of(target, arguments), target.work);
  if (!outcome.notes.empty()) print_line("     {}", outcome.notes);
}

Json row_of(const Target& target, const Outcome& outcome, const TargetsArguments& arguments) {
  Json row =
      Json::object({{"id", target.id},
                    {"name", target.name},
                    {"work", target.work},
                    {"commit", strategy_of(target, arguments)},
                    {"unit", outcome.unit},
                    {"ours", outcome.ours},
                    {"baseline", outcome.baseline},
                    {"ratio", outcome.value},
                    {"bound", target.bound == Target::Bound::kAtMost ? "at most" : "at least"},
                    {"target", target.limit},
                    {"holds", target.holds(outcome)},
                    {"notes", outcome.notes}});
  if (!outcome.details.is_null()) row.set("details", outcome.details);
  return row;
}

int list_targets(const std::vector<Target>& targets, bool json) {
  Json::Array rows;
  for (const Target& target : targets) {
    if (!json) print_line("{:<30} {:<4} {}", target.name, target.id, target.work);
    rows.push_back(Json::object({{"id", target.id}, {"name", target.name}, {"work", target.work}}));
  }
  if (json) print_line("{}", to_text(Json::object({{"targets", std::move(rows)}})));
  return kExitFine;
}

/// Runs a target in a directory of its own, so that its files are gone before the next one starts.
Result<Outcome> measure_target(const Target& target, const std::string& parent,
                               const TargetsArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(parent, "target"));
  const int rounds =
      arguments.smoke ? 1 : static_cast<int>(arguments.rounds.value_or(target.default_rounds));
  Result<Outcome> outcome =
      target.measure({own.path(), rounds, arguments.smoke, bench::strategy_named(arguments.commit),
                      disk_options_of(arguments.cloud_disk)});
  if (outcome.ok()) return outcome;
  Error error = outcome.error();
  error.message = target.name + ": " + error.message;
  return error;
}

int run(const TargetsArguments& arguments) {
  const Result<std::vector<Target>> targets = choose(arguments.only);
  if (!targets.ok()) return fail(targets.error());
  if (arguments.list) return list_targets(*targets, arguments.json);
  const Result<TemporaryDirectory> scratch =
      TemporaryDirectory::make_in(arguments.directory, "oncelog-bench");
  if (!scratch.ok()) return fail(scratch.error());
  const auto environment = bench::Environment::of_directory(arguments.directory);
  if (!arguments.json) {
    environment.print();
    print_line("{:<30} {:>12} {:>12} {:<10} {:>8}    {:<13} {}", "", "oncelog", "baseline", "",
               "ratio", "target", "commit");
  }
  int code = kExitFine;
  Json::Array rows;
  Json::Array skipped;
  for (const Target& target : *targets) {
    const bool optional = arguments.only.empty() && target.check_support != nullptr;
    if (const Status support = optional ? target.check_support() : Status{}; !support.ok()) {
      const std::string& reason = support.error().message;
      if (!arguments.json) print_line("{:<30} skipped: {}", target.name, reason);
      skipped.push_back(Json::object({{"name", target.name}, {"reason", reason}}));
      continue;
    }
    const auto outcome = measure_target(target, scratch->path(), arguments);
    if (!outcome.ok()) {
      code = std::max(code, fail(outcome.error()));
      continue;
    }
    if (!arguments.smoke && !target.holds(*outcome)) code = std::max<int>(code, kExitDamaged);
    if (!arguments.json) print_row(target, *outcome, arguments);
    rows.push_back(row_of(target, *outcome, arguments));
  }
  if (arguments.json) {
    const Json summary = Json::object({{"holds", code == kExitFine},
                                       {"smoke", arguments.smoke},
                                       {"skipped", std::move(skipped)},
                                       {"targets", std::move(rows)}});
    print_line("{}", to_text(environment.added_to(summary)));
  }
  return code;
}

}  // namespace

void add_bench_targets(Command& bench) {
  const auto arguments = std::make_shared<TargetsArguments>();
  Command command = bench.add(
      "targets",
      "Check the performance targets.\n"
      "Prints oncelog's figure, the baseline's, their ratio and the limit. Runs are\n"
      "interleaved, so the ratio is more stable than either figure. Exits with 1 if a\n"
      "target is missed. A target that needs an absent RocksDB or slow disk is skipped,\n"
      "unless --only names it. A target that is about one commit strategy ignores --commit.\n"
      "The cloud-disk targets mount the disk that --preset and its options describe.",
      "oncelog bench targets --only append-latency,fetch-latency --dir /var/tmp");
  bench::add_commit_option(command, arguments->commit);
  add_disk_options(command, arguments->cloud_disk, {bench::kCloudPreset, bench::kHardDiskPreset});
  command.text("--only", arguments->only, "comma-separated target names or ids (default: all)")
      .text("--dir", arguments->directory, "directory for temporary files, on the disk to measure")
      .number("--rounds", arguments->rounds,
              "runs or pairs of runs per target (default 5, or 1 for cloud-disk targets)", 1, 1000)
      .flag("--list", arguments->list, "list the targets without running them")
      .flag("--smoke", arguments->smoke, "run one tiny round of each target and ignore the limits")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
