// A log has one preparation in flight, so logs share the workers fairly.
#include "txn/log/append/append_preparer.h"

#include <algorithm>
#include <vector>

#include "oncelog/verify.h"

#include "txn/log/append/append_validation.h"
#include "txn/log/state/codec_workers.h"

namespace oncelog {

void AppendPreparer::add(AppendOp& op) {
  if (const Status room = appender_.check_room(op, queued_bytes_); !room.ok())
    return appender_.refuse(op, room.error());
  const std::int64_t bytes = op.memory_bytes();
  queued_bytes_ += bytes;
  log_.gate.pass(LogOperation::kAppend, [this, &op, bytes] {
    steps_.push_back({&op, bytes});
    if (!is_idle()) return;
    admission_ = log_.gate.hold(LogOperation::kAppend);
    advance();
  });
}

void AppendPreparer::advance() {
  while (!steps_.empty()) {
    if (start_preparing(steps_.front())) return;
    const Step step = std::move(steps_.front());
    steps_.pop_front();
    queued_bytes_ -= step.bytes;
    step.outcome.ok() ? appender_.append(*step.op)
                      : appender_.refuse(*step.op, step.outcome.error());
  }
  admission_.reset();
}

/// Returns false if the append is ready or has failed. Otherwise `advance` is called later.
bool AppendPreparer::start_preparing(Step& step) {
  if (step.outcome.ok()) step.outcome = log_.lifecycle.check_writable();
  if (step.outcome.ok()) step.outcome = appender_.check_space(*step.op);
  if (!step.outcome.ok()) return false;
  if (!log_.lifecycle.is_open()) {  // no task may start while the log reloads
    step.has_saved_epochs = step.has_saved_gaps = false;
    log_.gate.resume([this] { advance(); });
    return true;
  }
  if (!step.op->needs_validation) return start_saving_epochs(step) || start_saving_gaps(step);
  start_validation();
  return true;
}

void AppendPreparer::start_validation() {
  constexpr std::size_t kTaskStepsMax = 8;
  constexpr std::int64_t kTaskBytesMax = 256 << 10;
  const bool is_large = steps_.front().is_large;
  std::vector<Step*> taken;
  std::int64_t bytes = 0;
  for (Step& step : steps_) {
    if (!step.op->needs_validation || step.is_large != is_large) break;
    taken.push_back(&step);
    bytes += step.bytes;
    if (is_large || bytes >= kTaskBytesMax || taken.size() == kTaskStepsMax) break;
  }
  const auto work = [this, taken] {
    for (Step* const step : taken)
      validate(*step);
    return Status();
  };
  log_.tasks.run(
      work, [this](const Status&) { advance(); }, log_.env.codecs->get(is_large));
}

/// On a worker.
void AppendPreparer::validate(Step& step) const {
  ValidationRules rules = validation_rules_for(*step.op, log_.hot, *log_.env.clock);
  const bool is_capped =
      !step.is_large && rules.limits.batch_bytes_max > CodecWorkers::kOrdinaryBytesMax;
  if (is_capped) rules.limits.batch_bytes_max = CodecWorkers::kOrdinaryBytesMax;
  step.op->input = {};
  const Status outcome = validate_append(step.op->bytes, rules, step.op->input);
  const bool may_exceed_cap = !outcome.ok() && outcome.error().code == ErrorCode::kCorruptBatch &&
                              exceeds_decode_limit(outcome.error());
  step.is_large = is_capped && may_exceed_cap;
  if (step.is_large) return;
  step.op->needs_validation = false;
  step.outcome = outcome;
}

bool AppendPreparer::start_saving_epochs(Step& step) {
  const AppendOp& op = *step.op;
  if (!may_save_epochs(op) || step.has_saved_epochs) return false;
  const auto is_current = [latest = log_.metadata.latest_epoch()](const ValidatedBatch& batch) {
    return batch.header.leader_epoch < 0 || batch.header.leader_epoch == latest;
  };
  if (!is_file_ahead_ && derived_files_.are_epochs_saved() &&
      std::all_of(op.input.batches.begin(), op.input.batches.end(), is_current))
    return false;
  // The append may still be rejected, so the entries of stored batches must stay in the file.
  const Offset last = derived_files_.base_for(writer_.ends().accepted_end()) - 1;
  const LeaderEpochCache epochs =
      appender_.epochs_after(op, log_.metadata.epochs().epoch_at(last).value_or(0));
  if (derived_files_.has_saved(epochs)) {
    is_file_ahead_ = epochs != log_.metadata.epochs();
    return false;
  }
  is_file_ahead_ = step.has_saved_epochs = true;
  derived_files_.save_epochs(epochs,
                             [this, &step, before = log_.metadata.epochs()](const Status& saved) {
                               // If retention has dropped an epoch meanwhile, it is replacing the
                               // file without the new one.
                               step.has_saved_epochs = log_.metadata.epochs() == before;
                               step.outcome = saved;
                               advance();
                             });
  log_.tasks.expedite_saves();
  return true;
}

bool AppendPreparer::start_saving_gaps(Step& step) {
  if (!saves_epochs_ || std::exchange(step.has_saved_gaps, true)) return false;
  Offset next = writer_.ends().accepted_end();
  Offset gaps_end = ends_in_gap() ? next : kNoOffset;
  if (step.op->options.origin == AppendOrigin::kReplica) {
    for (const ValidatedBatch& batch : step.op->input.batches) {
      if (batch.header.base_offset > next) gaps_end = batch.header.base_offset;
      next = batch.header.next_offset();
    }
  }
  if (gaps_end == kNoOffset) return false;
  log_.env.data_dir->raise_gaps_end(log_.metadata.name(), gaps_end);
  derived_files_.write_offset_checkpoints([this, &step](const Status& saved) {
    step.outcome = saved;
    advance();
  });
  log_.tasks.expedite_saves();
  return true;
}

}  // namespace oncelog
