// The renames of a swap.
#include "txn/compaction/segment_swap.h"

#include <array>
#include <utility>

#include "storage/segment/file_names.h"
#include "txn/segment/segment_files.h"

namespace oncelog {
namespace {

/// Renames the files of a base from one stage to the next. A segment need not have an aborted
/// index.
Status advance(FileSystem& files, const std::string& directory, Offset base_offset, FileKind kind,
               FileStage from, FileStage to) {
  Status renamed = files.rename(directory + '/' + file_name(kind, base_offset, from),
                                directory + '/' + file_name(kind, base_offset, to));
  const bool none =
      kind == FileKind::kTxnIndex && !renamed.ok() && renamed.error().code == ErrorCode::kNotFound;
  return none ? Status{} : renamed;
}

}  // namespace

SwapOutcome commit_swap(FileSystem& files, const std::string& directory, Offset base_offset) {
  bool begun = false;
  for (const FileKind kind : kSegmentFileKinds) {
    Status renamed =
        advance(files, directory, base_offset, kind, FileStage::kCleaned, FileStage::kSwap);
    if (!renamed.ok()) return {std::move(renamed), begun};
    begun = true;
  }
  return {files.sync_directory(directory), true};
}

Status finish_swap(FileSystem& files, const std::string& directory,
                   const std::vector<std::shared_ptr<LogSegment>>& old_segments, Offset next_offset,
                   std::vector<std::string>& deleted) {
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
    // State at a base that no segment has any more.
    if (old_base != base) {
      ONCELOG_TRY(mark_deleted(files, directory, old_base, kSnapshotOnly, deleted));
    }
  }
  ONCELOG_TRY(files.sync_directory(directory));
  for (const FileKind kind : kSegmentFileKinds) {
    ONCELOG_TRY(advance(files, directory, base, kind, FileStage::kSwap, FileStage::kLive));
    // An index that has its name before the log would be taken for the old one's.
    if (kind == FileKind::kLog) ONCELOG_TRY(files.sync_directory(directory));
  }
  return files.sync_directory(directory);
}

}  // namespace oncelog
