// Builds a journal in memory from the entries of one log that its segments lack.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"

namespace oncelog {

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
Result<std::optional<std::vector<std::byte>>> read_journal_excerpt(
    File& journal, const std::vector<IndexedEntry>& entries);

}  // namespace oncelog
