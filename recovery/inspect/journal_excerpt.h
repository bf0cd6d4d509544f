// Builds a journal in memory from the entries of one log that its segments lack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"

namespace oncelog {

/// The segment and position of the entry up to which a log's segments were found to have all.
using StoredPlace = std::optional<std::pair<Offset, std::int64_t>>;
/// Encoded entries, by the hashes of their head and their batches.
using EncodedEntries = std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::byte>>;

/// The entries that the next view of a growing log need not read again.
struct KnownEntries {
  StoredPlace stored;
  EncodedEntries last_excerpt;
};

/// The entries whose replay into the partition at `directory` has the effect of replaying all: in
/// each segment those from the first that it lacks, every void entry, and the first and the last
/// entry, which identify the log and give its durable end. Advances `stored`, and does not compare
/// the entries up to there.
Result<std::vector<IndexedEntry>> select_needed_entries(FileSystem& files,
                                                        const std::string& directory,
                                                        const std::vector<IndexedEntry>& entries,
                                                        StoredPlace& stored);

/// Whether the segment lacks any of its entries.
Result<bool> lacks_entries(FileSystem& files, const std::string& directory, Offset segment_base,
                           const std::vector<IndexedEntry>& entries);

/// A complete journal file with these entries. Nothing if the writer has overwritten one of them.
/// Unless `kept` is null, its entries are not read again, and it is replaced by `entries`.
Result<std::optional<std::vector<std::byte>>> read_journal_excerpt(
    File& journal, const std::vector<IndexedEntry>& entries, EncodedEntries* kept);

}  // namespace oncelog
