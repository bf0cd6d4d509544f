// The phases of a compaction pass.
#include "txn/engine/compaction/cleaner.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "txn/engine/segment/segment_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kStepBytes = 4 << 20;
constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();

std::int64_t size_of(FileSystem& files, const std::string& path) {
  const Result<FileStat> stat = files.stat(path);
  return stat.ok() ? stat->size : 0;
}

}  // namespace

Cleaner::Cleaner(CleaningTask task) : task_(std::move(task)), sources_max_(kNoLimit) {
  result_.cleaned_from = std::min(task_.first_dirty, task_.end);
  result_.cleanable_to = task_.end;
}

std::int64_t Cleaner::bytes_moved() const {
  return (keys_ ? keys_->bytes_read() : 0) + result_.bytes_read + result_.bytes_written +
         bytes_discarded_;
}

Result<Cleaner::Next> Cleaner::step() {
  return walk_ ? write_group() : read_keys();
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
  rules_.files = task_.files;
  rules_.directory = task_.directory;
  rules_.filter.newest = &keys_->map();
  rules_.filter.mapped_end = keys_->mapped_end();
  rules_.filter.now_ms = task_.now_ms;
  rules_.filter.delete_retention_ms = task_.options.delete_retention_ms;
  rules_.filter.limits.batch_bytes_max = task_.options.decompressed_bytes_max;
  rules_.producers = std::move(task_.producers);
  rules_.end = task_.end;
  rules_.build = {task_.options.index_interval_bytes, task_.options.segment_index_bytes};
  rules_.throttle = task_.throttle ? &*task_.throttle : nullptr;
  walk_ = std::make_unique<SegmentWalk>(task_.list, 0);
  return {};
}

void Cleaner::begin_group() {
  ONCELOG_ASSERT(!group_ && next_ < extents_.size());
  const std::span<const SegmentExtent> rest = std::span(extents_).subspan(next_);
  const GroupLimits limits{task_.options.segment_bytes, task_.options.segment_index_bytes};
  const std::size_t count = std::min(group_size(rest, limits), sources_max_);
  place_before_ = walk_->place();
  auto skipped = std::exchange(result_.skipped, {});  // grows with the log, so it is not copied
  skipped_before_ = skipped.size();
  result_before_ = result_;
  result_.skipped = std::move(skipped);
  const auto first = task_.list->segments.begin() + static_cast<std::ptrdiff_t>(next_);
  group_.emplace(rules_, *walk_, buffer_,
                 std::vector(first, first + static_cast<std::ptrdiff_t>(count)));
}

Result<Cleaner::Next> Cleaner::write_group() {
  if (!group_) {
    if (next_ == extents_.size()) return Next::kDone;
    begin_group();
  }
  ONCELOG_TRY_ASSIGN(const GroupWriter::Progress progress, group_->step(kStepBytes, result_));
  const std::size_t read = group_->sources_read();
  switch (progress) {
    case GroupWriter::Progress::kInProgress:
      return Next::kStep;
    case GroupWriter::Progress::kWritten:
      written_ = group_->take();
      ++result_.segments_written;
      break;
    case GroupWriter::Progress::kSame:
      result_.bytes_written = result_before_.bytes_written;
      break;
    case GroupWriter::Progress::kBadSource:
      group_.reset();
      if (read == 0) {
        skip_source();
      } else {  // retry with only the segments before the corrupt one
        walk_->return_to(std::move(place_before_));
        roll_back_counts();
        sources_max_ = read;
      }
      return Next::kStep;
  }
  group_.reset();
  next_ += read;
  result_.segments_read += read;
  sources_max_ = kNoLimit;
  return progress == GroupWriter::Progress::kWritten ? Next::kSwap : Next::kStep;
}

/// Resets the result to the start of the group. The discarded bytes still count for the rate limit.
void Cleaner::roll_back_counts() {
  const std::int64_t moved = bytes_moved();
  result_.skipped.resize(skipped_before_);
  result_before_.skipped = std::move(result_.skipped);
  result_ = std::exchange(result_before_, {});
  bytes_discarded_ += moved - bytes_moved();
}

/// Leaves a corrupt segment unchanged, so that it can be repaired or copied from a replica.
void Cleaner::skip_source() {
  const InvalidBatch invalid = *walk_->invalid_batch();
  roll_back_counts();
  const std::string& path = task_.list->segments[next_]->path(".log");
  result_.skipped.push_back(
      {invalid.expected_offset,
       path + " at byte " + std::to_string(invalid.position) + ": " + invalid.what});
  walk_->mark_unread();
  walk_->enter_next_segment();
  ++next_;
  sources_max_ = kNoLimit;
}

}  // namespace oncelog
