// The phases of a compaction pass.
#include "txn/log/compaction/cleaner.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kStepBytes = 4 << 20;

std::int64_t size_of(FileSystem& files, const std::string& path) {
  const Result<FileStat> stat = files.stat(path);
  return stat.ok() ? stat->size : 0;
}

void add_counts(const CompactionResult& group, CompactionResult& pass) {
  pass.segments_read += group.segments_read;
  pass.bytes_read += group.bytes_read;
  pass.records_read += group.records_read;
  pass.records_written += group.records_written;
  pass.records_without_key += group.records_without_key;
  pass.skipped.insert(pass.skipped.end(), group.skipped.begin(), group.skipped.end());
}

}  // namespace

Cleaner::Cleaner(CleaningTask task)
    : task_(std::move(task)), files_(*task_.files, IoClass::kCompaction) {
  result_.cleaned_from = std::min(task_.first_dirty, task_.end);
  result_.cleanable_to = task_.end;
}

std::int64_t Cleaner::bytes_moved() const {
  return (keys_ ? keys_->bytes_read() : 0) + result_.bytes_read + result_.bytes_written +
         (group_ ? group_->counts().bytes_read + group_->counts().bytes_written : 0);
}

Offset Cleaner::unconfirmed_end() const {
  if (walk_) return walk_->unconfirmed_end();
  return keys_ ? keys_->walk().unconfirmed_end() : kNoOffset;
}

Result<Cleaner::Next> Cleaner::step() {
  Result<Next> next = walk_ ? write_group() : read_keys();
  has_failed_ = !next.ok();
  return next;
}

Result<Cleaner::Next> Cleaner::read_keys() {
  if (!keys_) {
    for (const Offset base : task_.leftover_bases) {
      ONCELOG_TRY(remove_cleaned_files(*task_.files, task_.directory, base));
    }
    DecompressLimits limits;
    limits.batch_bytes_max = task_.options.decompressed_bytes_max;
    keys_ = std::make_unique<KeyReader>(task_.list, task_.first_dirty, task_.end,
                                        task_.options.cleaner_memory_bytes_max, limits);
  }
  ONCELOG_TRY_ASSIGN(const bool all, keys_->step(kStepBytes));
  if (all) ONCELOG_TRY(begin_groups());
  return Next::kStep;
}

/// Starts the second phase, which rewrites the segments from the first to the end of the mapped
/// range.
Status Cleaner::begin_groups() {
  const std::vector<std::shared_ptr<LogSegment>>& segments = task_.list->segments;
  result_.cleaned_to = std::min(std::max(keys_->mapped_end(), result_.cleaned_from), task_.end);
  for (std::size_t i = 0; segments[i]->base_offset() < result_.cleaned_to; ++i) {
    extents_.push_back({segments[i]->base_offset(), segments[i + 1]->base_offset(),
                        segments[i]->size(), size_of(*task_.files, segments[i]->path(".index")),
                        size_of(*task_.files, segments[i]->path(".timeindex"))});
  }
  rules_.files = &files_;
  rules_.directory = task_.directory;
  rules_.filter.newest = &keys_->map();
  rules_.filter.mapped_end = keys_->mapped_end();
  rules_.filter.now_ms = task_.now_ms;
  rules_.filter.delete_retention_ms = task_.options.delete_retention_ms;
  rules_.filter.limits.batch_bytes_max = task_.options.decompressed_bytes_max;
  rules_.producers = std::move(task_.producers);
  rules_.end = task_.end;
  rules_.build = {task_.options.index_interval_bytes, task_.options.segment_index_bytes};
  walk_ = std::make_unique<SegmentWalk>(task_.list, 0);
  rules_.filter.is_unwanted = task_.is_unwanted;
  if (task_.is_unwanted) walk_->mark_unread();  // keeps every entry of the transaction indexes
  return {};
}

void Cleaner::begin_group() {
  ONCELOG_ASSERT(!group_ && next_ < extents_.size());
  const std::span<const SegmentExtent> rest = std::span(extents_).subspan(next_);
  const GroupLimits limits{task_.options.segment_bytes, task_.options.segment_index_bytes,
                           task_.boundary};
  const std::size_t count = group_size(rest, limits);
  const auto first = task_.list->segments.begin() + static_cast<std::ptrdiff_t>(next_);
  group_.emplace(rules_, *walk_, buffer_,
                 std::vector(first, first + static_cast<std::ptrdiff_t>(count)));
}

Result<Cleaner::Next> Cleaner::write_group() {
  if (!group_) {
    if (next_ == extents_.size()) return Next::kDone;
    begin_group();
  }
  ONCELOG_TRY_ASSIGN(const GroupWriter::Progress progress, group_->step(kStepBytes));
  if (progress == GroupWriter::Progress::kInProgress) return Next::kStep;
  const CompactionResult& counts = group_->counts();
  add_counts(counts, result_);
  next_ += counts.segments_read;
  if (progress == GroupWriter::Progress::kWritten) {
    written_ = group_->take();
    ++result_.segments_written;
    result_.bytes_written += counts.bytes_written;
  }
  group_.reset();
  return progress == GroupWriter::Progress::kWritten ? Next::kSwap : Next::kStep;
}

}  // namespace oncelog
