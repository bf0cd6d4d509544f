// The producers' append times in the sidecars of releases 0.1.7 to 0.1.9, which wrote them after
// the last record of the file.
//
// FORMAT  docs/internals/file-formats.md#earlier-releases
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "index/producer_snapshot.h"

namespace oncelog {

/// Sets the producers' times from the start of `bytes`, and returns their size. If they are missing
/// or invalid, changes nothing and returns 0. `previous` is the hash that ties them to the
/// checkpoint before them.
std::size_t decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                ProducerList& producers);

}  // namespace oncelog
