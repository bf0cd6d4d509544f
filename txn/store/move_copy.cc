// Incremental passes over the log, then a final one while appends are paused.
#include "txn/store/move_copy.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/legacy/move_markers.h"
#include "txn/log/open_log_source.h"
#include "txn/log/state/recovery_options.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr int kMovePassesMax = 8;
/// Once a pass copies no more than this, the next one is short enough to pause appends for.
constexpr std::int64_t kPausedBytesMax = 4 << 20;

/// A move copies every file whole, except segments and indexes, which the copier handles, those
/// that `FinalFiles` replaces, and the markers of an earlier move.
bool is_moved_whole(const DirEntry& entry) {
  if (entry.type != FileType::kRegular || entry.name.starts_with(kTempPrefix)) return false;
  if (const auto name = parse_file_name(entry.name))
    return name->kind == FileKind::kSnapshot && name->stage == FileStage::kLive;
  return entry.name != kSidecarFile && entry.name != kLeaderEpochFile && entry.name != kMovedFile &&
         entry.name != kMovingFile;
}

}  // namespace

MoveCopy::MoveCopy(FileSystem& files, LogCore& log, std::string staging_directory)
    : files_(files, IoClass::kCopy), log_(log), copier_(files_, std::move(staging_directory)) {}

Status MoveCopy::copy_ahead(const IsWanted& is_wanted) {
  for (int passes = 0; passes < kMovePassesMax; ++passes) {
    ONCELOG_TRY(is_wanted());
    ONCELOG_TRY_ASSIGN(SourceFiles source, run_and_wait<SourceFiles>(log_.route(), [this] {
                         return describe_running_log(files_, log_);
                       }));
    ONCELOG_TRY_ASSIGN(const CopyPass pass, copy(source, is_wanted));
    // After a truncation or a compaction, more than the latest appends may be left to copy.
    const bool is_current =
        !pass.skipped && log_.view().offsets().generation == source.other_files_version;
    if (is_current && pass.segment_bytes <= kPausedBytesMax) break;
  }
  return {};
}

Status MoveCopy::complete(const FinalFiles& last, const SegmentList& list) {
  files_.bypass();
  SourceFiles source = describe_segments(files_, log_, list);
  ONCELOG_TRY_ASSIGN(const CopyPass pass, copy(source, nullptr));
  if (pass.skipped) {  // nothing else changes the files now
    log_.damage().on_read_error("move", pass.skipped->reason);
    return pass.skipped->reason;
  }
  return copier_.finish(last, recover_options_of(log_.options()));
}

Result<CopyPass> MoveCopy::copy(SourceFiles& source, const IsWanted& is_wanted) {
  // Snapshot names are reused after a truncation, which changes the generation.
  source.other_files_version = log_.view().offsets().generation;
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(source.directory));
  for (const DirEntry& entry : entries) {
    if (is_moved_whole(entry)) source.other_files.push_back(entry.name);
  }
  ONCELOG_TRY_ASSIGN(CopyPass pass, copier_.copy(source, is_wanted));
  // The source is deleted after a move, and its bytes may be readable at another attempt.
  ONCELOG_TRY_ASSIGN(const std::vector<SegmentFault> faults, copier_.verify(source));
  for (const SegmentFault& fault : faults)
    log_.damage().on_read_error("move", fault.error, fault.unconfirmed_end);
  if (!faults.empty()) return faults.front().error;
  return pass;
}

}  // namespace oncelog
