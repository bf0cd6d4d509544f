// Copies bytes between files.
#pragma once

#include <cstdint>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Writes [begin, end) of `source` to `target`, from `at` on; syncs nothing. kIo when the source is
/// shorter.
Status copy_bytes(File& source, std::int64_t begin, std::int64_t end, File& target,
                  std::int64_t at = 0);

/// Like `copy_bytes`, but stops at the end of the source. Returns the position that it reached.
Result<std::int64_t> copy_available_bytes(File& source, std::int64_t begin, std::int64_t end,
                                          File& target, std::int64_t at);

}  // namespace oncelog
