// Segment writer: groups, syncs and rolls.
#include "storage/writer/segment_writer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/io/os_error.h"

namespace oncelog {
namespace {

/// The most rolled segments that stay open while they wait for a sync.
constexpr std::size_t kUnsyncedFilesMax = 64;
/// From this size, transferring a group costs more than a sync, so the two may overlap.
constexpr std::int64_t kLargeGroupBytes = 256 << 10;
/// Indexing this many appends takes longer than starting their writeback.
constexpr std::size_t kLongGroup = 16;

std::int64_t size_of(std::span<const Buffer> buffers) {
  std::int64_t bytes = 0;
  for (const Buffer& buffer : buffers)
    bytes += static_cast<std::int64_t>(buffer.size());
  return bytes;
}

}  // namespace

SegmentWriter::SegmentWriter(Owner& owner, SubmitIo submit, RunInBackground run_in_background,
                             const Options& options, End end)
    : owner_(owner),
      position_(end.position),
      watermarks_(end.offset),
      submitted_{end.offset, 0},
      stored_(submitted_),
      durable_wanted_end_(end.offset),
      sync_wanted_end_(end.offset),
      options_(options),
      submit_(std::move(submit)),
      run_in_background_(std::move(run_in_background)),
      file_(std::move(end.file)) {
  zeros_.set_options(options.zeros);
  zeros_.restart(end.position);
}

void SegmentWriter::set_options(const Options& options) {
  options_ = options;
  zeros_.set_options(options.zeros);
}

void SegmentWriter::notify_and_submit() {
  owner_.on_progress();
  submit_queued();
}

void SegmentWriter::enqueue_write(QueuedWrite& write) {
  trim_wanted_ = false;  // the log is no longer idle
  queued_bytes_ += std::ssize(write.bytes);
  watermarks_.on_accepted(write.end);
  if (!failed()) queue_.push(write);
}

void SegmentWriter::enqueue_roll(Offset base, Roll roll) {
  watermarks_.on_accepted(std::max(base, watermarks_.accepted_end()));
  queue_.push({base, roll});
}

void SegmentWriter::enqueue_barrier(std::function<void(Status)> reached) {
  queue_.push({.reached = std::move(reached)});
}

void SegmentWriter::request_durable() {
  durable_wanted_end_ = watermarks_.accepted_end();
  if (has_unsynced_bypass()) request_sync_to(durable_wanted_end_);
  journal_router_.want_frames();
}

void SegmentWriter::request_sync() {
  request_durable();
  request_sync_to(watermarks_.accepted_end());
}

void SegmentWriter::pump() {
  gathering_ = false;
  submit_queued();
}

void SegmentWriter::submit_queued() {
  if (pumping_) return;  // reentered from a callback
  pumping_ = true;
  if (unreported_ > 0) finish_turn();
  bool progress = true;
  while (progress && !is_stopped()) {
    // Start the sync first. Under load, each new group would otherwise postpone it indefinitely.
    if (sync_wanted()) start_sync();
    progress = !queue_.empty() && !front_blocked() && start_front();
  }
  if (!is_stopped()) advance_tail();
  const bool is_drained = queue_.empty() && !file_busy() && syncs_in_flight_ == 0;
  if (trim_wanted_ && is_drained && !is_stopped()) trim_wanted_ = !trim();
  pumping_ = false;
}

bool SegmentWriter::start_front() {
  bool is_done = true;
  if (queue_.front_write() != nullptr) {
    is_done = start_write();
  } else if (queue_.front_control().reached) {
    queue_.pop_control().reached({});
  } else {
    is_done = start_roll();
  }
  return is_done || sync_wanted();  // an item that could not start may have requested a sync
}

/// Whether a group keeps growing: while a sync is in flight, and until the owner's next round.
bool SegmentWriter::must_gather() const {
  if (!options_.sync_before_roll || queued_bytes_ >= kLargeGroupBytes) return false;
  return gathering_ || syncs_in_flight_ > 0;
}

bool SegmentWriter::group_fits(std::int64_t group_bytes, std::int64_t next_bytes) const {
  if (group_bytes + next_bytes > options_.group_bytes_max && group_bytes > 0) return false;
  if (!options_.sync_before_roll) return true;
  return unsynced_bytes() + group_bytes + next_bytes <= options_.unsynced_bytes_max;
}

/// Returns true if the group is staged, so that the next item can follow at once.
bool SegmentWriter::start_write() {
  if (has_unsynced_piece()) return false;
  const bool is_split = split_ || must_split(*queue_.front_write());
  if (!is_split && may_stage()) {
    const JournalRouter::Route route = journal_router_.choose_route(queued_bytes_);
    if (route == JournalRouter::Route::kNotYet) return false;
    if (route == JournalRouter::Route::kJournal) return stage_group();
  }
  if (!drain_tail() || must_gather()) return false;
  if (is_split) {
    start_piece();
  } else {
    start_group();
  }
  return false;
}

bool SegmentWriter::must_split(const QueuedWrite& write) const {
  return options_.sync_before_roll && std::ssize(write.bytes) > options_.unsynced_bytes_max;
}

/// The unsynced bytes are at their limit until a sync or a journal frame completes.
void SegmentWriter::request_room() {
  if (journal_router_.has_pending_frames()) {
    journal_router_.want_frames();
  } else {
    request_sync_to(watermarks_.staged_end());
  }
}

/// Pieces bypass the journal, whose entries hold whole appends.
void SegmentWriter::start_piece() {
  ONCELOG_ASSERT(queue_.front_write() != nullptr);
  if (unsynced_bytes() > 0) return request_room();
  if (!split_) split_ = std::make_unique<SplitAppend>(std::move(queue_.front_write()->bytes));
  IoRequest request;
  request.buffers.push_back(split_->next_piece(
      ONCELOG_MUTANT(kWriteUnsplit) ? kSegmentBytesMax : options_.unsynced_bytes_max));
  const std::int64_t bytes = size_of(request.buffers);
  piece_end_bytes_ = submitted_.bytes + bytes;
  group_count_ = 0;
  if (split_->is_done()) {
    std::vector<Buffer> batches;
    batches.push_back(split_->whole());
    journal_router_.bypass(position_ + bytes - size_of(batches), batches);
    group_count_ = 1;
    submitted_.offset = queue_.pop_write().end;
    split_.reset();
  }
  submit_batches(std::move(request), false);
}

/// Removes the next group from the queue. The group is empty if it has to wait.
SegmentWriter::Group SegmentWriter::take_group() {
  Group group{queue_.front_write()};
  while (const QueuedWrite* const write = queue_.front_write()) {
    if (!group_fits(group.bytes, std::ssize(write->bytes))) break;
    ++group.count;
    group.bytes += std::ssize(write->bytes);
    if (write->wants_commit || write->end <= durable_wanted_end_) ++group.commits_wanted;
    submitted_.offset = queue_.pop_write().end;
  }
  if (group.count == 0) request_room();
  return group;
}

void SegmentWriter::start_group() {
  ONCELOG_ASSERT(!split_);
  const Group group = take_group();
  if (group.count == 0) return;
  if (group.commits_wanted > 0) request_sync_to(submitted_.offset);
  IoRequest request;
  request.buffers = std::move(group_buffers_);
  for (QueuedWrite* write = group.first; request.buffers.size() < group.count;
       write = write->next_write)
    request.buffers.push_back(std::move(write->bytes));
  group_count_ = request.buffers.size();
  journal_router_.bypass(position_, request.buffers);
  submit_batches(std::move(request), options_.sync_before_roll);
}

/// Writes the request's buffers at the end of the segment. In this file a commit is a group commit:
/// a write and the sync that makes it durable.
void SegmentWriter::submit_batches(IoRequest request, bool is_commit) {
  const std::int64_t bytes = size_of(request.buffers);
  request.kind = IoRequest::Kind::kWrite;
  request.file = file_;
  request.position = position_;
  submitted_.bytes += bytes;
  bypass_end_bytes_ = submitted_.bytes;
  ONCELOG_ASSERT(!options_.sync_before_roll || unsynced_bytes() <= options_.unsynced_bytes_max ||
                 ONCELOG_MUTANT(kWriteUnsplit));
  position_ += bytes;
  current_dirty_ = true;
  queued_bytes_ -= bytes;
  add_zero_fill(request, is_commit);
  submit_group(std::move(request));
}

void SegmentWriter::submit_group(IoRequest request) {
  begin_task(FileTask::kWrite);
  submit_(std::move(request), [this](IoCompletion&& done) { finish_group(std::move(done)); });
}

void SegmentWriter::add_zero_fill(IoRequest& request, bool is_commit) {
  group_zeros_at_ = request.buffers.size();
  if (is_commit) {
    add_zeros(zeros_.on_commit_write(position_), request.buffers);
  } else {
    zeros_.on_write(position_);
  }
}

/// Repeats a write without its zero-fill if the disk was full. Returns whether it did.
bool SegmentWriter::write_without_zeros(IoCompletion& completion) {
  const bool was_full =
      !completion.status.ok() && completion.status.error().code == ErrorCode::kDiskFull;
  if (!was_full || completion.buffers.size() <= group_zeros_at_) return false;
  zeros_.disable();
  IoRequest request;
  request.file = file_;
  request.buffers = std::move(completion.buffers);
  request.buffers.resize(group_zeros_at_);
  request.position = position_ - size_of(request.buffers);
  submit_group(std::move(request));
  return true;
}

void SegmentWriter::finish_group(IoCompletion&& completion) {
  end_task(FileTask::kWrite);
  if (failed()) {
    owner_.on_progress();  // this may have been the last I/O in flight
    return;
  }
  if (write_without_zeros(completion)) return;
  if (!completion.status.ok()) {
    fail(completion.status.error());
    return;
  }
  // Starting writeback can block, which the driver may do only where the write itself could.
  const bool may_block = completion.path != IoPath::kRing && completion.path != IoPath::kWorker;
  if (may_block && group_count_ >= kLongGroup && sync_wanted_end_ >= submitted_.offset) {
    const std::span<const Buffer> written(completion.buffers);
    const std::int64_t begin = position_ - size_of(written.first(group_zeros_at_));
    // Keeps the disk busy while the batches are indexed. It is only a hint, so errors are ignored.
    static_cast<void>(file_->start_writeback(begin, size_of(written)).ok());
  }
  group_buffers_ = std::move(completion.buffers);
  group_buffers_.clear();  // frees the appends' bytes
  if (group_count_ > 0) owner_.on_writes_done(group_count_, false);
  stored_ = submitted_;
  watermarks_.on_in_file(stored_.offset);
  notify_and_submit();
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
  notify_and_submit();
}

/// Returns true if the roll is staged, so that the next item can follow at once.
bool SegmentWriter::start_roll() {
  const Offset base = queue_.front_control().base;
  // `base` may be below the log end after a truncation inside a batch.
  ONCELOG_ASSERT(!runs(FileTask::kWrite));
  if (stage_roll()) return true;
  if (!drain_tail()) return false;
  const bool sync_first = options_.sync_before_roll || queue_.front_control().mode == Roll::kSynced;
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
  journal_router_.on_roll(base);
  queue_.pop_control();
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
  if (memory_.is_rolling()) {
    memory_.finish_roll(file_);
  } else {
    memory_.set_active(std::move(tail));
    enter_segment(queue_.front_control().base);
  }
  notify_and_submit();
}

bool SegmentWriter::sync_wanted() const {
  // A sync waits for the write that it should cover, so that one sync serves the whole group.
  if (runs(FileTask::kWrite) || runs(FileTask::kTailWrite) || syncs_in_flight_ > 0) return false;
  if (has_writable_tail() && stored_.offset < sync_wanted_end_) return false;
  const Offset synced_end = watermarks_.synced_end();
  return has_unsynced_piece() || (sync_wanted_end_ > synced_end && stored_.offset > synced_end);
}

void SegmentWriter::start_sync() {
  sync_covers_ = sync_point();
  sync_files_ = std::move(unsynced_files_);
  unsynced_files_.clear();
  if (current_dirty_) sync_files_.push_back(file_);
  current_dirty_ = false;
  ONCELOG_ASSERT(!sync_files_.empty());
  syncs_in_flight_ = static_cast<std::uint32_t>(sync_files_.size());
  for (const std::shared_ptr<File>& file : sync_files_) {
    IoRequest request;
    request.kind = IoRequest::Kind::kSync;
    request.file = file;
    submit_(std::move(request), [this](IoCompletion&& done) { finish_sync(std::move(done)); });
  }
}

void SegmentWriter::finish_sync(IoCompletion&& completion) {
  ONCELOG_ASSERT(syncs_in_flight_ > 0);
  --syncs_in_flight_;
  if (!completion.status.ok()) completion.status = as_sync_failure(completion.status.error());
  if (failed()) {
    // The first error may have been one that the owner recovers from.
    if (!completion.status.ok()) owner_.on_writer_failed(completion.status.error());
    owner_.on_progress();
    return;
  }
  if (!completion.status.ok() && !ONCELOG_MUTANT(kFailedSyncRetried)) {
    fail(completion.status.error());
    return;
  }
  if (syncs_in_flight_ > 0) return;
  sync_files_.clear();
  const std::int64_t commit_bytes = sync_covers_.end.bytes - durable_bytes_;
  gathering_ = queue_.front_write() != nullptr;
  // If the journal already made the data durable, no commit waits for this sync or needs zero-fill.
  const bool is_commit = options_.sync_before_roll && commit_bytes > 0;
  if (is_commit) zeros_.on_commit(commit_bytes);
  on_synced(sync_covers_);
}

void SegmentWriter::on_synced(const SyncPoint& covered) {
  durable_bytes_ = std::max(durable_bytes_, covered.end.bytes);
  watermarks_.on_synced(covered.end.offset);
  journal_router_.on_synced(covered.first_frame_left);
  notify_and_submit();
}

void SegmentWriter::fail(const Error& error) {
  if (fail_after_frames(error)) return;
  abandon(error);
  owner_.on_writer_failed(error);
}

void SegmentWriter::abandon(const Error& why) {
  finish_turn();
  health_ = Health::kFailed;
  leave_arena();
  WriteQueue dropped = std::exchange(queue_, {});
  split_.reset();
  queued_bytes_ = 0;
  for (dropped.drop_writes(); !dropped.empty(); dropped.drop_writes()) {
    if (const auto reached = dropped.pop_control().reached) reached(why);
  }
}

void SegmentWriter::release_files() {
  ONCELOG_ASSERT(quiet());
  ONCELOG_ASSERT(failed() || stored_.bytes == submitted_.bytes);
  journal_router_.leave(watermarks_.durable_end());
  memory_ = {};
  file_.reset();
  unsynced_files_.clear();
  sync_files_.clear();
  zeros_.restart(0);
}

}  // namespace oncelog
