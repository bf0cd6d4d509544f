// The commit pipeline: how an accepted append becomes durable. A *group* is the appends that one
// log has queued, and a *round* commits the groups of all waiting logs of a shard.
//
//   1 gather       Logs wait for a round while the disk is busy, so the disk's latency is the
//                  batching window. They wait only for the work that preceded them.
//   2 route        A group goes to the shared journal, or directly to its segment if that is
//                  cheaper than writing it twice. Without a journal, all groups are direct.
//   3 write        Journaled groups are *staged*: copied into one frame, to which each log's write
//                  buffer (its *tail*) refers. A direct group is one vectored write.
//   4 sync         One flush for the frame. The segments of a round are synced concurrently, so
//                  they share the file system's commits.
//   5 acknowledge  The log's ends advance, and its owner completes the appends below them.
//
// Neither route suits every load. Journaling everything writes each byte twice, which halves the
// throughput of bulk data. Writing everything directly costs a sync per log, so 1,000 logs with
// small appends run into the disk's request limit. A fixed size limit does not work either, because
// the break-even point differs 40-fold between devices. So `choose_route` uses two sizes from the
// measured `DeviceCost`:
//
//                                                                       cloud volume  hard disk
//   R  `request_bytes_`: the bytes that take as long as one request     from 24 KiB   about 1 MB
//   L  `large_bytes_`: twice R, and at least 256 KiB                    256 KiB       about 2 MB
//
// The first row that applies decides:
//
//   The group                     Route    Workload, and what would happen without the row
//   is of a `kWritten` log        segment  It waits for no sync, so a frame would only add a copy.
//   has L or more                 segment  Large batches. The second copy would take longer than
//                                          the sync that it saves.
//   was found to be bulk earlier  segment  Bulk data that waited for its log's tail. Alone
//                                          in a later round, it would be journaled after all.
//   is on another file system     segment  For safety: neither the journal's syncfs nor the reserve
//                                          covers that log.
//   starts with an append above   segment  For correctness: it is written and synced in parts, and
//     `unsynced_bytes_max`                 a journal entry holds only whole appends.
//   has 4 KiB or more, and the    later    Many logs on a saturated disk. The group would only
//     disk is busy                round    queue in the device. Here it grows, so each sync carries
//                                          more. A group that waits for the journal is exempt,
//                                          and so is one of 4 R or more on a disk of 300 MB/s.
//   has over R in a bulk round    segment  Many logs with medium batches, which would lose half of
//                                          the bandwidth. On an idle disk, one frame is quicker.
//   has 4 KiB or more, and its    segment  One producer with many small batches in flight. Each
//     producer is pipelining               group looks small, so all would be written twice.
//   cannot use the journal        segment  There is none, it has failed, or it cannot make room.
//   must wait for journal room    later    Overload. If every log synced its own segment instead,
//                                 round    the journal would not catch up.
//   is any other                  journal  Small appends to many logs share one flush.
//
// The disk is *busy* while the direct groups that await a sync add up to L or more. Only groups
// smaller than L count towards that sum.
//
// A direct group also waits for its own log's running sync, because starting earlier would split
// the callers into two halves with a flush each. A group that would gain little by growing is
// written during that sync, and acknowledged after the next one. A log on another file system takes
// no part in these waits, because its disk can stall by itself.
//
// A direct group saves the device its size minus R. A round is *bulk* if these savings, plus the
// direct bytes that still await a sync, reach L - R. With R = 24 KiB, five groups of 64 KiB save
// 200 KiB and are journaled. Six save 240 KiB, which exceeds 232 KiB, so all six are direct.
//
// INVARIANTS  I2 (watermarks.h), and J2 and J9 (docs/internals/recovery.md#journal-invariants).
//   J2  A group is journaled only if everything before it in its log is journaled or synced.
//   J9  A journaled batch is written to its segment only after its frame is durable.
//   A direct group is written only after the log's tail, so a file never has a hole, and after the
//   frames that the log follows, so a marker cannot outlive its decision.
//   In a durable log, written batches that are not yet durable never exceed `unsynced_bytes_max`.
#include "storage/writer/commit_pipeline.h"

#include <algorithm>
#include <span>

#include "storage/base/assert.h"
#include "storage/base/cache_line.h"
#include "storage/base/tick.h"
#include "storage/io/os_error.h"
#include "storage/journal/journal_writer.h"
#include "storage/writer/segment_writer.h"

namespace oncelog {
namespace {

/// While the disk is busy, groups of this size or more wait for a later round. Smaller ones would
/// not grow enough by waiting, and hardly delay the others.
constexpr std::int64_t kGatheredBytesMin = 4 << 10;
/// Groups wait for a busy disk for at most half a second. Syncs that take longer have stalled,
/// possibly on a few files only, and must not stop the other logs.
constexpr int kGatheringTicksMax = ticks_in_ms(500);
/// A producer counts as pipelining until its log has had this many syncs without a backlog. One
/// sync is too little evidence, because a burst of appends begins and ends with small groups.
constexpr std::uint8_t kStreamSyncs = 4;

/// With this many appends or bytes, indexing them takes longer than a system call. An extra call
/// then starts the I/O first, so that the disk works during the indexing.
constexpr std::size_t kManyAppends = 16;
constexpr std::int64_t kLongFrameBytes = 32 << 10;

/// Their prefetches of one step about fill the CPU's buffers for cache misses.
constexpr std::size_t kPrefetchedLogs = 8;

constexpr std::size_t kCrowdedLogs = 32;
constexpr std::int64_t kCrowdedSyncsReported = 10'000;

/// Whether a group should grow while the disk or its log's sync is busy. From four requests' worth
/// of bytes on, it would save little, and a fast disk would be idle for a large part of the time
/// while the group is copied to the page cache.
bool gains_by_waiting(std::int64_t group_bytes, const DeviceCost& cost) {
  constexpr std::int64_t kFastBytesPerSecond = 300'000'000;
  return cost.bytes_per_second < kFastBytesPerSecond || group_bytes < 4 * cost.request_bytes();
}

}  // namespace

// ---- 1 gather

void SegmentWriter::enqueue_write(QueuedWrite& write) {
  // If other items are queued, the writer reaches this append after them, and needs no new round.
  const bool is_first = !appends_.has_queued();
  trim_wanted_ = false;  // the log is no longer idle
  queued_bytes_ += std::ssize(write.bytes);
  watermarks_.on_accepted(write.end);
  appends_.push(write);
  if (is_first) want_round(uses_journal());
}

void SegmentWriter::want_round(bool is_after_callbacks) {
  using Start = CommitPipeline::Start;
  if (!is_stopped())
    pipeline_->add(*this, is_after_callbacks ? Start::kAfterCallbacks : Start::kNow);
}

void CommitPipeline::add(SegmentWriter& log, Start start) {
  if (std::exchange(log.is_waiting_, true)) return;
  waiting_.push_back(&log);
  want_round(start);
}

void CommitPipeline::remove(SegmentWriter& log) {
  if (std::exchange(log.is_waiting_, false)) std::erase(waiting_, &log);
  std::ranges::replace(round_, &log, nullptr);
  on_synced(log);
}

void CommitPipeline::want_round(Start start) {
  if (!std::exchange(is_scheduled_, true)) driver_.schedule(start);
}

/// A log that cannot proceed does not poll. Each operation that it can wait for requests a new
/// round when it ends.
void CommitPipeline::run_round() {
  ONCELOG_ASSERT(is_scheduled_ && round_.empty());
  is_scheduled_ = false;
  round_.swap(waiting_);
  const DeviceCost cost = meter_.cost();
  request_bytes_ = cost.request_bytes();
  large_bytes_ = cost.large_bytes();
  std::int64_t saved_bytes = 0;
  for (const SegmentWriter* const log : round_)
    saved_bytes += log->options_.is_durable && !log->options_.is_linked
                       ? saving_of_direct(log->queued_bytes_)
                       : 0;
  gather(saved_bytes);
  if (gathering_ && gathering_->bytes_left <= 0) {
    gathering_.reset();
    is_disk_busy_ = false;
  }
  if (journal_ != nullptr) journal_->begin_round();
  commit_round();
  is_journal_full_ = false;
  if (journal_ != nullptr) write_frame();
  index_round();
  round_.clear();
  if (journal_ != nullptr) journal_->end_round();
}

void CommitPipeline::commit_round() {
  const auto prefetch = [this](std::size_t i, int step) {
    if (round_[i] != nullptr) round_[i]->prefetch_staging(step);
  };
  run_prefetched<2, kPrefetchedLogs>(round_.size(), prefetch, [this](std::size_t i) {
    if (round_[i] == nullptr) return;
    round_[i]->is_waiting_ = false;
    commit(*round_[i]);
  });
}

/// The frame does not need the indexes, so they are updated while it is written.
void CommitPipeline::index_round() {
  const auto prefetch = [this](std::size_t i, int step) {
    const SegmentWriter* const log = round_[i];
    if (log != nullptr && log->has_unindexed_staged_) log->owner_.prefetch_indexing(step);
  };
  run_prefetched<3, kPrefetchedLogs>(round_.size(), prefetch, [this](std::size_t i) {
    if (round_[i] != nullptr) round_[i]->index_staged();
  });
}

std::int64_t CommitPipeline::saving_of_direct(std::int64_t group_bytes) const {
  return std::max<std::int64_t>(group_bytes - request_bytes_, 0);
}

void CommitPipeline::gather(std::int64_t saved_bytes) {
  // A direct sync waits for the file system's own commit, which a frame avoids. So medium groups
  // are direct only if together they save as much as one large group.
  is_bulk_round_ = saved_bytes + direct_.all >= saving_of_direct(large_bytes_);
  is_disk_busy_ = direct_.gathered >= large_bytes_;
}

void CommitPipeline::advance_gathering(std::int64_t synced_bytes) {
  if (!gathering_) return;
  gathering_->bytes_left -= synced_bytes;
  if (gathering_->bytes_left > 0) return;
  if (waiting_.empty() && round_.empty()) return gathering_.reset();
  want_round(Start::kAfterCallbacks);
}

void CommitPipeline::tick() {
  if (gathering_ && ++gathering_->ticks >= kGatheringTicksMax)
    advance_gathering(gathering_->bytes_left);
}

/// A transaction's decision must not become durable before its batches. If this returns true, the
/// journal's order ensures that. Otherwise the caller has to wait for a sync first.
bool SegmentWriter::stage_queued() {
  if (pumping_ || !uses_journal()) return false;
  if (appends_.has_queued()) pipeline_->commit_now(*this);
  index_staged();
  if (appends_.has_queued() || is_stopped() || front_blocked()) return false;
  return !has_unsynced_direct();
}

/// Whether an append of `bytes` is certain to be journaled at once. If the journal has room,
/// `choose_route` journals a group below `kGatheredBytesMin`. REQUIRES: `stage_queued` returned
/// true. That excludes a log on another file system, which has no journal (see `journal_binding`).
bool SegmentWriter::can_stage(std::int64_t bytes, std::int64_t others_bytes) {
  return bytes < kGatheredBytesMin && unsynced_bytes() + bytes <= options_.unsynced_bytes_max &&
         journal_->has_room_for(FrameQueue::entry_bytes(journal_log(), bytes) + others_bytes);
}

void CommitPipeline::commit_now(SegmentWriter& log) {
  if (round_.empty()) gather(saving_of_direct(log.queued_bytes_));
  commit(log);
}

// ---- 2 route

void CommitPipeline::commit(SegmentWriter& log) {
  log.begin_pump();
  while (log.reach_group()) {
    const Route route = choose_route(log);
    if (route == Route::kJournal && log.stage_group()) continue;
    if (route == Route::kSegment) write_directly(log);
    if (route == Route::kLaterRound && !std::exchange(log.is_waiting_, true))
      waiting_.push_back(&log);
    break;
  }
  log.end_pump();
}

/// Whether the disk's bandwidth limits the log's group, so that a second copy would slow it down.
/// The groups of a pipelining producer stay small, because each starts as soon as it arrives.
/// `choose_route` recognises such a producer when its unsynced groups add up to a large write, and
/// sets `stream_syncs_left_`, because its next burst will probably do the same.
bool CommitPipeline::is_bulk(const SegmentWriter& log) const {
  const std::int64_t bytes = log.queued_bytes_;
  return bytes >= large_bytes_ || (is_bulk_round_ && bytes > request_bytes_) ||
         (log.stream_syncs_left_ > 0 && bytes >= kGatheredBytesMin);
}

CommitPipeline::Route CommitPipeline::choose_route(SegmentWriter& log) {
  const std::int64_t bytes = log.queued_bytes_;
  if (log.unsynced_bytes() > 0 && log.unsynced_bytes() + bytes >= large_bytes_)
    log.stream_syncs_left_ = kStreamSyncs;
  if (!log.options_.is_durable || bytes >= large_bytes_ || log.has_bulk_group_ ||
      log.options_.is_linked || log.must_split())
    return Route::kSegment;
  if (is_disk_busy_ && bytes >= kGatheredBytesMin && gains_by_waiting(bytes, meter_.cost()) &&
      !log.waits_for_journal_ && direct_.gathered >= large_bytes_) {
    if (!gathering_) gathering_ = Gathering{direct_.gathered - large_bytes_ + 1};
    return Route::kLaterRound;
  }
  if (is_bulk(log) || !log.uses_journal()) return Route::kSegment;
  // Waiting logs keep their order, so smaller groups cannot take all the room that becomes free.
  const JournalWriter::Room room =
      is_journal_full_ ? JournalWriter::Room::kLater
                       : journal_->ask_for_room(log.journal_log(), log.next_entry_bytes());
  if (room == JournalWriter::Room::kLater) {
    log.waits_for_journal_ = true;
    is_journal_full_ = !round_.empty();
    return Route::kLaterRound;
  }
  return room == JournalWriter::Room::kYes ? Route::kJournal : Route::kSegment;
}

/// After a stall, a group can exceed a frame and still be too small for a direct write to pay off,
/// as on a hard disk. Such a group is journaled in parts of a quarter of a frame.
std::int64_t SegmentWriter::next_entry_bytes() const {
  constexpr std::int64_t kPartBytes = kJournalFrameBytesMax / 4;
  if (queued_bytes_ <= kPartBytes) return queued_bytes_;
  const QueuedWrite* const first = appends_.next_to_start();
  ONCELOG_ASSERT(first != nullptr);
  return std::max(kPartBytes, std::ssize(first->bytes));
}

/// Starts the appends of the next group. The group is empty if it has to wait.
SegmentWriter::Group SegmentWriter::take_group(std::int64_t bytes_max) {
  const std::int64_t room =
      options_.is_durable ? options_.unsynced_bytes_max - unsynced_bytes() : kUnlimitedBytes;
  waits_for_journal_ = false;
  Group group{appends_.next_to_start()};
  while (const QueuedWrite* const write = appends_.next_to_start()) {
    const std::int64_t bytes = group.bytes + std::ssize(write->bytes);
    if (bytes > room || (bytes > bytes_max && group.count > 0)) break;
    ++group.count;
    group.bytes = bytes;
    if (write->wants_commit || write->end <= durable_wanted_end_) ++group.commits_wanted;
    submitted_.offset = appends_.start().end;
  }
  if (group.count == 0) request_room();
  return group;
}

// ---- 3 write: to the journal

void SegmentWriter::prefetch_staging(int step) const {
  if (journal_log_ == nullptr) return;
  if (step == 1) return tail_->prefetch_end();
  prefetch_lines<1>(tail_.get());
  prefetch_lines<2>(journal_log_);
}

/// Returns whether the next item can follow at once.
bool SegmentWriter::stage_group() {
  // If an earlier direct write is unsynced, a crash could leave a gap before this group's entry. So
  // sync the segment first (J2).
  if (has_unsynced_direct()) {
    request_sync_to(submitted_.offset);
    return false;
  }
  const Group group = take_group(std::min(next_entry_bytes(), options_.group_bytes_max));
  if (group.count == 0) return false;
  JournalEntry entry;
  if (is_rolling() && position_ == 0) entry.kind = JournalEntry::Kind::kNewSegment;
  entry.end_offset = submitted_.offset;
  entry.segment_base = last_batch_.segment_base;
  entry.position = advance_position(group.bytes);
  entry.previous_position = last_batch_.position;
  entry.previous_crc = last_batch_.crc;
  FrameQueue& frames = journal_->frames();
  const std::span<std::byte> room =
      frames.add(*journal_log_, entry, static_cast<std::size_t>(group.bytes), submitted_);
  ++pending_frames_;
  auto next = room.begin();
  for (const QueuedWrite* write = group.first; next != room.end(); write = write->next_write)
    next = std::copy_n(write->bytes.bytes().begin(), write->bytes.size(), next);
  note_last_batch(entry.position, room);
  tail_->append(entry.position, room, frames.chunk());
  journal_->tails().on_added(*journal_log_, frames.next_sequence(), tail_memory_bytes());
  if (group.commits_wanted > 0) want_frames();
  has_unindexed_staged_ = true;
  // Usually nothing can proceed before the frame is durable, so the frame is submitted first.
  const bool all_wait = group.commits_wanted == group.count;
  if (all_wait && !appends_.has_queued()) return false;
  index_staged();
  owner_.on_progress();
  return true;
}

/// The frame's write includes its flush, so this is step 4 for journaled groups too.
void CommitPipeline::write_frame() {
  const std::int64_t bytes = journal_->write_frame();
  if (bytes == 0) return;
  if (round_.size() >= kManyAppends || bytes >= kLongFrameBytes) driver_.start_io();
  // Groups that did not fit now have an empty frame.
  if (!waiting_.empty()) want_round(Start::kAfterCallbacks);
}

void SegmentWriter::index_staged() {
  if (!std::exchange(has_unindexed_staged_, false)) return;
  owner_.on_writes_done(true);
  watermarks_.on_staged(submitted_.offset);
}

// ---- 3 write: to the segment

void CommitPipeline::write_directly(SegmentWriter& log) {
  const bool is_large = log.queued_bytes_ >= large_bytes_;
  // While the log has a sync in flight, a small group waits and grows, because it could not start
  // its own sync yet anyway. A larger one is written now, and the log's next sync covers it.
  if (log.options_.is_durable && !is_large && log.syncs_in_flight_ > 0 &&
      gains_by_waiting(log.queued_bytes_, meter_.cost()))
    return;
  // The group may have to wait for the tail, and would not look like bulk in a round by itself.
  log.has_bulk_group_ = log.has_bulk_group_ || is_bulk(log);
  if (!log.drain_tail()) return;
  // Zero-filling ahead of bulk data would write each block twice, as journaling does, so skip it.
  const bool may_add_zeros = !std::exchange(log.has_bulk_group_, false);
  if (log.must_split()) return log.write_piece();
  const std::int64_t bytes = log.write_group(may_add_zeros);
  if (bytes == 0 || log.options_.is_linked) return;
  if (log.direct_.all == 0) ++syncing_logs_;
  for (DirectBytes* const direct : {&direct_, &log.direct_}) {
    direct->all += bytes;
    direct->gathered += is_large ? 0 : bytes;
  }
  if (syncing_logs_ >= kCrowdedLogs && ++crowded_syncs_ == kCrowdedSyncsReported)
    driver_.on_many_syncs();
}

/// Returns the bytes that it has started to commit.
std::int64_t SegmentWriter::write_group(bool may_add_zeros) {
  const Group group = take_group(options_.group_bytes_max);
  if (group.count == 0) return 0;
  if (group.commits_wanted > 0) request_sync_to(submitted_.offset);
  std::vector<Buffer> batches = std::move(group_buffers_);
  std::int64_t position = position_;
  for (QueuedWrite* write = group.first; batches.size() < group.count; write = write->next_write) {
    if (journal_ != nullptr) note_last_batch(position, write->bytes.bytes());
    position += std::ssize(write->bytes);
    batches.push_back(std::move(write->bytes));
  }
  write_batches(std::move(batches), group.bytes, may_add_zeros && options_.is_durable);
  return options_.is_durable && group.commits_wanted > 0 ? group.bytes : 0;
}

void SegmentWriter::write_batches(std::vector<Buffer> batches, std::int64_t bytes,
                                  bool may_add_zeros) {
  ONCELOG_ASSERT(stored_.bytes == submitted_.bytes && pending_frames_ == 0 && !is_rolling());
  group_position_ = advance_position(bytes);
  group_buffer_count_ = batches.size();
  direct_end_bytes_ = submitted_.bytes;
  current_dirty_ = true;
  ONCELOG_ASSERT(!options_.is_durable || unsynced_bytes() <= options_.unsynced_bytes_max);
  if (may_add_zeros) add_zeros(zeros_.on_commit_write(position_), batches);
  zeros_.on_write(position_);
  submit_write(std::move(batches));
}

void SegmentWriter::submit_write(std::vector<Buffer> buffers) {
  IoRequest request;
  request.kind = IoRequest::Kind::kWrite;
  request.file = file_;
  request.position = group_position_;
  request.buffers = std::move(buffers);
  begin_task(FileTask::kWrite);
  submit_(std::move(request), [this](IoCompletion&& done) { finish_write(std::move(done)); });
}

void SegmentWriter::finish_write(IoCompletion&& completion) {
  end_task(FileTask::kWrite);
  if (failed()) return owner_.on_progress();  // this may have been the last I/O in flight
  if (!completion.status.ok()) return on_write_failed(std::move(completion));
  // Starting writeback can block, which the driver may do only where the write itself could.
  const bool may_block = completion.path != IoPath::kRing && completion.path != IoPath::kWorker;
  if (may_block && group_buffer_count_ >= kManyAppends && sync_wanted_end_ >= submitted_.offset) {
    // Keeps the disk busy while the batches are indexed. It is only a hint, so errors are ignored.
    static_cast<void>(file_->start_writeback(group_position_, size_of(completion.buffers)).ok());
  }
  group_buffers_ = std::move(completion.buffers);
  group_buffers_.clear();  // frees the appends' bytes
  if (appends_.next_to_index() != nullptr) owner_.on_writes_done(false);
  stored_ = submitted_;
  watermarks_.on_in_file(stored_.offset);
  notify_and_pump();
}

// ---- 4 sync

bool SegmentWriter::sync_wanted() const {
  const bool is_behind = std::min(sync_wanted_end_, stored_.offset) > watermarks_.synced_end();
  if (!is_behind && !has_unsynced_piece()) return false;
  // A sync waits for the write that it should cover, so that one sync serves the whole group.
  if (runs(FileTask::kWrite) || runs(FileTask::kTailWrite) || syncs_in_flight_ > 0) return false;
  return !has_writable_tail() || stored_.offset >= sync_wanted_end_;
}

void SegmentWriter::start_sync() {
  sync_covers_ = sync_point();
  if (std::exchange(current_dirty_, false)) unsynced_files_.push_back(file_);
  ONCELOG_ASSERT(syncs_in_flight_ == 0 && !unsynced_files_.empty());
  syncs_in_flight_ = static_cast<std::uint32_t>(unsynced_files_.size());
  for (std::shared_ptr<File>& file : unsynced_files_) {
    IoRequest request;
    request.kind = IoRequest::Kind::kSync;
    request.file = std::move(file);
    request.may_block = stored_.bytes > durable_bytes_;  // otherwise no append waits for it
    submit_(std::move(request), [this](IoCompletion&& done) { finish_sync(done.status); });
  }
  unsynced_files_.clear();
}

void SegmentWriter::finish_sync(const Status& status) {
  ONCELOG_ASSERT(syncs_in_flight_ > 0);
  --syncs_in_flight_;
  if (!status.ok()) has_failed_sync_ = true;
  if (failed()) {
    // The first error may have been one that the owner recovers from.
    if (!status.ok()) owner_.on_writer_failed(as_sync_failure(status.error()));
    return owner_.on_progress();
  }
  if (!status.ok()) return fail(as_sync_failure(status.error()));
  if (syncs_in_flight_ > 0) return;
  // If the journal already made the data durable, no commit waits for this sync or needs zero-fill.
  const std::int64_t commit_bytes = sync_covers_.end.bytes - durable_bytes_;
  if (options_.is_durable && commit_bytes > 0) zeros_.on_commit(commit_bytes);
  on_synced(sync_covers_);
}

// ---- 5 acknowledge

void SegmentWriter::prefetch_for_frame(int step) const {
  if (step == 1) return owner_.prefetch_progress();
  prefetch();
  prefetch_lines<2>(&owner_);
}

void SegmentWriter::on_frame_durable(const LogMark& end) {
  // Advance the ends even if the log has failed since it staged these batches. Other entries of the
  // frame, such as a transaction's decision, may depend on them.
  durable_bytes_ = std::max(durable_bytes_, end.bytes);
  watermarks_.on_durable(end.offset);
  // The frame is durable, so its batches may now be written to the segment (J9).
  release_tail(end);
  end_frame();
}

void SegmentWriter::on_synced(const SyncPoint& covered) {
  ONCELOG_ASSERT(covered.end.bytes <= stored_.bytes);
  const std::int64_t direct_bytes = std::min(covered.end.bytes, direct_end_bytes_) - durable_bytes_;
  if (direct_bytes > 0 && options_.is_durable && !options_.is_linked)
    pipeline_->meter().on_transfer(direct_bytes);
  if (stream_syncs_left_ > 0) --stream_syncs_left_;
  durable_bytes_ = std::max(durable_bytes_, covered.end.bytes);
  watermarks_.on_synced(covered.end.offset);
  if (journal_log_ != nullptr) journal_->on_synced(*journal_log_, covered.first_frame_left);
  pipeline_->on_synced(*this);
  notify_and_pump();
}

void CommitPipeline::on_synced(SegmentWriter& log) {
  const DirectBytes synced = std::exchange(log.direct_, {});
  if (synced.all == 0) return;
  --syncing_logs_;
  direct_.all -= synced.all;
  direct_.gathered -= synced.gathered;
  ONCELOG_ASSERT(direct_.gathered >= 0 && (direct_.all > 0) == (syncing_logs_ > 0));
  advance_gathering(synced.gathered);
}

}  // namespace oncelog
