// Creates, extends and removes journal files. All functions block, so call them on the executor.
//
// INVARIANTS  A journal gets its name only after its header blocks are durable (temporary file,
// fsync, rename, directory fsync). An invalid header is therefore corruption, never a torn write.
// A guard exists only while its journal does, so a guard alone means that the journal was lost.
#pragma once

#include <cstdint>
#include <functional>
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

/// The disk space that a running journal takes or will need.
struct JournalUsage {
  std::int64_t file_bytes = 0;
  std::int64_t tail_bytes = 0;      ///< in memory
  bool found_no_space = false;      ///< it could not grow within its last budget
  std::int64_t tail_bytes_max = 0;  ///< the memory that it wants to use for tails
};

/// `oncelog.journal` for 0, otherwise `oncelog.journal.shard.<number>`.
std::string journal_file_name(JournalNumber number);
std::string journal_path(const std::string& directory, JournalNumber number);
/// The path where a new version of the journal is written before it is renamed.
std::string journal_temp_path(const std::string& directory, JournalNumber number);
/// The journals in a data directory, in ascending order. Includes those that only a guard names.
Result<std::vector<JournalNumber>> list_journals(FileSystem& files, const std::string& directory);

/// Whether the guard exists without its journal. A store may be using the directory.
Result<bool> is_journal_lost(FileSystem& files, const std::string& directory, JournalNumber number);
Status remove_journal_guard(FileSystem& files, const std::string& directory, JournalNumber number);

/// The guards (`kJournalGuard`) in a data directory's listing whose journal does not exist.
std::vector<std::string> unused_journal_guards(const std::vector<DirEntry>& entries);

/// Durably creates a journal that holds `header` and is zero-filled up to `size`, and its guard.
Result<std::shared_ptr<File>> create_journal_file(FileSystem& files, const std::string& directory,
                                                  const JournalHeader& header, std::int64_t size,
                                                  JournalNumber number = 0);
/// Zero-fills [begin, end) and syncs the file. REQUIRES: both are multiples of the block size.
/// `piece_bytes` may give the size of each write, a multiple of the block size.
Status write_journal_zeros(File& file, std::int64_t begin, std::int64_t end,
                           const std::function<std::int64_t()>& piece_bytes = nullptr);
/// Makes the current header of a killed process's journal durable, and syncs the file. Until then a
/// power loss can restore the previous header, and with it entries that appear to be gone. The
/// block is rewritten, because its sync may have failed.
Status make_journal_header_durable(FileSystem& files, const std::string& path);
/// Removes the journal and its guard durably. A missing file is not an error.
Status remove_journal_file(FileSystem& files, const std::string& directory,
                           JournalNumber number = 0);

}  // namespace oncelog
