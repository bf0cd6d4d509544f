// Makes, extends and removes the journal's file. Blocking; for the executor.
//
// INVARIANTS  The name stands for a file whose header blocks are durable (temp, fsync, rename,
// fsync of the directory), so that a journal without a good header is damage and no crash's doing.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

inline constexpr std::string_view kJournalTempFile = "oncelog.tmp.oncelog.journal";

/// A new file with `header` and zeros up to `size`.
Result<std::shared_ptr<File>> create_journal_file(FileSystem& files, const std::string& directory,
                                                  const JournalHeader& header, std::int64_t size);
/// Zeros from `begin` to `end`, durable. REQUIRES: both are multiples of the block.
Status write_journal_zeros(File& file, std::int64_t begin, std::int64_t end);
/// Durable when it returns; a missing file is fine.
Status remove_journal_file(FileSystem& files, const std::string& directory);

}  // namespace oncelog
