// Offline repair: rebuilds indexes, producer snapshots and the leader epoch checkpoint from the
// batches, and on request truncates a log at its first corrupt batch. If a tiered log has
// uploaded that batch, the segments up to it are set aside instead, and the bucket serves them.
//
//   ONCELOG_TRY_ASSIGN(const RepairPlan plan, plan_repair(io->files(), "data/orders-0"));
//   if (approve(plan.report())) ONCELOG_TRY(apply_repair(io->files(), plan));
//
// A repair that is interrupted, also by a power loss, can be planned and applied again.
// THREADS  any thread. Calls block.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/verify.h"

namespace oncelog {

struct RepairOptions {
  /// Truncate at the first corrupt batch. This also removes all valid batches after it; the removed
  /// bytes are kept in oncelog-damaged-* files. If false, such a log is not modified.
  bool truncate = false;
  /// A topic id (22 characters) to write to partition.metadata. Requires exactly one partition.
  std::optional<std::string> topic_id = {};
};

struct RepairAction {
  std::string description;  ///< for people; the wording may change between releases
  friend bool operator==(const RepairAction&, const RepairAction&) = default;
};

/// A transaction that is open after a truncation. If it had ended before, no coordinator will end
/// it again, and it blocks read_committed consumers until a marker is appended.
struct TruncatedTxn {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  /// The producer's first readable marker in the removed data. Corrupt bytes may hide an earlier
  /// one.
  std::optional<ControlType> marker = {};
  Offset marker_offset = kNoOffset;
};

struct RepairTruncation {
  Offset log_end = 0;       ///< after the repair
  Offset previous_end = 0;  ///< according to the checkpoints and the readable batches
  std::int64_t markers_removed =
      0;  ///< readable markers, including those of wholly removed transactions
  std::vector<TruncatedTxn> open_transactions;
};

struct PartitionRepair {
  VerifyReport before;                ///< the partition before the repair, with its path
  std::vector<RepairAction> actions;  ///< in order of execution
  /// Errors that the actions do not fix: predicted in a plan, verified again once `applied`.
  std::vector<VerifyFinding> remaining;
  bool needs_truncation = false;  ///< only RepairOptions::truncate can repair this log
  bool applied = false;           ///< there were actions, and they were executed
  std::optional<RepairTruncation> truncation = {};  ///< set if the actions remove data
};

struct RepairReport {
  std::string data_dir;
  std::vector<PartitionRepair> partitions;

  /// Whether any partition has remaining errors.
  bool has_errors() const;
};

/// The result of `plan_repair`. A plain value that holds no lock and no open file.
class RepairPlan {
 public:
  const RepairOptions& options() const { return options_; }
  const RepairReport& report() const { return report_; }

 private:
  friend Result<RepairPlan> plan_repair(FileSystem& files, const std::string& path,
                                        const RepairOptions& options);
  RepairPlan() = default;

  RepairOptions options_;
  RepairReport report_;
};

/// Plans the repair of a partition directory, or of every partition in a data directory. Reads all
/// batches, including those that are only in a journal, takes no lock and modifies nothing. Errors:
/// - those of `list_partitions`.
/// - kInvalidArgument: a directory is not named <topic>-<partition>, or `topic_id` is invalid.
/// - kDamaged: meta.properties is malformed.
/// - kIo: a file of a partition, or a checkpoint file, cannot be read.
Result<RepairPlan> plan_repair(FileSystem& files, const std::string& path,
                               const RepairOptions& options = {});

/// Locks the data directory and durably executes the plan. Each partition with actions is analyzed
/// again first, so an outdated plan is never executed. If the call fails, earlier partitions may
/// already be repaired. Errors:
/// - those of `plan_repair`.
/// - kLocked: a broker or Store is using the data directory.
/// - kBusy: a partition changed after it was planned. Plan again.
/// - kPolicyViolation: a crash left a journal (PartitionDirectory::has_journal). Open and close a
///   Store to replay it, then plan again.
/// - kIo, kDiskFull: a write failed.
Result<RepairReport> apply_repair(FileSystem& files, const RepairPlan& plan);

/// Plans and applies under one lock, which saves the second analysis. Errors: as `apply_repair`,
/// except kBusy.
Result<RepairReport> repair_partitions(FileSystem& files, const std::string& path,
                                       const RepairOptions& options = {});

}  // namespace oncelog
