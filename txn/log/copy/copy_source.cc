// Helpers shared by the sources of a copy.
#include "txn/log/copy/copy_source.h"

#include <algorithm>

#include "index/text_files.h"
#include "storage/internal/own_files.h"
#include "storage/segment/file_names.h"

namespace oncelog {

Error source_changed(const std::string& path) {
  return make_error(ErrorCode::kBusy,
                    "a concurrent truncation, compaction or deletion interrupted the copy; retry")
      .at(path);
}

Result<std::vector<std::string>> list_backup_files(FileSystem& files, const std::string& directory,
                                                   Offset log_end) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<std::string> names;
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    const auto name = parse_file_name(entry.name);
    const bool is_snapshot = name && name->kind == FileKind::kSnapshot &&
                             name->stage == FileStage::kLive && name->base_offset <= log_end;
    const OwnFile* const own = find_own_file(entry.name);
    const bool is_kept = own != nullptr && own->owner == OwnFile::Owner::kLog &&
                         own->backup == OwnFile::Backup::kCopies;
    if (is_snapshot || is_kept || entry.name == kPartitionMetadataFile) names.push_back(entry.name);
  }
  std::ranges::reverse(names);  // the newest snapshot first, before the writer can delete it
  return names;
}

}  // namespace oncelog
