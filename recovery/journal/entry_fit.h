// Compares a journal entry with the content of its segment.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/journal/journal_format.h"

namespace oncelog {

/// What a segment holds in the range of an entry.
enum class EntryFit : std::uint8_t {
  kEqual,
  kIncomplete,  ///< some of the entry's bytes at most, and zeros or nothing in place of the others
  kInvalid,     ///< other bytes, which are not a valid batch
  kOtherBatch,
};

/// `stored` is the content of `segment` in the entry's range; less if the file ends there.
/// REQUIRES: the entry consists of whole batches.
Result<EntryFit> fit_of(const JournalEntry& entry, std::span<const std::byte> stored,
                        File& segment);

/// Whether the segment has the entry's preceding batch immediately before the entry's position.
/// REQUIRES: the entry consists of whole batches.
Result<bool> continues_segment(const JournalEntry& entry, File& segment);

}  // namespace oncelog
