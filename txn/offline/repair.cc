// The public repair calls. Only a recovery plan that was computed under the lock is ever executed.
#include "oncelog/repair.h"

#include <algorithm>
#include <utility>

#include "recovery/analysis/analysis.h"
#include "recovery/inspect/journal_cache.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/partition_view.h"
#include "recovery/inspect/repair.h"
#include "recovery/inspect/verify.h"
#include "storage/base/assert.h"
#include "txn/log/remote/uploaded_part.h"
#include "txn/log/state/recovery_options.h"
#include "txn/offline/repair_session.h"
#include "txn/offline/truncation_survey.h"

namespace oncelog {
namespace {

Result<LogRepairOptions> parse_repair_options(const RepairOptions& options,
                                              std::size_t partition_count) {
  LogRepairOptions out;
  out.truncate = options.truncate;
  if (!options.topic_id) return out;
  ONCELOG_TRY_ASSIGN(const Uuid id, parse_uuid(*options.topic_id));
  if (id.is_zero()) return make_error(ErrorCode::kInvalidArgument, "the topic id must not be zero");
  if (partition_count != 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "setting a topic id requires exactly one partition, but the path has " +
                          std::to_string(partition_count));
  }
  out.topic_id = id;
  return out;
}

Result<PartitionDirectory> find_repairable(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(PartitionDirectory directory, find_partition(files, path));
  ONCELOG_TRY(require_partition_name(directory));
  ONCELOG_TRY(require_checkpoints(directory));
  return directory;
}

/// Damage in the uploaded part of a tiered log needs no truncation.
Result<Repair> plan_partition_repair(FileSystem& files, const PartitionDirectory& directory,
                                     CheckpointedState checkpointed, LogRepairOptions options) {
  ONCELOG_ASSERT(directory.name.has_value());
  const std::string& path = directory.path;
  options.is_compacted = offline_recover_options(files, path).is_compacted;
  ONCELOG_TRY_ASSIGN(const auto uploaded, read_uploaded_part(files, path, *directory.name));
  ONCELOG_TRY_ASSIGN(Repair whole, plan_log_repair(files, path, checkpointed, options));
  const RecoveryReport& found = whole.found.recovery;
  if (!uploaded ||
      (whole.remaining.empty() && found.verdict == Verdict::kNone && found.gaps.empty()))
    return whole;
  const auto scanned = skip_uploaded_damage(files, path, *directory.name, checkpointed, [&] {
    Analysis analysis(files, path, checkpointed, {}, AnalysisMode::kRecover);
    analysis.read_everything();
    return analysis.run();
  });
  if (!scanned.ok() && scanned.error().code != ErrorCode::kDamaged) return scanned.error();
  if (checkpointed.set_aside_below == 0) return whole;
  ONCELOG_TRY_ASSIGN(Repair rest, plan_log_repair(files, path, checkpointed, options));
  rest.found = std::move(whole.found);
  if (rest.plan != nullptr) {
    rest.actions.push_back("serve the offsets below " +
                           std::to_string(checkpointed.set_aside_below) + " from the bucket");
  }
  return rest;
}

Result<PartitionRepair> describe_repair(FileSystem& files, const PartitionDirectory& directory,
                                        const Repair& repair) {
  PartitionRepair out;
  out.before = repair.found;
  out.before.directory = directory;
  for (const std::string& action : repair.actions)
    out.actions.push_back({action});
  out.remaining = repair.remaining;
  out.needs_truncation = repair.needs_truncation;
  if (repair.plan != nullptr) {
    ONCELOG_TRY_ASSIGN(out.truncation, survey_truncation(files, *repair.plan));
  }
  return out;
}

/// Equal actions are not enough: a segment that is to be removed may have received more records.
Status check_still_current(const PartitionRepair& approved, const PartitionRepair& now) {
  if (approved.actions == now.actions && approved.before.bytes == now.before.bytes &&
      approved.before.log_end == now.before.log_end) {
    return {};
  }
  return make_error(ErrorCode::kBusy, "the partition changed after the repair was planned")
      .at(now.before.directory.path);
}

Status verify_repaired(FileSystem& files, RepairReport& report) {
  for (PartitionRepair& partition : report.partitions) {
    if (!partition.applied) continue;
    ONCELOG_TRY_ASSIGN(VerifyReport after,
                       verify_partition(files, partition.before.directory.path));
    partition.remaining = std::move(after.findings);
    std::erase_if(partition.remaining,
                  [](const VerifyFinding& finding) { return finding.severity == Severity::kNote; });
  }
  return {};
}

/// Called under the lock and before the first change, which removes the clean-shutdown marker.
Result<std::vector<PartitionDirectory>> find_locked(FileSystem& files,
                                                    const PartitionListing& listing) {
  std::vector<PartitionDirectory> out;
  for (const std::string& path : listing.partitions) {
    ONCELOG_TRY_ASSIGN(PartitionDirectory directory, find_repairable(files, path));
    if (directory.has_journal) {
      return make_error(ErrorCode::kPolicyViolation,
                        "a journal left by a crash must be replayed before a repair")
          .at(listing.data_dir);
    }
    directory.in_use = false;  // the lock is this repair's
    out.push_back(std::move(directory));
  }
  return out;
}

/// `approved` is null, or has one entry for each listed partition.
Result<RepairReport> lock_and_repair(FileSystem& files, const PartitionListing& listing,
                                     const RepairOptions& options, const RepairReport* approved) {
  ONCELOG_ASSERT(approved == nullptr || approved->partitions.size() == listing.partitions.size());
  ONCELOG_TRY_ASSIGN(const auto parsed, parse_repair_options(options, listing.partitions.size()));
  RepairReport report{listing.data_dir, {}};
  if (listing.partitions.empty()) return report;
  // Locking creates a file, which must not happen in the parent of an arbitrary directory.
  ONCELOG_TRY(find_repairable(files, listing.partitions.front()));
  ONCELOG_TRY_ASSIGN(RepairSession session, RepairSession::lock(files, listing.data_dir));
  ONCELOG_TRY_ASSIGN(const auto directories, find_locked(files, listing));
  Status planned;
  for (std::size_t i = 0; i < directories.size(); ++i) {
    if (approved != nullptr && approved->partitions[i].actions.empty()) {
      report.partitions.push_back(approved->partitions[i]);
      continue;
    }
    const PartitionDirectory& directory = directories[i];
    auto repair = plan_partition_repair(files, directory, checkpointed_state_of(directory), parsed);
    planned = repair.status();
    if (!planned.ok()) break;
    auto described = describe_repair(files, directory, *repair);
    planned = described.status();
    if (!planned.ok()) break;
    PartitionRepair& outcome = report.partitions.emplace_back(std::move(described).value());
    if (approved != nullptr) planned = check_still_current(approved->partitions[i], outcome);
    if (!planned.ok()) break;
    outcome.applied = !outcome.actions.empty();
    if (outcome.applied) ONCELOG_TRY(session.execute(directory, std::move(repair).value()));
  }
  // A planning failure leaves no log partly modified, so the marker is restored then too.
  ONCELOG_TRY(session.finish());
  ONCELOG_TRY(std::move(planned));
  ONCELOG_TRY(verify_repaired(files, report));
  return report;
}

}  // namespace

bool RepairReport::has_errors() const {
  return std::any_of(partitions.begin(), partitions.end(),
                     [](const PartitionRepair& partition) { return !partition.remaining.empty(); });
}

Result<RepairPlan> plan_repair(FileSystem& files, const std::string& path,
                               const RepairOptions& options) {
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, path));
  ONCELOG_TRY_ASSIGN(const auto parsed, parse_repair_options(options, listing.partitions.size()));
  if (!listing.partitions.empty()) ONCELOG_TRY(verify_meta_properties(files, listing.data_dir));
  RepairPlan plan;
  plan.options_ = options;
  plan.report_.data_dir = listing.data_dir;
  JournalCache cached(files);
  for (const std::string& partition : listing.partitions) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory directory, find_repairable(files, partition));
    ONCELOG_TRY_ASSIGN(const PartitionView view, PartitionView::open(cached, directory));
    ONCELOG_TRY_ASSIGN(
        const Repair repair,
        plan_partition_repair(view.files(), directory, view.checkpointed_state(directory), parsed));
    ONCELOG_TRY_ASSIGN(PartitionRepair described, describe_repair(view.files(), directory, repair));
    add_journal_finding(view.journal().corruption, described.before);
    plan.report_.partitions.push_back(std::move(described));
  }
  return plan;
}

Result<RepairReport> apply_repair(FileSystem& files, const RepairPlan& plan) {
  PartitionListing listing;
  listing.data_dir = plan.report().data_dir;
  for (const PartitionRepair& partition : plan.report().partitions)
    listing.partitions.push_back(partition.before.directory.path);
  return lock_and_repair(files, listing, plan.options(), &plan.report());
}

Result<RepairReport> repair_partitions(FileSystem& files, const std::string& path,
                                       const RepairOptions& options) {
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, path));
  return lock_and_repair(files, listing, options, nullptr);
}

}  // namespace oncelog
