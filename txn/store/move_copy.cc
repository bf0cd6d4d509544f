// Incremental passes over the log, then a final one while appends are paused.
#include "txn/store/move_copy.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/file_names.h"
#include "txn/checkpoint/log_checkpoints.h"
#include "txn/datadir/partition_directory.h"
#include "txn/segment/segment_files.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr int kPassesMax = 8;
constexpr std::int64_t kRestBytes = 4 << 20;  // for which appends may wait
constexpr std::int64_t kSyncBytes = 8 << 20;  // so that a sync of the log finds little in its way

/// Whether a file beside the segments belongs to the log and is written by nobody at the end.
bool is_small_file(const DirEntry& entry) {
  if (entry.type != FileType::kRegular || entry.name.starts_with(kTempPrefix)) return false;
  if (const auto name = parse_file_name(entry.name)) {
    return name->kind == FileKind::kSnapshot && name->stage == FileStage::kLive;
  }
  return entry.name != kSidecarFile && entry.name != kLeaderEpochFile && entry.name != kMovedFile &&
         entry.name != kMovingFile;
}

Status skip_if_gone(Status status) {
  if (!status.ok() && status.error().code == ErrorCode::kNotFound) return {};
  return status;
}

}  // namespace

MoveCopy::MoveCopy(FileSystem& files, LogCore& log, std::string staging_directory)
    : files_(files), log_(log), source_(log.directory()), staging_(std::move(staging_directory)) {}

Status MoveCopy::copy_ahead(const IsWanted& is_wanted) {
  for (int pass = 0; pass < kPassesMax; ++pass) {
    const std::int64_t before = bytes_copied_;
    // What is gone meanwhile went by retention or by a cut; the next pass sees that.
    ONCELOG_TRY(skip_if_gone(copy_segments(*log_.view().segments(), is_wanted)));
    ONCELOG_TRY(skip_if_gone(copy_saved_indexes(is_wanted)));
    ONCELOG_TRY(skip_if_gone(copy_small_files()));
    if (bytes_copied_ - before <= kRestBytes) break;
  }
  return {};
}

/// Each up to where it is written now.
Status MoveCopy::copy_segments(const SegmentList& list, const IsWanted& is_wanted) {
  ONCELOG_TRY(drop_others(list));
  for (const std::shared_ptr<LogSegment>& segment : list.segments) {
    Copied& copy = copied_[segment->base_offset()];
    copy.source = segment;
    ONCELOG_TRY(copy_segment(copy, is_wanted));
  }
  return {};
}

/// Removes copies of segments that were deleted, replaced or cut since.
Status MoveCopy::drop_others(const SegmentList& list) {
  for (auto copy = copied_.begin(); copy != copied_.end();) {
    const std::size_t place = list.floor(copy->first);
    if (place < list.segments.size() && list.segments[place] == copy->second.source) {
      ++copy;
      continue;
    }
    for (const FileKind kind : kSegmentFileKinds)
      ONCELOG_TRY(remove_if_exists(files_, staging_ + '/' + file_name(kind, copy->first)));
    copy = copied_.erase(copy);
  }
  return {};
}

Status MoveCopy::copy_segment(Copied& copy, const IsWanted& is_wanted) {
  const std::int64_t end = copy.source->size();
  if (copy.bytes == end) return {};
  const std::string path = staging_ + '/' + file_name(FileKind::kLog, copy.source->base_offset());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to, files_.open(path, OpenMode::kCreate));
  copy.bytes = std::max<std::int64_t>(copy.bytes, 0);
  if (end == 0) return to->sync();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from, copy.source->file());
  while (copy.bytes < end) {
    ONCELOG_TRY(is_wanted());
    const std::int64_t piece_end = std::min(end, copy.bytes + kSyncBytes);
    ONCELOG_TRY(copy_bytes(*from, copy.bytes, piece_end, *to, copy.bytes));
    ONCELOG_TRY(to->sync());
    bytes_copied_ += piece_end - copy.bytes;
    copy.bytes = piece_end;
  }
  return {};
}

Status MoveCopy::copy_saved_indexes(const IsWanted& is_wanted) {
  ONCELOG_TRY_ASSIGN(
      const std::vector<SealedSegment> sealed,
      ask<std::vector<SealedSegment>>(log_.route(), [this] { return log_.sealed_segments(); }));
  for (const SealedSegment& segment : sealed) {
    const auto copy = copied_.find(segment.facts.base_offset);
    if (copy == copied_.end() || copy->second.source != segment.segment) continue;
    if (!segment.is_saved || copy->second.has_indexes) continue;
    ONCELOG_TRY(is_wanted());
    ONCELOG_TRY(copy_indexes(copy->first));
    copy->second.has_indexes = true;
  }
  return {};
}

Status MoveCopy::copy_indexes(Offset base) {
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex})
    ONCELOG_TRY(skip_if_gone(copy_file(file_name(kind, base))));  // few have a .txnindex
  return {};
}

/// Snapshots, metadata, bytes that were kept of damage, and whatever somebody has put there.
Status MoveCopy::copy_small_files() {
  const std::uint64_t generation = log_.view().marks().generation;
  if (generation != small_generation_) small_files_.clear();  // behind a cut names come again
  small_generation_ = generation;
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(source_));
  std::set<std::string> present;
  for (const DirEntry& entry : entries) {
    if (!is_small_file(entry)) continue;
    present.insert(entry.name);
    if (small_files_.contains(entry.name)) continue;
    ONCELOG_TRY(copy_file(entry.name));
    small_files_.insert(entry.name);
  }
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> copies, files_.list(staging_));
  for (const DirEntry& entry : copies) {
    if (is_small_file(entry) && !present.contains(entry.name))
      ONCELOG_TRY(files_.unlink(staging_ + '/' + entry.name));
  }
  return {};
}

Status MoveCopy::copy_file(const std::string& name) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> from,
                     files_.open(source_ + '/' + name, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, from->stat());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> to,
                     files_.open(staging_ + '/' + name, OpenMode::kCreate));
  ONCELOG_TRY(to->truncate(0));
  ONCELOG_TRY(copy_bytes(*from, 0, stat.size, *to));
  ONCELOG_TRY(to->sync());
  return to->close();
}

Status MoveCopy::complete(const FinalFiles& last, const SegmentList& list) {
  ONCELOG_TRY(copy_segments(list, [] { return Status(); }));
  for (auto& [base, copy] : copied_) {
    if (copy.has_indexes || base == last.active_base) continue;
    const std::shared_ptr<SegmentIndexes>& indexes = copy.source->pinned_indexes();
    ONCELOG_TRY(indexes ? write_index_files(files_, staging_, base, *indexes) : copy_indexes(base));
    copy.has_indexes = true;
  }
  ONCELOG_TRY(copy_small_files());
  return last.write(files_, staging_);
}

}  // namespace oncelog
