// Finds the partition of a file from its path.
#include "txn/offline/segment_view.h"

#include <utility>
#include <vector>

#include "oncelog/partition_files.h"

#include "storage/segment/file_names.h"

namespace oncelog {

Result<std::optional<PartitionDirectory>> find_journaled_partition(FileSystem& files,
                                                                   const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const bool has_journal, is_next_to_journal(files, directory));
  if (!has_journal) return std::optional<PartitionDirectory>();
  Result<PartitionDirectory> partition = find_partition(files, directory);
  if (partition.ok()) return std::optional(std::move(partition).value());
  // The caller's own read reports a path that does not exist.
  if (partition.error().code == ErrorCode::kIo) return partition.error();
  return std::optional<PartitionDirectory>();
}

Result<SegmentView> view_segment(FileSystem& files, const std::string& path) {
  const SegmentView unchanged{PartitionView(files), path};
  const std::size_t name_begin = path.rfind('/') + 1;
  const std::string name = path.substr(name_begin);
  const std::optional<PartitionFileName> parsed = parse_file_name(name);
  if (!parsed || parsed->kind != FileKind::kLog || parsed->stage != FileStage::kLive)
    return unchanged;
  ONCELOG_TRY_ASSIGN(const auto partition,
                     find_journaled_partition(files, path.substr(0, name_begin) + '.'));
  if (!partition) return unchanged;
  ONCELOG_TRY_ASSIGN(const PartitionView view,
                     PartitionView::open_for_segment(files, *partition, parsed->base_offset));
  const std::string patched_path = partition->path + '/' + name;
  SegmentView out = view.is_patched(patched_path) ? SegmentView{view, patched_path} : unchanged;
  if (view.journal().corruption.ok()) return out;
  ONCELOG_TRY_ASSIGN(const std::vector<PartitionFile> segments,
                     list_partition_files(view.files(), partition->path, PartitionFileKind::kLog));
  if (!segments.empty() && segments.back().base_offset == parsed->base_offset)
    out.journal_corruption = view.journal().corruption;
  return out;
}

}  // namespace oncelog
