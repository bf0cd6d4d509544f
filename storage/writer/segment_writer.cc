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
      submit_(std::move(submit)),
      run_in_background_(std::move(run_in_background)),
      options_(options),
      file_(std::move(end.file)),
      position_(end.position),
      watermarks_(end.offset),
      synced_end_(end.offset),
      sync_wanted_end_(end.offset) {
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

void SegmentWriter::enqueue_write(Buffer bytes, Offset end_offset, bool durable) {
  trim_wanted_ = false;  // the log is no longer idle
  queued_bytes_ += static_cast<std::int64_t>(bytes.size());
  watermarks_.on_accepted(end_offset);
  queue_.push_back({Item::Kind::kWrite, std::move(bytes), end_offset, durable, {}});
}

void SegmentWriter::enqueue_roll(Offset base, bool synced) {
  watermarks_.on_accepted(std::max(base, watermarks_.accepted_end()));
  queue_.push_back({Item::Kind::kRoll, {}, base, synced, {}});
}

void SegmentWriter::enqueue_barrier(std::function<void(Status)> reached) {
  queue_.push_back({Item::Kind::kBarrier, {}, 0, false, std::move(reached)});
}

void SegmentWriter::request_sync() {
  sync_wanted_end_ = watermarks_.accepted_end();
}

void SegmentWriter::pump() {
  gathering_ = false;
  submit_queued();
}

void SegmentWriter::submit_queued() {
  if (pumping_) return;  // reentered from a callback
  pumping_ = true;
  bool progress = true;
  while (progress && !failed_) {
    // Start the sync first. Under load, each new group would otherwise postpone it indefinitely.
    if (sync_wanted()) start_sync();
    progress = !queue_.empty() && !writing_blocked() && start_front();
  }
  const bool is_drained = queue_.empty() && !writing_blocked() && syncs_in_flight_ == 0;
  if (trim_wanted_ && is_drained && !failed_) trim_wanted_ = !trim();
  pumping_ = false;
}

bool SegmentWriter::start_front() {
  switch (queue_.front().kind) {
    case Item::Kind::kBarrier: {
      const std::function<void(Status)> reached = std::move(queue_.front().reached);
      queue_.pop_front();
      reached({});
      return true;
    }
    case Item::Kind::kRoll:
      start_roll();
      break;
    case Item::Kind::kWrite:
      start_write();
      break;
  }
  return sync_wanted();  // an item that could not start may have requested a sync
}

/// Whether a group keeps growing: while a sync is in flight, and until the owner's next round.
bool SegmentWriter::must_gather() const {
  if (!options_.sync_before_roll || queued_bytes_ >= kLargeGroupBytes) return false;
  if (journal_router_.is_shared())
    return false;  // the journal gives one turn per round, regardless of syncs
  return gathering_ || syncs_in_flight_ > 0;
}

bool SegmentWriter::group_fits(std::int64_t group_bytes, std::int64_t next_bytes) const {
  if (group_bytes + next_bytes > options_.group_bytes_max && group_bytes > 0) return false;
  if (!options_.sync_before_roll) return true;
  return unsynced_bytes() + group_bytes + next_bytes <= options_.unsynced_bytes_max;
}

void SegmentWriter::start_write() {
  if (has_unsynced_piece() || must_gather()) return;
  if (split_ || must_split(queue_.front())) {
    start_piece();
  } else {
    start_group();
  }
}

bool SegmentWriter::must_split(const Item& item) const {
  return options_.sync_before_roll && std::ssize(item.bytes) > options_.unsynced_bytes_max;
}

/// The unsynced bytes are at their limit until a sync or a journal frame completes.
void SegmentWriter::request_room() {
  if (!journal_router_.has_pending_frames())
    sync_wanted_end_ = std::max(sync_wanted_end_, watermarks_.written_end());
}

/// Pieces bypass the journal, whose entries hold whole appends.
void SegmentWriter::start_piece() {
  ONCELOG_ASSERT(!write_in_flight_ && queue_.front().kind == Item::Kind::kWrite);
  if (unsynced_bytes() > 0) return request_room();
  if (!split_) split_.emplace(std::move(queue_.front().bytes));
  IoRequest request;
  request.buffers.push_back(split_->next_piece(
      ONCELOG_MUTANT(kWriteUnsplit) ? kSegmentBytesMax : options_.unsynced_bytes_max));
  const std::int64_t bytes = size_of(request.buffers);
  piece_end_bytes_ = submitted_bytes_ + bytes;
  group_ends_.clear();
  if (split_->is_done()) {
    std::vector<Buffer> batches;
    batches.push_back(split_->whole());
    journal_router_.bypass(position_ + bytes - size_of(batches), batches);
    group_ends_.push_back(queue_.front().end_offset);
    queue_.pop_front();
    split_.reset();
  }
  submit_batches(std::move(request), false);
}

void SegmentWriter::start_group() {
  ONCELOG_ASSERT(!write_in_flight_ && !split_);
  const bool durable = options_.sync_before_roll;  // set for every kDurable log
  const JournalRouter::Route route = journal_router_.choose_route(queued_bytes_, durable);
  if (route == JournalRouter::Route::kNotYet) return;
  if (route == JournalRouter::Route::kSyncFirst) {
    sync_wanted_end_ = std::max(sync_wanted_end_, watermarks_.written_end());
    return;
  }
  const bool shared = route == JournalRouter::Route::kShared;
  IoRequest request;
  request.buffers = std::move(group_buffers_);
  group_ends_.clear();
  std::int64_t bytes = 0;
  while (!queue_.empty() && queue_.front().kind == Item::Kind::kWrite) {
    Item& item = queue_.front();
    const auto item_bytes = static_cast<std::int64_t>(item.bytes.size());
    if (!group_fits(bytes, item_bytes)) break;
    bytes += item_bytes;
    group_ends_.push_back(item.end_offset);
    if (item.durable && !shared) sync_wanted_end_ = std::max(sync_wanted_end_, item.end_offset);
    request.buffers.push_back(std::move(item.bytes));
    queue_.pop_front();
  }
  if (group_ends_.empty()) {
    group_buffers_ = std::move(request.buffers);
    return request_room();
  }
  if (shared) {
    journal_router_.add(position_, request.buffers, group_ends_.back(), submitted_bytes_ + bytes);
  } else {
    journal_router_.bypass(position_, request.buffers);
  }
  submit_batches(std::move(request), durable && !shared);
}

/// Writes the request's buffers at the end of the segment. In this file a commit is a group commit:
/// a write and the sync that makes it durable.
void SegmentWriter::submit_batches(IoRequest request, bool is_commit) {
  const std::int64_t bytes = size_of(request.buffers);
  request.kind = IoRequest::Kind::kWrite;
  request.file = file_;
  request.position = position_;
  submitted_bytes_ += bytes;
  ONCELOG_ASSERT(!options_.sync_before_roll || unsynced_bytes() <= options_.unsynced_bytes_max ||
                 ONCELOG_MUTANT(kWriteUnsplit));
  position_ += bytes;
  current_dirty_ = true;
  queued_bytes_ -= bytes;
  add_zero_fill(request, is_commit);
  submit_group(std::move(request));
}

void SegmentWriter::submit_group(IoRequest request) {
  ONCELOG_ASSERT(!write_in_flight_);
  write_in_flight_ = true;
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
  ONCELOG_ASSERT(write_in_flight_);
  write_in_flight_ = false;
  if (failed_) {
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
  if (may_block && group_ends_.size() >= kLongGroup && sync_wanted_end_ >= group_ends_.back()) {
    const std::span<const Buffer> written(completion.buffers);
    const std::int64_t begin = position_ - size_of(written.first(group_zeros_at_));
    // Keeps the disk busy while the batches are indexed. It is only a hint, so errors are ignored.
    static_cast<void>(file_->start_writeback(begin, size_of(written)).ok());
  }
  group_buffers_ = std::move(completion.buffers);
  group_buffers_.clear();  // frees the appends' bytes
  if (!group_ends_.empty()) {
    owner_.on_writes_done(group_ends_.size());
    watermarks_.on_written(group_ends_.back());
  }
  advance_by_journal();
  notify_and_submit();
}

/// Starts to remove the zero-fill durably. Returns true if there is none.
/// REQUIRES: no write is in flight.
bool SegmentWriter::trim() {
  ONCELOG_ASSERT(!write_in_flight_);
  if (!zeros_.is_ahead_of(position_)) return true;
  trimming_ = true;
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
  trimming_ = false;
  if (!failed_ && !status.ok()) {
    fail(status.error());
    return;
  }
  if (!status.ok()) owner_.on_writer_failed(status.error());
  zeros_.restart(position_);
  notify_and_submit();
}

void SegmentWriter::start_roll() {
  const Offset base = queue_.front().end_offset;
  // `base` may be below the log end after a truncation inside a batch.
  ONCELOG_ASSERT(!write_in_flight_);
  const bool sync_first = options_.sync_before_roll || queue_.front().durable;
  if (sync_first || unsynced_files_.size() >= kUnsyncedFilesMax) {
    if (synced_end_ < watermarks_.written_end() || syncs_in_flight_ > 0) {
      sync_wanted_end_ = std::max(sync_wanted_end_, watermarks_.written_end());
      return;
    }
  }
  // Recovery would take zero-fill in this segment for the end of the log (zero_ahead.h).
  if (!trim()) return;
  if (current_dirty_) {  // synced concurrently with writes to the new segment
    unsynced_files_.push_back(file_);
    current_dirty_ = false;
    sync_wanted_end_ = std::max(sync_wanted_end_, watermarks_.written_end());
  }
  rolling_ = true;
  owner_.on_roll_needed(base);
}

void SegmentWriter::roll_done(Result<std::shared_ptr<File>> file) {
  ONCELOG_ASSERT(rolling_);
  rolling_ = false;
  if (failed_) {
    owner_.on_progress();
    return;
  }
  if (!file.ok()) {
    fail(file.error());
    return;
  }
  file_ = std::move(file).value();
  position_ = 0;
  current_dirty_ = false;
  zeros_.restart(0);
  journal_router_.on_roll(queue_.front().end_offset);
  queue_.pop_front();
  notify_and_submit();
}

bool SegmentWriter::sync_wanted() const {
  // A sync waits for the write that it should cover, so that one sync serves the whole group.
  if (write_in_flight_ || syncs_in_flight_ > 0) return false;
  return has_unsynced_piece() ||
         (sync_wanted_end_ > synced_end_ && watermarks_.written_end() > synced_end_);
}

void SegmentWriter::start_sync() {
  sync_covers_end_ = watermarks_.written_end();
  sync_covers_bytes_ = submitted_bytes_;
  journal_router_.on_sync_begun();
  sync_files_ = std::move(unsynced_files_);
  unsynced_files_.clear();
  if (current_dirty_) sync_files_.push_back(file_);
  current_dirty_ = false;
  ONCELOG_ASSERT(!sync_files_.empty());
  syncs_in_flight_ = sync_files_.size();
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
  if (failed_) {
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
  const std::int64_t commit_bytes = sync_covers_bytes_ - durable_bytes_;
  durable_bytes_ = std::max(durable_bytes_, sync_covers_bytes_);
  synced_end_ = sync_covers_end_;
  watermarks_.on_durable(std::max(watermarks_.durable_end(), synced_end_));
  gathering_ = !queue_.empty() && queue_.front().kind == Item::Kind::kWrite;
  // If the journal already made the data durable, no commit waits for this sync or needs zero-fill.
  const bool is_commit = options_.sync_before_roll && commit_bytes > 0;
  if (is_commit) zeros_.on_commit(commit_bytes);
  journal_router_.on_synced();
  notify_and_submit();
}

void SegmentWriter::use_journal(JournalBinding binding) {
  ONCELOG_ASSERT(quiet());
  journal_router_ = JournalRouter(std::move(binding), *this);
}

void SegmentWriter::take_turn(bool shared) {
  journal_router_.begin_turn(shared);
  pump();
  journal_router_.end_turn();
}

void SegmentWriter::on_frame_done(Offset end_offset, std::int64_t submitted_bytes, bool durable) {
  journal_router_.on_frame_done();
  if (failed_) {
    owner_.on_progress();  // this may have been the last I/O in flight
    return;
  }
  if (durable) {
    journal_end_ = end_offset;
    durable_bytes_ = std::max(durable_bytes_, submitted_bytes);
    advance_by_journal();
  } else {
    request_sync();
  }
  notify_and_submit();
}

/// Data in a durable journal frame counts as durable once it is also written to the segment.
void SegmentWriter::advance_by_journal() {
  const Offset end = std::min(journal_end_, watermarks_.written_end());
  if (end > watermarks_.durable_end()) watermarks_.on_durable(end);
}

void SegmentWriter::sync_file() {
  sync_wanted_end_ = std::max(sync_wanted_end_, synced_end_ + 1);
  pump();
}

void SegmentWriter::fail(const Error& error) {
  abandon(error);
  owner_.on_writer_failed(error);
}

void SegmentWriter::abandon(const Error& why) {
  failed_ = true;
  journal_router_.on_failed();
  RingQueue<Item> dropped = std::exchange(queue_, {});
  split_.reset();
  queued_bytes_ = 0;
  for (; !dropped.empty(); dropped.pop_front()) {
    if (dropped.front().kind == Item::Kind::kBarrier) dropped.front().reached(why);
  }
}

void SegmentWriter::release_files() {
  ONCELOG_ASSERT(quiet());
  journal_router_.leave(watermarks_.durable_end());
  file_.reset();
  unsynced_files_.clear();
  sync_files_.clear();
  zeros_.restart(0);
}

}  // namespace oncelog
