// Rewrites a journal that is no longer written so that it contains only some logs.
#pragma once

#include <set>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/journal/journal_file.h"

namespace oncelog {

/// Atomically and durably replaces a journal of `directory` by one with the entries of `kept`, in
/// their original order. After an error either version may survive a crash; the call can be
/// repeated. REQUIRES: the entries of all other logs are durable in their segments.
Status filter_journal(FileSystem& files, const std::string& directory,
                      const std::set<TopicPartition>& kept, JournalNumber number);

}  // namespace oncelog
