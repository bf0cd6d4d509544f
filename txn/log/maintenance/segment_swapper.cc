// The steps of a compaction swap.
#include "txn/log/maintenance/segment_swapper.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

/// One copy may be pending for this many segments of the log.
constexpr std::size_t kSegmentsPerPendingCopy = 32;
/// The bytes that may be pending for each segment of the log: about twice its sidecar entry.
constexpr std::int64_t kPendingBytesPerSegment = 256;

SegmentRange range_of_sources(const CleanedSegment& cleaned) {
  return {cleaned.sources.front()->base_offset(), cleaned.sources.back()->base_offset()};
}

}  // namespace

SegmentSwapper::SegmentSwapper(const LogContext& log, const Parts& parts)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      gate_(log.gate),
      derived_files_(parts.derived_files),
      sidecar_(parts.sidecar),
      writer_(parts.writer),
      appender_(parts.appender),
      checkpoint_scheduler_(parts.checkpoint_scheduler),
      reaper_(parts.reaper) {}

Error concurrent_change_error(const std::string& directory) {
  return make_error(ErrorCode::kBusy,
                    "compaction aborted by a concurrent truncation, reload, move, close, backup or "
                    "segment deletion")
      .at(directory);
}

/// Either limit makes the sidecar bytes of a pass linear in the size of the log.
bool SegmentSwapper::is_enough(const PendingSwaps& pending) const {
  return pending.copies.size() >= segments_.all().size() / kSegmentsPerPendingCopy ||
         pending.bytes >= std::ssize(segments_.all()) * kPendingBytesPerSegment;
}

Task<Status> SegmentSwapper::add(PendingSwaps& pending, CleanedSegment cleaned) {
  unswapped_bases_.insert(cleaned.summary.base_offset);
  pending.bytes += cleaned.summary.size;
  for (const std::shared_ptr<LogSegment>& source : cleaned.sources)
    pending.bytes += source->size();
  pending.copies.push_back(std::move(cleaned));
  Status saved = co_await tasks_.on_executor(
      [&] { return save_cleaned(*env_.files, metadata_.directory(), pending.copies.back()); });
  if (saved.ok() && !is_enough(pending)) {
    pending.copies.back().file.reset();  // `swap_one` reopens it
    co_return saved;
  }
  PendingSwaps all = std::exchange(pending, {});
  if (saved.ok()) co_return co_await swap_all(std::move(all));
  if (saved.error().code == ErrorCode::kNotFound)
    saved = concurrent_change_error(metadata_.directory());
  co_return co_await discard(std::move(all), saved);
}

/// Returns the list index of the cleaned segment's first source, if all sources are still in the
/// list.
std::optional<std::size_t> SegmentSwapper::index_of_sources(const CleanedSegment& cleaned) const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  const std::vector<std::shared_ptr<LogSegment>>& sources = cleaned.sources;
  const std::size_t first = segments_.list()->floor(sources.front()->base_offset());
  if (first + sources.size() > segments.size() ||
      !std::equal(sources.begin(), sources.end(),
                  segments.begin() + static_cast<std::ptrdiff_t>(first))) {
    return std::nullopt;
  }
  return first;
}

Status SegmentSwapper::check_sources(const CleanedSegment& cleaned) const {
  if (lifecycle_.is_open() && index_of_sources(cleaned).has_value() &&
      !gate_.blocker(LogOperation::kSwap, range_of_sources(cleaned)))
    return {};
  return concurrent_change_error(metadata_.directory());
}

/// An abandoned log is left as it is, because its files may now belong to another log.
Task<Status> SegmentSwapper::swap_all(PendingSwaps pending) {
  ONCELOG_ASSERT(!pending.copies.empty());
  Status status;
  // After a power loss, a replay would write at the positions of the old segments, which are
  // synced.
  JournalWriter* const journal = env_.journal();
  JournalLog* const entries = journal == nullptr ? nullptr : journal->find_log(metadata_.name());
  if (entries != nullptr) {
    const Offset end = pending.copies.back().sources.back()->next_offset();
    status = co_await completion(
        [&](const Done& done) { journal->void_entries(*entries, end, tasks_.track(done)); });
    if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  }
  if (status.ok()) status = check_sources(pending.copies.front());
  if (!status.ok()) co_return co_await discard(std::move(pending), status);

  // Without a sidecar that lists both, recovery in the middle of a swap would report missing
  // batches.
  for (const CleanedSegment& cleaned : pending.copies) {
    std::vector<SidecarSegment> replaced;
    replaced.reserve(cleaned.sources.size());
    for (const std::shared_ptr<LogSegment>& source : cleaned.sources)
      replaced.push_back(source->summary());
    sidecar_.begin_swap(std::move(replaced), cleaned.summary);
  }
  const std::uint64_t reloads = reloads_;
  status = co_await completion([&](const Done& done) {
    checkpoint_scheduler_.save_sidecar(done);
    writer_.start_sync();
  });
  if (reloads_ != reloads) co_return concurrent_change_error(metadata_.directory());

  while (status.ok() && !pending.copies.empty()) {
    SwapProgress progress;
    status = co_await swap_one(pending.copies.front(), progress);
    // Recovery recognizes a partial commit by its remaining .cleaned files, so they are kept.
    if (!status.ok() && progress.committed > 0) co_return status;
    if (status.ok()) pending.copies.pop_front();
  }
  sidecar_.end_all_swaps();
  if (status.ok()) co_return status;
  if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  co_return co_await discard(std::move(pending), status);
}

/// Its two tasks run back to back, so a reload that waits for the log to be idle finds the swap
/// complete.
Task<Status> SegmentSwapper::swap_one(CleanedSegment& cleaned, SwapProgress& progress) {
  ONCELOG_CO_TRY(check_sources(cleaned));
  const Admission admission = co_await gate_.enter(LogOperation::kSwap);
  admission->segments = range_of_sources(cleaned);
  FileSystem& files = *env_.files;
  const std::string& directory = metadata_.directory();
  const Offset base = cleaned.summary.base_offset;
  const auto commit = [&]() -> Status {
    if (!cleaned.file) {
      const std::string name = file_name(FileKind::kLog, base, FileStage::kCleaned);
      ONCELOG_TRY_ASSIGN(cleaned.file, files.open(directory + '/' + name, OpenMode::kRead));
    }
    return commit_swap(files, directory, base, progress);
  };
  const Status committed = co_await tasks_.on_executor(commit);
  if (progress.committed > 0) {
    unswapped_bases_.erase(base);
    // As after any incomplete write, recovery determines which segments are valid.
    if (!committed.ok()) appender_.stop(committed.error());
  }
  ONCELOG_CO_TRY(committed);
  if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();  // the next open ends it

  const std::shared_ptr<LogSegment> segment = publish(cleaned);
  const Offset next_offset = segment->next_offset();
  const Status finished = co_await tasks_.on_executor(
      [&] { return finish_swap(files, directory, cleaned.sources, next_offset, progress); });
  reaper_.add_deleted(progress.deleted);
  if (!finished.ok()) appender_.stop(finished.error());
  ONCELOG_CO_TRY(finished);
  segment->set_suffix("");
  segment->unpin();
  for (const std::shared_ptr<LogSegment>& source : cleaned.sources) {
    if (source->base_offset() != base) derived_files_.forget_snapshot_file(source->base_offset());
    env_.cache->forget(*source);  // an open file keeps its space
  }
  sidecar_.end_first_swap();
  sidecar_.mark_stale();
  co_return Status();
}

/// Readers get the new segment, and keep its file and indexes open until it has its final name.
std::shared_ptr<LogSegment> SegmentSwapper::publish(const CleanedSegment& cleaned) {
  const std::optional<std::size_t> index = index_of_sources(cleaned);
  ONCELOG_ASSERT(index.has_value());  // nothing else removes segments during a swap
  auto segment = std::make_shared<LogSegment>(
      *env_.cache, metadata_.directory() + '/' + file_stem(cleaned.summary.base_offset),
      cleaned.summary, metadata_.options().segment_index_bytes);
  segment->set_suffix(std::string(suffix_of(FileStage::kSwap)));
  segment->pin(cleaned.file, cleaned.indexes);
  const auto list = std::make_shared<SegmentList>(*segments_.list());
  const auto first = list->segments.begin() + static_cast<std::ptrdiff_t>(*index);
  *first = segment;
  list->segments.erase(first + 1, first + std::ssize(cleaned.sources));
  sidecar_.on_swap_visible();
  writer_.publish_list(list);
  return segment;
}

Task<Status> SegmentSwapper::discard(PendingSwaps pending, Status why) {
  for (CleanedSegment& cleaned : pending.copies)
    cleaned.file.reset();  // an open file keeps its space
  const auto remove = [&]() -> Status {
    for (const CleanedSegment& cleaned : pending.copies)
      ONCELOG_TRY(
          remove_cleaned_files(*env_.files, metadata_.directory(), cleaned.summary.base_offset));
    return {};
  };
  const Status removed = co_await tasks_.on_executor(remove);
  if (!removed.ok()) co_return why;
  for (const CleanedSegment& cleaned : pending.copies)
    unswapped_bases_.erase(cleaned.summary.base_offset);
  co_return why;
}

}  // namespace oncelog
