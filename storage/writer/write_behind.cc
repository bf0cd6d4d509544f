// The part of SegmentWriter that follows a journaled commit: it writes the tail, creates the
// segment of a deferred roll, and takes over the batches of a frame that failed.
#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "storage/io/device_calls.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_writer.h"
#include "storage/writer/segment_writer.h"

namespace oncelog {
namespace {

/// The write of a tail to its segment, on the thread that writes the tails of all logs.
struct TailWrite {
  std::shared_ptr<File> file;
  std::shared_ptr<TailFile> tail;  // owns `parts`
  std::vector<std::span<const std::byte>> parts;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  bool starts_writeback = false;
  bool checks_residency = true;  // during bursts, the check costs more than a rare read
  bool is_postponed = false;     // the first `run` has written nothing

  /// To append to a page that was evicted, the kernel first reads it. The first call only starts
  /// that read, so that the thread can write other tails meanwhile.
  Status run() {
    constexpr std::int64_t kPageBytes = 4096;
    if (checks_residency && !is_postponed && position % kPageBytes != 0 &&
        !file->is_resident(position - 1, 1)) {
      start_reading(file->native_handle(), position - 1, 1);
      is_postponed = true;
      return {};
    }
    ONCELOG_TRY(file->write_parts_at(position, parts));
    // Leaves little for the sync, during which frames would queue behind the segments. Only a
    // hint, so errors are ignored.
    if (starts_writeback) static_cast<void>(file->start_writeback(position, bytes).ok());
    return {};
  }
};

}  // namespace

/// A failed log's tail stays readable, and must not keep the frames of other logs in memory.
void SegmentWriter::leave_arena() {
  if (tail_ && !runs(FileTask::kTailWrite)) {
    tail_->detach();
    if (is_rolling()) sealed_tail_->detach();
  }
  if (journal_log_ != nullptr) journal_->on_log_failed(*journal_log_);
}

std::shared_ptr<UnsyncedTail> SegmentWriter::unsynced_tail() const {
  if (has_failed_sync_ || !journal_log_->holds_entries()) return nullptr;
  auto unsynced = std::make_shared<UnsyncedTail>();
  unsynced->written = unsynced_files_;
  if (current_dirty_) unsynced->written.push_back(file_);
  const auto add = [&](const std::shared_ptr<TailFile>& tail, std::int64_t bytes) {
    unsynced->segments.push_back({tail, tail->file(), 0, {}});
    if (bytes <= 0) return;
    unsynced->segments.back().position = tail->stored_end();
    unsynced->segments.back().unwritten = tail->front(bytes);
  };
  if (is_rolling()) add(sealed_tail_, std::min(durable_bytes_, roll_end_.bytes) - stored_.bytes);
  add(tail_, durable_bytes_ - (is_rolling() ? roll_end_ : stored_).bytes);
  return unsynced;
}

SegmentWriter::SyncPoint SegmentWriter::sync_point() const {
  if (journal_log_ == nullptr) return {stored_, 0};
  const std::uint64_t unwritten = TailScheduler::first_unwritten(*journal_log_);
  const bool covers_all = unwritten == 0;
  return {stored_, covers_all ? journal_->frames().next_sequence() : unwritten};
}

/// Defers the roll at the front of the queue if replay could complete it: the new segment directly
/// follows the old one, which ends with its last batch.
bool SegmentWriter::stage_roll() {
  const Offset base = appends_.front_control().base;
  if (appends_.front_control().mode != RollMode::kAny || !uses_journal() || is_rolling())
    return false;
  if (base != submitted_.offset || has_unsynced_direct() || zeros_.is_ahead_of(position_))
    return false;
  roll_end_ = submitted_;
  sealed_tail_ = std::exchange(tail_, owner_.on_roll_staged(base));
  request_sync_to(base);
  want_frames();
  enter_segment(base);
  return true;
}

/// Prepares for a direct write or a roll that is not deferred. Returns whether it can start.
bool SegmentWriter::drain_tail() {
  tail_wanted_bytes_ = submitted_.bytes;
  want_frames();
  return stored_.bytes == submitted_.bytes && !is_rolling() && pending_frames_ == 0;
}

void SegmentWriter::on_frame_failed(const LogMark& end) {
  index_staged();
  release_tail(end);
  request_sync_to(end.offset);
  end_frame();
}

void SegmentWriter::on_frame_lost(const Error& cause) {
  if (!failed()) fail(cause);
  end_frame();
}

void SegmentWriter::end_frame() {
  ONCELOG_ASSERT(pending_frames_ > 0);
  --pending_frames_;
  notify_and_pump();
  // In the middle of a fallback, later frames wait for a sync that this writer will not do.
  if (health_ == Health::kFailing && (pending_frames_ == 0 || !journal_->is_open())) {
    const Error failure = failure_.error();
    abandon(failure);
    owner_.on_writer_failed(failure);
  }
}

bool SegmentWriter::fail_after_frames(const Error& why) {
  const bool is_reloaded = why.code == ErrorCode::kDiskFull || is_shortage(why);
  if (failed() || !is_reloaded || pending_frames_ == 0 || !journal_->is_open()) return false;
  health_ = Health::kFailing;
  failure_ = why;
  want_frames();
  return true;
}

void SegmentWriter::write_tail() {
  tail_wanted_bytes_ = std::max(tail_wanted_bytes_, stored_.bytes + 1);
  if (!runs(FileTask::kTailWrite) && !has_writable_tail()) want_frames();
  pump();
}

void SegmentWriter::sync_file() {
  request_sync_to(submitted_.offset);
  want_frames();
  pump();
}

bool SegmentWriter::sync_written() {
  if (watermarks_.synced_end() >= stored_.offset) return false;
  request_sync_to(stored_.offset);
  pump();
  return true;
}

void SegmentWriter::request_sync_soon() {
  if (watermarks_.synced_end() >= submitted_.offset) return;
  if (!uses_journal() || has_unsynced_direct() || is_rolling()) return request_sync();
  drain_tail();  // each write of a tail is followed by a sync
}

void SegmentWriter::advance_tail() {
  if (file_busy()) return;
  if (has_writable_tail()) {
    if (must_write_tail()) start_tail_write();
  } else if (is_rolling() && syncs_in_flight_ == 0 &&
             watermarks_.synced_end() >= roll_end_.offset) {
    begin_task(FileTask::kCreate);
    owner_.on_roll_needed(roll_end_.offset);
  }
}

void SegmentWriter::start_tail_write() {
  const LogMark end = writable_end();
  // No entry that this write leaves out is in an earlier frame.
  std::uint64_t first_left = journal_->frames().durable_sequence() + 1;
  if (end.bytes < released_.bytes) first_left = TailScheduler::first_unwritten(*journal_log_);
  TailScheduler::on_write_begun(*journal_log_, end.bytes == submitted_.bytes ? 0 : first_left);
  const std::shared_ptr<TailFile>& tail = is_rolling() ? sealed_tail_ : tail_;
  begin_task(FileTask::kTailWrite);
  current_dirty_ = true;
  const std::int64_t bytes = end.bytes - stored_.bytes;
  // A sync that is waiting writes the pages anyway.
  const bool is_paced = journal_->tails().is_paced() && stored_.offset >= sync_wanted_end_;
  const bool starts_writeback = !is_paced && !journal_->tails().is_draining();
  const std::int64_t position = tail->stored_end();
  const auto write =
      std::make_shared<TailWrite>(TailWrite{file_, tail, tail->front(bytes), position, bytes,
                                            starts_writeback, !journal_->tails().writes_bursts()});
  const auto run = [write] { return write->run(); };
  const auto finish = [this, end, position, bytes, is_paced](const Status& written) {
    if (is_paced && written.ok() && !failed()) journal_->write_back(*file_, position, bytes);
    if (!is_paced) pipeline_->meter().on_transfer(bytes);
    finish_tail_write(end, written);
  };
  owner_.write_behind(run, [this, write, run, finish](const Status& status) {
    if (write->is_postponed && !failed()) return owner_.write_behind(run, finish);
    finish(status);
  });
}

void SegmentWriter::finish_tail_write(const LogMark& end, const Status& status) {
  end_task(FileTask::kTailWrite);
  if (failed()) {
    leave_arena();
    return owner_.on_progress();
  }
  if (!status.ok()) return fail(status.error());
  (is_rolling() ? sealed_tail_ : tail_)->drop_front(end.bytes - stored_.bytes);
  journal_->written().add(*journal_log_, end.bytes - stored_.bytes);
  stored_ = end;
  watermarks_.on_in_file(end.offset);
  journal_->on_tail_written(*journal_log_, tail_memory_bytes());
  notify_and_pump();
}

/// A sync of the log's own that is still running may yet report that it has dropped pages.
void SegmentWriter::on_shared_sync_done() {
  const std::optional<SyncPoint> covered = std::exchange(shared_sync_covers_, std::nullopt);
  if (!covered || is_syncing()) return;
  if (covered->end.bytes == stored_.bytes && !file_busy()) current_dirty_ = false;
  on_synced(*covered);
}

}  // namespace oncelog
