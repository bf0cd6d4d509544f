// Journal writer: making room in the ring, making entries void, the end of the file.
#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_filter.h"
#include "storage/journal/journal_writer.h"

namespace oncelog {
namespace {

constexpr std::int64_t kJournalGrowBytes = std::int64_t{8} << 20;
/// Logs that are asked for a sync at the same time: more would stand before the next frame.
constexpr std::size_t kSyncsAtOnce = 8;
constexpr int kIdleTicks = 20;  // about a second

}  // namespace

/// Called when the ring has got fuller or a log has synced its file.
void JournalWriter::make_room() {
  if (state_ != State::kOpen) return;
  const std::int64_t used = ring_.used_bytes();
  const std::int64_t ready = ring_.ready_end() - kJournalDataBegin;
  if (used > ready / 2 && ring_.ready_end() < options_.bytes_max) grow();
  const bool voids_lack_room = !voids_waiting_.empty() && !header_.is_plain;
  if (used > (options_.bytes_max - kJournalDataBegin) / 2 || voids_lack_room) {
    ask_for_syncs(kSyncsAtOnce);
  }
  move_start(!voids_waiting_.empty());
}

void JournalWriter::grow() {
  if (growing_) return;
  growing_ = true;
  ++busy_;
  const std::int64_t begin = ring_.ready_end();
  const std::int64_t end = std::min(begin + kJournalGrowBytes, options_.bytes_max);
  driver_.background(
      [&files = files_, path = file_->path(), begin, end]() -> Status {
        // Opened by itself: the kernel tells each open file once of what it could not write, and a
        // frame must hear of it.
        ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                           files.open(path, OpenMode::kReadWrite));
        return write_journal_zeros(*file, begin, end);
      },
      [this, end](const Status& grown) {
        --busy_;
        if (grown.ok()) {
          growing_ = false;
          ring_.grow(end);
        } else if (is_shortage(grown.error())) {
          if (state_ == State::kOpen) wants_retry_ = true;
        } else if (grown.error().code != ErrorCode::kDiskFull) {
          fail(grown.error());
        }  // without more space it stays as large as it is, and `growing_` stays set
        check_end();
      });
}

/// Those with the oldest entries first.
void JournalWriter::ask_for_syncs(std::size_t count) {
  std::vector<JournalLog*> asked;
  for (const auto& [first_frame, number] : held_) {
    if (count == 0) break;
    JournalLog& log = logs_[number];
    if (log.client_ == nullptr) continue;
    --count;
    if (!std::exchange(log.sync_asked_, true)) asked.push_back(&log);
  }
  for (JournalLog* log : asked) {
    if (log->client_ != nullptr) log->client_->sync_file();
  }
}

std::int64_t JournalWriter::position_of(std::uint64_t sequence) const {
  const std::uint64_t index = sequence - header_.start_sequence;
  return index < frames_.size() ? frames_[index].position : ring_.end();
}

JournalHeader JournalWriter::begin_of(const JournalLog& log) const {
  ONCELOG_ASSERT(log.holds_entries());
  JournalHeader begin = header_;
  begin.start_sequence = log.first_frame_;
  begin.start_position = position_of(log.first_frame_);
  return begin;
}

/// Writes a header that begins with the oldest frame that is still needed. `soon`: however little
/// that frees. Void entries wait for one that tells of them.
void JournalWriter::move_start(bool soon) {
  if (header_in_flight_ || frame_in_flight_) return;
  JournalHeader next = header_;
  next.start_sequence = held_.empty() ? next_sequence_ : held_.begin()->first;
  ONCELOG_ASSERT(next.start_sequence >= header_.start_sequence);
  next.is_plain = voids_waiting_.empty() && last_void_ < next.start_sequence;
  const bool tells_of_voids = header_.is_plain && !next.is_plain;
  if (next.start_sequence == header_.start_sequence && !tells_of_voids) return;
  next.start_position = position_of(next.start_sequence);
  const std::int64_t freed = ring_.distance(ring_.start(), next.start_position);
  if (!soon && freed < (options_.bytes_max - kJournalDataBegin) / 8) return;
  ++next.version;
  header_in_flight_ = true;
  const auto block = static_cast<std::int64_t>(next.version % 2);
  write_durably(Buffer(encode_journal_header(next)), block * kJournalBlockBytes,
                [this, next](const Status& status) { finish_header(next, status); });
}

void JournalWriter::finish_header(const JournalHeader& next, const Status& status) {
  header_in_flight_ = false;
  want_round();  // frames wait for it
  if (!status.ok()) {
    fail(status.error());
    return;
  }
  frames_.erase(
      frames_.begin(),
      frames_.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(
                            frames_.size(), next.start_sequence - header_.start_sequence)));
  header_ = next;
  ring_.free_up_to(next.start_position);
  start_voids();
  make_room();
}

void JournalWriter::void_entries(JournalLog& log, Offset end, std::function<void(Status)> done) {
  if (end == kAllEntries) release(log, 0);
  const bool there = log.last_frame_ >= header_.start_sequence;  // 0: never
  if (state_ == State::kNone || !there || ONCELOG_MUTANT(kJournalVoidUnsaved)) {
    done({});
    return;
  }
  voids_waiting_.push_back({&log, end, std::move(done)});
  start_voids();
  check_end();
}

/// Moves what waits into the next frame, as far as there is room.
void JournalWriter::start_voids() {
  std::vector<Void> waiting = std::exchange(voids_waiting_, {});
  for (Void& one : waiting) {
    const JournalLogName& name = one.log->name_;
    JournalEntry entry;
    entry.kind = JournalEntry::Kind::kVoid;
    entry.topic_id = name.topic_id;
    entry.partition = name.partition.partition;
    entry.topic = name.partition.topic;
    entry.end_offset = one.end;
    const auto bytes = static_cast<std::int64_t>(kJournalEntryBytes + entry.topic.size());
    const std::int64_t frame = journal_frame_bytes(building_.frame.content_bytes() + bytes);
    // A header in flight may say that there are none.
    const bool is_told = !header_.is_plain && !header_in_flight_;
    const bool fits =
        state_ == State::kOpen && is_told && frame <= frame_bytes_max_ && ring_.place(frame, 0);
    if (fits) {
      building_.frame.add(entry, {});
      one.log->last_frame_ = next_sequence_;  // who reads the log's entries must see this one
      last_void_ = next_sequence_;
      building_.voids.push_back(std::move(one));
      want_round();
    } else {
      voids_waiting_.push_back(std::move(one));
    }
  }
  if (voids_waiting_.empty()) return;
  if (state_ == State::kOpen && is_stuck()) {
    wants_retry_ = true;
    stop_writing();
  }
  make_room();
  check_end();
}

/// Entries of logs that failed keep their place until the logs are loaded anew: who waits for it
/// might wait for ever.
bool JournalWriter::is_stuck() const {
  const auto has_failed = [this](const auto& held) {
    const JournalClient* const client = logs_[held.second].client_;
    return client == nullptr || client->has_failed();
  };
  if (state_ == State::kFailed) return std::all_of(held_.begin(), held_.end(), has_failed);
  if (header_.is_plain) return false;  // no room is missing yet
  return !held_.empty() && has_failed(*held_.begin()) && !header_in_flight_ &&
         held_.begin()->first == header_.start_sequence;
}

void JournalWriter::tick() {
  if (wants_retry_) resume();
  idle_ticks_ = ticked_sequence_ == next_sequence_ ? idle_ticks_ + 1 : 0;
  ticked_sequence_ = next_sequence_;
  if (idle_ticks_ < kIdleTicks || state_ != State::kOpen) return;
  ask_for_syncs(kSyncsAtOnce);
  if (held_.empty()) move_start(true);
}

void JournalWriter::close(std::function<void(Status)> done) {
  wants_retry_ = false;
  closed_ = std::move(done);
  check_end();
}

/// A journal that failed, or whose logs are all closed, goes when nothing needs it any more.
void JournalWriter::check_end() {
  const bool ends = state_ == State::kFailed || closed_;
  if (!ends || busy_ > 0 || removing_) return;
  if (!held_.empty() || state_ == State::kNone) {
    if (state_ == State::kFailed && !voids_waiting_.empty()) reduce_to_failed_logs();
    if (closed_ && busy_ == 0) std::exchange(closed_, nullptr)({});
    return;
  }
  removing_ = true;
  ++busy_;
  file_.reset();
  driver_.background(
      [&files = files_, options = options_] {
        return remove_journal_file(files, options.directory, options.number);
      },
      [this](const Status& removed) { finish_removal(removed); });
}

/// No void entry can be written, and failed logs still need the file. Once all other logs have
/// synced their segments, dropping their entries has the same effect.
void JournalWriter::reduce_to_failed_logs() {
  if (!is_stuck()) {
    ask_for_syncs(held_.size());
    return;
  }
  std::set<TopicPartition> kept;
  for (const auto& [first_frame, number] : held_)
    kept.insert(logs_[number].name_.partition);
  ++busy_;
  driver_.background(
      [&files = files_, options = options_, kept] {
        return filter_journal(files, options.directory, kept, options.number);
      },
      [this, kept](const Status& reduced) { finish_reduction(kept, reduced); });
}

void JournalWriter::finish_reduction(const std::set<TopicPartition>& kept, const Status& reduced) {
  file_.reset();
  for (JournalLog& log : logs_) {
    if (reduced.ok() && !kept.contains(log.name_.partition)) log.last_frame_ = 0;
  }
  for (Void& one : std::exchange(voids_waiting_, {})) {
    const TopicPartition& name = one.log->name_.partition;
    const auto has_name = [&](const auto& held) {
      return logs_[held.second].name_.partition == name;
    };
    if (!reduced.ok() || !kept.contains(name)) {
      one.done(reduced);
    } else if (std::any_of(held_.begin(), held_.end(), has_name)) {
      one.done(make_error(ErrorCode::kIo,
                          "the journal holds unsynced records of the failed log " + to_string(name))
                   .at(options_.directory));
    } else {
      voids_waiting_.push_back(std::move(one));  // the log was restored during the rewrite
    }
  }
  --busy_;
  check_end();
}

void JournalWriter::finish_removal(const Status& removed) {
  --busy_;
  removing_ = false;  // who needs it gone tries again
  if (removed.ok()) state_ = State::kNone;
  for (Void& one : std::exchange(voids_waiting_, {}))
    one.done(removed);
  if (closed_) std::exchange(closed_, nullptr)(removed);
}

}  // namespace oncelog
