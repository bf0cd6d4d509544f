// The steps of a compaction swap.
#include "txn/maintenance/segment_swapper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/compaction/segment_swap.h"
#include "txn/segment/segment_files.h"

namespace oncelog {

SegmentSwapper::SegmentSwapper(const LogContext& log, const Parts& parts)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      checkpoints_(parts.checkpoints),
      sidecar_(parts.sidecar),
      tail_(parts.tail),
      appender_(parts.appender),
      checkpointer_(parts.checkpointer),
      reaper_(parts.reaper),
      retention_(parts.retention) {}

Error changed_meanwhile(const std::string& directory) {
  return make_error(ErrorCode::kBusy,
                    "compaction aborted by a concurrent truncation or segment deletion; retry")
      .at(directory);
}

void SegmentSwapper::replace(CleanedSegment cleaned, const Done& done) {
  auto saved = std::make_shared<CleanedSegment>(std::move(cleaned));
  tasks_.run_retrying([&files = *env_.files, directory = metadata_.directory(),
                       saved] { return save_cleaned(files, directory, *saved); },
                      [this, saved, done](const Status& status) {
                        if (status.ok()) {
                          void_entries(std::move(*saved), done);
                          return;
                        }
                        const bool deleted = status.error().code == ErrorCode::kNotFound;
                        swap_.emplace();
                        swap_->cleaned = std::move(*saved);
                        give_up(deleted ? changed_meanwhile(metadata_.directory()) : status, done);
                      });
}

/// Where the segments that the cleaned one was made of stand in the list, if they all do.
std::optional<std::size_t> SegmentSwapper::place_of_sources() const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  const std::vector<std::shared_ptr<LogSegment>>& sources = swap_->cleaned.sources;
  const auto found = std::search(segments.begin(), segments.end(), sources.begin(), sources.end());
  if (found == segments.end() || !lifecycle_.is_open()) return std::nullopt;
  return static_cast<std::size_t>(found - segments.begin());
}

/// Entries of a shared journal name places in the old segments, which are synced: a replay would
/// write there after a power cut.
void SegmentSwapper::void_entries(CleanedSegment cleaned, const Done& done) {
  JournalWriter* const journal = env_.root->journal();
  JournalLog* const entries = journal == nullptr ? nullptr : journal->find_log(metadata_.name());
  if (entries == nullptr) {
    begin_swap(std::move(cleaned), done);
    return;
  }
  const Offset end = cleaned.sources.back()->next_offset();
  journal->void_entries(
      *entries, end,
      [this, self = tasks_.keep_alive(),
       kept = std::make_shared<CleanedSegment>(std::move(cleaned)), done](const Status& status) {
        if (lifecycle_.is(LogPhase::kClosed)) {  // its files may be another's by now
          done(lifecycle_.check_open().error());
          return;
        }
        if (status.ok()) {
          begin_swap(std::move(*kept), done);
          return;
        }
        swap_.emplace();
        swap_->cleaned = std::move(*kept);
        give_up(status, done);
      });
}

/// The sidecar first: an opening in the middle of the swap would miss batches else.
void SegmentSwapper::begin_swap(CleanedSegment cleaned, const Done& done) {
  swap_.emplace();
  swap_->cleaned = std::move(cleaned);
  if (!place_of_sources()) {
    give_up(changed_meanwhile(metadata_.directory()), done);
    return;
  }
  std::vector<SidecarSegment> replaced;
  replaced.reserve(swap_->cleaned.sources.size());
  for (const std::shared_ptr<LogSegment>& source : swap_->cleaned.sources)
    replaced.push_back(source->facts());
  sidecar_.begin_swap(std::move(replaced), swap_->cleaned.facts);
  checkpointer_.save_sidecar([this, self = tasks_.keep_alive(), done](const Status& saved) {
    if (!swap_) {  // loaded anew
      done(changed_meanwhile(metadata_.directory()));
    } else if (saved.ok() && place_of_sources()) {
      commit(done);
    } else {
      give_up(saved.ok() ? changed_meanwhile(metadata_.directory()) : saved, done);
    }
  });
  tail_.start_sync();
}

/// From here to the end the tasks follow each other without a gap, so whoever waits for the log to
/// be idle, to cut or to close it, finds the swap done.
void SegmentSwapper::commit(const Done& done) {
  retention_.pause();
  auto progress = std::make_shared<SwapProgress>();
  tasks_.run_retrying([&files = *env_.files, directory = metadata_.directory(),
                       base = swap_->cleaned.facts.base_offset,
                       progress] { return commit_swap(files, directory, base, *progress); },
                      [this, progress, done](const Status& status) {
                        if (status.ok() && !lifecycle_.is(LogPhase::kClosed)) {
                          show_cleaned();
                          finish(done);
                        } else if (status.ok()) {
                          retention_.resume();  // abandoned: the next opening goes on
                          done(lifecycle_.check_open().error());
                        } else if (progress->committed > 0) {
                          stop_log(status.error(), done);
                        } else {
                          retention_.resume();
                          give_up(status, done);
                        }
                      });
}

/// Readers get the new segment, and keep its file and indexes open until it has its final name.
void SegmentSwapper::show_cleaned() {
  const CleanedSegment& cleaned = swap_->cleaned;
  auto list = std::make_shared<SegmentList>(*segments_.list());
  const auto place = std::search(list->segments.begin(), list->segments.end(),
                                 cleaned.sources.begin(), cleaned.sources.end());
  ONCELOG_ASSERT(place != list->segments.end());  // nothing else removes segments meanwhile
  const Offset base = cleaned.facts.base_offset;
  swap_->segment =
      std::make_shared<LogSegment>(*env_.cache, metadata_.directory() + '/' + file_stem(base),
                                   cleaned.facts, metadata_.options().segment_index_bytes);
  swap_->segment->set_suffix(std::string(suffix_of(FileStage::kSwap)));
  swap_->segment->pin(cleaned.file, cleaned.indexes);
  *place = swap_->segment;
  list->segments.erase(place + 1, place + static_cast<std::ptrdiff_t>(cleaned.sources.size()));
  sidecar_.on_swap_visible();
  tail_.publish_list(list);
}

void SegmentSwapper::finish(const Done& done) {
  auto progress = std::make_shared<SwapProgress>();
  tasks_.run_retrying(
      [&files = *env_.files, directory = metadata_.directory(), sources = swap_->cleaned.sources,
       next_offset = swap_->segment->next_offset(),
       progress] { return finish_swap(files, directory, sources, next_offset, *progress); },
      [this, progress, done](const Status& finished) {
        reaper_.add_deleted(progress->deleted);
        if (!finished.ok()) {
          stop_log(finished.error(), done);
          return;
        }
        swap_->segment->set_suffix("");
        swap_->segment->unpin();
        for (const std::shared_ptr<LogSegment>& source : swap_->cleaned.sources) {
          const Offset base = source->base_offset();
          if (base != swap_->segment->base_offset()) checkpoints_.forget_snapshot_file(base);
          env_.cache->forget(*source);  // a file that is open keeps its space
        }
        forget_swap();
        sidecar_.mark_stale();
        retention_.resume();
        done({});
      });
}

/// Nothing of the log has changed yet: what was written goes.
void SegmentSwapper::give_up(const Status& why, const Done& done) {
  const Offset base = swap_->cleaned.facts.base_offset;
  forget_swap();
  tasks_.run_retrying([&files = *env_.files, directory = metadata_.directory(),
                       base] { return remove_cleaned_files(files, directory, base); },
                      [why, done](const Status&) { done(why.error()); });
}

/// Which segments hold is for a recovery to find out, as after any write that was not finished.
void SegmentSwapper::stop_log(const Error& error, const Done& done) {
  appender_.stop(error);
  retention_.resume();
  done(error);
}

void SegmentSwapper::forget_swap() {
  swap_.reset();
  sidecar_.end_swap();
}

}  // namespace oncelog
