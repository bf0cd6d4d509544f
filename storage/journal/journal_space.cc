// The parts of JournalWriter that reclaim ring space, write void entries and remove the file.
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
/// The most logs asked to sync at once. More would delay the next frame.
constexpr std::size_t kConcurrentSyncsMax = 8;
constexpr int kIdleTicks = 20;  // about a second

}  // namespace

/// Called when ring usage has grown or a log has synced its segment.
void JournalWriter::reclaim_space() {
  if (state_ != State::kOpen) return;
  const std::int64_t used = ring_.used_bytes();
  const std::int64_t ready = ring_.ready_end() - kJournalDataBegin;
  if (used > ready / 2 && ring_.ready_end() < options_.bytes_max) grow();
  const bool voids_lack_room = !voids_waiting_.empty() && !header_.has_no_voids;
  if (used > (options_.bytes_max - kJournalDataBegin) / 2 || voids_lack_room) {
    request_syncs(kConcurrentSyncsMax);
  }
  advance_start(!voids_waiting_.empty());
}

void JournalWriter::grow() {
  if (growing_) return;
  growing_ = true;
  ++pending_operations_;
  const std::int64_t begin = ring_.ready_end();
  const std::int64_t end = std::min(begin + kJournalGrowBytes, options_.bytes_max);
  driver_.background(
      [&files = files_, path = file_->path(), begin, end]() -> Status {
        // Use a separate descriptor. The kernel reports a writeback error once per open file, and
        // the sync of a frame must still see it.
        ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                           files.open(path, OpenMode::kReadWrite));
        return write_journal_zeros(*file, begin, end);
      },
      [this, end](const Status& grown) {
        --pending_operations_;
        if (grown.ok()) {
          growing_ = false;
          ring_.grow(end);
        } else if (is_shortage(grown.error())) {
          if (state_ == State::kOpen) wants_retry_ = true;
        } else if (grown.error().code != ErrorCode::kDiskFull) {
          fail(grown.error());
        }  // on a full disk the ring keeps its size, and `growing_` stays set to prevent retries
        maybe_remove_file();
      });
}

/// Asks up to `count` logs to sync their segments, those with the oldest entries first.
void JournalWriter::request_syncs(std::size_t count) {
  std::vector<JournalLog*> to_sync;
  for (const auto& [first_frame, number] : held_) {
    if (count == 0) break;
    JournalLog& log = logs_[number];
    if (log.client_ == nullptr) continue;
    --count;
    if (!std::exchange(log.sync_requested_, true)) to_sync.push_back(&log);
  }
  for (JournalLog* log : to_sync) {
    if (log->client_ != nullptr) log->client_->sync_file();
  }
}

std::int64_t JournalWriter::position_of(std::uint64_t sequence) const {
  const std::uint64_t index = sequence - header_.start_sequence;
  return index < frames_.size() ? frames_[index].position : ring_.end();
}

JournalHeader JournalWriter::replay_start_of(const JournalLog& log) const {
  ONCELOG_ASSERT(log.holds_entries());
  JournalHeader begin = header_;
  begin.start_sequence = log.first_frame_;
  begin.start_position = position_of(log.first_frame_);
  return begin;
}

/// Writes a header that starts at the oldest frame still needed. Unless `force` is set, does so
/// only if that frees an eighth of the ring. Waiting void entries need a header that allows them.
void JournalWriter::advance_start(bool force) {
  if (header_in_flight_ || frame_in_flight_) return;
  JournalHeader next = header_;
  next.start_sequence = held_.empty() ? next_sequence_ : held_.begin()->first;
  ONCELOG_ASSERT(next.start_sequence >= header_.start_sequence);
  next.has_no_voids = voids_waiting_.empty() && last_void_ < next.start_sequence;
  const bool announces_voids = header_.has_no_voids && !next.has_no_voids;
  if (next.start_sequence == header_.start_sequence && !announces_voids) return;
  next.start_position = position_of(next.start_sequence);
  const std::int64_t freed = ring_.distance(ring_.start(), next.start_position);
  if (!force && freed < (options_.bytes_max - kJournalDataBegin) / 8) return;
  ++next.version;
  header_in_flight_ = true;
  const auto block = static_cast<std::int64_t>(next.version % 2);
  write_durably(Buffer(encode_journal_header(next)), block * kJournalBlockBytes,
                [this, next](const Status& status) { finish_header(next, status); });
}

void JournalWriter::finish_header(const JournalHeader& next, const Status& status) {
  header_in_flight_ = false;
  schedule_round_end();  // frames were waiting for the header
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
  reclaim_space();
}

void JournalWriter::void_entries(JournalLog& log, Offset end, std::function<void(Status)> done) {
  if (end == kAllEntries) release(log, 0);
  const bool has_live_entries =
      log.last_frame_ >= header_.start_sequence;  // last_frame_ is 0 if it never had any
  if (state_ == State::kNone || !has_live_entries || ONCELOG_MUTANT(kJournalVoidUnsaved)) {
    done({});
    return;
  }
  voids_waiting_.push_back({&log, end, std::move(done)});
  start_voids();
  maybe_remove_file();
}

/// Moves waiting void entries into the next frame, as far as they fit.
void JournalWriter::start_voids() {
  std::vector<PendingVoid> waiting = std::exchange(voids_waiting_, {});
  for (PendingVoid& pending : waiting) {
    const JournalLogName& name = pending.log->name_;
    JournalEntry entry;
    entry.kind = JournalEntry::Kind::kVoid;
    entry.topic_id = name.topic_id;
    entry.partition = name.partition.partition;
    entry.topic = name.partition.topic;
    entry.end_offset = pending.end;
    const auto bytes = static_cast<std::int64_t>(kJournalEntryBytes + entry.topic.size());
    const std::int64_t frame = journal_frame_bytes(building_.frame.content_bytes() + bytes);
    // A header in flight may declare that there are no void entries.
    const bool header_allows_voids = !header_.has_no_voids && !header_in_flight_;
    const bool fits = state_ == State::kOpen && header_allows_voids && frame <= frame_bytes_max_ &&
                      ring_.place(frame, 0);
    if (fits) {
      building_.frame.add(entry, {});
      pending.log->last_frame_ = next_sequence_;  // a reader of the log's entries must see this one
      last_void_ = next_sequence_;
      building_.voids.push_back(std::move(pending));
      schedule_round_end();
    } else {
      voids_waiting_.push_back(std::move(pending));
    }
  }
  if (voids_waiting_.empty()) return;
  if (state_ == State::kOpen && is_pinned_by_failed_log()) {
    wants_retry_ = true;
    stop_writing();
  }
  reclaim_space();
  maybe_remove_file();
}

/// A failed log's entries stay pinned until it is reloaded, so waiting for that could take forever.
bool JournalWriter::is_pinned_by_failed_log() const {
  const auto has_failed = [this](const auto& held) {
    const JournalClient* const client = logs_[held.second].client_;
    return client == nullptr || client->has_failed();
  };
  if (state_ == State::kFailed) return std::all_of(held_.begin(), held_.end(), has_failed);
  if (header_.has_no_voids) return false;  // void entries are waiting for the header, not for space
  return !held_.empty() && has_failed(*held_.begin()) && !header_in_flight_ &&
         held_.begin()->first == header_.start_sequence;
}

void JournalWriter::tick() {
  if (wants_retry_) resume();
  idle_ticks_ = ticked_sequence_ == next_sequence_ ? idle_ticks_ + 1 : 0;
  ticked_sequence_ = next_sequence_;
  if (idle_ticks_ < kIdleTicks || state_ != State::kOpen) return;
  request_syncs(kConcurrentSyncsMax);
  if (held_.empty()) advance_start(true);
}

void JournalWriter::close(std::function<void(Status)> done) {
  wants_retry_ = false;
  on_closed_ = std::move(done);
  maybe_remove_file();
}

/// Removes a failed or closing journal once no log depends on it.
void JournalWriter::maybe_remove_file() {
  const bool is_ending = state_ == State::kFailed || on_closed_;
  if (!is_ending || pending_operations_ > 0 || removing_) return;
  if (!held_.empty() || state_ == State::kNone) {
    if (state_ == State::kFailed && !voids_waiting_.empty()) reduce_to_failed_logs();
    if (on_closed_ && pending_operations_ == 0) std::exchange(on_closed_, nullptr)({});
    return;
  }
  removing_ = true;
  ++pending_operations_;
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
  if (!is_pinned_by_failed_log()) {
    request_syncs(held_.size());
    return;
  }
  std::set<TopicPartition> kept;
  for (const auto& [first_frame, number] : held_)
    kept.insert(logs_[number].name_.partition);
  ++pending_operations_;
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
  for (PendingVoid& pending : std::exchange(voids_waiting_, {})) {
    const TopicPartition& name = pending.log->name_.partition;
    const auto has_name = [&](const auto& held) {
      return logs_[held.second].name_.partition == name;
    };
    if (!reduced.ok() || !kept.contains(name)) {
      pending.done(reduced);
    } else if (std::any_of(held_.begin(), held_.end(), has_name)) {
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
