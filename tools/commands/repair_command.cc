// `oncelog repair`: rebuilds derived files, and on request truncates a corrupt log.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/repair.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"
#include "tools/partition/verify_json.h"

namespace oncelog::tools {
namespace {

struct RepairArguments {
  std::string path;
  std::string topic_id;
  bool cut = false;
  bool dry_run = false;
  bool json = false;
};

std::int64_t errors_found(const PartitionRepair& repair) {
  return std::ranges::count(repair.before.findings, Severity::kError, &VerifyFinding::severity);
}

Json repair_json(const PartitionRepair& repair) {
  Json::Array actions;
  for (const RepairAction& action : repair.actions)
    actions.emplace_back(action.description);
  Json::Array left;
  for (const VerifyFinding& finding : repair.remaining)
    left.push_back(finding_json(finding));
  return Json::object({{"directory", repair.before.directory.path},
                       {"errorsFound", errors_found(repair)},
                       {"actions", std::move(actions)},
                       {"done", repair.applied},
                       {"left", std::move(left)},
                       {"needsCut", repair.needs_truncation}});
}

void print_repair(const PartitionRepair& repair, bool dry_run) {
  const std::string& directory = repair.before.directory.path;
  if (repair.actions.empty() && repair.remaining.empty()) {
    print_line("{}: nothing to repair", directory);
    return;
  }
  print_line("{}: errors found: {}", directory, errors_found(repair));
  for (const RepairAction& action : repair.actions)
    print_line("  {}{}", dry_run ? "would " : "", action.description);
  print_line("  errors {}: {}", dry_run ? "that would remain" : "remaining",
             repair.remaining.size());
  if (repair.needs_truncation) {
    print_line("  durable data is corrupt or missing: restore it from a replica if you can;");
    print_line("  otherwise --cut truncates the log there and keeps a copy of the removed bytes");
  }
}

int print_repairs(const RepairReport& report, const RepairArguments& arguments) {
  if (report.partitions.empty()) {
    print_line("{}", arguments.json ? R"({"ok":true,"partitions":[]})"
                                    : arguments.path + ": no partitions");
    return kExitFine;
  }
  Json::Array partitions;
  for (const PartitionRepair& repair : report.partitions) {
    if (arguments.json) {
      partitions.push_back(repair_json(repair));
    } else {
      print_repair(repair, arguments.dry_run);
    }
    for (const VerifyFinding& finding : repair.remaining)
      print_error(repair.before.directory.path + (finding.file.empty() ? ": " : "/") +
                  to_string(finding));
  }
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"ok", !report.has_errors()},
                                           {"dryRun", arguments.dry_run},
                                           {"partitions", std::move(partitions)}})));
  }
  return report.has_errors() ? kExitDamaged : kExitFine;
}

/// A journal left by a crash may hold batches that the segments lack, so it is replayed first.
Status replay_left_journal(FileSystem& files, const RepairArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, arguments.path));
  if (!listing.has_journal) return {};
  if (!arguments.dry_run) {
    ONCELOG_TRY_ASSIGN(const auto store, open_store(listing.data_dir));
    ONCELOG_TRY(store->close());
  }
  if (!arguments.json) {
    print_line("{}: {}", listing.data_dir,
               arguments.dry_run ? "would replay the journal first" : "replayed the journal");
  }
  return {};
}

Result<RepairReport> plan_or_repair(const RepairArguments& arguments) {
  RepairOptions options;
  options.truncate = arguments.cut;
  if (!arguments.topic_id.empty()) options.topic_id = arguments.topic_id;
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY(replay_left_journal(io->files(), arguments));
  if (!arguments.dry_run) return repair_partitions(io->files(), arguments.path, options);
  ONCELOG_TRY_ASSIGN(const RepairPlan plan, plan_repair(io->files(), arguments.path, options));
  return plan.report();
}

int run(const RepairArguments& arguments) {
  const auto report = plan_or_repair(arguments);
  return report.ok() ? print_repairs(*report, arguments) : fail(report.error());
}

}  // namespace

void add_repair(Cli& cli) {
  const auto arguments = std::make_shared<RepairArguments>();
  cli.add("repair",
          "Rebuild indexes, and optionally truncate corruption.\n"
          "Rebuilds indexes, producer snapshots and leader epoch checkpoints from the\n"
          "batches, and renames oncelog files that prevent Kafka from starting. A journal\n"
          "left by a crash is replayed first. A log with corrupt batches is not modified\n"
          "unless --cut is given, which removes the first corrupt batch and everything\n"
          "after it, and keeps those bytes in oncelog-damaged-* files. Exits with 1 if\n"
          "errors remain. Locks the data directory, so the broker must be stopped.",
          "oncelog repair /var/lib/kafka/data/orders-0 --dry-run")
      .path("PATH", arguments->path, "partition directory or data directory")
      .flag("--cut", arguments->cut, "truncate at the first corrupt batch, keeping a copy")
      .flag("--dry-run", arguments->dry_run, "print the plan and change nothing")
      .text("--topic-id", arguments->topic_id,
            "write this topic id (22 characters) into partition.metadata")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
