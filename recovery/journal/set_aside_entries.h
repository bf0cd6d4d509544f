// Saves the journal entries of one log that cannot be written to its segments.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/recovery_report.h"
#include "oncelog/result.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

class SetAsideEntries {
 public:
  SetAsideEntries(FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  bool empty() const { return file_ == nullptr; }
  /// REQUIRES: the entry consists of whole batches.
  Status add(const JournalEntry& entry);
  /// Makes the batches durable in an `oncelog-damaged-*` file, and describes their loss.
  /// REQUIRES: !empty().
  Result<DamageFinding> finish();

 private:
  FileSystem& files_;
  const std::string directory_;
  std::shared_ptr<File> file_;
  std::string temp_name_;
  Offset segment_base_ = 0;  // of the first entry
  std::int64_t bytes_ = 0;
  DamageFinding loss_;
};

}  // namespace oncelog
