// Creating, truncating and removing segment files.
#include "txn/log/segment/segment_files.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "index/sidecar.h"
#include "recovery/plan/sidecar_match.h"
#include "recovery/plan/verified_reader.h"
#include "storage/io/background_thread.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The partition files that have no stage suffix such as ".deleted".
struct LiveFiles {
  std::vector<PartitionFileName> files;
  std::vector<Offset> bases;  // of .log files, ascending
};

Result<LiveFiles> list_live(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  LiveFiles live;
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (!name || name->stage != FileStage::kLive) continue;
    live.files.push_back(*name);
    if (name->kind == FileKind::kLog) live.bases.push_back(name->base_offset);
  }
  std::sort(live.bases.begin(), live.bases.end());
  return live;
}

Status remove_segment(FileSystem& files, const std::string& directory, Offset base_offset) {
  for (const FileKind kind : kSegmentFileKinds) {
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + file_name(kind, base_offset)));
  }
  return {};
}

/// Reads the batch that follows `before`, and checks its CRC.
Status verify_next_batch(File& file, const SidecarSegment& summary, const SidecarSegment& before) {
  return VerifiedReader(file, summary, {.after = &before}).next().status();
}

/// Returns the size of the truncated file: the position of the first batch that ends at or after
/// the offset. The file may lack what follows, because a write has failed.
Result<std::int64_t> truncation_position(File& file, const TruncationOptions& options) {
  VerifiedReader reader(file, options.summary, {.headers_only = true});
  std::int64_t position = 0;
  Offset kept_end = options.summary.base_offset;
  SidecarSegment before_last = options.summary;
  while (true) {
    const Result<std::optional<ScannedBatch>> batch = reader.next();
    if (!batch.ok()) {
      const std::optional<SegmentFault>& fault = reader.fault();
      const bool is_past_end = fault && fault->error.position >= position &&
                               fault->unconfirmed_end == kNoOffset && kept_end >= options.data_end;
      if (!is_past_end) return batch.error();
      // A corrupt length would make the rest of the last batch look like a failed write.
      if (position > 0) ONCELOG_TRY(verify_next_batch(file, options.summary, before_last));
      return position;
    }
    if (!*batch) return position;
    if ((*batch)->header.last_offset() >= options.offset) continue;
    before_last.size = position;
    before_last.last_offset = position > 0 ? kept_end - 1 : kNoOffset;
    position = (*batch)->end();
    kept_end = (*batch)->header.next_offset();
  }
}

Status truncate_file(FileSystem& files, const std::string& directory, Offset base_offset,
                     const TruncationOptions& options) {
  const std::string path = directory + '/' + file_name(FileKind::kLog, base_offset);
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  std::int64_t position = 0;
  // After a truncation inside a batch, a failed roll leaves an empty segment at the end of the
  // data.
  if (base_offset < options.data_end) {
    if (base_offset != options.summary.base_offset)
      return make_error(ErrorCode::kDamaged, "the segment is missing or unknown").at(path);
    ONCELOG_TRY_ASSIGN(position, truncation_position(*file, options));
  }
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  file.reset();
  if (stat.size > position) {
    ONCELOG_TRY(truncate_segment(files, path, {position, options.readers}));
  } else {
    // This becomes the active segment. Copy a hard-linked file now; doing so on open would block
    // the shard.
    ONCELOG_TRY(open_writable_segment(files, path).status());
  }
  return {};
}

/// The sidecar lists an empty segment after a gap before its first write. If that segment is gone,
/// recovery would scan the whole log.
Status unlist_removed_segment(FileSystem& files, const std::string& directory, Offset last_base) {
  ONCELOG_TRY_ASSIGN(SidecarFindings stored, read_sidecar(files, directory));
  if (!stored.sidecar) return {};
  Sidecar& sidecar = *stored.sidecar;
  SidecarCheckpoint& active = sidecar.active;
  if (active.segment.size > 0 || sidecar.sealed.empty() ||
      sidecar.sealed.back().base_offset != last_base)
    return {};
  const Offset end = end_offset_of(sidecar.sealed.back());
  if (end == active.offset) return {};
  active.segment = sidecar.sealed.back();
  active.offset = end;
  active.last_stable_offset = std::min(active.last_stable_offset, end);
  sidecar.sealed.pop_back();
  sidecar.epochs.truncate_from_end(end);
  return replace_file(files, directory, std::string(kSidecarFile), encode_sidecar(sidecar), false);
}

}  // namespace

std::string file_stem(Offset base_offset) {
  std::string name = file_name(FileKind::kLog, base_offset);
  name.resize(name.size() - suffix_of(FileKind::kLog).size());
  return name;
}

Result<std::shared_ptr<File>> create_segment_file(FileSystem& files, const std::string& directory,
                                                  Offset base_offset) {
  for (const FileKind kind : {FileKind::kOffsetIndex, FileKind::kTimeIndex, FileKind::kTxnIndex}) {
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + file_name(kind, base_offset)));
  }
  const std::string path = directory + '/' + file_name(FileKind::kLog, base_offset);
  Result<std::shared_ptr<File>> file = files.open(path, OpenMode::kCreateExclusive);
  if (!file.ok()) {
    if (file.error().code != ErrorCode::kAlreadyExists) return file;
    file = open_writable_segment(files, path);
    if (!file.ok()) return file;
    ONCELOG_TRY_ASSIGN(const FileStat stat, (*file)->stat());
    if (stat.size > 0) {
      return make_error(ErrorCode::kAlreadyExists, "a non-empty segment with base offset " +
                                                       std::to_string(base_offset) +
                                                       " already exists")
          .at(path);
    }
  }
  // The directory entry must be durable before any append to the segment is acknowledged.
  ONCELOG_TRY(files.sync_directory(directory));
  return file;
}

Status truncate_segment_files(FileSystem& files, const std::string& directory,
                              const TruncationOptions& options) {
  ONCELOG_TRY_ASSIGN(const LiveFiles live, list_live(files, directory));
  for (const PartitionFileName& name : live.files) {
    if (name.kind != FileKind::kSnapshot || name.base_offset <= options.offset) continue;
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + file_name(name.kind, name.base_offset)));
  }
  // Remove the newest segment first, so that a crash leaves no gap in the log.
  std::vector<Offset> bases = live.bases;
  while (bases.size() > 1 && bases.back() > options.offset) {
    ONCELOG_TRY(remove_segment(files, directory, bases.back()));
    ONCELOG_TRY(files.sync_directory(directory));
    bases.pop_back();
  }
  if (!bases.empty()) ONCELOG_TRY(truncate_file(files, directory, bases.back(), options));
  if (bases.size() < live.bases.size())
    ONCELOG_TRY(unlist_removed_segment(files, directory, bases.back()));
  return files.sync_directory(directory);
}

Status mark_deleted(FileSystem& files, const std::string& directory, Offset base_offset,
                    std::span<const FileKind> kinds, std::vector<std::string>& renamed) {
  for (const FileKind kind : kinds) {
    const std::string to = directory + '/' + file_name(kind, base_offset, FileStage::kDeleted);
    Status moved = files.rename(directory + '/' + file_name(kind, base_offset), to);
    if (moved.ok()) {
      renamed.push_back(to);
    } else if (moved.error().code != ErrorCode::kNotFound) {
      return moved;
    }
    yield_cpu();  // retention may rename thousands
  }
  return {};
}

Status remove_cleaned_files(FileSystem& files, const std::string& directory, Offset base_offset) {
  for (const FileKind kind : kSegmentFileKinds) {
    ONCELOG_TRY(remove_if_exists(
        files, directory + '/' + file_name(kind, base_offset, FileStage::kCleaned)));
  }
  return {};
}

}  // namespace oncelog
