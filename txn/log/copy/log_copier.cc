// Copies segments incrementally, with reflinks or hard links where possible.
#include "txn/log/copy/log_copier.h"

#include <algorithm>
#include <utility>

#include "recovery/inspect/segment_watch.h"
#include "recovery/plan/plan.h"
#include "storage/base/assert.h"
#include "storage/io/clone_file.h"
#include "storage/io/permissions.h"
#include "storage/segment/copy_bytes.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/segment/segment_files.h"
#include "txn/log/settings/settings_file.h"

namespace oncelog {
namespace {

/// Limits the dirty data that another log's sync on the same disk may have to wait for.
constexpr std::int64_t kCopySyncBytes = 8 << 20;

/// Reflinks the first `bytes` of `from` into the empty file `to`. Returns how many it now has.
Result<std::int64_t> clone_prefix(File& from, std::int64_t bytes, File& to) {
  if (!clone_file(from, to)) return std::int64_t{0};
  ONCELOG_TRY_ASSIGN(const FileStat cloned, to.stat());
  if (cloned.size > bytes) ONCELOG_TRY(to.truncate(bytes));
  return std::min(cloned.size, bytes);
}

/// Extends `to` from `begin` to `end` bytes and syncs it. Returns false if `from` is too short.
/// With `keeps_time`, it gets the modification time of `from`.
Result<bool> extend_copy(File& from, std::int64_t begin, std::int64_t end, File& to,
                         bool keeps_time, const LogCopier::IsWanted& is_wanted) {
  ONCELOG_ASSERT(0 <= begin && begin <= end);
  ONCELOG_TRY_ASSIGN(const FileStat stat, from.stat());
  if (begin == 0 && end > 0) {
    ONCELOG_TRY_ASSIGN(begin, clone_prefix(from, end, to));
  }
  while (begin < end) {
    if (is_wanted) ONCELOG_TRY(is_wanted());
    const std::int64_t piece_end = std::min(end, begin + kCopySyncBytes);
    ONCELOG_TRY_ASSIGN(begin, copy_available_bytes(from, begin, piece_end, to, begin));
    if (begin < piece_end) return false;
    if (begin < end) ONCELOG_TRY(to.sync());
  }
  // Retention uses the modification time for segments without timestamps.
  if (keeps_time && stat.modified_ms > 0) ONCELOG_TRY(to.set_modified_ms(stat.modified_ms));
  ONCELOG_TRY(to.sync());
  return true;
}

/// An existing file is unlinked, because a hard link may share its contents.
Result<std::shared_ptr<File>> create_in_place_of(FileSystem& files, const std::string& path) {
  Result<std::shared_ptr<File>> file = files.open(path, OpenMode::kCreateExclusive);
  if (file.ok() || file.error().code != ErrorCode::kAlreadyExists) return file;
  ONCELOG_TRY(remove_if_exists(files, path));
  return files.open(path, OpenMode::kCreateExclusive);
}

/// Why recovery would not open the copy whole; empty if it would.
std::string fault_of_copy(const RecoveryPlan& plan, Offset end) {
  if (plan.refusal) return to_string(*plan.refusal);
  if (plan.truncation) return plan.truncation->why;
  if (plan.log_end < end) {
    return "it ends at offset " + std::to_string(plan.log_end) + " instead of " +
           std::to_string(end);
  }
  return plan.sidecar.covers ? "" : "its segments do not match the sidecar";
}

}  // namespace

Result<bool> copy_file_contents(File& from, FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, from.stat());
  ONCELOG_TRY_ASSIGN(const auto to, create_in_place_of(files, path));
  ONCELOG_TRY_ASSIGN(const bool is_whole, extend_copy(from, 0, stat.size, *to, true, nullptr));
  ONCELOG_TRY(to->close());
  return is_whole;
}

LogCopier::LogCopier(FileSystem& files, std::string directory)
    : files_(files), directory_(std::move(directory)) {
  ONCELOG_ASSERT(!directory_.empty());
}

Result<CopyPass> LogCopier::copy(const SourceFiles& source, const IsWanted& is_wanted) {
  ONCELOG_ASSERT(source.file_system != nullptr && !source.segments.empty());
  ONCELOG_ASSERT(std::ranges::is_sorted(source.segments, {}, &SourceSegment::base_offset));
  is_complete_ = false;
  ONCELOG_TRY(copy_other_files(source));
  ONCELOG_TRY(remove_outdated_segments(source));
  CopyPass pass;
  for (std::size_t i = source.segments.size(); i-- > 0;) {
    const SourceSegment& segment = source.segments[i];
    const auto staged = segments_.find(segment.base_offset);
    const std::int64_t bytes_before = staged == segments_.end() ? 0 : staged->second.bytes;
    ONCELOG_TRY_ASSIGN(std::optional<Error> skipped, copy_segment(source, segment, is_wanted));
    if (skipped) {
      ONCELOG_TRY(remove_segment(segment.base_offset));
      if (!pass.skipped) pass.skipped = {segment.base_offset, *std::move(skipped)};
      continue;
    }
    pass.segment_bytes += segment.bytes - bytes_before;
    ONCELOG_TRY(copy_indexes(source, segment));
  }
  is_complete_ = !pass.skipped;
  return pass;
}

Result<std::vector<SegmentFault>> LogCopier::verify(const SourceFiles& source) {
  std::vector<SegmentFault> faults;
  for (const SourceSegment& segment : source.segments) {
    const auto staged = segments_.find(segment.base_offset);
    if (!segment.summary || staged == segments_.end()) continue;
    std::optional<SidecarSegment>& verified = staged->second.verified;
    if ((verified ? verified->size : 0) == segment.bytes) continue;
    ONCELOG_TRY_ASSIGN(const auto copy,
                       files_.open(segment_path(segment.base_offset), OpenMode::kRead));
    VerifiedReader reader(*copy, *segment.summary, {.after = verified ? &*verified : nullptr});
    const Status matched = reader.finish();
    if (const std::optional<SegmentFault>& fault = reader.fault()) {
      faults.emplace_back(*fault).error.path =
          source.directory + '/' + file_name(FileKind::kLog, segment.base_offset);
      continue;
    }
    ONCELOG_TRY(matched);
    verified = segment.summary;
  }
  return faults;
}

Status LogCopier::finish(const FinalFiles& last, const RecoverOptions& options) {
  ONCELOG_ASSERT(last.indexes != nullptr);
  ONCELOG_TRY(last.write(files_, directory_));
  return check(last, options);
}

Status LogCopier::check(const FinalFiles& last, const RecoverOptions& options) {
  ONCELOG_ASSERT(is_complete_);
  // With the sidecar, recovery reads about one batch header per segment.
  CheckpointedState checkpoints;
  checkpoints.recovery_point = last.end;
  if (last.log_start != kNoOffset) checkpoints.log_start = last.log_start;
  RecoverOptions strict = options;
  strict.on_damage = OnDamage::kFail;
  ONCELOG_TRY_ASSIGN(const RecoveryPlanPtr plan, analyse(files_, directory_, checkpoints, strict));
  const std::string fault = fault_of_copy(*plan, last.end);
  if (fault.empty()) return {};
  return make_error(ErrorCode::kDamaged, "the copy would not open: " + fault).at(directory_);
}

/// Keeps a staged segment only if it is a prefix of the source's.
Status LogCopier::remove_outdated_segments(const SourceFiles& source) {
  std::vector<Offset> outdated;
  for (auto& [base_offset, staged] : segments_) {
    const auto found =
        std::ranges::lower_bound(source.segments, base_offset, {}, &SourceSegment::base_offset);
    if (found == source.segments.end() || found->base_offset != base_offset) {
      outdated.push_back(base_offset);
    } else if (found->object == nullptr || found->object != staged.object.lock()) {
      if (found->bytes != staged.bytes || found->fingerprint != staged.fingerprint)
        outdated.push_back(base_offset);
      // A reload or a compaction may have removed an index file while it was being copied.
      if (found->object != nullptr) staged.has_indexes = false;
    }
  }
  for (const Offset base_offset : outdated)
    ONCELOG_TRY(remove_segment(base_offset));
  return {};
}

Status LogCopier::remove_segment(Offset base_offset) {
  for (const FileKind kind : kSegmentFileKinds)
    ONCELOG_TRY(remove_if_exists(files_, directory_ + '/' + file_name(kind, base_offset)));
  segments_.erase(base_offset);
  return {};
}

Status LogCopier::copy_other_files(const SourceFiles& source) {
  const bool are_current =
      std::exchange(other_files_version_, source.other_files_version) == source.other_files_version;
  const std::set<std::string> wanted(source.other_files.begin(), source.other_files.end());
  for (auto name = other_files_.begin(); name != other_files_.end();) {
    // The settings and the manifest can be replaced at any time.
    if (are_current && wanted.contains(*name) && *name != kSettingsFile &&
        *name != kManifestCopyFile) {
      ++name;
      continue;
    }
    ONCELOG_TRY(remove_if_exists(files_, directory_ + '/' + *name));
    name = other_files_.erase(name);
  }
  for (const std::string& name : source.other_files) {
    if (other_files_.contains(name)) continue;
    ONCELOG_TRY_ASSIGN(const bool is_copied, copy_if_present(source, name));
    if (is_copied) other_files_.insert(name);
  }
  return {};
}

/// Returns why the segment had to be skipped, if it did.
Result<std::optional<Error>> LogCopier::copy_segment(const SourceFiles& source,
                                                     const SourceSegment& segment,
                                                     const IsWanted& is_wanted) {
  StagedSegment& staged = segments_[segment.base_offset];
  ONCELOG_ASSERT(staged.bytes <= segment.bytes);
  staged.object = segment.object;
  if (staged.fingerprint && staged.bytes == segment.bytes) return std::optional<Error>();
  staged.fingerprint.reset();
  staged.has_indexes = false;
  if (segment.bytes == 0) {
    ONCELOG_TRY_ASSIGN(const auto file,
                       files_.open(segment_path(segment.base_offset), OpenMode::kCreate));
    ONCELOG_TRY(file->sync());
    ONCELOG_TRY(file->close());
  } else {
    const Result<std::shared_ptr<File>> from = segment.open();
    if (!from.ok() && from.error().code == ErrorCode::kNotFound) return std::optional(from.error());
    ONCELOG_TRY(from.status());
    ONCELOG_TRY_ASSIGN(bool is_whole, link_segment(source, segment, **from));
    if (!is_whole) {
      Result<bool> copied = copy_batches(**from, segment, is_wanted);
      if (!copied.ok() && is_segment_change(copied.error()))
        return std::optional(source_changed((*from)->path()));
      ONCELOG_TRY_ASSIGN(is_whole, std::move(copied));
    }
    if (!is_whole) {
      const std::string expected = std::to_string(segment.bytes);
      return std::optional<Error>(
          make_error(ErrorCode::kDamaged, "the segment has fewer than " + expected + " bytes")
              .at((*from)->path()));
    }
    if (segment.accepts_copy) {
      ONCELOG_TRY_ASSIGN(const auto copy,
                         files_.open(segment_path(segment.base_offset), OpenMode::kRead));
      ONCELOG_TRY_ASSIGN(const bool is_accepted, segment.accepts_copy(*copy));
      if (!is_accepted) return std::optional(source_changed((*from)->path()));
    }
  }
  staged.bytes = segment.bytes;
  staged.fingerprint = segment.fingerprint;
  return std::optional<Error>();
}

/// Returns false if the segment has to be copied instead.
Result<bool> LogCopier::link_segment(const SourceFiles& source, const SourceSegment& segment,
                                     const File& original) {
  // A link shares the mode of its original.
  if (!segment.may_hard_link || !is_writable_by_owner(original)) return false;
  ONCELOG_ASSERT(segment.object == nullptr);  // a later pass could extend the link
  const std::string from = source.directory + '/' + file_name(FileKind::kLog, segment.base_offset);
  const std::string path = segment_path(segment.base_offset);
  if (!source.file_system->link(from, path).ok()) return false;
  ONCELOG_TRY_ASSIGN(const auto file, files_.open(path, OpenMode::kReadWrite));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  const bool is_same = stat.size == segment.bytes;
  ONCELOG_TRY(is_same ? file->sync() : files_.unlink(path));  // its writer may not have synced it
  return is_same;
}

Result<bool> LogCopier::copy_batches(File& from, const SourceSegment& segment,
                                     const IsWanted& is_wanted) {
  const std::int64_t begin = segments_.at(segment.base_offset).bytes;
  ONCELOG_TRY_ASSIGN(const auto to,
                     files_.open(segment_path(segment.base_offset), OpenMode::kCreate));
  ONCELOG_TRY_ASSIGN(const bool is_whole, extend_copy(from, begin, segment.bytes, *to,
                                                      !segment.has_journaled_bytes, is_wanted));
  ONCELOG_TRY(to->close());
  return is_whole;
}

Status LogCopier::copy_indexes(const SourceFiles& source, const SourceSegment& segment) {
  StagedSegment& staged = segments_.at(segment.base_offset);
  if (staged.has_indexes) return {};
  if (segment.indexes != nullptr) {
    ONCELOG_TRY(write_index_files(files_, directory_, segment.base_offset, *segment.indexes));
  } else if (segment.has_index_files) {
    for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex})
      ONCELOG_TRY(copy_if_present(source, file_name(kind, segment.base_offset)).status());
  } else {
    return {};
  }
  staged.has_indexes = true;
  return {};
}

/// If the source lacks the file, so does the copy afterwards.
Result<bool> LogCopier::copy_if_present(const SourceFiles& source, const std::string& name) {
  const std::string path = directory_ + '/' + name;
  const auto from = source.file_system->open(source.directory + '/' + name, OpenMode::kRead);
  if (from.ok()) {
    ONCELOG_TRY_ASSIGN(const bool is_whole, copy_file_contents(**from, files_, path));
    if (is_whole) return true;
  } else if (from.error().code != ErrorCode::kNotFound) {
    return from.error();
  }
  ONCELOG_TRY(remove_if_exists(files_, path));
  return false;
}

std::string LogCopier::segment_path(Offset base_offset) const {
  return directory_ + '/' + file_name(FileKind::kLog, base_offset);
}

}  // namespace oncelog
