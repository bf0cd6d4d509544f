// The producers' append times in the sidecars of releases 0.1.7 to 0.1.9, which wrote them after
// the last record of the file.
//
// FORMAT  docs/internals/file-formats.md#earlier-releases
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct AppendTimes {
  std::vector<TimestampMs> times;  ///< in the order of the checkpoint's producers
  std::size_t bytes = 0;
};

/// The times at the start of `bytes`; none if they are missing or invalid. `previous` is the hash
/// that ties them to the checkpoint before them.
AppendTimes decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                std::size_t producers);

}  // namespace oncelog
