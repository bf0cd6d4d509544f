// The parts of JournalWriter that create the file, write frames and handle failures.
#include "storage/journal/journal_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/device_calls.h"
#include "storage/io/shortage.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kFirstFileBytes = std::int64_t{1} << 20;

FrameArena::HugePages huge_pages_at(const BackgroundPace& pace) {
  if (pace.is_small()) return FrameArena::HugePages::kNone;
  return pace.is_burst() ? FrameArena::HugePages::kAllChunks : FrameArena::HugePages::kNewChunks;
}

}  // namespace

JournalWriter::JournalWriter(FileSystem& files, DeviceCostMeter& meter, Driver driver,
                             const Options& options)
    : files_(files),
      meter_(meter),
      driver_(std::move(driver)),
      options_(options),
      limits_(options.limits.smallest()),
      arena_(limits_.memory_bytes),
      frames_(limits_.file_bytes, arena_, held_) {
  header_.generation = options.generation;
  header_.has_no_voids = true;
}

void JournalWriter::start() {
  if (driver_.scheduled) tails_.enable_pacing();
  if (is_disk_full())
    return note_failure(
        make_error(ErrorCode::kDiskFull, "the disk is full").at(options_.directory));
  struct Opened {
    std::shared_ptr<File> file;
    std::optional<SharedSync::Batch> batch;
    JournalHeader header;
    std::int64_t disk_bytes = 0;
    bool syncs_ranges = false;
  };
  const auto opened = std::make_shared<Opened>();
  opened->header = header_;
  opened->header.sequence_end = next_sequence();
  ++pending_operations_;
  driver_.background(
      [this, &files = files_, options = options_, limits = limits_, opened]() -> Status {
        opened->disk_bytes = request_disk_bytes({.tail_bytes_max = limits.memory_bytes});
        const std::int64_t size = std::min(kFirstFileBytes, budget_of(limits, opened->disk_bytes));
        opened->header.file_bytes_min = size;
        ONCELOG_TRY_ASSIGN(opened->file, create_journal_file(files, options.directory,
                                                             opened->header, size, options.number));
        opened->file->use_direct_io();
        opened->syncs_ranges = honours_sync_flag(opened->file->native_handle());
        // Before the first tail is written, so that it sees every write-back error.
        if (options.shared_sync != nullptr)
          opened->batch = options.shared_sync->begin(options.directory, options.device);
        return {};
      },
      [this, opened](const Status& created) {
        --pending_operations_;
        if (created.ok()) {
          file_ = std::move(opened->file);
          syncs_ranges_ = opened->syncs_ranges;
          shared_sync_ = {};
          if (opened->batch)
            shared_sync_.batch = std::make_shared<SharedSync::Batch>(*std::move(opened->batch));
          header_ = opened->header;
          unrecorded_ = {};
          reduced_end_.reset();
          const std::int64_t size = header_.file_bytes_min;
          size_ = {.disk_bytes = opened->disk_bytes,
                   .budget_bytes = budget_of(limits_, opened->disk_bytes),
                   .file_bytes = size,
                   .in_older_header = size};
          frames_.ring().grow(size);
          lacks_space_ = false;
          state_ = State::kOpen;
        } else {
          note_failure(created.error());
        }
        maybe_remove_file();
      });
}

JournalLog& JournalWriter::join(const JournalLogName& name, JournalClient& client) {
  JournalLog*& log = newest_[name.partition];
  if (log == nullptr || log->name_ != name) {
    log = &logs_.emplace_back(name, joined_logs_++);
  }
  log->client_ = &client;
  return *log;
}

void JournalWriter::leave(JournalLog& log, Offset acknowledged_end, Offset synced_end,
                          std::shared_ptr<UnsyncedTail> tail) {
  log.client_ = nullptr;
  log.acknowledged_end_ = acknowledged_end;
  log.synced_end_ = synced_end;
  if (log.holds_entries()) log.unsynced_tail_ = std::move(tail);
  on_log_failed(log);
}

void JournalWriter::on_log_failed(JournalLog& log) {
  if (log.client_ != nullptr) renew_budget();  // it may have found the disk full
  tails_.remove(log);
  written_.on_synced(log);
  want_entries_of(log);
  if (!held_.empty() || !frames_.waiters().empty() || !voids_waiting_.empty()) driver_.want_round();
}

JournalLog* JournalWriter::find_log(const TopicPartition& partition) {
  const auto found = newest_.find(partition);
  return found == newest_.end() ? nullptr : found->second;
}

void JournalWriter::forget(JournalLog& log) {
  newest_.erase(log.name_.partition);
  log.is_deleted_ = true;
  ++deleted_.count;
  deleted_.unvoided.emplace(log.name_.partition, &log);
  held_.release_all(log);
  reclaim_space();
}

void JournalWriter::want_frame() {
  if (frames_.want() && !is_filling_) driver_.want_round();
}

void JournalWriter::begin_round() {
  allowance_ = driver_.allowance ? driver_.allowance() : std::nullopt;
  tails_.set_limits(limits_.memory_bytes, allowance_.value_or(limits_.memory_bytes));
  // With hundreds of chunks, an exact figure is too costly for each round.
  tails_.set_arena_bytes(arena_.held_bytes());
  if (tails_.is_urgent()) tails_.set_arena_bytes(arena_.collect());
  tails_.update_pace(meter_.cost());
  arena_.use_huge_pages(huge_pages_at(tails_.pace()));
  is_filling_ = true;
  needs_ring_space_ = false;
}

std::int64_t JournalWriter::write_frame() {
  is_filling_ = false;
  if (!voids_waiting_.empty()) start_voids();
  if (state_ == State::kFailed && !frames_.is_in_flight()) {
    frames_.waiters().fall_back();
    if (frames_.waiters().empty()) held_.request_syncs(held_.size());
    maybe_remove_file();
  }
  reclaim_space();
  if (!frames_.is_due() || header_in_flight_ || tails_.delays_frame()) return 0;
  end_idleness();
  FrameQueue::Sealed frame = frames_.seal(header_.generation);
  const std::int64_t bytes = std::ssize(frame.bytes);
  size_.written_bytes += bytes;
  unrecorded_.bytes += bytes;
  load_.frames.this_second_bytes += bytes;
  load_.entries.this_second_bytes += bytes - kJournalBlockBytes;
  // Otherwise the syncs that free the ring have the tails written in time.
  if (limits_.memory_bytes < limits_.file_bytes) tails_.on_frame(bytes, limits_.file_bytes);
  voids_in_flight_.swap(voids_added_);
  if (driver_.now_ns) frame_begun_ns_ = driver_.now_ns();
  write_durably(std::move(frame.bytes), frame.position, [this, bytes](const Status& status) {
    meter_.on_transfer(bytes);
    if (status.ok()) time_frame(bytes);
    finish_frame(status);
  });
  reclaim_space();
  return bytes;
}

void JournalWriter::end_round() {
  tails_.set_lacks_ring_space(needs_ring_space_ || state_ != State::kOpen);
  tails_.run(frames_.durable_sequence());
  sync_written_tails();
}

/// The group that crosses the limit for tails must fit on the disk too.
bool JournalWriter::accepts_group(std::int64_t bytes) const {
  return state_ == State::kOpen && !(allowance_ && bytes + kJournalBlockBytes > *allowance_ / 4);
}

bool JournalWriter::has_room_for(std::int64_t entries_bytes) const {
  return accepts_group(entries_bytes) && frames_.has_room(entries_bytes, kVoidReserveBytes) &&
         tails_.has_memory(entries_bytes);
}

JournalWriter::Room JournalWriter::ask_for_room(const JournalLog& log, std::int64_t batches_bytes) {
  if (!accepts_group(batches_bytes)) return Room::kNo;
  const std::int64_t entry = FrameQueue::entry_bytes(log, batches_bytes);
  const bool fits = frames_.has_room(entry, kVoidReserveBytes);
  if (fits && tails_.has_memory()) return Room::kYes;
  if (frames_.is_too_large(entry)) return Room::kNo;
  if (!fits && !frames_.has_entries()) return wait_for_ring();
  want_frame();
  return Room::kLater;
}

/// If every log synced its own segment whenever the ring is full, the journal would not catch up.
JournalWriter::Room JournalWriter::wait_for_ring() {
  const bool can_free =
      oldest_held_frame() > header_.start_sequence || (!held_.empty() && !held_.is_oldest_failed());
  const bool has_wrapped = frames_.ring().end() < frames_.ring().start();  // and so does not grow
  if (!can_free && (has_wrapped || !can_grow())) {
    report_pinned();
    return Room::kNo;
  }
  needs_ring_space_ = true;
  if (!is_filling_) driver_.want_round();
  return Room::kLater;
}

void JournalWriter::report_pinned() {
  if (!held_.is_oldest_failed() || held_.oldest_log().is_being_deleted_) return;
  if (std::exchange(has_reported_pinned_, true)) return;
  if (driver_.on_pinned) driver_.on_pinned(held_.oldest_log().name().partition);
}

void JournalWriter::on_tail_written(JournalLog& log, std::int64_t memory_bytes) {
  tails_.on_write_done(log, memory_bytes);
  driver_.want_round();
}

void JournalWriter::write_back(const File& file, std::int64_t position, std::int64_t bytes) {
  tails_.on_writeback_begun();
  driver_.scheduled(
      [path = file.path(), position, bytes, piece = tails_.piece_bytes_min(),
       depth = tails_.writeback_depth()] {
        write_back_range(path, IoClass::kTails, position, bytes, piece, depth);
        return Status();
      },
      [this](const Status&) {
        tails_.on_writeback_done();
        driver_.want_round();
      });
}

void JournalWriter::on_synced(JournalLog& log, std::uint64_t first_frame_left) {
  const bool has_held = log.holds_entries();
  held_.release_before(log, first_frame_left);
  written_.on_synced(log);
  if (has_held || state_ == State::kFailed) driver_.want_round();
}

void JournalWriter::time_frame(std::int64_t bytes) {
  if (!driver_.now_ns) return;
  const std::int64_t now_ns = driver_.now_ns();
  if (now_ns == frame_begun_ns_ && driver_.ignores_instant_commits) return;
  tails_.pace().on_commit(bytes - kJournalBlockBytes, frame_begun_ns_, now_ns,
                          frames_.has_entries());
  if (tails_.pace().is_device_fast() && driver_.on_fast_frame) driver_.on_fast_frame();
}

void JournalWriter::finish_frame(const Status& status) {
  frames_.on_write_ended();
  driver_.want_round();  // the next frame may be waiting
  if (!status.ok()) fail(status.error());
  // Another sync of the file that failed in the meantime may have dropped this frame's pages.
  const bool durable = state_ == State::kOpen;
  if (durable) frames_.on_durable();
  for (PendingVoid& pending : std::exchange(voids_in_flight_, {})) {
    if (durable) {
      pending.done({});
    } else {
      voids_waiting_.push_back(std::move(pending));
    }
  }
}

/// Writes `bytes` to the journal and makes them durable, with one request if the queue can.
void JournalWriter::write_durably(Buffer bytes, std::int64_t position,
                                  std::function<void(Status)> done) {
  ++pending_operations_;
  const auto end = [this, done = std::move(done)](const Status& status) {
    --pending_operations_;
    done(status);
    maybe_remove_file();
  };
  const std::int64_t sync_bytes = syncs_ranges_ ? std::ssize(bytes) : 0;
  IoRequest write{.kind = IoRequest::Kind::kWrite,
                  .file = file_,
                  .position = position,
                  .buffers = {},
                  .then_sync = true,
                  .sync_bytes = sync_bytes};
  write.buffers.push_back(std::move(bytes));
  const auto on_written = [this, file = file_, position, sync_bytes, end](IoCompletion&& written) {
    written.buffers.clear();  // so that the frame's memory can be reused
    if (!written.status.ok() || written.synced) return end(written.status);
    driver_.submit({.kind = IoRequest::Kind::kSync,
                    .file = file,
                    .position = position,
                    .buffers = {},
                    .sync_bytes = sync_bytes},
                   [end](IoCompletion&& synced) { end(synced.status); });
  };
  driver_.submit(std::move(write), on_written);
}

void JournalWriter::note_failure(const Error& cause) {
  const bool lacked_space = std::exchange(lacks_space_, cause.code == ErrorCode::kDiskFull);
  wants_retry_ = is_shortage(cause) || lacks_space_;
  size_.ticks = 0;
  if (is_shortage(cause) || (lacked_space && lacks_space_)) return;
  if (driver_.on_failure) driver_.on_failure(cause);
}

/// A file with a failed write is never written again: it is removed, and a new one replaces it.
void JournalWriter::resume() {
  if (state_ == State::kFailed) {
    // A deletion may have stopped the journal without a report, and a failure now keep it stopped.
    if (is_stopped_by_pin_) report_pinned();
    maybe_remove_file();
    return;
  }
  wants_retry_ = is_stopped_by_pin_ = false;
  frames_.restart();
  header_.generation += std::uint64_t{1} << 32;  // each reduction of the old file has added one
  header_.start_position = kJournalDataBegin;
  header_.start_sequence = next_sequence();
  header_.has_no_voids = true;
  last_void_ = 0;
  start();
}

void JournalWriter::fail(const Error& cause) {
  if (state_ != State::kOpen) return;
  note_failure(cause);
  stop_writing();
}

/// After this, every log syncs its own segment.
void JournalWriter::stop_writing() {
  state_ = State::kFailed;
  frames_.discard();
  arena_.release();  // tails refer to the unfinished frame, so its room must not be used again
  driver_.want_round();
  for (PendingVoid& pending : std::exchange(voids_added_, {}))
    voids_waiting_.push_back(std::move(pending));
  held_.request_syncs(held_.size());
}

}  // namespace oncelog
