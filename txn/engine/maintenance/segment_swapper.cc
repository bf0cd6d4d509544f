// The steps of a compaction swap.
#include "txn/engine/maintenance/segment_swapper.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/engine/compaction/segment_swap.h"
#include "txn/engine/segment/segment_files.h"

namespace oncelog {
namespace {

/// One copy may be pending for this many segments of the log.
constexpr std::size_t kSegmentsPerPendingCopy = 32;
/// The bytes that may be pending for each segment of the log: about twice its sidecar entry.
constexpr std::int64_t kPendingBytesPerSegment = 256;

}  // namespace

SegmentSwapper::SegmentSwapper(const LogContext& log, const Parts& parts)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      claims_(log.claims),
      derived_files_(parts.derived_files),
      sidecar_(parts.sidecar),
      tail_(parts.tail),
      appender_(parts.appender),
      checkpoint_scheduler_(parts.checkpoint_scheduler),
      reaper_(parts.reaper) {}

Error concurrent_change_error(const std::string& directory) {
  return make_error(ErrorCode::kBusy,
                    "compaction aborted by a concurrent truncation or segment deletion; retry")
      .at(directory);
}

/// Either limit makes the sidecar bytes of a pass linear in the size of the log.
bool SegmentSwapper::is_enough(const PendingSwaps& pending) const {
  return pending.copies.size() >= segments_.all().size() / kSegmentsPerPendingCopy ||
         pending.bytes >= std::ssize(segments_.all()) * kPendingBytesPerSegment;
}

void SegmentSwapper::add(const std::shared_ptr<PendingSwaps>& pending, CleanedSegment cleaned,
                         const Done& done) {
  unswapped_bases_.insert(cleaned.summary.base_offset);
  pending->bytes += cleaned.summary.size;
  for (const std::shared_ptr<LogSegment>& source : cleaned.sources)
    pending->bytes += source->size();
  pending->copies.push_back(std::move(cleaned));
  tasks_.run_retrying([&files = *env_.files, directory = metadata_.directory(),
                       pending] { return save_cleaned(files, directory, pending->copies.back()); },
                      [this, pending, done](const Status& status) {
                        if (!status.ok()) {
                          const bool deleted = status.error().code == ErrorCode::kNotFound;
                          discard(std::exchange(*pending, {}),
                                  deleted ? concurrent_change_error(metadata_.directory()) : status,
                                  done);
                        } else if (is_enough(*pending)) {
                          swap_all(std::exchange(*pending, {}), done);
                        } else {
                          pending->copies.back().file.reset();  // `commit` reopens it
                          done({});
                        }
                      });
}

/// Returns the list index of the cleaned segment's first source, if all sources are still in the
/// list.
std::optional<std::size_t> SegmentSwapper::index_of_sources() const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  const std::vector<std::shared_ptr<LogSegment>>& sources = swap_->pending.copies.front().sources;
  const std::size_t first = segments_.list()->floor(sources.front()->base_offset());
  if (first + sources.size() > segments.size() ||
      !std::equal(sources.begin(), sources.end(),
                  segments.begin() + static_cast<std::ptrdiff_t>(first))) {
    return std::nullopt;
  }
  return first;
}

SegmentRange SegmentSwapper::range_of_sources() const {
  const std::vector<std::shared_ptr<LogSegment>>& sources = swap_->pending.copies.front().sources;
  return {sources.front()->base_offset(), sources.back()->base_offset()};
}

bool SegmentSwapper::can_commit() const {
  return lifecycle_.is_open() && index_of_sources().has_value() &&
         !claims_.blocker(SegmentUse::kSwap, range_of_sources());
}

/// First voids the shared journal's entries for the old segments, which are synced. After a power
/// loss, a replay would otherwise write at their positions.
void SegmentSwapper::swap_all(PendingSwaps pending, const Done& done) {
  ONCELOG_ASSERT(!pending.copies.empty());
  JournalWriter* const journal = env_.journal();
  JournalLog* const entries = journal == nullptr ? nullptr : journal->find_log(metadata_.name());
  if (entries == nullptr) {
    begin_swap(std::move(pending), done);
    return;
  }
  const Offset end = pending.copies.back().sources.back()->next_offset();
  const auto voided = [this, kept = std::make_shared<PendingSwaps>(std::move(pending)),
                       done](const Status& status) {
    if (lifecycle_.is(LogPhase::kClosed)) {  // its files may now belong to another log
      done(lifecycle_.check_open().error());
      return;
    }
    if (status.ok()) {
      begin_swap(std::move(*kept), done);
      return;
    }
    discard(*kept, status, done);
  };
  journal->void_entries(*entries, end, tasks_.track(voided));
}

/// Saves the sidecar first. Otherwise recovery in the middle of the swap would report missing
/// batches.
void SegmentSwapper::begin_swap(PendingSwaps pending, const Done& done) {
  forget_swap();
  swap_.emplace();
  swap_->pending = std::move(pending);
  if (!can_commit()) {
    abort_swap(concurrent_change_error(metadata_.directory()), done);
    return;
  }
  for (const CleanedSegment& cleaned : swap_->pending.copies) {
    std::vector<SidecarSegment> replaced;
    replaced.reserve(cleaned.sources.size());
    for (const std::shared_ptr<LogSegment>& source : cleaned.sources)
      replaced.push_back(source->summary());
    sidecar_.begin_swap(std::move(replaced), cleaned.summary);
  }
  checkpoint_scheduler_.save_sidecar([this, self = tasks_.keep_alive(), done](const Status& saved) {
    if (!swap_) {  // the log was reloaded
      done(concurrent_change_error(metadata_.directory()));
    } else if (saved.ok() && can_commit()) {
      commit(done);
    } else {
      abort_swap(saved.ok() ? concurrent_change_error(metadata_.directory()) : saved, done);
    }
  });
  tail_.start_sync();
}

/// The remaining tasks of the swap run back to back, so a truncation or close that waits for the
/// log to be idle finds the swap complete.
void SegmentSwapper::commit(const Done& done) {
  ONCELOG_ASSERT(swap_.has_value() && swap_->segment == nullptr);
  const auto claim =
      std::make_shared<SegmentClaim>(claims_.acquire(SegmentUse::kSwap, range_of_sources()));
  auto progress = std::make_shared<SwapProgress>();
  auto file = std::make_shared<std::shared_ptr<File>>(std::move(swap_->cleaned().file));
  const Offset base = swap_->cleaned().summary.base_offset;
  tasks_.run_retrying(
      [&files = *env_.files, directory = metadata_.directory(), base, file, progress]() -> Status {
        if (!*file) {
          const std::string name = file_name(FileKind::kLog, base, FileStage::kCleaned);
          ONCELOG_TRY_ASSIGN(*file, files.open(directory + '/' + name, OpenMode::kRead));
        }
        return commit_swap(files, directory, base, *progress);
      },
      [this, claim, base, file, progress, done](const Status& status) {
        SegmentClaim held = std::move(*claim);
        swap_->cleaned().file = std::move(*file);
        // Recovery recognizes a partial commit by its remaining .cleaned files, so they are kept.
        if (progress->committed > 0) unswapped_bases_.erase(base);
        if (status.ok() && !lifecycle_.is(LogPhase::kClosed)) {
          publish_cleaned();
          finish(std::move(held), done);
        } else if (status.ok()) {
          done(lifecycle_.check_open().error());  // abandoned: the next open completes the swap
        } else if (progress->committed > 0) {
          stop_log(status.error(), done);
        } else {
          abort_swap(status, done);
        }
      });
}

/// Readers get the new segment, and keep its file and indexes open until it has its final name.
void SegmentSwapper::publish_cleaned() {
  ONCELOG_ASSERT(swap_.has_value() && swap_->segment == nullptr);
  const CleanedSegment& cleaned = swap_->cleaned();
  auto list = std::make_shared<SegmentList>(*segments_.list());
  const auto first =
      list->segments.begin() +
      static_cast<std::ptrdiff_t>(index_of_sources().value_or(list->segments.size()));
  ONCELOG_ASSERT(first != list->segments.end());  // nothing else removes segments meanwhile
  const Offset base = cleaned.summary.base_offset;
  swap_->segment =
      std::make_shared<LogSegment>(*env_.cache, metadata_.directory() + '/' + file_stem(base),
                                   cleaned.summary, metadata_.options().segment_index_bytes);
  swap_->segment->set_suffix(std::string(suffix_of(FileStage::kSwap)));
  swap_->segment->pin(cleaned.file, cleaned.indexes);
  *first = swap_->segment;
  list->segments.erase(first + 1, first + static_cast<std::ptrdiff_t>(cleaned.sources.size()));
  sidecar_.on_swap_visible();
  tail_.publish_list(list);
}

void SegmentSwapper::finish(SegmentClaim claim, const Done& done) {
  auto progress = std::make_shared<SwapProgress>();
  tasks_.run_retrying(
      [&files = *env_.files, directory = metadata_.directory(), sources = swap_->cleaned().sources,
       next_offset = swap_->segment->next_offset(),
       progress] { return finish_swap(files, directory, sources, next_offset, *progress); },
      [this, kept = std::make_shared<SegmentClaim>(std::move(claim)), progress,
       done](const Status& finished) {
        SegmentClaim held = std::move(*kept);
        reaper_.add_deleted(progress->deleted);
        if (!finished.ok()) {
          stop_log(finished.error(), done);
          return;
        }
        end_swap(std::move(held));
        swap_next(done);
      });
}

/// Releases the claim on return, so that waiting retention runs before the next swap.
void SegmentSwapper::end_swap(SegmentClaim claim) {
  const SegmentClaim held = std::move(claim);
  swap_->segment->set_suffix("");
  swap_->segment->unpin();
  for (const std::shared_ptr<LogSegment>& source : swap_->cleaned().sources) {
    const Offset base = source->base_offset();
    if (base != swap_->segment->base_offset()) derived_files_.forget_snapshot_file(base);
    env_.cache->forget(*source);  // an open file keeps its space
  }
  swap_->segment.reset();
  swap_->pending.copies.pop_front();
  sidecar_.end_first_swap();
  sidecar_.mark_stale();
  if (swap_->pending.copies.empty()) forget_swap();
}

/// Between two swaps, a truncation or close ends the pass.
void SegmentSwapper::swap_next(const Done& done) {
  if (!swap_) {
    done({});
  } else if (lifecycle_.is(LogPhase::kClosed)) {  // abandoned: the next open removes the rest
    forget_swap();
    done(lifecycle_.check_open());
  } else if (can_commit()) {
    commit(done);
  } else {
    abort_swap(concurrent_change_error(metadata_.directory()), done);
  }
}

/// REQUIRES: no file of the remaining copies was renamed.
void SegmentSwapper::abort_swap(const Status& why, const Done& done) {
  ONCELOG_ASSERT(swap_.has_value() && swap_->segment == nullptr);
  const PendingSwaps rest = std::move(swap_->pending);
  forget_swap();
  discard(rest, why, done);
}

void SegmentSwapper::discard(const PendingSwaps& pending, const Status& why, const Done& done) {
  std::vector<Offset> bases;
  bases.reserve(pending.copies.size());
  for (const CleanedSegment& cleaned : pending.copies)
    bases.push_back(cleaned.summary.base_offset);
  tasks_.run_retrying(
      [&files = *env_.files, directory = metadata_.directory(), bases]() -> Status {
        for (const Offset base : bases)
          ONCELOG_TRY(remove_cleaned_files(files, directory, base));
        return {};
      },
      [this, bases, why, done](const Status& removed) {
        if (removed.ok()) {
          for (const Offset base : bases)
            unswapped_bases_.erase(base);
        }
        done(why.error());
      });
}

/// Stops the writer. As after any incomplete write, recovery determines which segments are valid.
void SegmentSwapper::stop_log(const Error& error, const Done& done) {
  appender_.stop(error);
  done(error);
}

void SegmentSwapper::forget_swap() {
  swap_.reset();
  sidecar_.end_all_swaps();
}

}  // namespace oncelog
