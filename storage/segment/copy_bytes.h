// Copies bytes between files.
#pragma once

#include <cstdint>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Copies [begin, end) of `source` to position `at` of `target`, without a sync. Fails with kIo if
/// the source ends before `end`.
Status copy_bytes(File& source, std::int64_t begin, std::int64_t end, File& target,
                  std::int64_t at = 0);

/// Like `copy_bytes`, but stops at the end of the source. Returns the position that it reached.
Result<std::int64_t> copy_available_bytes(File& source, std::int64_t begin, std::int64_t end,
                                          File& target, std::int64_t at);

}  // namespace oncelog
