// The time of each producer's last append, which ends the file oncelog.sidecar.
//
// Expiry needs that time, because a producer chooses its own timestamps. Kafka's snapshots have no
// field for it, and release 0.1.6 rejects a sidecar with another field. It does ignore whatever
// follows the last valid record, which it takes for a torn write. The times are therefore stored
// there, and the next record overwrites them. If they are missing, recovery estimates them from the
// modification times of the files.
//
// FORMAT  docs/internals/file-formats.md#append-times
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "index/producer_snapshot.h"

namespace oncelog {

/// Adds the times to `file`, and returns their size, which is 0 if no time is known. `previous` is
/// the hash that ties them to the checkpoint before them.
std::size_t encode_append_times(const ProducerList& producers, std::uint64_t previous,
                                std::vector<std::byte>& file);
/// Sets the producers' times from the start of `bytes`, and returns their size. If they are missing
/// or invalid, changes nothing and returns 0.
std::size_t decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                ProducerList& producers);

}  // namespace oncelog
