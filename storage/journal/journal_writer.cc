// Journal writer: turns, frames, and what makes room.
#include "storage/journal/journal_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

/// Kept free for entries that make others void: those must always find room.
constexpr std::int64_t kReserveBytes = 4 * kJournalBlockBytes;
constexpr std::int64_t kFirstFileBytes = std::int64_t{1} << 20;
/// So many rounds in a row with few logs, and each syncs its own file from then on: a change to and
/// fro costs a sync every time.
constexpr int kRoundsApartMax = 64;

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
  header_.is_plain = true;
  rounds_apart_ = kRoundsApartMax;
}

void JournalWriter::start() {
  const std::int64_t size = std::min(kFirstFileBytes, options_.bytes_max);
  auto file = std::make_shared<std::shared_ptr<File>>();
  ++busy_;
  driver_.background(
      [&files = files_, options = options_, header = header_, size, file]() -> Status {
        ONCELOG_TRY_ASSIGN(
            *file, create_journal_file(files, options.directory, header, size, options.number));
        return {};
      },
      [this, file, size](const Status& made) {
        --busy_;
        if (made.ok()) {
          file_ = std::move(*file);
          ring_.grow(size);
          state_ = State::kOpen;
        } else {
          note_failure(made.error());
        }
        check_end();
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
  make_room();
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
  if (!ending_round_) want_round();
}

void JournalWriter::want_round() {
  if (std::exchange(round_wanted_, true)) return;
  driver_.at_round_end([this] {
    round_wanted_ = false;
    end_round();
  });
}

void JournalWriter::set_committing(JournalLog& log, bool is_committing) {
  if (std::exchange(log.is_committing_, is_committing)) --committing_logs_;
  if (is_committing) ++committing_logs_;
}

/// What has come together: turns, then the frame that they filled.
void JournalWriter::end_round() {
  ending_round_ = true;
  if (!turns_.empty()) {
    // On a slow disk, commits overlap although each starts in a round of its own.
    for (JournalLog* const log : turns_)
      set_committing(*log, true);
    const bool few = committing_logs_ < options_.logs_min;
    rounds_apart_ = few ? std::min(rounds_apart_ + 1, kRoundsApartMax) : 0;
    const bool shared = state_ == State::kOpen && rounds_apart_ < kRoundsApartMax;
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
  if (frame_in_flight_ || header_in_flight_) return;  // the end of either begins another round
  make_room();
  if (header_in_flight_) return;
  if (!building_.frame.empty()) submit_frame();
  if (!turns_.empty()) want_round();  // what did not fit has an empty frame now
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
  // NOLINTNEXTLINE(readability-suspicious-call-argument): bytes, and what they leave free
  return ring_.place(frame, kReserveBytes) ? Room::kYes : Room::kNo;
}

void JournalWriter::add(JournalLog& log, JournalEntry entry, const std::vector<Buffer>& batches,
                        std::int64_t mark) {
  entry.topic_id = log.name_.topic_id;
  entry.partition = log.name_.partition.partition;
  entry.topic = log.name_.partition.topic;
  building_.frame.add(entry, batches);
  building_.ends.push_back({&log, entry.end_offset, mark});
  hold(log, next_sequence_);
}

/// The entry in frame `sequence` is covered by no sync.
void JournalWriter::hold(JournalLog& log, std::uint64_t sequence) {
  log.last_frame_ = sequence;
  if (log.first_since_sync_ == 0) log.first_since_sync_ = sequence;
  if (log.first_frame_ != 0) return;
  log.first_frame_ = sequence;
  held_.emplace(sequence, log.number_);
}

/// From now on the oldest entry that is held is in `first_frame` (0: none is).
void JournalWriter::release(JournalLog& log, std::uint64_t first_frame) {
  log.sync_asked_ = false;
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
  make_room();
  check_end();
}

void JournalWriter::submit_frame() {
  const std::int64_t bytes = journal_frame_bytes(building_.frame.content_bytes());
  const std::optional<std::int64_t> position = ring_.place(bytes, 0);
  ONCELOG_ASSERT(position);  // `room_for` and `start_voids` looked
  ring_.take(*position, bytes);
  frames_.push_back({next_sequence_, *position});
  std::swap(building_, flying_);
  frame_in_flight_ = true;
  write_durably(flying_.frame.finish(header_.generation, next_sequence_), *position,
                [this](const Status& status) { finish_frame(status); });
  ++next_sequence_;
  make_room();
}

void JournalWriter::finish_frame(const Status& status) {
  frame_in_flight_ = false;
  flying_.frame.reset();
  want_round();  // the next one may be waiting
  if (!status.ok()) fail(status.error());
  // Another sync of the file that failed meanwhile may have taken this frame's pages with it.
  const bool durable = state_ == State::kOpen;
  for (const End& end : std::exchange(flying_.ends, {})) {
    set_committing(*end.log, false);
    if (end.log->client_ != nullptr) end.log->client_->on_frame_done(end.offset, end.mark, durable);
  }
  for (Void& one : std::exchange(flying_.voids, {})) {
    if (durable) {
      one.done({});
    } else {
      voids_waiting_.push_back(std::move(one));
    }
  }
}

/// A write, and then a sync of the same file.
void JournalWriter::write_durably(Buffer bytes, std::int64_t position,
                                  std::function<void(Status)> done) {
  ++busy_;
  const auto end = [this, done = std::move(done)](const Status& status) {
    --busy_;
    done(status);
    check_end();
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
    check_end();
    return;
  }
  wants_retry_ = false;
  growing_ = false;
  if (state_ == State::kOpen) return;
  ++header_.generation;
  header_.start_position = kJournalDataBegin;
  header_.start_sequence = next_sequence_;
  header_.is_plain = true;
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

/// From here on every log syncs its own file.
void JournalWriter::stop_writing() {
  state_ = State::kFailed;
  building_.frame.reset();
  for (const End& end : std::exchange(building_.ends, {})) {
    if (end.log->client_ != nullptr) end.log->client_->on_frame_done(end.offset, end.mark, false);
  }
  for (Void& one : std::exchange(building_.voids, {}))
    voids_waiting_.push_back(std::move(one));
  ask_for_syncs(held_.size());
}

}  // namespace oncelog
