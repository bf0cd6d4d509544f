// Retention: whole segments go by age, size or log start, oldest first (RETENTION_COMPACTION.md).
//
// INVARIANTS  Nothing at or above the high watermark or the durable end goes (H-046). The log start
// is durable before the first file is renamed, so that it cannot go back.
#include <algorithm>
#include <utility>

#include "index/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/log_core.h"
#include "txn/maintenance/retention.h"
#include "txn/segment/segment_files.h"

namespace oncelog {
namespace {

/// What one background task renames: others wait for its thread.
constexpr std::size_t kSegmentsPerTask = 64;
/// Taken over at once, so that the list is not held up by few.
constexpr std::size_t kFilesTaken = 64;
/// What a close may free: no commit is held up longer than by a slow flush.
constexpr std::int64_t kClosingBytesMax = 8 << 20;

Status mark_segments_deleted(FileSystem& files, const std::string& directory,
                             const std::vector<std::shared_ptr<LogSegment>>& gone,
                             std::vector<std::string>& renamed) {
  constexpr std::array kSnapshotOnly{FileKind::kSnapshot};
  for (const std::shared_ptr<LogSegment>& segment : gone) {
    segment->set_suffix(std::string(suffix_of(FileStage::kDeleted)));
    const Offset base = segment->base_offset();
    ONCELOG_TRY(mark_deleted(files, directory, base, kSegmentFileKinds, renamed));
    ONCELOG_TRY(mark_deleted(files, directory, base, kSnapshotOnly, renamed));
  }
  return files.sync_directory(directory);
}

}  // namespace

LogUpkeep::LogUpkeep(LogCore& log) : log_(log), removal_(*log.env_.files) {}

bool LogUpkeep::is_expired(const LogSegment& segment, TimestampMs now_ms) const {
  if (!log_.metadata_.options().cleanup_delete || log_.metadata_.options().retention_ms < 0)
    return false;
  TimestampMs newest = segment.largest_timestamp();
  if (newest < 0 || newest > now_ms) {
    // No timestamp, or one in the future: the time of the last append decides (H-054).
    log_.env_.shard->metrics().count_untimed_segment();
    const Result<FileStat> stat = log_.env_.files->stat(segment.path(".log"));
    if (!stat.ok()) return false;
    newest = stat->modified_ms;
  }
  return now_ms - newest > log_.metadata_.options().retention_ms;
}

std::size_t LogUpkeep::deletable_segments() const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = log_.list_->segments;
  const TimestampMs now_ms = log_.env_.clock->wall_ms();
  std::vector<RetentionSegment> sealed;
  for (std::size_t i = 0; i + 1 < segments.size(); ++i)
    sealed.push_back({segments[i + 1]->base_offset(), segments[i]->size()});
  RetentionLimits limits;
  limits.log_start = log_.log_start_;
  limits.safe_end = std::min(log_.high_watermark_, log_.checkpoints_.recovery_point());
  if (log_.metadata_.options().cleanup_delete)
    limits.bytes_max = log_.metadata_.options().retention_bytes;
  return count_deletable(sealed, segments.back()->size(), limits,
                         [&](std::size_t index) { return is_expired(*segments[index], now_ms); });
}

void LogUpkeep::apply_retention(SegmentsDone done) {
  if (const Status open = log_.check_open(); !open.ok()) {
    done(open.error());
    return;
  }
  if (log_.state_ == LogCore::State::kFull) {  // what may go would make space
    log_.defer([this, done = std::move(done)] { apply_retention(done); });
    return;
  }
  if (log_.state_ != LogCore::State::kOpen || log_.read_only_) {
    done(std::size_t{0});
    return;
  }
  const TimestampMs now_ms = log_.env_.clock->wall_ms();
  begin_removal();
  if (removing_) {
    removal_waiters_.emplace_back([this, done](const Status& gone) {
      if (gone.ok()) {
        apply_retention(done);
      } else {
        done(Error(gone.error()));
      }
    });
    return;
  }
  // Old enough as a whole: the active segment is rolled away from first, so that it can go too.
  const std::size_t deletable = deletable_segments();
  const LogSegment& active = *log_.list_->segments.back();
  const bool all_old = deletable + 1 == log_.list_->segments.size() && active.size() > 0 &&
                       log_.writer_->idle() && active.next_offset() <= log_.high_watermark_ &&
                       is_expired(active, now_ms);
  if (!all_old) {
    drop_segments(deletable, std::move(done));
    return;
  }
  log_.roll([this, self = log_.shared_from_this(), done](const Result<Offset>& rolled) {
    if (!rolled.ok()) {
      done(rolled.error());
      return;
    }
    // Its derived files are saved first; the recovery point passes it then.
    log_.when_idle([this, self, done] {
      const bool open = log_.state_ == LogCore::State::kOpen;  // not closed or being cut meanwhile
      drop_segments(open ? deletable_segments() : 0, done);
    });
  });
}

void LogUpkeep::drop_segments(std::size_t count, SegmentsDone done) {
  if (count == 0) {
    done(std::size_t{0});
    return;
  }
  const Offset start = std::max(log_.log_start_, log_.list_->segments[count]->base_offset());
  log_.checkpoints_.save_log_start(
      log_.log_start_, start,
      [this, self = log_.shared_from_this(), start, done = std::move(done)](Status saved) {
        if (!saved.ok()) {
          done(std::move(saved).error());
          return;
        }
        log_.raise_log_start(start);
        drop_segments_below(start, 0, done);
      });
}

/// Goes on until nothing is left below `start`. REQUIRES: the log start, `start` or above, is
/// durable.
void LogUpkeep::drop_segments_below(Offset start, std::size_t dropped, const SegmentsDone& done) {
  if (renaming_) {
    after_renaming_.emplace_back([this, self = log_.shared_from_this(), start, dropped, done] {
      drop_segments_below(start, dropped, done);
    });
    return;
  }
  const bool open = log_.state_ == LogCore::State::kOpen;  // not closed or being cut meanwhile
  auto list = std::make_shared<SegmentList>(*log_.list_);
  std::size_t count = 0;
  while (open && count < kSegmentsPerTask && count + 1 < list->segments.size() &&
         list->segments[count + 1]->base_offset() <= start) {
    ++count;
  }
  if (count == 0) {  // or another pass was faster
    log_.env_.shard->metrics().count_deleted_segments(dropped);
    done(dropped);
    return;
  }
  const auto first = list->segments.begin();
  std::vector<std::shared_ptr<LogSegment>> gone(first, first + static_cast<std::ptrdiff_t>(count));
  list->segments.erase(first, first + static_cast<std::ptrdiff_t>(count));
  publish_list(list);
  auto renamed = std::make_shared<std::vector<std::string>>();
  log_.checkpoints_.background(
      [&files = *log_.env_.files, directory = log_.directory(), gone, renamed] {
        return mark_segments_deleted(files, directory, gone, *renamed);
      },
      [this, gone, renamed, start, total = dropped + count, done](const Status& status) {
        add_deleted(*renamed);
        for (const std::shared_ptr<LogSegment>& segment : gone)
          log_.checkpoints_.forget_snapshot_file(segment->base_offset());
        if (status.ok()) {
          drop_segments_below(start, total, done);
        } else {
          left_deleted_ = true;
          done(Error(status.error()));
        }
      });
}

/// Readers that have the list before it find out: the generation moves before and after.
void LogUpkeep::publish_list(const std::shared_ptr<SegmentList>& list) {
  ++log_.generation_;
  log_.publish();
  log_.list_ = list;
  log_.view_.publish_segments(list);
  ++log_.generation_;
  log_.publish();
}

void LogUpkeep::add_deleted(std::vector<std::string>& paths) {
  const std::int64_t now_ms = log_.env_.clock->wall_ms();
  const std::int64_t due_ms =
      now_ms + std::min(log_.metadata_.options().file_delete_delay_ms, kUnlimited - now_ms);
  for (std::string& path : paths)
    deleted_.add(std::move(path), due_ms);
}

bool LogUpkeep::take_due_files() {
  const bool is_full = log_.env_.root->reserve().is_full();
  removal_.add(deleted_.take_due(is_full ? kUnlimited : log_.env_.clock->wall_ms(), kFilesTaken));
  return !removal_.empty();
}

void LogUpkeep::remove_due_files() {
  if (!removing_) removal_.try_again();
  begin_removal();
}

void LogUpkeep::begin_removal() {
  if (removing_ || !take_due_files()) return;
  removing_ = true;
  ask_to_remove();
}

void LogUpkeep::ask_to_remove() {
  log_.env_.lane->ask_for_turn([weak = log_.weak_from_this()] {
    const std::shared_ptr<LogCore> log = weak.lock();
    return log != nullptr && log->upkeep_.remove_some();
  });
}

/// One piece; false when the log has other things to do.
bool LogUpkeep::remove_some() {
  if (log_.state_ != LogCore::State::kOpen) {
    end_removal({});
    return false;
  }
  struct Removed {
    std::int64_t bytes = 0;
    std::int64_t took_ns = 0;
  };
  auto removed = std::make_shared<Removed>();
  log_.checkpoints_.background(
      [this, removed]() -> Status {
        const std::int64_t begin_ns = log_.env_.clock->monotonic_ns();
        const Result<std::int64_t> freed = removal_.step();
        removed->took_ns = log_.env_.clock->monotonic_ns() - begin_ns;
        removed->bytes = freed.ok() ? *freed : 0;
        return freed.status();
      },
      [this, removed](const Status& status) {
        const bool hurry = log_.env_.root->reserve().is_full();
        log_.env_.lane->end_turn(removed->bytes, removed->took_ns, hurry);
        if (status.ok() && (!removal_.empty() || take_due_files())) {
          ask_to_remove();
        } else {
          end_removal(status);
        }
      });
  return true;
}

void LogUpkeep::end_removal(const Status& status) {
  removing_ = false;
  for (const std::function<void(Status)>& waiter : std::exchange(removal_waiters_, {}))
    waiter(status);
}

void LogUpkeep::remove_last_files(std::function<void(Status)> done) {
  std::vector<std::string> left = removal_.take_all();
  for (std::string& path : deleted_.take_all())
    left.push_back(std::move(path));
  for (const FileKind kind : kSegmentFileKinds) {
    if (unfinished_base_ == kNoOffset) break;
    left.push_back(log_.directory() + '/' + file_name(kind, unfinished_base_, FileStage::kCleaned));
  }
  end_removal({});
  if (left.empty()) {
    done({});
    return;
  }
  log_.checkpoints_.background(
      [&files = *log_.env_.files, left = std::move(left)] {
        return remove_small_files(files, left, kClosingBytesMax);
      },
      std::move(done));
}

}  // namespace oncelog
