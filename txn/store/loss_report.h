// The losses that keep a log from opening; see oncelog/recorded_loss.h.
//
// THREADS  any thread; calls block.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/log_options.h"

#include "recovery/plan/recover.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

struct CommittedLosses {
  std::int64_t offsets = 0;
  std::vector<Error> errors = {};  ///< one for each loss
  Status refusal = {};             ///< the first that concerns more than a table
};

/// Durably records the losses that applying the plan would hide. Returns all that are recorded, and
/// adds them to the plan's report.
Result<CommittedLosses> record_committed_losses(FileSystem& files, RecoveryPlan& plan,
                                                const LogOptions& options);
/// kDamaged until the loss is accepted. Does no I/O unless the startup found one.
Status check_no_lost_journal(FileSystem& files, DataDir& data_dir);
/// Erases the logs that have a directory, even one that a deletion or a move has renamed.
Status keep_logs_without_directory(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                                   std::vector<TopicPartition>& names);
/// For a log that does not exist: kDamaged if it has had records, and was neither deleted nor
/// moved. Does no I/O unless a checkpoint shows records.
Status check_directory_not_lost(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                                const TopicPartition& name);
/// `accepted_path` is the argument of the command that accepts the loss.
Error unaccepted_loss_error(const std::string& loss, const std::string& directory,
                            const std::string& accepted_path);

/// Call once a new directory of the log is placed. See missing_logs.h.
void remove_deletion_markers(FileSystem& files, std::span<const std::unique_ptr<DataDir>> all,
                             const TopicPartition& name);

}  // namespace oncelog
