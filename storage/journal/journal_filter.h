// Selects the entries of some logs from journals that are no longer written.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/journal/journal_file.h"

namespace oncelog {

/// The frames of a failed journal that are known to be durable. A later one may be valid on the
/// disk too, but its logs have acted as if it were not.
struct DurableFrames {
  JournalHeader from;
  std::uint64_t sequence_end = 0;
};

/// Atomically and durably replaces a journal of `directory` by one with the entries of `kept`, in
/// their original order. After an error either version may survive a crash; the call can be
/// repeated. REQUIRES: the entries of all other logs are durable in their segments.
Status filter_journal(FileSystem& files, const std::string& directory,
                      const std::set<TopicPartition>& kept, JournalNumber number,
                      const std::optional<DurableFrames>& frames = {});

/// The first journal of `directory` that has an entry for `name`, under any topic id. The others
/// have none even after a power loss. REQUIRES: the directory is locked.
Result<std::optional<JournalNumber>> find_journal_with(FileSystem& files,
                                                       const std::string& directory,
                                                       const TopicPartition& name);

}  // namespace oncelog
