// Makes, extends and removes the journal's file. Blocking; for the executor.
//
// INVARIANTS  The name stands for a file whose header blocks are durable (temp, fsync, rename,
// fsync of the directory), so that a journal without a good header is damage and no crash's doing.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

/// Each shard of a data directory has its own journal. They are numbered from 0.
using JournalNumber = std::uint32_t;

/// `oncelog.journal` for 0, otherwise `oncelog.journal.shard.<number>`.
std::string journal_file_name(JournalNumber number);
std::string journal_path(const std::string& directory, JournalNumber number);
/// Where a new version of the journal is written before it is renamed.
std::string journal_temp_path(const std::string& directory, JournalNumber number);
/// The journals in a data directory, in ascending order.
Result<std::vector<JournalNumber>> list_journals(FileSystem& files, const std::string& directory);

/// A new file with `header` and zeros up to `size`.
Result<std::shared_ptr<File>> create_journal_file(FileSystem& files, const std::string& directory,
                                                  const JournalHeader& header, std::int64_t size,
                                                  JournalNumber number = 0);
/// Zeros from `begin` to `end`, durable. REQUIRES: both are multiples of the block.
Status write_journal_zeros(File& file, std::int64_t begin, std::int64_t end);
/// Durable when it returns; a missing file is fine.
Status remove_journal_file(FileSystem& files, const std::string& directory,
                           JournalNumber number = 0);

}  // namespace oncelog
