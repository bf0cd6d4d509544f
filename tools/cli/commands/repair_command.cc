// `oncelog repair`: rebuilds derived files, and on request truncates a corrupt log.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/repair.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/partition/verify_json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct RepairArguments : WriteFlags {
  std::string path;
  std::string topic_id;
  bool cut = false;
};

std::int64_t errors_found(const PartitionRepair& repair) {
  return std::ranges::count(repair.before.findings, Severity::kError, &VerifyFinding::severity);
}

Json truncation_json(const RepairTruncation& truncation) {
  Json::Array open;
  for (const TruncatedTxn& txn : truncation.open_transactions) {
    const char* const marker = txn.marker == ControlType::kCommit ? "COMMIT" : "ABORT";
    open.push_back(Json::object({{"producerId", txn.producer_id},
                                 {"firstOffset", txn.first_offset},
                                 {"marker", txn.marker ? Json(marker) : Json()},
                                 {"markerOffset", txn.marker_offset}}));
  }
  return Json::object({{"logEndOffset", truncation.log_end},
                       {"previousLogEndOffset", truncation.previous_end},
                       {"markersRemoved", truncation.markers_removed},
                       {"openTransactions", std::move(open)}});
}

Json repair_json(const PartitionRepair& repair, const std::vector<std::string>& steps,
                 bool dry_run) {
  Json::Array actions;
  for (const RepairAction& action : repair.actions)
    actions.emplace_back(action.description);
  Json::Array left;
  for (const VerifyFinding& finding : repair.remaining)
    left.push_back(finding_json(finding));
  return Json::object(
      {{"directory", repair.before.directory.path},
       {"errorsFound", errors_found(repair)},
       {"actions", std::move(actions)},
       {"done", repair.applied && !dry_run},
       {"left", std::move(left)},
       {"needsCut", repair.needs_truncation},
       {"truncation", repair.truncation ? truncation_json(*repair.truncation) : Json()},
       {"nextSteps", Json::Array(steps.begin(), steps.end())}});
}

void print_repair(const PartitionRepair& repair, const std::vector<std::string>& steps,
                  bool dry_run) {
  const std::string& directory = repair.before.directory.path;
  if (repair.actions.empty() && steps.empty()) {
    print_line("{}: nothing to repair", directory);
    return;
  }
  print_line("{}: errors found: {}", directory, errors_found(repair));
  for (const RepairAction& action : repair.actions)
    print_line("  {}{}", dry_run ? "would " : "", action.description);
  if (const auto& lost = repair.truncation; lost && lost->previous_end > lost->log_end) {
    print_line("  {} {}, with {}", dry_run ? "would remove" : "removed",
               offset_range_text(lost->log_end, lost->previous_end - 1),
               count_text(lost->markers_removed, "readable transaction marker"));
  }
  print_line("  errors {}: {}", dry_run ? "that would remain" : "remaining",
             repair.remaining.size());
  for (const std::string& step : steps)
    print_line("  next: {}", step);
}

void print_repairs(FileSystem& files, const RepairReport& report, const RepairArguments& arguments,
                   bool ok) {
  if (report.partitions.empty() && !arguments.json) print_line("{}: no partitions", arguments.path);
  Json::Array partitions;
  for (const PartitionRepair& repair : report.partitions) {
    const std::vector<std::string> steps = steps_after_repair(files, repair);
    if (arguments.json) {
      partitions.push_back(repair_json(repair, steps, arguments.dry_run));
    } else {
      print_repair(repair, steps, arguments.dry_run);
    }
    RemotePart::read(files, repair.before.directory.path, repair.before.log_start).warn();
    for (const VerifyFinding& finding : repair.remaining)
      print_error(repair.before.directory.path + (finding.file.empty() ? ": " : "/") +
                  to_string(finding));
  }
  if (arguments.json)
    arguments.print_json(Json::object({{"ok", ok}, {"partitions", std::move(partitions)}}));
}

/// The id is part of the keys of a tiered log's objects.
Status require_remote_topic_id(FileSystem& files, const PartitionListing& listing,
                               const std::string& topic_id) {
  for (const std::string& directory : listing.partitions) {
    const RemotePart remote = RemotePart::read(files, directory, 0);
    if (!remote.manifest || remote.manifest->log.topic_id == topic_id) continue;
    return make_error(
               ErrorCode::kPolicyViolation,
               text("the log would lose its history in the bucket, which has the topic id {}",
                    remote.manifest->log.topic_id))
        .at(directory);
  }
  return {};
}

Result<RepairReport> repair_listed(const std::shared_ptr<Io>& io, const PartitionListing& listing,
                                   const RepairArguments& arguments, const RepairOptions& options) {
  if (options.topic_id) {
    // The id is all that ties a directory's records to the topic's other replicas.
    ONCELOG_TRY(refuse_member_directory(io->files(), listing.data_dir, kCopyReplicaAgain));
    ONCELOG_TRY(require_remote_topic_id(io->files(), listing, *options.topic_id));
  }
  for (const std::string& directory : listing.partitions)
    ONCELOG_TRY(check_may_modify(directory));
  if (const Status valid = verify_meta_properties(io->files(), listing.data_dir); !valid.ok()) {
    Error error = valid.error();
    if (error.path.ends_with("/meta.properties"))
      error.message +=
          "; restore this file, or correct it with the broker's cluster.id and node.id";
    return error;
  }
  // A journal left by a crash may hold batches that the segments lack.
  if (listing.has_journal) {
    ONCELOG_TRY_ASSIGN(const auto store, open_store({listing.data_dir}, io));
    ONCELOG_TRY(store->close());
    if (!arguments.json) {
      print_line("{}: {}", listing.data_dir,
                 arguments.dry_run ? "would replay the journal first" : "replayed the journal");
    }
  }
  ONCELOG_TRY_ASSIGN(RepairReport report, repair_partitions(io->files(), arguments.path, options));
  for (PartitionRepair& repair : report.partitions) {
    const auto remote =
        RemotePart::read(io->files(), repair.before.directory.path, repair.before.log_start);
    if (std::optional<VerifyFinding> gap = remote.gap())
      repair.remaining.push_back(*std::move(gap));
  }
  const auto has_acted = [](const PartitionRepair& repair) { return !repair.actions.empty(); };
  if (std::ranges::any_of(report.partitions, has_acted))
    ONCELOG_TRY(revoke_clean_shutdown(io->files(), listing.data_dir));
  return report;
}

/// `verify` of a data directory includes the metadata log, which is repaired only if it is named.
bool check_skipped_metadata_log(FileSystem& files, const PartitionListing& listing) {
  const std::string path = text("{}/__cluster_metadata-0", listing.data_dir);
  if (!listing.is_data_dir || !files.stat(path).ok()) return true;
  const auto report = verify_partition(files, path);
  if (report.ok() && !report->has_errors()) return true;
  print_error(
      text("{}: the metadata log has errors and was not modified; restore it from another "
           "controller, or run `oncelog repair` on this path",
           path));
  return false;
}

Result<int> repair_path(const RepairArguments& arguments) {
  RepairOptions options;
  options.truncate = arguments.cut;
  if (!arguments.topic_id.empty()) options.topic_id = arguments.topic_id;
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(arguments.dry_run));
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(io->files(), arguments.path));
  const Progress progress(
      text("{} {}", arguments.dry_run ? "checking" : "repairing", arguments.path));
  const Result<RepairReport> report = repair_listed(io, listing, arguments, options);
  if (!report.ok() && arguments.dry_run) {
    // The plan is useful even if it cannot be executed yet, for example while the broker runs.
    ONCELOG_TRY_ASSIGN(const auto unmodified, preview_io());
    const auto plan = plan_repair(unmodified->files(), arguments.path, options);
    if (plan.ok()) print_repairs(unmodified->files(), plan->report(), arguments, false);
  }
  ONCELOG_TRY(report.status());
  const bool ok = check_skipped_metadata_log(io->files(), listing) && !report->has_errors();
  const int code = std::max<int>(report_unreadable(listing), ok ? kExitFine : kExitDamaged);
  print_repairs(io->files(), *report, arguments, code == kExitFine);
  return code;
}

int run(const RepairArguments& arguments) {
  const Result<int> code = repair_path(arguments);
  return code.ok() ? *code : fail(code.error());
}

}  // namespace

void add_repair(Cli& cli) {
  const auto arguments = std::make_shared<RepairArguments>();
  Command command =
      cli.add("repair",
              "Rebuild indexes, and optionally truncate corruption.\n"
              "Rebuilds indexes, producer snapshots and leader epoch checkpoints from the\n"
              "batches, and renames oncelog files that prevent Kafka from starting. A journal\n"
              "left by a crash is replayed first. A log with corrupt batches is not modified\n"
              "unless --cut is given, which removes the first corrupt batch and everything\n"
              "after it, and keeps those bytes in oncelog-damaged-* files. Exits with 1 if\n"
              "errors remain. Locks the data directory, so the broker must be stopped.\n"
              "A tiered log needs no --cut for uploaded batches: its segments up to the\n"
              "corruption are set aside, and the bucket serves them.\n"
              "For a log that ends too early, --cut lowers the offset checkpoints to its end.\n"
              "__cluster_metadata-0 is repaired only if it is given as PATH.",
              "oncelog repair /var/lib/kafka/data/orders-0 --dry-run");
  command.path("PATH", arguments->path, "partition directory or data directory")
      .flag("--cut", arguments->cut, "truncate at the first corrupt batch, keeping a copy")
      .text("--topic-id", arguments->topic_id,
            "write this topic id (22 characters) into partition.metadata");
  arguments->declare(command).action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
