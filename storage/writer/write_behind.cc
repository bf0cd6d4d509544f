// The part of SegmentWriter that commits through the journal: it stages groups and rolls, follows
// their frames, and later writes the tail and creates the segment.
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_writer.h"
#include "storage/writer/segment_writer.h"

namespace oncelog {

void SegmentWriter::use_journal(JournalBinding binding, std::shared_ptr<TailFile> tail) {
  ONCELOG_ASSERT(quiet() && (binding.writer == nullptr) == (tail == nullptr));
  journal_router_ = JournalRouter(std::move(binding), *this);
  memory_.set_active(std::move(tail));
}

bool SegmentWriter::may_stage() const {
  return options_.sync_before_roll && journal_router_.takes(queued_bytes_);
}

bool SegmentWriter::request_turn() {
  if (!may_stage()) return false;
  prefetch_lines<1>(&memory_.active());
  journal_router_.want_turn();
  return true;
}

void SegmentWriter::take_turn() {
  journal_router_.begin_turn();
  pump();
  journal_router_.end_turn();
}

bool SegmentWriter::stage_queued() {
  if (pumping_ || !may_stage()) return false;
  if (!queue_.empty()) take_turn();
  finish_turn();
  return queue_.empty() && !is_stopped() && !front_blocked() && !has_unsynced_bypass();
}

/// Returns whether the next item can follow at once.
bool SegmentWriter::stage_group() {
  if (has_unsynced_bypass()) {  // J2
    request_sync_to(submitted_.offset);
    return false;
  }
  const Group group = take_group();
  if (group.count == 0) return false;
  const std::int64_t begin = std::exchange(position_, position_ + group.bytes);
  submitted_.bytes += group.bytes;
  queued_bytes_ -= group.bytes;
  const std::span<std::byte> room =
      journal_router_.add({group.bytes, begin, submitted_, !memory_.is_rolling()});
  auto next = room.begin();
  for (const QueuedWrite* write = group.first; next != room.end(); write = write->next_write)
    next = std::copy_n(write->bytes.bytes().begin(), write->bytes.size(), next);
  memory_.active().append(begin, room, journal()->chunk());
  journal_router_.on_filled(begin, room, memory_.memory_bytes());
  if (group.commits_wanted > 0) journal_router_.want_frames();
  if (ONCELOG_MUTANT(kTailWrittenEarly)) {
    memory_.release(submitted_);
    tail_wanted_bytes_ = submitted_.bytes;
  }
  unreported_ = static_cast<std::uint32_t>(group.count);
  // Usually nothing can proceed before the frame is durable, so the frame is submitted first.
  if (queue_.empty() && group.commits_wanted == group.count && !ONCELOG_MUTANT(kAckBeforeSync))
    return false;
  finish_turn();
  owner_.on_progress();
  return true;
}

void SegmentWriter::finish_turn() {
  if (unreported_ == 0) return;
  owner_.on_writes_done(std::exchange(unreported_, 0), true);
  watermarks_.on_staged(submitted_.offset);
}

/// A failed log's tail stays readable, and must not keep the frames of other logs in memory.
void SegmentWriter::leave_arena() {
  if (!runs(FileTask::kTailWrite)) memory_.detach();
  journal_router_.on_failed();
}

/// Defers the roll at the front of the queue if replay could complete it: the new segment directly
/// follows the old one, which ends with its last batch.
bool SegmentWriter::stage_roll() {
  const Offset base = queue_.front_control().base;
  if (queue_.front_control().mode != Roll::kAny || !may_stage() || memory_.is_rolling())
    return false;
  if (base != submitted_.offset || has_unsynced_bypass() || zeros_.is_ahead_of(position_))
    return false;
  memory_.begin_roll(submitted_, owner_.on_roll_staged(base));
  request_sync_to(base);
  journal_router_.want_frames();
  enter_segment(base);
  return true;
}

/// Prepares for a write or a roll that bypasses the journal. Returns whether it can start.
bool SegmentWriter::drain_tail() {
  tail_wanted_bytes_ = submitted_.bytes;
  journal_router_.want_frames();
  return stored_.bytes == submitted_.bytes && !memory_.is_rolling() &&
         !journal_router_.has_pending_frames();
}

void SegmentWriter::on_frame_durable(const LogMark& end) {
  owner_.prefetch();
  // Even if the log has failed: other entries of the frame may depend on this one.
  durable_bytes_ = std::max(durable_bytes_, end.bytes);
  watermarks_.on_durable(end.offset);
  memory_.release(end);
  end_frame();
}

void SegmentWriter::on_frame_failed(const LogMark& end) {
  finish_turn();
  memory_.release(end);
  request_sync_to(end.offset);
  end_frame();
}

void SegmentWriter::on_frame_lost(const Error& cause) {
  if (!failed()) fail(cause);
  end_frame();
}

void SegmentWriter::end_frame() {
  journal_router_.on_frame_done();
  notify_and_submit();
  // In the middle of a fallback, later frames wait for a sync that this writer will not do.
  if (health_ == Health::kFailing &&
      (!journal_router_.has_pending_frames() || !journal_router_.takes(0))) {
    const Error failure = failure_.error();
    abandon(failure);
    owner_.on_writer_failed(failure);
  }
}

bool SegmentWriter::fail_after_frames(const Error& why) {
  const bool is_reloaded = why.code == ErrorCode::kDiskFull || is_shortage(why);
  if (failed() || !is_reloaded || !journal_router_.has_pending_frames() ||
      !journal_router_.takes(0))
    return false;
  health_ = Health::kFailing;
  failure_ = why;
  journal_router_.want_frames();
  return true;
}

void SegmentWriter::write_tail() {
  tail_wanted_bytes_ = std::max(tail_wanted_bytes_, stored_.bytes + 1);
  if (!runs(FileTask::kTailWrite) && !has_writable_tail()) journal_router_.want_frames();
  submit_queued();
}

void SegmentWriter::sync_file() {
  request_sync_to(submitted_.offset);
  journal_router_.want_frames();
  pump();
}

bool SegmentWriter::must_write_tail() const {
  return stored_.bytes < tail_wanted_bytes_ || stored_.offset < sync_wanted_end_;
}

void SegmentWriter::advance_tail() {
  if (file_busy()) return;
  if (has_writable_tail()) {
    if (must_write_tail()) start_tail_write();
  } else if (memory_.is_rolling() && syncs_in_flight_ == 0 &&
             watermarks_.synced_end() >= memory_.roll_mark().offset) {
    begin_task(FileTask::kCreate);
    owner_.on_roll_needed(memory_.roll_mark().offset);
  }
}

void SegmentWriter::start_tail_write() {
  using Rest = JournalRouter::Rest;
  const LogMark end = memory_.writable_end();
  const Rest rest = end.bytes < memory_.released_end().bytes ? Rest::kAny : Rest::kPending;
  journal_router_.on_tail_write_begun(end.bytes == submitted_.bytes ? Rest::kNone : rest);
  begin_task(FileTask::kTailWrite);
  current_dirty_ = true;
  const std::int64_t bytes = end.bytes - stored_.bytes;
  // A sync that is waiting writes the pages anyway.
  const bool is_paced = journal()->tails().is_paced() && stored_.offset >= sync_wanted_end_;
  const std::int64_t position = memory_.oldest()->stored_end();
  owner_.write_behind(
      [file = file_, tail = memory_.oldest(), parts = memory_.oldest()->front(bytes), position,
       bytes, is_paced]() -> Status {
        ONCELOG_TRY(file->write_parts_at(position, parts));
        if (is_paced) return {};
        // Leaves little for the sync, during which frames would queue behind the segments. The last
        // page is left out, because the next write changes it. Only a hint, so errors are ignored.
        const std::int64_t pages_end =
            position + bytes - (position + bytes) % TailFile::kBlockBytes;
        if (pages_end > position)
          static_cast<void>(file->start_writeback(position, pages_end - position).ok());
        return {};
      },
      [this, end, position, bytes, is_paced](const Status& written) {
        if (is_paced && written.ok() && !failed()) journal()->write_back(*file_, position, bytes);
        finish_tail_write(end, written);
      });
}

void SegmentWriter::finish_tail_write(const LogMark& end, const Status& status) {
  end_task(FileTask::kTailWrite);
  if (failed()) {
    leave_arena();
    return owner_.on_progress();
  }
  if (!status.ok()) return fail(status.error());
  memory_.oldest()->drop_front(end.bytes - stored_.bytes);
  stored_ = end;
  watermarks_.on_in_file(end.offset);
  journal_router_.on_tail_written(memory_.memory_bytes());
  notify_and_submit();
}

/// A sync of the log's own that is still running may yet report that it has dropped pages.
void SegmentWriter::on_shared_sync_done() {
  const std::optional<SyncPoint> covered = std::exchange(shared_sync_covers_, std::nullopt);
  if (!covered || syncs_in_flight_ > 0 || runs(FileTask::kTrim)) return;
  if (covered->end.bytes == stored_.bytes && !file_busy()) current_dirty_ = false;
  on_synced(*covered);
}

}  // namespace oncelog
