// The parts of JournalWriter that give logs their turns, write frames and handle failures.
#include "storage/journal/journal_writer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kFirstFileBytes = std::int64_t{1} << 20;
/// From either size, the work that can follow a frame's submission outweighs another system call.
constexpr std::size_t kLongRound = 16;
constexpr std::int64_t kLongFrameBytes = 32 << 10;

std::int64_t frame_limit(std::int64_t bytes_max) {
  const std::int64_t quarter = (bytes_max - kJournalDataBegin) / 4;
  return std::clamp(quarter / kJournalBlockBytes * kJournalBlockBytes, kJournalBlockBytes,
                    kJournalFrameBytesMax);
}

}  // namespace

JournalWriter::JournalWriter(FileSystem& files, Driver driver, const Options& options)
    : files_(files),
      driver_(std::move(driver)),
      options_(options),
      frame_bytes_max_(frame_limit(options.bytes_max)),
      tails_(options.memory_bytes_max),
      arena_(options.memory_bytes_max) {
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
    std::int64_t budget_bytes = 0;
  };
  const auto opened = std::make_shared<Opened>();
  opened->header = header_;
  ++pending_operations_;
  driver_.background(
      [this, &files = files_, options = options_, opened]() -> Status {
        opened->budget_bytes = request_budget({});
        const std::int64_t size = std::min(kFirstFileBytes, opened->budget_bytes);
        opened->header.file_bytes_min = size;
        ONCELOG_TRY_ASSIGN(opened->file, create_journal_file(files, options.directory,
                                                             opened->header, size, options.number));
        opened->file->use_direct_io();
        // Before the first tail is written, so that it sees every write-back error.
        if (options.shared_sync != nullptr)
          opened->batch = options.shared_sync->begin(options.directory, options.device);
        return {};
      },
      [this, opened](const Status& created) {
        --pending_operations_;
        if (created.ok()) {
          file_ = std::move(opened->file);
          shared_sync_ = {};
          if (opened->batch)
            shared_sync_.batch = std::make_shared<SharedSync::Batch>(*std::move(opened->batch));
          header_ = opened->header;
          const std::int64_t size = header_.file_bytes_min;
          size_ = {
              .budget_bytes = opened->budget_bytes, .file_bytes = size, .in_older_header = size};
          ring_.grow(size);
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
    log = &logs_.emplace_back(name, static_cast<std::uint32_t>(logs_.size()));
  }
  log->client_ = &client;
  return *log;
}

void JournalWriter::leave(JournalLog& log, Offset acknowledged_end) {
  log.client_ = nullptr;
  log.acknowledged_end_ = acknowledged_end;
  on_log_failed(log);
}

void JournalWriter::on_log_failed(JournalLog& log) {
  if (log.client_ != nullptr) renew_budget();  // it may have found the disk full
  tails_.remove(log);
  want_entries_of(log);
  if (!held_.empty() || !waiters_.empty() || !voids_waiting_.empty()) schedule_round_end();
}

JournalLog* JournalWriter::find_log(const TopicPartition& partition) {
  const auto found = newest_.find(partition);
  return found == newest_.end() ? nullptr : found->second;
}

void JournalWriter::forget(JournalLog& log) {
  newest_.erase(log.name_.partition);
  deleted_.unvoided.emplace(log.name_.partition, &log);
  held_.release_all(log);
  reclaim_space();
}

void JournalWriter::want_turn(JournalLog& log) {
  if (std::exchange(log.turn_wanted_, true)) return;
  turns_.push_back(&log);
  if (!ending_round_) schedule_round_end();
}

void JournalWriter::schedule_round_end() {
  if (std::exchange(round_end_scheduled_, true)) return;
  driver_.at_round_end([this] {
    round_end_scheduled_ = false;
    end_round();
  });
}

void JournalWriter::want_frame() {
  if (building_.frame.empty() || std::exchange(frame_wanted_, true)) return;
  if (!ending_round_) schedule_round_end();
}

void JournalWriter::update_limits() {
  allowance_ = driver_.allowance ? driver_.allowance() : std::nullopt;
  const std::int64_t allowed = allowance_.value_or(std::numeric_limits<std::int64_t>::max());
  tails_.set_limit(std::min(options_.memory_bytes_max, allowed));
  tails_.set_arena_bytes(arena_.collect());
}

/// Gives the waiting logs their turns, submits the frame that they filled, and starts the work that
/// frees memory and ring space. Everything that a log can wait for schedules this when it ends.
void JournalWriter::end_round() {
  update_limits();
  ending_round_ = true;
  needs_ring_space_ = false;
  taking_turns_.swap(turns_);
  for (JournalLog* const log : taking_turns_) {
    log->turn_wanted_ = false;
    if (log->client_ != nullptr) log->client_->take_turn();
  }
  ending_round_ = false;
  if (!voids_waiting_.empty()) start_voids();
  if (state_ == State::kFailed && !frame_in_flight_) {
    waiters_.fall_back();
    if (waiters_.empty()) held_.request_syncs(held_.size());
    maybe_remove_file();
  }
  reclaim_space();
  if (frame_wanted_ && !frame_in_flight_ && !header_in_flight_) {
    const bool is_long =
        taking_turns_.size() >= kLongRound || building_.frame.content_bytes() >= kLongFrameBytes;
    submit_frame();
    if (is_long && driver_.start_io) driver_.start_io();
    if (!turns_.empty()) schedule_round_end();  // groups that did not fit now have an empty frame
  }
  for (const JournalLog* const log : taking_turns_) {
    if (log->client_ != nullptr) log->client_->finish_turn();
  }
  taking_turns_.clear();
  tails_.set_lacks_ring_space(needs_ring_space_ || state_ != State::kOpen);
  tails_.run(durable_sequence_);
}

JournalWriter::Room JournalWriter::ask_for_room(const JournalLog& log, std::int64_t batches_bytes) {
  if (state_ != State::kOpen) return Room::kNo;
  // The group that crosses the limit for tails must fit on the disk too.
  if (allowance_ && batches_bytes + kJournalBlockBytes > *allowance_ / 4) return Room::kNo;
  const auto entry =
      static_cast<std::int64_t>(kJournalEntryBytes + log.name_.partition.topic.size());
  if (journal_frame_bytes(entry + batches_bytes) > frame_bytes_max_) return Room::kNo;
  const std::int64_t frame =
      journal_frame_bytes(building_.frame.content_bytes() + entry + batches_bytes);
  // NOLINTNEXTLINE(readability-suspicious-call-argument): `frame` is a size in bytes
  const bool fits = frame <= frame_bytes_max_ && ring_.place(frame, kVoidReserveBytes);
  if (!fits && building_.frame.empty()) return wait_for_ring();
  if (fits && tails_.has_memory()) return Room::kYes;
  want_frame();
  return Room::kLater;
}

/// If every log synced its own segment whenever the ring is full, the journal would not catch up.
JournalWriter::Room JournalWriter::wait_for_ring() {
  const bool can_free =
      oldest_held_frame() > header_.start_sequence || (!held_.empty() && !held_.is_oldest_failed());
  if (!can_free && !can_grow()) return Room::kNo;
  needs_ring_space_ = true;
  if (!ending_round_) schedule_round_end();
  return Room::kLater;
}

std::span<std::byte> JournalWriter::add(JournalLog& log, JournalEntry& entry,
                                        std::size_t batches_bytes, const LogMark& end) {
  ONCELOG_ASSERT(state_ == State::kOpen);
  entry.topic_id = log.name_.topic_id;
  entry.partition = log.name_.partition.partition;
  entry.topic = log.name_.partition.topic;
  log.last_frame_ = next_sequence_;
  log.awaited_frame_ = next_sequence_;
  waiters_.add(next_sequence_, log, end);
  held_.hold(log, next_sequence_);
  return building_.frame.add_room(entry, batches_bytes);
}

/// 0 if all frames are durable.
std::uint64_t JournalWriter::last_pending_frame() const {
  ONCELOG_ASSERT(state_ == State::kOpen);
  const std::uint64_t last = building_.frame.empty() ? next_sequence_ - 1 : next_sequence_;
  return last > durable_sequence_ ? last : 0;
}

bool JournalWriter::follow(JournalLog& log, const LogMark& end) {
  const std::uint64_t frame = last_pending_frame();
  if (frame == 0) return false;
  log.awaited_frame_ = frame;
  waiters_.add(frame, log, end);
  return true;
}

void JournalWriter::add_fence(std::function<void(Status)> passed) {
  if (const std::uint64_t frame = last_pending_frame(); frame != 0) {
    waiters_.add_fence(frame, std::move(passed));
  } else if (passed) {
    passed({});
  }
}

void JournalWriter::on_tail_written(JournalLog& log, std::int64_t memory_bytes) {
  tails_.on_write_done(log, memory_bytes);
  schedule_round_end();
}

void JournalWriter::write_back(const File& file, std::int64_t position, std::int64_t bytes) {
  constexpr std::int64_t kFilesPerMetadataWrite = 128;
  // With fewer logs, the file system's own periodic write is small enough.
  const bool logs_metadata = tails_.on_writeback_begun() % kFilesPerMetadataWrite == 0 &&
                             std::cmp_greater(held_.size(), kFilesPerMetadataWrite);
  driver_.scheduled(
      [path = file.path(), position, bytes, logs_metadata] {
        write_back_range(path, IoClass::kTails, position, bytes);
        if (logs_metadata) log_metadata(path, IoClass::kTails, kFilesPerMetadataWrite);
        return Status();
      },
      [this](const Status&) {
        tails_.on_writeback_done();
        tails_.run(durable_sequence_);
      });
}

void JournalWriter::on_synced(JournalLog& log, std::uint64_t first_frame_left) {
  const bool has_held = log.holds_entries();
  held_.release_before(log, first_frame_left);
  if (has_held || state_ == State::kFailed) schedule_round_end();
}

void JournalWriter::submit_frame() {
  const std::int64_t bytes = journal_frame_bytes(building_.frame.content_bytes());
  const std::optional<std::int64_t> position = ring_.place(bytes, 0);
  ONCELOG_ASSERT(position);  // `ask_for_room` and `start_voids` checked for space
  ring_.take(*position, bytes);
  size_.written_bytes += bytes;
  // Otherwise the syncs that free the ring have the tails written in time.
  if (options_.memory_bytes_max < options_.bytes_max) tails_.on_frame(bytes);
  frames_.push_back({next_sequence_, *position});
  std::swap(building_, in_flight_);
  frame_wanted_ = false;
  frame_in_flight_ = true;
  write_durably(in_flight_.frame.finish(header_.generation, next_sequence_), *position,
                [this](const Status& status) { finish_frame(status); });
  ++next_sequence_;
  reclaim_space();
}

void JournalWriter::finish_frame(const Status& status) {
  frame_in_flight_ = false;
  in_flight_.frame.reset();
  schedule_round_end();  // the next frame may be waiting
  if (!status.ok()) fail(status.error());
  // Another sync of the file that failed in the meantime may have dropped this frame's pages.
  const bool durable = state_ == State::kOpen;
  if (durable) {
    // In this order, because a log that is told of one entry may still wait for another one.
    waiters_.on_durable(durable_sequence_ + 1);
    ++durable_sequence_;
  }
  for (PendingVoid& pending : std::exchange(in_flight_.voids, {})) {
    if (durable) {
      pending.done({});
    } else {
      voids_waiting_.push_back(std::move(pending));
    }
  }
}

/// Writes `bytes` to the journal, then syncs it.
void JournalWriter::write_durably(Buffer bytes, std::int64_t position,
                                  std::function<void(Status)> done) {
  ++pending_operations_;
  const auto end = [this, done = std::move(done)](const Status& status) {
    --pending_operations_;
    done(status);
    maybe_remove_file();
  };
  IoRequest write;
  write.kind = IoRequest::Kind::kWrite;
  write.file = file_;
  write.position = position;
  write.buffers.push_back(std::move(bytes));
  write.then_sync = true;
  driver_.submit(std::move(write), [this, file = file_, end](IoCompletion&& written) {
    written.buffers.clear();  // so that the frame's memory can be reused
    if (!written.status.ok() || written.synced) {
      end(written.status);
      return;
    }
    IoRequest sync;
    sync.kind = IoRequest::Kind::kSync;
    sync.file = file;
    driver_.submit(std::move(sync), [end](IoCompletion&& synced) { end(synced.status); });
  });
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
    maybe_remove_file();
    return;
  }
  wants_retry_ = false;
  durable_sequence_ = next_sequence_ - 1;
  ++header_.generation;
  header_.start_position = kJournalDataBegin;
  header_.start_sequence = next_sequence_;
  header_.has_no_voids = true;
  ring_ = JournalRing(kJournalDataBegin);
  frames_.clear();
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
  if (!building_.frame.empty()) ++next_sequence_;  // a sync can now cover that frame's entries
  building_.frame.reset();
  arena_.release();  // tails refer to the unfinished frame, so its room must not be used again
  frame_wanted_ = false;
  schedule_round_end();
  for (PendingVoid& pending : std::exchange(building_.voids, {}))
    voids_waiting_.push_back(std::move(pending));
  held_.request_syncs(held_.size());
}

}  // namespace oncelog
