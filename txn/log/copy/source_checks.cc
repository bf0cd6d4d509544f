// Reads the catalog of a copy's source.
#include "txn/log/copy/source_checks.h"

#include <optional>
#include <string>

#include "recovery/journal/journal_target.h"
#include "recovery/plan/decoded_files.h"
#include "storage/base/assert.h"
#include "txn/datadir/catalog_file.h"

namespace oncelog {

Status require_not_obsolete(FileSystem& files, const PartitionDirectory& partition) {
  ONCELOG_ASSERT(partition.name.has_value());
  const std::string path = partition.data_dir + '/' + std::string(kCatalogFile);
  const auto load = [&] { return load_catalog(files, partition.data_dir); };
  ONCELOG_TRY_ASSIGN(const auto loaded,
                     DecodedFiles::get<std::optional<CatalogFile>>(files, path, load));
  const std::optional<CatalogFile>& catalog = *loaded;
  if (!catalog || !catalog->contents.entries.contains(*partition.name)) return {};
  const CatalogEntry& entry = catalog->contents.entries.at(*partition.name);
  const LogCopy* const obsolete = entry.obsolete_in(catalog->self);
  if (obsolete == nullptr) return {};
  // As at startup, a directory with another topic id is a new log of the same name.
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files, partition.path));
  if (id.value_or(Uuid{}) != obsolete->topic_id) return {};
  const std::string reason =
      entry.current ? "the log is in " + catalog->contents.members.at(entry.current->directory).path
                    : "the log was deleted";
  return make_error(ErrorCode::kInvalidArgument,
                    "the directory is obsolete according to oncelog.catalog: " + reason +
                        "; open the store with all its data directories to set it aside")
      .at(partition.path);
}

}  // namespace oncelog
