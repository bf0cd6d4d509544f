// Builds a journal in memory from the entries of one log that its segments lack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"

namespace oncelog {

/// The segment and position of the entry up to which a log's segments were found to have all.
using StoredPlace = std::optional<std::pair<Offset, std::int64_t>>;

/// The batches of an entry that its segment has, as they were read from the journal.
struct WrittenBatches {
  Offset segment_base = 0;
  std::int64_t position = 0;
  std::vector<std::byte> bytes;
};

/// The entries that the next view of a growing log need not read again.
struct KnownEntries {
  StoredPlace stored;
  std::optional<IndexedEntry> last_void;  ///< of the log when `stored` was found
  EncodedEntries copies;                  ///< of the last excerpt, and of the entries after it
  std::vector<WrittenBatches> written;    ///< that the last view found; the caller may take them
};

/// The entries whose replay into the partition at `directory` has the effect of replaying all: in
/// each segment those from the first that it lacks, every void entry, and the first and the last
/// entry, which identify the log and give its durable end.
Result<std::vector<IndexedEntry>> select_needed_entries(FileSystem& files,
                                                        const std::string& directory,
                                                        const std::vector<IndexedEntry>& entries);

/// The same for a later view of a log whose identity an earlier one has checked. It omits cancelled
/// entries and those up to `known.stored`, which it advances.
Result<std::vector<IndexedEntry>> select_unknown_entries(FileSystem& files,
                                                         const PartitionDirectory& partition,
                                                         const std::vector<IndexedEntry>& entries,
                                                         KnownEntries& known);

/// Whether the segment lacks any of its entries.
Result<bool> lacks_entries(FileSystem& files, const std::string& directory, Offset segment_base,
                           const std::vector<IndexedEntry>& entries);

/// A complete journal file with these entries. Nothing if the writer has overwritten one of them.
/// Unless `kept` is null, its entries are not read again, and it is replaced by `entries`.
Result<std::optional<std::vector<std::byte>>> read_journal_excerpt(
    File& journal, const std::vector<IndexedEntry>& entries, EncodedEntries* kept);

}  // namespace oncelog
