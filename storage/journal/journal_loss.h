// Records in a data directory that a journal could not give back all acknowledged batches.
//
// FORMAT  The name `oncelog-lost-journal-<number>-<generation>.<cause>` is the whole record. The
// file is a hard link to the journal, which keeps its bytes after the replay, or else empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/journal/journal_file.h"

namespace oncelog {

struct JournalLoss {
  enum class Cause : std::uint8_t {
    kCorrupt,   ///< it has invalid frames or was truncated
    kMissing,   ///< only its guard is left
    kOrphaned,  ///< it has entries of a log whose directory is gone but was not deleted
  };
  Cause cause = Cause::kCorrupt;
  JournalNumber number = 0;
  std::uint64_t generation = 0;
};

std::string to_string(const JournalLoss& loss);
/// Nothing if the name is not that of a recorded journal loss.
std::optional<JournalLoss> parse_journal_loss(std::string_view name);
/// The record is durable when it returns. Repeating the call is harmless.
Status record_journal_loss(FileSystem& files, const std::string& directory,
                           const JournalLoss& loss);

}  // namespace oncelog
