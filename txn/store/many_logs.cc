// Gives the program access to the store's bulk operations and to its view of the data directories.
#include "txn/internal/many_logs.h"

#include "storage/segment/file_names.h"
#include "txn/store/store_core.h"

namespace oncelog {

std::vector<OpenOutcome> open_logs_together(
    Store& store, const std::vector<TopicPartition>& names,
    const std::function<LogOptions(const TopicPartition&)>& options_of) {
  if (names.size() != 1) return StoreCore::of(store)->open_logs(names, options_of);
  // One log is not worth a sync of the whole file system.
  return {{names.front(), store.open_log(names.front(), options_of(names.front()))}};
}

std::vector<Status> close_logs_together(Store& store, const std::vector<TopicPartition>& names) {
  return StoreCore::of(store)->close_logs(names);
}

bool has_checkpointed_high_watermark(const Store& store, const TopicPartition& name) {
  return StoreCore::of(store)->has_checkpointed_high_watermark(name);
}

std::set<TopicPartition> unreplayed_logs_of(const Store& store) {
  return StoreCore::of(store)->unreplayed_logs();
}

Result<std::vector<PartitionFile>> list_stored_segments(FileSystem& files,
                                                        const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<PartitionFile> segments;
  for (const DirEntry& entry : entries) {
    const auto name = parse_file_name(entry.name);
    if (entry.type != FileType::kRegular || !name || name->kind != FileKind::kLog ||
        name->stage != FileStage::kLive)
      continue;
    const std::string path = directory + '/' + entry.name;
    ONCELOG_TRY_ASSIGN(const FileStat stat, files.stat(path));
    segments.push_back({path, name->base_offset, stat.size});
  }
  return segments;
}

}  // namespace oncelog
