// Pins segments and pauses appends through the logs' gates.
//
// A pin is an admission that covers all segments, so deletions and swaps avoid them until the log
// is copied. A full disk cancels the pins.
//
// Once the logs are pinned, new appends wait at every gate. When all logs are paused, each records
// its accepted end and resumes, without I/O or a roll. Every append below those ends was submitted
// before any log resumed. So the appends that it depends on, such as the batches before a decision,
// are below the ends too.
#include "txn/log/pinned_log.h"

#include <cstddef>

#include "storage/base/assert.h"
#include "txn/log/open_log_source.h"
#include "txn/log/state/recovery_options.h"
#include "txn/log/visit_logs.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

Status PinnedLog::pin_together(Shard& control, const std::vector<PinnedLog*>& logs) {
  std::vector<std::shared_ptr<LogCore>> cores;
  cores.reserve(logs.size());
  for (PinnedLog* const log : logs) {
    ONCELOG_TRY(wait_for_status(log->log_->route(), [log](const Done& done) { log->pin(done); }));
    cores.push_back(log->log_);
  }
  const auto pause_one = [&logs](LogCore&, std::size_t i) { logs[i]->pause(); };
  const auto resume_one = [&logs](LogCore&, std::size_t i) { logs[i]->resume(); };
  const auto pause_and_resume = [&](Shard::Waiter& waiter) {
    visit_logs(control, cores, pause_one,
               [&] { visit_logs(control, cores, resume_one, [&waiter] { waiter.finish(); }); });
  };
  ONCELOG_TRY(control.run_blocking(pause_and_resume));
  for (const PinnedLog* const log : logs)
    ONCELOG_TRY(log->paused_);
  return {};
}

void PinnedLog::pin(const Done& done) {
  log_->gate().enter(LogOperation::kBackup, [this, done](Admission admission) {
    admission->segments = {0, kUnlimited};
    pin_ = std::move(admission);
    done(log_->check_writable_now());
  });
}

/// The log start offset is taken before any log resumes. A later one could have been raised because
/// of a commit that the copy lacks.
void PinnedLog::pause() {
  paused_ = check_pinned();
  if (paused_.ok()) paused_ = log_->check_writable_now();
  if (!paused_.ok()) return;
  // The flush waits for this admission, and new appends wait for the flush.
  pause_ = log_->gate().hold(LogOperation::kAppend);
  log_->gate().pass(LogOperation::kFlush, [] {});
  const OffsetSnapshot offsets = log_->view().offsets();
  start_.log_start = offsets.local_start.offset;
  start_.stored_log_start = log_->data_dir().stored_log_start(log_->name(), start_.log_start);
  if (log_->embedder_sets_high_watermark()) start_.high_watermark = offsets.high_watermark;
  start_.epochs = log_->epochs();
}

void PinnedLog::resume() {
  if (pause_ == nullptr) return;
  end_ = log_->accepted_position();
  pause_.reset();
}

Status PinnedLog::check_pinned() const {
  if (!pin_->is_cancelled()) return {};
  return make_error(ErrorCode::kBusy,
                    "a truncation, reload, move, deletion or close of the log, or a full disk, "
                    "interrupted the backup")
      .at(to_string(log_->name()));
}

Result<SourceLog> PinnedLog::describe() {
  ShardRoute& route = log_->route();
  ONCELOG_TRY(wait_for_status(route, [this](const Done& done) { log_->make_durable(done); }));
  ONCELOG_TRY_ASSIGN(SourceLog log,
                     run_and_wait<SourceLog>(route, [this] { return describe_pinned(); }));
  ONCELOG_TRY_ASSIGN(log.files.other_files, list_backup_files(files_, log.files.directory, end()));
  return log;
}

/// REQUIRES: the batches below `end_` are durable.
Result<SourceLog> PinnedLog::describe_pinned() const {
  ONCELOG_TRY(check_pinned());
  ONCELOG_TRY(log_->check_writable_now());
  SourceLog log = start_;
  log.producers = std::make_shared<const ProducerCopy>(log_->producers().producers());
  log.producers_end = log_->producers().map_end();
  log.options = recover_options_of(log_->options());
  log.files = describe_running_log(files_, *log_);
  std::vector<SourceSegment>& segments = log.files.segments;
  std::erase_if(segments,
                [this](const SourceSegment& one) { return one.base_offset >= end_.offset; });
  for (const SourceSegment& segment : segments) {
    if (segment.bytes > 0 && (segment.has_index_files || segment.indexes != nullptr) &&
        segment.base_offset < end_.segment_base)
      log.durable_end = segment.object->next_offset();
  }
  if (end_.bytes > 0) {
    SourceSegment& last = segments.back();
    ONCELOG_ASSERT(last.base_offset == end_.segment_base && last.bytes >= end_.bytes);
    if (std::exchange(last.bytes, end_.bytes) > end_.bytes) last.summary.reset();
    last.has_index_files = false;  // they may cover later batches
    last.indexes = nullptr;
  }
  log.log_end = end();
  log.is_end_certain = end_.bytes == 0 || log.log_end > end_.offset;
  if (log.is_end_certain) segments.emplace_back().base_offset = log.log_end;
  log.recovery_point = log.durable_end;
  return log;
}

/// Every operation that changes a pinned segment first cancels the pin.
Result<Offset> PinnedLog::confirm(const SourceFiles& described) {
  ONCELOG_TRY(check_pinned());
  return described.segments.front().base_offset;
}

void PinnedLog::on_corruption(const SegmentFault& fault) {
  log_->damage().on_read_error("backup", fault.error, fault.unconfirmed_end);
}

}  // namespace oncelog
