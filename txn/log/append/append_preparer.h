// Takes appends through the gate, and does the slow work that some need before the Appender sees
// them:
//
// * validation with AppendOptions::validate_in_background;
// * removing a higher leader epoch than the batch's from the epoch file. Recovery adds the epochs
//   that the file lacks, but believes those that it lists;
// * in a cluster, saving a leader epoch before a replica writes its first batch. No CRC covers a
//   batch's epoch, so recovery could otherwise not distinguish a new epoch from a corrupt one;
// * in a cluster, recording an offset gap before the batch that follows it, for the same reason.
//
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <list>

#include "txn/log/append/appender.h"

namespace oncelog {

class AppendPreparer {
 public:
  AppendPreparer(const LogContext& log, DerivedFileWriter& derived_files, LogWriter& writer,
                 Appender& appender)
      : saves_epochs_(log.env.saves_epochs_first),
        log_(log),
        derived_files_(derived_files),
        writer_(writer),
        appender_(appender) {}

  bool is_idle() const { return admission_ == nullptr; }
  /// Whether `op` must be passed to `add`, even if the gate is clear.
  bool wants(const AppendOp& op) const {
    return !is_idle() || op.needs_validation || may_save_epochs(op) || ends_in_gap();
  }
  void add(AppendOp& op);
  /// Later appends wait until the epoch file has lost those entries too.
  void on_epochs_removed() { is_file_ahead_ = true; }

 private:
  struct Step {
    AppendOp* op = nullptr;
    std::int64_t bytes = 0;
    Status outcome = {};
    bool is_large = false;  // see CodecWorkers
    bool has_saved_epochs = false;
    bool has_saved_gaps = false;
  };

  /// A follower's batches can begin epochs. A leader's epoch may still be on its way to the file.
  bool may_save_epochs(const AppendOp& op) const {
    if (is_file_ahead_) return true;
    const bool is_replica = op.options.origin == AppendOrigin::kReplica;
    if (saves_epochs_) return is_replica || !derived_files_.are_epochs_saved();
    return is_replica && !op.input.batches.empty() &&
           op.input.batches.front().header.leader_epoch < log_.metadata.latest_epoch();
  }
  /// After a truncation inside a batch.
  bool ends_in_gap() const {
    return saves_epochs_ &&
           derived_files_.base_for(writer_.ends().accepted_end()) < writer_.ends().accepted_end();
  }
  void advance();
  bool start_preparing(Step& step);
  void start_validation();
  void validate(Step& step) const;
  bool start_saving_epochs(Step& step);
  bool start_saving_gaps(Step& step);

  Admission admission_;  // of all appends in `steps_`
  const bool saves_epochs_;
  bool is_file_ahead_ = false;  // the epoch file may list epochs that the log does not have
  const LogContext log_;
  DerivedFileWriter& derived_files_;
  LogWriter& writer_;
  Appender& appender_;
  std::list<Step> steps_;
  std::int64_t queued_bytes_ = 0;  // there, and at the gate
};

}  // namespace oncelog
