// The renames of a swap.
#include "txn/log/compaction/segment_swap.h"

#include <array>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

/// Renames one file of a segment to the next stage. The transaction index may be missing.
Status advance(FileSystem& files, const std::string& directory, Offset base_offset, FileKind kind,
               FileStage from, FileStage to) {
  Status renamed = files.rename(directory + '/' + file_name(kind, base_offset, from),
                                directory + '/' + file_name(kind, base_offset, to));
  const bool none =
      kind == FileKind::kTxnIndex && !renamed.ok() && renamed.error().code == ErrorCode::kNotFound;
  return none ? Status{} : renamed;
}

Status delete_old_segments(FileSystem& files, const std::string& directory,
                           const std::vector<std::shared_ptr<LogSegment>>& old_segments,
                           Offset next_offset, std::vector<std::string>& deleted) {
  constexpr std::array kLogOnly{FileKind::kLog};
  constexpr std::array kSnapshotOnly{FileKind::kSnapshot};
  const Offset base = old_segments.front()->base_offset();
  for (const std::shared_ptr<LogSegment>& segment : old_segments) {
    const Offset old_base = segment->base_offset();
    segment->set_suffix(std::string(suffix_of(FileStage::kDeleted)));
    const bool is_covered = old_base < next_offset || segment->size() == 0;
    if (!is_covered) {
      ONCELOG_TRY(mark_deleted(files, directory, old_base, kLogOnly, deleted));
      ONCELOG_TRY(files.sync_directory(directory));
    }
    ONCELOG_TRY(mark_deleted(files, directory, old_base, kSegmentFileKinds, deleted));
    // No segment starts at this offset any more, so its producer snapshot is obsolete.
    if (old_base != base) {
      ONCELOG_TRY(mark_deleted(files, directory, old_base, kSnapshotOnly, deleted));
    }
  }
  return files.sync_directory(directory);
}

}  // namespace

Status commit_swap(FileSystem& files, const std::string& directory, Offset base_offset,
                   SwapProgress& progress) {
  for (; progress.committed < kSegmentFileKinds.size(); ++progress.committed) {
    ONCELOG_TRY(advance(files, directory, base_offset, kSegmentFileKinds[progress.committed],
                        FileStage::kCleaned, FileStage::kSwap));
  }
  return files.sync_directory(directory);
}

Status finish_swap(FileSystem& files, const std::string& directory,
                   const std::vector<std::shared_ptr<LogSegment>>& old_segments, Offset next_offset,
                   SwapProgress& progress) {
  ONCELOG_ASSERT(!old_segments.empty());
  if (!progress.old_deleted) {
    ONCELOG_TRY(delete_old_segments(files, directory, old_segments, next_offset, progress.deleted));
    progress.old_deleted = true;
  }
  static_assert(kSegmentFileKinds.front() == FileKind::kLog);
  for (; progress.live < kSegmentFileKinds.size(); ++progress.live) {
    // Make the rename of the .log durable first, or a new index could be taken for the old
    // segment's.
    if (progress.live == 1) ONCELOG_TRY(files.sync_directory(directory));
    ONCELOG_TRY(advance(files, directory, old_segments.front()->base_offset(),
                        kSegmentFileKinds[progress.live], FileStage::kSwap, FileStage::kLive));
  }
  return files.sync_directory(directory);
}

}  // namespace oncelog
