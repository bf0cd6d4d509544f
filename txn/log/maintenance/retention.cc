// Retention and delete_records of an open log.
//
// A segment that exceeds the retention limits cannot always be deleted. Three functions count the
// oldest sealed segments, and each count is at most the previous one. They are separate because the
// differences show what a tiered log has to do next.
//
//   expired    The settings no longer want it: it is too old, the log is large enough without it,
//              or it is below the start offset. A tiered log uses its local limits.
//   unneeded   It is expired, and the log does not depend on it. It ends at or below the high
//              watermark, the recovery point, and the start of any open transaction of the store's
//              own coordinator. No backup or index write is using it.
//   deletable  It is unneeded, and in a tiered log the first segment that remains has a producer
//              snapshot, or starts at or below the local start offset. Without tiered storage,
//              every unneeded segment is deletable.
//
// Each function also stops at an offset `end`. For a deletion in a tiered log, that is the end of
// the uploaded records according to the local manifest (the *copy*), as far as a check of the
// bucket has confirmed them.
//
// For example, a tiered log has segments at offsets 0, 100, 200 and 300, all too old, and the
// active one at 400. Four are expired. A transaction is open from offset 350, so three are
// unneeded. The bucket has the offsets below 200, so only two of them count, and `awaits_upload` is
// true. If there is a snapshot at 100 but none at 200, one is deletable, and `missing_snapshot`
// returns 200 so that the uploader builds it.
//
// A deletion then has three steps: make the new start offset durable, rename the files to
// `.deleted`, and let `FileReaper` remove them. The start offset comes first, so that a crash
// cannot bring deleted records back. `delete_records` usually stores it in the sidecar, whose cost
// does not depend on the number of logs. Kafka's file follows before any segment is renamed.
#include "txn/log/maintenance/retention.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/remote/kafka_history.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/segment/segment_files.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

/// Limits the renames of one background task, because other tasks wait for its thread.
constexpr std::size_t kSegmentsPerTask = 64;
/// A program that deletes records continuously causes at most one roll or deletion in this time.
constexpr std::int64_t kFreeDelayNs = 1'000'000'000;
/// The active segment is rolled once it holds about this many bytes of deleted records.
constexpr double kDeletedActiveBytesMax = 1 << 20;

std::string describe_deletion(const std::vector<std::shared_ptr<LogSegment>>& deleted, Offset end,
                              Offset log_start, const LogOptions& options) {
  ONCELOG_ASSERT(!deleted.empty());
  std::int64_t bytes = 0;
  for (const std::shared_ptr<LogSegment>& segment : deleted)
    bytes += segment->size();
  const bool is_tiered = options.remote_storage_enable;
  const RetentionSettings limits =
      is_tiered ? local_retention_of(options)
                : RetentionSettings{options.retention_ms, options.retention_bytes};
  const std::string prefix = is_tiered ? "local." : "";
  return "deleted " + std::to_string(deleted.size()) +
         (deleted.size() == 1 ? " segment" : " segments") + " (offsets " +
         std::to_string(deleted.front()->base_offset()) + " to " + std::to_string(end - 1) + ", " +
         std::to_string(bytes) + " bytes); " + (is_tiered ? "local" : "log") + " start offset is " +
         std::to_string(log_start) + ", " + prefix +
         "retention.ms=" + std::to_string(limits.age_ms) + ", " + prefix +
         "retention.bytes=" + std::to_string(limits.bytes);
}

/// An open transaction of the store's own coordinator may be prepared, so its records are kept. The
/// producer id decides, because retention also runs before the coordinator is opened.
Offset expirable_end(const SegmentSet& segments, const LogWriter& writer) {
  for (const OngoingTxn& txn : writer.producers().txns().open()) {
    if (txn.producer_id >= kFirstLocalProducerId)
      return std::min(segments.high_watermark(),
                      std::max(txn.first_offset, segments.local_start().offset));
  }
  return segments.high_watermark();
}

Status mark_segment_deleted(FileSystem& files, const std::string& directory, Offset base,
                            std::vector<std::string>& renamed) {
  constexpr std::array kSnapshotOnly{FileKind::kSnapshot};
  ONCELOG_TRY(mark_deleted(files, directory, base, kSegmentFileKinds, renamed));
  return mark_deleted(files, directory, base, kSnapshotOnly, renamed);
}

Status mark_segments_deleted(FileSystem& files, const std::string& directory,
                             const std::vector<std::shared_ptr<LogSegment>>& deleted,
                             std::vector<std::string>& renamed) {
  for (const std::shared_ptr<LogSegment>& segment : deleted) {
    segment->set_suffix(std::string(suffix_of(FileStage::kDeleted)));
    ONCELOG_TRY(mark_segment_deleted(files, directory, segment->base_offset(), renamed));
  }
  return files.sync_directory(directory);
}

/// Whether the log's checkpoint entry or its leader epochs begin below `local_start`.
bool records_earlier_start(const DataDir& data_dir, const LogMetadata& metadata,
                           Offset local_start) {
  const std::optional<Offset> stored = data_dir.stored_log_start(metadata.name(), local_start);
  return recorded_log_start(local_start, stored, metadata.epochs()) < local_start;
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): one reference for each part that it uses.
Retention::Retention(const LogContext& log, DerivedFileWriter& derived_files,
                     SidecarBuilder& sidecar, LogWriter& writer, SegmentRoller& roller,
                     FileReaper& reaper, ManifestCopy& copy, CheckpointScheduler& checkpoints)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      gate_(log.gate),
      background_(log.background),
      derived_files_(derived_files),
      sidecar_(sidecar),
      writer_(writer),
      roller_(roller),
      reaper_(reaper),
      copy_(copy),
      checkpoints_(checkpoints),
      producers_(log, derived_files, writer, checkpoints),
      hasher_(log, writer, checkpoints) {}

/// Batches that are only in the journal have not changed the time of their segment's file yet.
bool Retention::is_expired(const LogSegment& segment, std::int64_t age_max_ms) const {
  const TimestampMs newest = segment.largest_timestamp();
  const bool is_timed = newest >= 0 && newest <= env_.clock->wall_ms();
  if (!is_timed && segment.unwritten_tail() != nullptr) return false;
  return looks_expired(segment, age_max_ms);
}

/// Enough for a roll, which deletes nothing and writes the segment's batches to its file.
bool Retention::looks_expired(const LogSegment& segment, std::int64_t age_max_ms) const {
  if (age_max_ms < 0) return false;
  const TimestampMs now_ms = env_.clock->wall_ms();
  TimestampMs newest = segment.largest_timestamp();
  if (newest < 0 || newest > now_ms) {
    // No timestamp, or one in the future: use the file's modification time, so that the segment
    // still expires.
    env_.shard->metrics().count_untimed_segment();
    const Result<FileStat> stat = env_.files->stat(segment.path(".log"));
    if (!stat.ok()) return false;
    newest = stat->modified_ms;
  }
  return now_ms - newest > age_max_ms;
}

/// Only segments that end at or below this offset may be deleted.
Offset Retention::deletable_end() const {
  return std::min(
      derived_files_.recovery_point(),
      gate_.available_end(LogOperation::kDeletion, segments_.all().front()->base_offset()));
}

/// Counts only segments that end at or below `end`.
std::size_t Retention::expired_segments(Offset end) const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  std::vector<RetentionSegment> sealed;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i)
    sealed.push_back({segments[i + 1]->base_offset(), segments[i]->size()});
  const RetentionSettings settings = copy_.local_limits();
  const RetentionLimits limits{segments_.local_start().offset, end, settings.bytes};
  return count_deletable(sealed, segments.back()->size(), limits,
                         [&](std::size_t i) { return is_expired(*segments[i], settings.age_ms); });
}

Offset Retention::expired_end() const {
  return segments_.all()[expired_segments(kUnlimited)]->base_offset();
}

/// Those of `expired_segments` that the log no longer needs.
std::size_t Retention::unneeded_segments(Offset end) const {
  return expired_segments(std::min({expirable_end(segments_, writer_), deletable_end(), end}));
}

std::size_t Retention::deletable_segments(Offset end) const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  std::size_t count = unneeded_segments(end);
  // A truncation rebuilds the producers of remote batches from the first segment's snapshot, which
  // a crash during its roll can have prevented.
  while (copy_.is_tiered() && count > 0 &&
         segments[count]->base_offset() > segments_.local_start().offset &&
         std::ranges::count(derived_files_.snapshots(), segments[count]->base_offset()) == 0)
    --count;
  return count;
}

bool Retention::awaits_upload() const {
  return copy_.is_tiered() && unneeded_segments(kUnlimited) > unneeded_segments(copy_.get()->end);
}

bool Retention::needs_check() const {
  const ManifestCopy::Ptr copy = copy_.get();
  if (copy == nullptr || !lifecycle_.is_open() || lifecycle_.read_only()) return false;
  if (copy_.refuses_changes()) return false;
  if (copy_.awaits_limits() && retained_start(*copy) > copy->start) return true;
  return unneeded_segments(copy->end) > deletable_segments(copy_.deletable_end());
}

Offset Retention::missing_snapshot() const {
  if (!copy_.is_tiered()) return kNoOffset;
  const Offset end = copy_.deletable_end();
  const std::size_t count = unneeded_segments(end);
  return count > deletable_segments(end) ? segments_.all()[count]->base_offset() : kNoOffset;
}

Task<Status> Retention::save_snapshot(Offset offset, std::vector<std::byte> bytes,
                                      std::shared_ptr<const SegmentList> source,
                                      std::stop_token caller) {
  const Admission admission = co_await gate_.enter(LogOperation::kDeletion);
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  // A deletion may have removed an earlier snapshot while this one was built from it.
  if (caller.stop_requested() || segments_.all().front() != source->segments.front())
    co_return cancelled_error(metadata_.directory());
  const Status saved = co_await tasks_.on_executor([&] {
    return replace_file(*env_.files, metadata_.directory(), file_name(FileKind::kSnapshot, offset),
                        bytes);
  });
  ONCELOG_CO_TRY(saved);
  derived_files_.add_snapshot_file(offset);
  sidecar_.mark_stale();
  co_return Status();
}

/// The log start offset that retention.ms and retention.bytes allow for both tiers together.
Offset Retention::retained_start(const RemoteManifest& copy) const {
  if (copy.end < segments_.local_start().offset)
    return copy.start;  // the ages in between are unknown
  const std::vector<std::shared_ptr<LogSegment>>& local = segments_.all();
  // A segment that is partly uploaded counts with that part only.
  const auto own_bytes = [&copy](const LogSegment& segment) {
    return copy.segments.empty() || segment.base_offset() >= copy.end ? segment.size() : 0;
  };
  std::vector<RetentionSegment> all;
  all.reserve(copy.segments.size() + local.size());
  for (const RemoteSegment& segment : copy.segments)
    all.push_back({segment.end_offset, segment.bytes});
  const std::size_t first_local = segments_.list()->floor(copy.end);
  for (std::size_t i = first_local; i + 1 < local.size(); ++i)
    all.push_back({local[i + 1]->base_offset(), own_bytes(*local[i])});
  const RetentionSettings settings = copy_.total_limits();
  const TimestampMs now_ms = env_.clock->wall_ms();
  const auto has_expired = [&](std::size_t index) {
    if (index >= copy.segments.size())
      return is_expired(*local[first_local + index - copy.segments.size()], settings.age_ms);
    const RemoteSegment& segment = copy.segments[index];
    const bool is_timed = segment.largest_timestamp >= 0 && segment.largest_timestamp <= now_ms;
    const TimestampMs newest = is_timed ? segment.largest_timestamp : segment.upload_ms;
    return settings.age_ms >= 0 && now_ms - newest > settings.age_ms;
  };
  const RetentionLimits limits{copy.start, expirable_end(segments_, writer_), settings.bytes};
  const std::size_t count = count_deletable(all, own_bytes(*local.back()), limits, has_expired);
  return count == 0 ? copy.start : all[count - 1].next_base;
}

/// The active segment is rolled so that it can be deleted with all others, or uploaded.
bool Retention::should_roll_expired(bool are_others_deletable) const {
  const LogSegment& active = *segments_.active();
  if (active.size() == 0 || !writer_.segment_writer().idle()) return false;
  const std::int64_t age_ms = copy_.local_limits().age_ms;
  if (copy_.is_tiered()) {
    const std::int64_t segment_ms = metadata_.options().segment_ms;
    return looks_expired(active, age_ms < 0 ? segment_ms : std::min(age_ms, segment_ms));
  }
  return are_others_deletable && active.next_offset() <= expirable_end(segments_, writer_) &&
         looks_expired(active, age_ms);
}

/// REQUIRES: the log is open and tiered.
Task<Result<Offset>> Retention::expire_in_both_tiers() {
  const ManifestCopy::Ptr copy = copy_.get();
  const Offset start = copy_.awaits_limits() ? copy->start : retained_start(*copy);
  if (start > copy->start) {
    env_.notify(StoreEvent::Kind::kSegmentsDeleted, metadata_.name(),
                "deleting offsets " + std::to_string(copy->start) + " to " +
                    std::to_string(start - 1) +
                    " in both tiers; retention.ms=" + std::to_string(copy_.total_limits().age_ms) +
                    ", retention.bytes=" + std::to_string(copy_.total_limits().bytes));
  }
  return delete_below(start);
}

Task<Result<std::size_t>> Retention::apply_retention() {
  // Retry the renames that an earlier deletion left undone. Ignore a new error: the first was
  // reported, and one stuck file must not stop the deletion of other segments.
  if (left_deleted()) std::ignore = co_await finish_failed_renames();
  // A segment that was rolled just now is kept until its indexes are saved.
  if (lifecycle_.is_open() && !lifecycle_.read_only() && !copy_.is_tiered() &&
      derived_files_.has_seals() && expired_end() > deletable_end())
    co_await until_sealed();
  Status removed;  // a failed removal is returned only after the other deletions
  // Removals and the roll can take long, so they precede the admission.
  for (;;) {
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
    if (lifecycle_.read_only()) co_return std::size_t{0};
    // A segment cannot be deleted until its indexes are saved. If that has failed, retry it here:
    // usually an append does so, but a full disk rejects appends.
    derived_files_.retry_seal();
    reaper_.begin_removal();
    if (!reaper_.is_removing()) break;
    const Status last = co_await completion([&](const Done& done) { reaper_.when_removed(done); });
    if (removed.ok()) removed = last;
  }
  Result<std::size_t> deleted = co_await apply_limits();
  if (deleted.ok()) ONCELOG_CO_TRY(removed);
  co_return deleted;
}

Task<Result<std::size_t>> Retention::apply_limits() {
  if (copy_.refuses_changes()) co_return std::size_t{0};
  // Saving a rolled segment's indexes normally advances the recovery point. After a crash it can be
  // lower although no save is pending, which would keep those segments from being deleted.
  if (!derived_files_.has_seals() &&
      derived_files_.advance_recovery_point(segments_.active()->base_offset()))
    sidecar_.mark_stale();
  const std::size_t expired = copy_.is_tiered() ? 0 : deletable_segments(kUnlimited);
  if (should_roll_expired(expired + 1 == segments_.all().size())) {
    ONCELOG_CO_TRY(
        co_await completion<Result<Offset>>([&](const auto& done) { roller_.roll(done); }));
    co_await until_sealed();
  } else if (expired == 0 && !copy_.is_tiered()) {
    co_return expired;
  }

  Admission admission = co_await gate_.enter(LogOperation::kRetention);
  if (lifecycle_.is_open() && copy_.is_tiered()) ONCELOG_CO_TRY(co_await expire_in_both_tiers());
  if (!lifecycle_.is_open()) co_return std::size_t{0};  // closed, or a write has failed
  const std::size_t count = deletable_segments(copy_.deletable_end());
  if (count == 0) co_return count;
  ONCELOG_ASSERT(count < segments_.all().size());  // never the active segment
  const Offset start =
      std::max(segments_.local_start().offset, segments_.all()[count]->base_offset());
  ONCELOG_CO_TRY(co_await raise_log_start(start));
  admission.reset();
  co_return co_await drop_deleted_segments();
}

/// A rolled segment can be deleted or compacted once its derived files are saved. Later rolls do
/// not prolong the wait.
Task<Signal> Retention::until_sealed() {
  if (!derived_files_.has_seals()) co_return Signal();
  const Offset end = segments_.active()->base_offset();
  const Status flushed =
      co_await completion([&](const Done& done) { writer_.flush(done, FlushKind::kSegments); });
  if (flushed.ok())
    co_await completion<Signal>([&](const auto& then) { derived_files_.when_sealed(then, end); });
  co_return Signal();
}

bool Retention::has_deleted_segments() const {
  return segments_.all().size() > 1 &&
         segments_.all()[1]->base_offset() <= segments_.local_start().offset;
}

/// Estimates the deleted bytes from the share of deleted offsets.
bool Retention::should_roll_deleted() const {
  const LogSegment& active = *segments_.active();
  const Offset deleted = segments_.local_start().offset - active.base_offset();
  if (deleted <= 0) return false;
  const Offset all = std::max(deleted, active.next_offset() - active.base_offset());
  const double share = static_cast<double>(deleted) / static_cast<double>(all);
  return share * static_cast<double>(active.size()) >= kDeletedActiveBytesMax;
}

std::int64_t Retention::tick() {
  const bool is_needed = has_deleted_segments() || should_roll_deleted() || left_deleted();
  const std::int64_t now_ns = env_.clock->monotonic_ns();
  free_at_ns_ = is_needed ? std::min(free_at_ns_, now_ns + kFreeDelayNs) : kNoDeadline;
  if (is_needed && now_ns < free_at_ns_) return free_at_ns_;
  return background_.start_if(is_needed, BackgroundTask::kDeletion, [this](const Done& done) {
    free_at_ns_ = kNoDeadline;
    tasks_.start(free_deleted(), done);
  });
}

/// A later tick finds the segments that cannot be deleted yet.
Task<Status> Retention::free_deleted() {
  if (has_deleted_segments()) {
    if (background_.may_start(BackgroundTask::kIndexes)) derived_files_.retry_seal();
    ONCELOG_CO_TRY(co_await drop_deleted_segments());
  } else if (should_roll_deleted()) {
    ONCELOG_CO_TRY(
        co_await completion<Result<Offset>>([&](const auto& done) { roller_.roll(done); }));
  }
  if (!left_deleted()) co_return Status();
  co_return co_await finish_failed_renames();
}

Task<Result<std::size_t>> Retention::catch_up(bool applies_limits) {
  if (!lifecycle_.is_open() || lifecycle_.read_only()) co_return std::size_t{0};
  if (should_roll_deleted())  // the other segments can be deleted even if this fails
    std::ignore =
        co_await completion<Result<Offset>>([&](const auto& done) { roller_.roll(done); });
  co_await until_sealed();
  if (applies_limits) co_return co_await apply_retention();
  if (!has_deleted_segments()) co_return std::size_t{0};
  co_return co_await drop_deleted_segments();
}

/// Deletes the sealed segments below the log start. Other operations get a turn after each task.
Task<Result<std::size_t>> Retention::drop_deleted_segments() {
  const Offset start = segments_.local_start().offset;
  if (env_.data_dir->has_unsaved_log_start(metadata_.name())) {
    ONCELOG_CO_TRY(co_await completion(
        [&](const Done& done) { derived_files_.write_offset_checkpoints(done); }));
    if (!lifecycle_.is_open()) co_return std::size_t{0};
  }
  ONCELOG_CO_TRY(co_await producers_.before_deleting_segments(start));
  std::size_t dropped = 0;
  for (;;) {
    const Admission admission = co_await gate_.enter(LogOperation::kDeletion);
    if (!lifecycle_.is_open()) break;
    const auto list = std::make_shared<SegmentList>(*segments_.list());
    const Offset end = std::min({start, segments_.local_start().offset, deletable_end()});
    std::vector<std::shared_ptr<LogSegment>> deleted;
    for (std::size_t i = 0; i < kSegmentsPerTask && i + 1 < list->segments.size(); ++i) {
      if (list->segments[i + 1]->base_offset() <= end) deleted.push_back(list->segments[i]);
    }
    if (deleted.empty()) break;  // finished, possibly by a concurrent pass
    admission->segments = {deleted.front()->base_offset(), deleted.back()->base_offset()};
    list->segments.erase(list->segments.begin(), list->segments.begin() + std::ssize(deleted));
    writer_.publish_list(list);
    std::vector<std::string> renamed;
    const Status marked = co_await tasks_.on_executor([&] {
      return mark_segments_deleted(*env_.files, metadata_.directory(), deleted, renamed);
    });
    reaper_.add_deleted(renamed);
    if (!marked.ok()) background_.record(BackgroundTask::kDeletion, marked);
    for (const std::shared_ptr<LogSegment>& segment : deleted) {
      derived_files_.forget_snapshot_file(segment->base_offset());
      if (!marked.ok()) unrenamed_.insert(segment->base_offset());
    }
    ONCELOG_CO_TRY(marked);
    env_.notify(StoreEvent::Kind::kSegmentsDeleted, metadata_.name(),
                describe_deletion(deleted, list->segments.front()->base_offset(),
                                  segments_.local_start().offset, metadata_.options()));
    dropped += deleted.size();
  }
  env_.shard->metrics().count_deleted_segments(dropped);
  co_return dropped;
}

Task<Status> Retention::finish_failed_renames() {
  const Admission admission = co_await gate_.enter(LogOperation::kDeletion);
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  // After a reload or a truncation, those names can belong to the log again.
  const Offset first = segments_.all().front()->base_offset();
  unrenamed_.erase(unrenamed_.lower_bound(first), unrenamed_.end());
  if (unrenamed_.empty()) co_return Status();
  std::vector<std::string> renamed;
  const Status marked = co_await tasks_.on_executor([&]() -> Status {
    for (const Offset base : unrenamed_)
      ONCELOG_TRY(mark_segment_deleted(*env_.files, metadata_.directory(), base, renamed));
    return env_.files->sync_directory(metadata_.directory());
  });
  reaper_.add_deleted(renamed);
  ONCELOG_CO_TRY(marked);
  env_.shard->metrics().count_deleted_segments(unrenamed_.size());
  unrenamed_.clear();
  background_.record(BackgroundTask::kDeletion, marked);
  env_.notify(StoreEvent::Kind::kSegmentsDeleted, metadata_.name(),
              "deleted the segments below offset " + std::to_string(first) + " after a retry");
  co_return Status();
}

Task<Result<Offset>> Retention::delete_records(Offset offset, std::stop_token caller) {
  const Admission admission = co_await gate_.enter(LogOperation::kRetention);
  if (caller.stop_requested()) co_return cancelled_error(metadata_.directory());
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  const Offset high_watermark = segments_.high_watermark();
  const Offset start = offset == -1 ? high_watermark : offset;
  if (start <= high_watermark && producers_.is_above_batches(start))
    ONCELOG_CO_TRY(co_await producers_.before_starting_above_batches(start));
  co_return co_await delete_below(offset);
}

Task<Result<Offset>> Retention::delete_below(Offset offset) {
  const auto raise_copy = [&](RemoteManifest& copy) {
    // A reload may have lowered the high watermark below `offset` since it was checked. In that
    // case, leave the start unchanged; the loop's next iteration reports the error.
    if (offset <= segments_.high_watermark()) raise_manifest_start(copy, offset);
    return Status();
  };
  for (;;) {
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
    const ManifestCopy::Ptr copy = copy_.get();
    if (offset == -1) offset = segments_.high_watermark();
    if (copy != nullptr && offset >= 0) offset = std::max(offset, copy->start);
    if (offset < 0 || offset > segments_.high_watermark()) {
      co_return make_error(ErrorCode::kOffsetOutOfRange,
                           "cannot delete records before offset " + std::to_string(offset) +
                               ": the high watermark is " +
                               std::to_string(segments_.high_watermark()))
          .at(metadata_.directory())
          .with_offset(offset);
    }
    if (copy == nullptr || offset == copy->start) break;
    // The bucket may have other records at these offsets.
    if (copy_.refuses_changes()) ONCELOG_CO_TRY(lifecycle_.check_appendable());
    // The copy comes first, because the local start must not pass its end. The leader's next sync
    // deletes the objects.
    const Status saved =
        co_await completion([&](const Done& done) { copy_.update(raise_copy, done); });
    copy_.sync()->invalidate();
    ONCELOG_CO_TRY(saved);
  }
  // If Kafka tiered this log, the stored start offset is below the first local segment. A deletion
  // up to that segment changes nothing locally, but must still be stored, to give up the remote
  // records.
  const Offset first = segments_.local_start().offset;
  const bool ends_history = !copy_.is_tiered() && offset == first &&
                            records_earlier_start(*env_.data_dir, metadata_, first);
  if (offset <= first && !ends_history)
    co_return copy_.is_tiered() ? offset : segments_.local_start().offset;
  // Recovery takes a sidecar's start for proof that no batch below it is missing.
  const bool defers = offset <= writer_.ends().durable_end() && may_defer_start(offset);
  ONCELOG_CO_TRY(co_await raise_log_start(offset, defers));
  co_return offset;
}

Task<Status> Retention::store_visible_start() {
  ONCELOG_CO_TRY(co_await gate_.until_resumed());
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  if (derived_files_.failed_log_start() > segments_.local_start().offset) {
    ONCELOG_CO_TRY(co_await completion([&](const Done& done) { checkpoints_.save_sidecar(done); }));
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
    ONCELOG_CO_TRY(lifecycle_.check_writable());
  }
  const ManifestCopy::Ptr copy = copy_.get();
  const Offset start = copy ? std::min(copy->start, segments_.high_watermark()) : 0;
  if (start > segments_.local_start().offset) co_return co_await raise_log_start(start);
  co_return co_await completion(
      [&](const Done& done) { derived_files_.write_offset_checkpoints(done); });
}

Task<Status> Retention::give_up_lost_start() {
  ONCELOG_CO_TRY(co_await gate_.until_resumed());
  const Offset first = segments_.local_start().offset;
  if (!records_earlier_start(*env_.data_dir, metadata_, first)) co_return Status();
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  co_return co_await raise_log_start(first);
}

/// The checks of a replica and of a tiered log rely on the data directory's file. On a full disk,
/// the segments are removed at once, which needs that file anyway.
bool Retention::may_defer_start(Offset start) const {
  return env_.data_dir->defers_checkpoints() && start > segments_.local_start().offset &&
         copy_.get() == nullptr && !copy_.is_switching() && !metadata_.options().sole_writer &&
         !segments_.embedder_sets_high_watermark() && !env_.data_dir->reserve().is_full();
}

/// Makes `start` durable first, so that the records hidden from readers cannot reappear.
Task<Status> Retention::raise_log_start(Offset start, bool defers_checkpoint) {
  ONCELOG_ASSERT(lifecycle_.is_open());
  const ManifestCopy::Ptr copy = copy_.get();
  ONCELOG_ASSERT(!copy || start <= std::max(copy->end, segments_.local_start().offset));
  ONCELOG_CO_TRY(co_await hasher_.hash_below(start));
  ONCELOG_CO_TRY(co_await completion([&](const Done& done) {
    if (defers_checkpoint) return derived_files_.append_log_start(start, done);
    derived_files_.save_log_start(segments_.local_start().offset, start, done);
  }));
  if (start < segments_.local_start().offset || lifecycle_.is(LogPhase::kClosed))
    co_return Status();
  segments_.set_local_start({start});
  writer_.producers().txns().on_log_start(start);
  LeaderEpochCache epochs = metadata_.epochs();
  if (epochs.truncate_from_start(start)) {
    metadata_.set_epochs(epochs);
    derived_files_.save_epochs(epochs);
  }
  sidecar_.mark_stale();
  writer_.publish();
  if (!defers_checkpoint || !lifecycle_.is_open()) co_return Status();
  checkpoints_.replace_outdated_sidecar();
  // Without a reserve, a disk that fills later would have no room for the file that frees it.
  if (has_deleted_segments() && env_.data_dir->reserve().whole_bytes() == 0)
    derived_files_.write_offset_checkpoints();
  co_return Status();
}

}  // namespace oncelog
