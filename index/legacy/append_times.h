// The producers' append times in the sidecars of releases 0.1.7 to 0.1.9, which wrote them after
// the last record of the file.
//
// FORMAT  If any time is known, a checksum (8) and each producer's time (8, or -1) follow, in the
// order of the producers of the last save. The checksum is the XXH3-64 (seed 0) of the times, plus
// the complement of the value that a record would add (docs/internals/file-formats.md#later-saves).
// From 0.1.8 on, a value below -1 is -2 minus the time, and is read as an ordinary time. A second
// sidecar can follow the times, and is ignored as an invalid end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct AppendTimes {
  std::vector<TimestampMs> times;  ///< in the order of the sidecar's producers
  std::size_t bytes = 0;
};

/// The times at the start of `bytes`; none if they are missing or invalid. `previous` is the hash
/// that ties them to the save before them.
AppendTimes decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                std::size_t producers);

}  // namespace oncelog
