// The parts of JournalWriter that give logs their turns, write frames and handle failures.
#include "storage/journal/journal_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

/// Ring space reserved for void entries, which must always fit.
constexpr std::int64_t kReserveBytes = 4 * kJournalBlockBytes;
constexpr std::int64_t kFirstFileBytes = std::int64_t{1} << 20;
/// After this many consecutive rounds with few logs, each log syncs its own segment. The delay
/// avoids frequent switching, which costs a sync each time.
constexpr int kRoundsWithFewLogsMax = 64;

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
      frame_bytes_max_(frame_limit(options.bytes_max)) {
  header_.generation = options.generation;
  header_.has_no_voids = true;
  rounds_with_few_logs_ = kRoundsWithFewLogsMax;
}

void JournalWriter::start() {
  const std::int64_t size = std::min(kFirstFileBytes, options_.bytes_max);
  auto file = std::make_shared<std::shared_ptr<File>>();
  ++pending_operations_;
  driver_.background(
      [&files = files_, options = options_, header = header_, size, file]() -> Status {
        ONCELOG_TRY_ASSIGN(
            *file, create_journal_file(files, options.directory, header, size, options.number));
        return {};
      },
      [this, file, size](const Status& created) {
        --pending_operations_;
        if (created.ok()) {
          file_ = std::move(*file);
          ring_.grow(size);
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

JournalLog* JournalWriter::find_log(const TopicPartition& partition) {
  const auto found = newest_.find(partition);
  return found == newest_.end() ? nullptr : found->second;
}

void JournalWriter::forget(JournalLog& log) {
  log.client_ = nullptr;
  newest_.erase(log.name_.partition);
  deleted_.emplace(log.name_.partition, &log);
  release(log, 0);
  reclaim_space();
}

JournalLog* JournalWriter::find_deleted(const JournalLogName& name) {
  JournalLog* last = nullptr;
  for (auto [entry, end] = deleted_.equal_range(name.partition); entry != end; ++entry) {
    if (entry->second->name_ == name) last = entry->second;
  }
  return last;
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

void JournalWriter::set_committing(JournalLog& log, bool is_committing) {
  if (std::exchange(log.is_committing_, is_committing)) --committing_logs_;
  if (is_committing) ++committing_logs_;
}

/// Gives the waiting logs their turns, then submits the frame that they filled.
void JournalWriter::end_round() {
  ending_round_ = true;
  if (!turns_.empty()) {
    // On a slow disk, commits overlap even though each starts in a different round.
    for (JournalLog* const log : turns_)
      set_committing(*log, true);
    const bool few = committing_logs_ < options_.logs_min;
    rounds_with_few_logs_ = few ? std::min(rounds_with_few_logs_ + 1, kRoundsWithFewLogsMax) : 0;
    const bool shared = state_ == State::kOpen && rounds_with_few_logs_ < kRoundsWithFewLogsMax;
    for (JournalLog* log : std::exchange(turns_, {})) {
      log->turn_wanted_ = false;
      if (log->client_ != nullptr) {
        log->client_->take_turn(shared);
      } else {
        set_committing(*log, false);
      }
    }
  }
  ending_round_ = false;
  if (!voids_waiting_.empty()) start_voids();
  if (frame_in_flight_ || header_in_flight_)
    return;  // either one schedules a round when it completes
  reclaim_space();
  if (header_in_flight_) return;
  if (!building_.frame.empty()) submit_frame();
  if (!turns_.empty()) schedule_round_end();  // groups that did not fit now have an empty frame
}

JournalWriter::Room JournalWriter::room_for(const JournalLog& log,
                                            std::int64_t batches_bytes) const {
  if (state_ != State::kOpen) return Room::kNo;
  const auto entry =
      static_cast<std::int64_t>(kJournalEntryBytes + log.name_.partition.topic.size());
  const std::int64_t alone = journal_frame_bytes(entry + batches_bytes);
  if (alone > frame_bytes_max_) return Room::kNo;
  const std::int64_t frame =
      journal_frame_bytes(building_.frame.content_bytes() + entry + batches_bytes);
  if (frame > frame_bytes_max_) return Room::kLater;
  // NOLINTNEXTLINE(readability-suspicious-call-argument): `frame` is a size in bytes
  return ring_.place(frame, kReserveBytes) ? Room::kYes : Room::kNo;
}

void JournalWriter::add(JournalLog& log, JournalEntry entry, const std::vector<Buffer>& batches,
                        std::int64_t mark) {
  ONCELOG_ASSERT(state_ == State::kOpen);
  entry.topic_id = log.name_.topic_id;
  entry.partition = log.name_.partition.partition;
  entry.topic = log.name_.partition.topic;
  building_.frame.add(entry, batches);
  building_.waiters.push_back({&log, entry.end_offset, mark});
  hold(log, next_sequence_);
}

/// Records that the log has an entry in frame `sequence` that no segment sync covers.
void JournalWriter::hold(JournalLog& log, std::uint64_t sequence) {
  log.last_frame_ = sequence;
  if (log.first_since_sync_ == 0) log.first_since_sync_ = sequence;
  if (log.first_frame_ != 0) return;
  log.first_frame_ = sequence;
  held_.emplace(sequence, log.number_);
}

/// Releases the log's entries before frame `first_frame`, or all of them if it is 0.
void JournalWriter::release(JournalLog& log, std::uint64_t first_frame) {
  log.sync_requested_ = false;
  // A log that rejoins during a sync would otherwise hold a frame that was freed long ago.
  if (first_frame == 0) log.first_since_sync_ = 0;
  if (log.first_frame_ == first_frame) return;
  if (log.first_frame_ != 0) held_.erase({log.first_frame_, log.number_});
  log.first_frame_ = first_frame;
  if (first_frame != 0) held_.emplace(first_frame, log.number_);
}

void JournalWriter::on_synced(JournalLog& log) {
  set_committing(log, false);
  release(log, log.first_since_sync_);
  reclaim_space();
  maybe_remove_file();
}

void JournalWriter::submit_frame() {
  const std::int64_t bytes = journal_frame_bytes(building_.frame.content_bytes());
  const std::optional<std::int64_t> position = ring_.place(bytes, 0);
  ONCELOG_ASSERT(position);  // `room_for` and `start_voids` checked for space
  ring_.take(*position, bytes);
  frames_.push_back({next_sequence_, *position});
  std::swap(building_, in_flight_);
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
  for (const Waiter& waiter : std::exchange(in_flight_.waiters, {})) {
    set_committing(*waiter.log, false);
    if (waiter.log->client_ != nullptr)
      waiter.log->client_->on_frame_done(waiter.offset, waiter.mark, durable);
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
  driver_.submit(std::move(write), [this, file = file_, end](IoCompletion&& written) {
    if (!written.status.ok()) {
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
  wants_retry_ = is_shortage(cause);
  if (!wants_retry_ && driver_.on_failure) driver_.on_failure(cause);
}

/// A file with a failed write is never written again: it is removed, and a new one replaces it.
void JournalWriter::resume() {
  if (state_ == State::kFailed) {
    maybe_remove_file();
    return;
  }
  wants_retry_ = false;
  growing_ = false;
  if (state_ == State::kOpen) return;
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
  building_.frame.reset();
  for (const Waiter& waiter : std::exchange(building_.waiters, {})) {
    if (waiter.log->client_ != nullptr)
      waiter.log->client_->on_frame_done(waiter.offset, waiter.mark, false);
  }
  for (PendingVoid& pending : std::exchange(building_.voids, {}))
    voids_waiting_.push_back(std::move(pending));
  request_syncs(held_.size());
}

}  // namespace oncelog
