// Reads the catalog and the journals of a copy's source.
#include "txn/offline/source_checks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "recovery/journal/journal_target.h"
#include "storage/base/assert.h"
#include "storage/journal/journal_file.h"
#include "storage/journal/journal_reader.h"
#include "txn/datadir/catalog_file.h"

namespace oncelog {
namespace {

/// The end offset of the log's entries that are not voided; 0 if there are none.
Result<Offset> read_journaled_end(FileSystem& files, const std::string& path,
                                  const TopicPartition& name, const Uuid& topic_id) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files.open(path, OpenMode::kReadDirect));
  ONCELOG_TRY_ASSIGN(JournalReader reader, JournalReader::open(std::move(file)));
  Offset end = 0;
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<JournalEntry> entry, reader.next());
    if (!entry) return end;
    if (entry->partition != name.partition || entry->topic != name.topic ||
        entry->topic_id != topic_id.bytes) {
      continue;
    }
    if (entry->kind == JournalEntry::Kind::kBatches) {
      end = std::max(end, entry->end_offset);
    } else if (entry->end_offset >= end) {
      end = 0;
    }
  }
}

}  // namespace

Status require_not_obsolete(FileSystem& files, const PartitionDirectory& partition) {
  ONCELOG_ASSERT(partition.name.has_value());
  ONCELOG_TRY_ASSIGN(const std::optional<CatalogFile> catalog,
                     load_catalog(files, partition.data_dir));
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

Status check_against_journals(FileSystem& files, const PartitionDirectory& partition,
                              Offset log_end) {
  ONCELOG_ASSERT(partition.name.has_value());
  if (!partition.has_journal || partition.in_use) return {};
  ONCELOG_TRY_ASSIGN(const std::optional<Uuid> id, read_topic_id(files, partition.path));
  if (!id) return {};
  ONCELOG_TRY_ASSIGN(const std::vector<JournalNumber> numbers,
                     list_journals(files, partition.data_dir));
  for (const JournalNumber number : numbers) {
    const std::string path = journal_path(partition.data_dir, number);
    ONCELOG_TRY_ASSIGN(const Offset end, read_journaled_end(files, path, *partition.name, *id));
    if (end <= log_end) continue;
    return make_error(ErrorCode::kDamaged,
                      "the records below offset " + std::to_string(end) +
                          " are only in a journal left by a crash; run `oncelog recover` on the "
                          "source, then copy it again")
        .at(path)
        .with_offset(log_end);
  }
  return {};
}

}  // namespace oncelog
