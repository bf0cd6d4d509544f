// The parts of JournalWriter that reclaim ring space, write cancellation records (*void entries*)
// and remove the file.
//
// A log *holds* its entries until their batches are synced in its segments, and the ring's start
// cannot pass a held entry. When the free part of the ring falls below `spare_bytes`, the older
// half of the held frames is synced, or the oldest third during bursts. A header then moves the
// start.
//
// A journal that has failed cannot simply be deleted, because it may have the only durable copy of
// acknowledged batches. Nor can it simply be left: a replay would bring back batches that a log has
// truncated since, and no frame can be written to cancel them. So it passes through these states.
// In *syncing*, *kept* and *reduced*, `state_` is `kFailed`.
//
//   State     Changes when                                                        To
//   kOpen     a write, sync or truncation of the file fails                       syncing
//   kOpen     a cancellation does not fit, because a failed log pins the ring     syncing
//   syncing   every log has written and synced its own segments                   kNone
//   syncing   only failed logs, which cannot sync, still hold entries             kept
//   kept      a log needs a cancellation, as before a truncation                  reduced
//   kept, or  the last failed log is restored or deleted                          kNone
//     reduced
//   kNone     `tick` creates a new file, if the cause was temporary               kOpen
//
// In every state but `kOpen`, appends continue, and each log syncs its own segment. The file is
// removed on the way to `kNone`, which also satisfies the waiting cancellations. To reduce it is to
// replace it atomically with a copy that has only the failed logs' entries. Later cancellations are
// appended to that copy. One for a partition that still holds entries fails with `kIo`.
//
// A log that is being deleted counts as failed here, except that it is not reported. A cancellation
// must not wait for that deletion, which may itself be waiting for the cancelling log to close. The
// log holds its entries until its directory's rename is durable, so that a crash leaves it complete
// or deleted.
//
// The temporary causes are a pinned ring, a lack of descriptors or memory, and a full disk, which
// is tried again once a second. After any other error, the shard has no journal until the store is
// reopened. The old file is never written again as a ring, because a failed sync may have dropped
// its pages.
#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/tick.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_filter.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {
namespace {

/// A journal that is idle for so long is emptied, or later if that takes long.
constexpr std::size_t kAgeTicks = ticks_in_ms(1000);
/// A header delays the next frame, so one that only records durable frames waits five seconds.
constexpr std::size_t kUnrecordedTicksMax = ticks_in_ms(5000);
/// The remembered peaks of the load lose 1/64 of their value each second, and so fall to a tenth in
/// about two and a half minutes.
constexpr std::int64_t kBusyDecay = 64;

}  // namespace

std::uint64_t JournalWriter::oldest_held_frame() const {
  return held_.empty() ? next_sequence() : held_.oldest_frame();
}

/// The free space in the ring below which the segments are synced: room for four seconds of frames,
/// within 1/8 to 1/2 of the ring. That is as late as is safe, because a syncfs writes the metadata
/// of all logs in a burst that cannot be scheduled.
std::int64_t JournalWriter::spare_bytes(std::int64_t capacity) const {
  constexpr std::int64_t kSeconds = 4;
  // A fast device finishes the syncs before the last quarter is used. Starting that late lets the
  // tails grow, so fewer writes are needed.
  if (tails_.writes_bursts()) return capacity / 4;
  if (!driver_.scheduled || load_.ticks < kAgeTicks) return capacity / 2;
  return std::clamp(kSeconds * load_.frames.bytes_per_second(), capacity / 8, capacity / 2);
}

void JournalWriter::reclaim_space() {
  if (state_ != State::kOpen || file_ == nullptr) return;  // null once its removal has begun
  if (has_reported_pinned_ && !held_.is_oldest_failed()) has_reported_pinned_ = false;
  adjust_size();
  const std::uint64_t oldest = oldest_held_frame();
  // Growth adds space at the end of the file. While the live frames wrap around, the next frame
  // cannot reach it.
  const bool grows = can_grow() && frames_.ring().start() <= frames_.ring().end();
  const std::int64_t capacity =
      (grows ? size_.budget_bytes : frames_.ring().ready_end()) - kJournalDataBegin;
  const bool voids_lack_room = !voids_waiting_.empty() && !header_.has_no_voids;
  const bool is_stuck = (needs_ring_space_ && !grows) || voids_lack_room;
  if (is_oversized() && !held_.is_oldest_failed()) {
    sync_segments(next_sequence());
  } else if (frames_.ring().distance(frames_.position_of(oldest), frames_.ring().end()) >
                 capacity - spare_bytes(capacity) ||
             (is_stuck && oldest == header_.start_sequence)) {
    const std::uint64_t parts = tails_.writes_bursts() ? 3 : 2;
    sync_segments(oldest + (next_sequence() - oldest + parts - 1) / parts);
  }
  if (is_shared_sync_due()) start_shared_sync();
  advance_start(needs_ring_space_ || !voids_waiting_.empty() || is_oversized());
}

bool JournalWriter::can_share_sync(std::uint64_t goal) const {
  return shared_sync_.batch != nullptr && SharedSync::is_worthwhile(held_.size()) &&
         !held_.is_oldest_failed() && held_.oldest_frame() < goal;
}

/// Whether the planned syncfs can start. It waits for the tails, and for a running sync of
/// the oldest log: a syncfs releases no entry of such a log, and would have to be repeated.
bool JournalWriter::is_shared_sync_due() const {
  if (shared_sync_.goal == 0 || !tails_.is_written_before(shared_sync_.goal)) return false;
  return held_.empty() || held_.oldest_frame() >= shared_sync_.goal || held_.is_oldest_failed() ||
         !held_.oldest_log().client()->is_syncing();
}

/// Waits while a syncfs is on its way, because that covers the same segments.
void JournalWriter::sync_written_tails() {
  if (shared_sync_.is_running || shared_sync_.goal != 0) return;
  written_.run(tails_.writebacks_begun(), tails_.writebacks_done(), tails_.pace());
}

bool JournalWriter::drain_before(std::uint64_t goal) {
  if (state_ != State::kOpen || !can_share_sync(goal)) return false;
  tails_.drain();
  sync_segments(goal);
  return true;
}

/// Works towards releasing the entries in the frames before `goal`.
void JournalWriter::sync_segments(std::uint64_t goal) {
  shared_sync_.is_optional = false;
  if (shared_sync_.is_running || shared_sync_.goal != 0) return;
  if (!can_share_sync(goal)) return held_.request_syncs(kConcurrentSyncsMax);
  shared_sync_.goal = goal;
  tails_.write_before(goal);
  driver_.want_round();
}

/// If the syncfs fails, it does not say which file was affected. It is then not used again, and
/// each segment's own sync reports that.
void JournalWriter::start_shared_sync() {
  shared_sync_.goal = 0;
  shared_sync_.is_running = true;
  std::vector<JournalLog*> logs = held_.healthy_logs();
  for (const JournalLog* const log : logs)
    log->client()->on_shared_sync_begun();
  ++pending_operations_;
  driver_.background(
      [&shared = *options_.shared_sync, batch = shared_sync_.batch] { return shared.sync(*batch); },
      [this, logs = std::move(logs)](const Status& synced) {
        for (const JournalLog* const log : logs) {
          if (synced.ok() && log->is_healthy()) log->client()->on_shared_sync_done();
        }
        --pending_operations_;
        shared_sync_.is_running = false;
        if (!synced.ok()) shared_sync_.batch.reset();
        if (synced.ok() && tails_.writes_bursts()) written_.postpone();
        driver_.want_round();
        maybe_remove_file();
      });
}

JournalHeader JournalWriter::frames_of(const std::vector<const JournalLog*>& logs) const {
  JournalHeader frames = header_;
  frames.start_sequence = next_sequence();
  std::uint64_t last = 0;
  for (const JournalLog* const log : logs) {
    ONCELOG_ASSERT(log->holds_entries());
    frames.start_sequence = std::min(frames.start_sequence, log->first_unsynced_);
    last = std::max(last, log->last_frame_);
  }
  frames.start_position = frames_.position_of(frames.start_sequence);
  frames.sequence_end = std::min(last, frames_.durable_sequence()) + 1;
  frames.has_no_voids = last_void_ < frames.start_sequence;
  return frames;
}

/// Writes a header that starts at the oldest frame still needed. Unless `force` is set, does so
/// only if that frees an eighth of the ring. Waiting void entries need a header that allows them.
/// Growth is recorded before a frame uses the new space, so that replay detects any truncation.
/// Each header also records which frames are durable, so that replay detects a hole (J11).
void JournalWriter::advance_start(bool force) {
  if (header_in_flight_ || frames_.is_in_flight()) return;
  JournalHeader next = header_;
  next.sequence_end = next_sequence();
  next.start_sequence = oldest_held_frame();
  ONCELOG_ASSERT(next.start_sequence >= header_.start_sequence);
  next.has_no_voids = voids_waiting_.empty() && last_void_ < next.start_sequence;
  const bool announces_voids = header_.has_no_voids && !next.has_no_voids;
  next.file_bytes_min = frames_.ring().ready_end();
  next.start_position = frames_.position_of(next.start_sequence);
  // If the file should shrink and the ring is empty, restart at its beginning, so that the end of
  // the file can be truncated.
  if (is_oversized() && next.start_sequence == next_sequence())
    next.start_position = kJournalDataBegin;
  // A header delays the next frame, so growth is not recorded until that frame needs it.
  const bool uses_growth = next.file_bytes_min > header_.file_bytes_min &&
                           frames_.ring().end() + frames_.granted_bytes() > header_.file_bytes_min;
  const bool is_resized =
      uses_growth || next.file_bytes_min < std::max(header_.file_bytes_min, size_.in_older_header);
  const bool moves = next.start_sequence != header_.start_sequence ||
                     (!frames_.has_live_frames() && next.start_position != header_.start_position);
  const bool is_required = is_resized || unrecorded_.ticks >= kUnrecordedTicksMax ||
                           unrecorded_.bytes + frames_.granted_bytes() > kJournalUnrecordedBytesMax;
  if (!moves && !announces_voids && !is_required) return;
  const std::int64_t freed = frames_.ring().distance(frames_.ring().start(), next.start_position);
  if (!force && !is_required && freed < (size_.budget_bytes - kJournalDataBegin) / 8) return;
  ++next.version;
  header_in_flight_ = true;
  const auto block = static_cast<std::int64_t>(next.version % 2);
  const auto memory = std::make_shared<ReadMemory>(std::size_t{kJournalBlockBytes});  // aligned
  std::ranges::copy(encode_journal_header(next), memory->bytes().begin());
  write_durably(Buffer(memory->bytes(), [memory] {}), block * kJournalBlockBytes,
                [this, next](const Status& status) { finish_header(next, status); });
}

void JournalWriter::finish_header(const JournalHeader& next, const Status& status) {
  header_in_flight_ = false;
  driver_.want_round();  // frames were waiting for the header
  if (!status.ok()) {
    fail(status.error());
    return;
  }
  frames_.free_before(next.start_sequence, next.start_position);
  size_.in_older_header = header_.file_bytes_min;
  header_ = next;
  unrecorded_ = {};
  start_voids();
  reclaim_space();
}

void JournalWriter::void_entries(JournalLog& log, Offset end, std::function<void(Status)> done) {
  if (end == kAllEntries) held_.release_all(log);
  const bool has_live_entries =
      log.last_frame_ >= header_.start_sequence;  // last_frame_ is 0 if it never had any
  if (state_ == State::kNone || !has_live_entries) {
    done({});
    return;
  }
  voids_waiting_.push_back({&log, end, std::move(done)});
  start_voids();
  maybe_remove_file();
}

/// Each caller waits for all cancellations in flight, not only its own. One that is written late
/// would also cancel the entries of a new log with the same topic id.
void JournalWriter::void_deleted(const TopicPartition& partition,
                                 std::function<void(Status)> done) {
  const auto finish_one = [this] {
    if (--deleted_.voiding > 0) return;
    for (const auto& [name, waiter] : std::exchange(deleted_.waiters, {}))
      waiter(deleted_.unvoided.contains(name) ? deleted_.failure : Status());
  };
  deleted_.waiters.emplace_back(partition, std::move(done));
  // A cancellation may complete at once. Hold one extra count until all have started, so that the
  // waiters are not notified early.
  ++deleted_.voiding;
  if (!deleted_.unvoided.contains(partition)) return finish_one();
  for (const auto& deleted : std::exchange(deleted_.unvoided, {})) {
    ++deleted_.voiding;
    void_entries(*deleted.second, kAllEntries, [this, deleted, finish_one](const Status& voided) {
      if (!voided.ok()) {
        deleted_.unvoided.insert(deleted);
        deleted_.failure = voided;
      }
      finish_one();
    });
  }
  finish_one();
}

/// Frees the state of deleted logs whose entries no replay can read any more.
void JournalWriter::release_deleted() {
  const bool may_be_in_use =
      state_ == State::kFailed || shared_sync_.is_running || deleted_.voiding > 0;
  if (deleted_.count == 0 || may_be_in_use) return;
  const auto is_released = [this](const JournalLog& log) {
    return log.is_deleted_ && log.client_ == nullptr && !log.is_large_ && !log.awaits_sync_ &&
           log.last_frame_ < header_.start_sequence;
  };
  std::erase_if(deleted_.unvoided, [&](const auto& entry) { return is_released(*entry.second); });
  deleted_.count -= logs_.remove_if(is_released);
}

/// Moves waiting void entries into the next frame, as far as they fit.
void JournalWriter::start_voids() {
  std::vector<PendingVoid> waiting = std::exchange(voids_waiting_, {});
  for (PendingVoid& pending : waiting) {
    // A header in flight may declare that there are no void entries.
    const bool header_allows_voids = !header_.has_no_voids && !header_in_flight_;
    const bool fits = state_ == State::kOpen && header_allows_voids &&
                      frames_.has_room(FrameQueue::entry_bytes(*pending.log, 0), 0);
    if (fits) {
      frames_.add_void(*pending.log, pending.end);
      last_void_ = next_sequence();
      voids_added_.push_back(std::move(pending));
      want_frame();
    } else {
      voids_waiting_.push_back(std::move(pending));
    }
  }
  if (voids_waiting_.empty()) return;
  if (state_ == State::kOpen && is_pinned_by_failed_log()) {
    report_pinned();
    wants_retry_ = is_stopped_by_pin_ = true;
    stop_writing();
  }
  reclaim_space();
  maybe_remove_file();
}

bool JournalWriter::is_pinned_by_failed_log() const {
  if (state_ == State::kFailed) return held_.healthy_logs().empty();
  if (header_.has_no_voids) return false;  // void entries are waiting for the header, not for space
  return held_.is_oldest_failed() && !header_in_flight_ &&
         held_.oldest_frame() == header_.start_sequence;
}

/// Limits the time for which a record depends on the journal, however slowly the ring fills.
void JournalWriter::release_old_frames() {
  tails_.tick(next_sequence());
  tails_.run(frames_.durable_sequence());
  const std::uint64_t goal = tails_.overdue_before();
  if (header_.start_sequence >= goal) return;
  if (oldest_held_frame() >= goal) return advance_start(true);
  if (held_.is_oldest_failed()) return held_.request_syncs(kConcurrentSyncsMax, goal);
  sync_segments(goal);
}

void JournalWriter::tick() {
  arena_.collect();
  if (state_ == State::kOpen) release_old_frames();
  if (frames_.is_due()) driver_.want_round();  // the tails may have delayed it
  written_.tick();
  sync_written_tails();
  if (++load_.ticks % kAgeTicks == 0) {
    release_deleted();
    load_.busy_logs -= (load_.busy_logs + kBusyDecay - 1) / kBusyDecay;
    load_.frames.end_second();
    load_.entries.end_second();
    load_.peak_second_bytes =
        std::max(load_.entries.last_second_bytes,
                 load_.peak_second_bytes - load_.peak_second_bytes / kBusyDecay);
  }
  const bool is_space_check_due = ++size_.ticks >= kAgeTicks;
  if (wants_retry_ && (!lacks_space_ || is_space_check_due)) resume();
  // Writes that bypass the journal can fill a small disk within a second.
  const bool is_disk_small = size_.budget_bytes < limits_.file_bytes;
  if (is_space_check_due || is_disk_small || size_.failure || is_disk_full()) renew_budget();
  if (unrecorded_.bytes > 0 && ++unrecorded_.ticks >= kUnrecordedTicksMax) reclaim_space();
  if (ticked_frame_ == next_sequence()) want_frame();
  ticked_frame_ = !frames_.has_entries() ? 0 : next_sequence();
  empty_if_idle();
}

void JournalWriter::empty_if_idle() {
  constexpr std::int64_t kTickNs = kTickMs * 1'000'000;
  const auto delay = static_cast<std::size_t>(tails_.pace().drain_delay_ns(held_.size()) / kTickNs);
  if (++idle_ticks_ <= kAgeTicks + delay || state_ != State::kOpen || frames_.has_entries()) return;
  if (needs_ring_space_ || frames_.is_in_flight()) return;  // stalled, and not idle
  arena_.release();
  if (shared_sync_.goal == 0) {
    sync_segments(next_sequence());
    shared_sync_.is_optional = shared_sync_.goal != 0;
  }
  if (held_.empty()) advance_start(true);
}

/// The load has returned, so the remaining tails wait for their usual turn.
void JournalWriter::end_idleness() {
  idle_ticks_ = 0;
  if (!std::exchange(shared_sync_.is_optional, false)) return;
  shared_sync_.goal = 0;
  tails_.cancel_write_before();
}

void JournalWriter::close(std::function<void(Status)> done) {
  wants_retry_ = false;
  on_closed_ = std::move(done);
  maybe_remove_file();
}

/// Removes a failed or closing journal once no log depends on it.
void JournalWriter::maybe_remove_file() {
  const bool is_ending = state_ == State::kFailed || on_closed_;
  if (!is_ending || pending_operations_ > 0 || removing_ || !frames_.waiters().empty()) return;
  if (!held_.empty() || state_ == State::kNone) {
    if (state_ == State::kFailed && !voids_waiting_.empty()) reduce_to_failed_logs();
    if (on_closed_ && pending_operations_ == 0) std::exchange(on_closed_, nullptr)({});
    return;
  }
  removing_ = true;
  ++pending_operations_;
  file_.reset();
  shared_sync_ = {};
  driver_.background(
      [this, is_closing = on_closed_ != nullptr] {
        Status removed = remove_journal_file(files_, options_.directory, options_.number);
        if (removed.ok() && !is_closing) request_disk_bytes({});  // reports that it takes no space
        return removed;
      },
      [this](const Status& removed) { finish_removal(removed); });
}

/// No void entry can be written, and failed logs still need the file. Once all other logs have
/// synced their segments, dropping their entries has the same effect. The reduced file takes the
/// void entries of logs that are restored later, so that it is not copied for each.
void JournalWriter::reduce_to_failed_logs() {
  if (!is_pinned_by_failed_log()) {
    held_.request_syncs(held_.size());
    return;
  }
  const std::set<TopicPartition> kept = held_.partitions();
  std::vector<JournalLogName> released;
  for (const JournalLog& log : logs_) {
    if (log.last_frame_ != 0 && !kept.contains(log.name_.partition)) released.push_back(log.name_);
  }
  JournalHeader frames = header_;
  frames.sequence_end = frames_.durable_sequence() + 1;
  const auto end =
      std::make_shared<std::optional<ReducedJournalEnd>>(std::exchange(reduced_end_, {}));
  ++pending_operations_;
  driver_.background(
      [&files = files_, options = options_, kept, released, frames, end]() -> Status {
        const std::string path = journal_path(options.directory, options.number);
        ONCELOG_TRY_ASSIGN(
            *end, *end ? append_journal_voids(files, path, **end, released)
                       : filter_journal(files, options.directory, kept, options.number, frames));
        return {};
      },
      [this, kept, end](const Status& reduced) {
        if (reduced.ok()) reduced_end_ = *end;
        finish_reduction(kept, reduced);
      });
}

void JournalWriter::finish_reduction(const std::set<TopicPartition>& kept, const Status& reduced) {
  file_.reset();
  for (JournalLog& log : logs_) {
    if (reduced.ok() && !kept.contains(log.name_.partition)) log.last_frame_ = 0;
  }
  for (PendingVoid& pending : std::exchange(voids_waiting_, {})) {
    const TopicPartition& name = pending.log->name_.partition;
    if (!reduced.ok() || !kept.contains(name)) {
      pending.done(reduced);
    } else if (held_.partitions().contains(name)) {
      pending.done(
          make_error(ErrorCode::kIo,
                     "the journal holds unsynced records of the failed log " + to_string(name))
              .at(options_.directory));
    } else {
      voids_waiting_.push_back(std::move(pending));  // the log was restored during the rewrite
    }
  }
  --pending_operations_;
  maybe_remove_file();
}

void JournalWriter::finish_removal(const Status& removed) {
  --pending_operations_;
  removing_ = false;  // a caller that needs the file removed will retry
  if (removed.ok()) state_ = State::kNone;
  for (PendingVoid& pending : std::exchange(voids_waiting_, {}))
    pending.done(removed);
  if (on_closed_) std::exchange(on_closed_, nullptr)(removed);
}

}  // namespace oncelog
