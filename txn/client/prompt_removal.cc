// Removes the files of a partition directory that have the suffix .deleted.
#include "txn/client/prompt_removal.h"

#include "storage/segment/file_names.h"

namespace oncelog {

Status remove_deleted_files_now(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    const auto name = parse_file_name(entry.name);
    if (!name || name->stage != FileStage::kDeleted) continue;
    Status removed = files.unlink(directory + '/' + entry.name);
    if (!removed.ok() && removed.error().code != ErrorCode::kNotFound) return removed;
  }
  return {};
}

}  // namespace oncelog
