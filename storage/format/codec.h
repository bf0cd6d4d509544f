// Compression of the records of one batch: gzip, snappy, lz4 and zstd as Kafka frames them.
//
// FORMAT  One compressed stream per batch, covering the records but not the header.
// THREADS  any. Each thread keeps less than 2 MiB between calls, until it ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// The codec for attribute bits 0-2; nullopt for 5..7.
std::optional<Codec> codec_from_bits(int bits);

struct DecompressOptions {
  std::int64_t bytes_max = 0;  ///< output limit; enforced while streaming, not preallocated
  /// Entries of magic 0 carry a wrong lz4 header checksum that readers ignore.
  bool ignore_lz4_header_checksum = false;
};

/// Decompresses a whole stream. Returns kCorruptBatch if it is invalid, truncated, or expands to
/// more than `bytes_max`. Trailing bytes are ignored where Kafka ignores them. Memory use follows
/// the actual output, never a size that the stream claims, and the result has at most 64 bytes of
/// spare capacity.
Result<std::vector<std::byte>> decompress(Codec codec, std::span<const std::byte> bytes,
                                          const DecompressOptions& options);

/// `level` 0 is the codec's default. Other levels are clamped to the codec's range: gzip 1..9, lz4
/// 1..17 (9 is the fast compressor, as in Kafka), zstd -131072..22. Snappy and none have no levels.
std::vector<std::byte> compress(Codec codec, std::span<const std::byte> bytes, int level);

}  // namespace oncelog
