// The part of SegmentWriter that leads up to the next group: rolls, barriers, split appends, the
// removal of zero-fill, and failures.
#include "storage/writer/segment_writer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/io/os_error.h"

namespace oncelog {
namespace {

/// The most rolled segments that stay open while they wait for a sync.
constexpr std::size_t kUnsyncedFilesMax = 64;

}  // namespace

SegmentWriter::SegmentWriter(Owner& owner, CommitPipeline& pipeline, SubmitIo submit,
                             RunInBackground run_in_background, const Options& options, End end)
    : owner_(owner),
      pipeline_(&pipeline),
      position_(end.position),
      watermarks_(end.offset),
      submitted_{end.offset, 0},
      stored_(submitted_),
      durable_wanted_end_(end.offset),
      sync_wanted_end_(end.offset),
      options_(options),
      journal_(end.journal.writer),
      tail_(std::move(end.journal.tail)),
      last_batch_(end.journal.last_batch),
      journal_name_(std::move(end.journal.log)),
      submit_(std::move(submit)),
      run_in_background_(std::move(run_in_background)),
      file_(std::move(end.file)) {
  ONCELOG_ASSERT((journal_ == nullptr) == (tail_ == nullptr));
  zeros_.set_options(options.zeros);
  zeros_.restart(end.position);
}

std::int64_t SegmentWriter::size_of(std::span<const Buffer> buffers) {
  std::int64_t bytes = 0;
  for (const Buffer& buffer : buffers)
    bytes += std::ssize(buffer);
  return bytes;
}

void SegmentWriter::set_options(const Options& options) {
  options_ = options;
  zeros_.set_options(options.zeros);
}

void SegmentWriter::enqueue_roll(Offset base, RollMode mode) {
  watermarks_.on_accepted(std::max(base, watermarks_.accepted_end()));
  if (!appends_.has_queued()) want_round(uses_journal());
  appends_.push({base, mode});
}

void SegmentWriter::enqueue_barrier(std::function<void(Status)> reached) {
  appends_.push({.reached = std::move(reached)});
}

void SegmentWriter::request_durable() {
  durable_wanted_end_ = watermarks_.accepted_end();
  if (has_unsynced_direct()) request_sync_to(durable_wanted_end_);
  want_frames();
}

void SegmentWriter::request_sync() {
  request_durable();
  request_sync_to(watermarks_.accepted_end());
}

void SegmentWriter::notify_and_pump() {
  owner_.on_progress();
  pump();
}

void SegmentWriter::pump() {
  if (pumping_) return;  // reentered from a callback
  begin_pump();
  if (reach_group()) want_round(options_.is_durable);
  end_pump();
}

void SegmentWriter::begin_pump() {
  ONCELOG_ASSERT(!pumping_);
  pumping_ = true;
  if (has_unindexed_staged_) index_staged();
}

/// Starts the syncs, barriers and rolls before the next group. Returns whether that can start.
bool SegmentWriter::reach_group() {
  while (!is_stopped()) {
    // Start the sync first. Under load, each new group would otherwise postpone it indefinitely.
    if (sync_wanted()) start_sync();
    if (!appends_.has_queued() || front_blocked()) break;
    if (appends_.next_to_start() != nullptr) return !has_unsynced_piece();
    if (appends_.front_control().reached) {
      appends_.pop_control().reached({});
    } else if (!start_roll()) {
      break;
    }
  }
  return false;
}

/// Starts the work that an item which could not start has requested.
void SegmentWriter::end_pump() {
  if (!is_stopped() && sync_wanted_end_ > watermarks_.synced_end() && sync_wanted()) start_sync();
  if (!is_stopped()) advance_tail();
  if (trim_wanted_ && !is_stopped() && !appends_.has_queued() && !file_busy() &&
      syncs_in_flight_ == 0)
    trim_wanted_ = !trim();
  pumping_ = false;
}

/// The unsynced bytes are at their limit until a sync or a journal frame completes.
void SegmentWriter::request_room() {
  if (pending_frames_ > 0) {
    want_frames();
  } else {
    request_sync_to(watermarks_.staged_end());
  }
}

void SegmentWriter::note_last_batch(std::int64_t position, std::span<const std::byte> batches) {
  for (std::size_t at = 0; at < batches.size();) {
    last_batch_.position = position + static_cast<std::int64_t>(at);
    last_batch_.crc = load_be<std::uint32_t>(batches, at + batch_field::kCrc.offset);
    at += kBatchLogOverheadBytes +
          load_be<std::uint32_t>(batches, at + batch_field::kBatchLength.offset);
  }
}

/// Pieces are always direct, because a journal entry holds whole appends.
void SegmentWriter::write_piece() {
  if (unsynced_bytes() > 0) return request_room();
  QueuedWrite* const write = appends_.next_to_start();
  ONCELOG_ASSERT(write != nullptr);
  if (!split_) split_ = std::make_unique<SplitAppend>(std::move(write->bytes));
  std::vector<Buffer> piece;
  piece.push_back(split_->next_piece(options_.unsynced_bytes_max));
  const std::int64_t bytes = size_of(piece);
  piece_end_bytes_ = submitted_.bytes + bytes;
  if (split_->is_done()) {
    const Buffer whole = split_->whole();
    note_last_batch(position_ + bytes - std::ssize(whole), whole.bytes());
    submitted_.offset = appends_.start().end;
    split_.reset();
  }
  write_batches(std::move(piece), bytes, false);
}

/// Starts to remove the zero-fill durably. Returns true if there is none.
/// REQUIRES: no write is in flight.
bool SegmentWriter::trim() {
  ONCELOG_ASSERT(!runs(FileTask::kWrite));
  if (!zeros_.is_ahead_of(position_)) return true;
  begin_task(FileTask::kTrim);
  auto status = std::make_shared<Status>();
  run_in_background_(
      [file = file_, position = position_, status] { *status = file->truncate(position); },
      [this, status] {
        if (!status->ok()) return finish_trim(*status);
        // Through the queue, so that the trims of many logs overlap.
        IoRequest request;
        request.kind = IoRequest::Kind::kSync;
        request.file = file_;
        submit_(std::move(request), [this](IoCompletion&& done) {
          if (!done.status.ok()) has_failed_sync_ = true;
          finish_trim(done.status.ok() ? Status{} : as_sync_failure(done.status.error()));
        });
      });
  return false;
}

void SegmentWriter::finish_trim(const Status& status) {
  end_task(FileTask::kTrim);
  if (!failed() && !status.ok()) {
    fail(status.error());
    return;
  }
  if (!status.ok()) owner_.on_writer_failed(status.error());
  zeros_.restart(position_);
  if (journal_log_ != nullptr) pipeline_->want_round(CommitPipeline::Start::kAfterCallbacks);
  notify_and_pump();
}

/// Returns true if the roll is staged, so that the next item can follow at once.
bool SegmentWriter::start_roll() {
  const Offset base = appends_.front_control().base;
  // `base` may be below the log end after a truncation inside a batch.
  ONCELOG_ASSERT(!runs(FileTask::kWrite));
  if (stage_roll()) return true;
  if (!drain_tail()) return false;
  const bool sync_first = options_.is_durable || appends_.front_control().mode == RollMode::kSynced;
  if (sync_first || unsynced_files_.size() >= kUnsyncedFilesMax) {
    if (watermarks_.synced_end() < stored_.offset || syncs_in_flight_ > 0) {
      request_sync_to(stored_.offset);
      return false;
    }
  }
  // Recovery would take zero-fill in this segment for the end of the log (zero_ahead.h).
  if (!trim()) return false;
  if (current_dirty_) {  // synced concurrently with writes to the new segment
    unsynced_files_.push_back(file_);
    current_dirty_ = false;
    request_sync_to(stored_.offset);
  }
  begin_task(FileTask::kCreate);
  owner_.on_roll_needed(base);
  return false;
}

/// Appends continue in the segment of the roll at the front of the queue.
void SegmentWriter::enter_segment(Offset base) {
  position_ = 0;
  zeros_.restart(0);
  last_batch_ = {base};
  appends_.pop_control();
}

void SegmentWriter::roll_done(Result<std::shared_ptr<File>> file, std::shared_ptr<TailFile> tail) {
  end_task(FileTask::kCreate);
  if (failed()) {
    owner_.on_progress();
    return;
  }
  if (!file.ok()) {
    fail(file.error());
    return;
  }
  file_ = std::move(file).value();
  current_dirty_ = false;
  if (is_rolling()) {
    tail_->set_file(file_);
    sealed_tail_.reset();
  } else {
    tail_ = std::move(tail);
    enter_segment(appends_.front_control().base);
  }
  notify_and_pump();
}

/// Repeats a write without its zero-fill if the disk was full.
void SegmentWriter::on_write_failed(IoCompletion&& completion) {
  const Error& error = completion.status.error();
  if (error.code != ErrorCode::kDiskFull || completion.buffers.size() <= group_buffer_count_)
    return fail(error);
  zeros_.disable();
  completion.buffers.resize(group_buffer_count_);
  submit_write(std::move(completion.buffers));
}

void SegmentWriter::fail(const Error& error) {
  if (fail_after_frames(error)) return;
  abandon(error);
  owner_.on_writer_failed(error);
}

void SegmentWriter::abandon(const Error& why) {
  index_staged();
  health_ = Health::kFailed;
  if (pipeline_ != nullptr) pipeline_->remove(*this);
  leave_arena();
  split_.reset();
  queued_bytes_ = 0;
  for (const AppendList::Control& control : appends_.take_controls()) {
    if (control.reached) control.reached(why);
  }
}

void SegmentWriter::release_files() {
  ONCELOG_ASSERT(quiet());
  ONCELOG_ASSERT(failed() || stored_.bytes == submitted_.bytes);
  if (pipeline_ != nullptr) std::exchange(pipeline_, nullptr)->remove(*this);
  if (journal_log_ != nullptr)
    journal_->leave(*journal_log_, watermarks_.durable_end(), watermarks_.synced_end(),
                    unsynced_tail());
  journal_log_ = nullptr;
  journal_ = nullptr;
  tail_.reset();
  sealed_tail_.reset();
  released_ = {};
  file_.reset();
  unsynced_files_.clear();
  zeros_.restart(0);
}

}  // namespace oncelog
