// Lists and classifies a partition directory.
#include "recovery/analysis/analyse_names.h"

#include <memory>
#include <optional>
#include <span>

#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

/// Fails if a special file has a segment's name, because it may hide a segment: a link to an
/// unmounted disk, for example. If the segment were treated as missing, recovery would delete its
/// indexes and advance the log start. A directory cannot have been a segment, so it is ignored.
Status refuse_hidden_segments(std::span<const DirEntry> entries, const std::string& directory) {
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kOther) continue;
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (!name || name->kind != FileKind::kLog) continue;
    if (name->stage != FileStage::kLive && name->stage != FileStage::kSwap) continue;
    return make_error(
               ErrorCode::kDamaged,
               "not a regular file (a dangling symlink or a pipe, for example) where a segment "
               "should be")
        .at(directory + '/' + entry.name);
  }
  return {};
}

}  // namespace

Result<DirectoryPlan> classify_directory(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  ONCELOG_TRY(refuse_hidden_segments(entries, directory));
  const auto scan = [&](const PartitionFileName& name) -> Result<std::optional<Offset>> {
    const std::string path = directory + '/' + file_name(name.kind, name.base_offset, name.stage);
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
    ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
    ONCELOG_TRY(check_segment_size(stat, path));
    ScanOptions options;
    options.segment_base = name.base_offset;
    SegmentScanner scanner(*file, options);
    for (;;) {
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
    }
    if (scanner.invalid_batch()) return std::optional<Offset>();
    return std::optional<Offset>(scanner.next_offset());
  };
  return classify(entries, scan);
}

Status check_segment_size(const FileStat& stat, const std::string& path) {
  if (stat.size <= kSegmentBytesMax) return {};
  return make_error(ErrorCode::kUnsupportedFormat, "segment size " + std::to_string(stat.size) +
                                                       " exceeds the maximum of 2147483647 bytes")
      .at(path, kSegmentBytesMax);
}

std::vector<OpenSegment> opened_segments(const RecoveryPlan& plan) {
  std::vector<OpenSegment> out;
  out.reserve(plan.segments.size());
  for (const SegmentPlan& segment : plan.segments)
    out.push_back(segment.open);
  return out;
}

}  // namespace oncelog
