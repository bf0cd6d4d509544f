// Identifies the data below a consumer's position. It is committed with the offset, which alone
// does not show that a log was recreated, or lost records and has grown again.
//
// FORMAT  Big-endian: the base offset (8), last offset (8) and CRC (4) of the last batch below the
// position, and the topic id as a string with an int16 length. Unknown offsets are -1.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/batch_header.h"
#include "oncelog/types.h"

namespace oncelog {

struct Fingerprint {
  /// The last batch that starts below the position.
  struct Batch {
    Offset base_offset = kNoOffset;  ///< -1: unknown
    Offset last_offset = kNoOffset;
    std::uint32_t crc = 0;

    static Batch of(const BatchHeader& header) {
      return {header.base_offset, header.last_offset(), header.crc};
    }
    /// Whether `header` is of this batch, or may be what compaction has made of it.
    bool matches(const BatchHeader& header) const;
    friend bool operator==(const Batch&, const Batch&) = default;
  };

  std::string topic_id = {};  ///< empty: unknown
  Batch batch = {};
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};

std::string encode_fingerprint(const Fingerprint& fingerprint);
/// Bytes that are not a fingerprint decode as one in which everything is unknown.
Fingerprint decode_fingerprint(const std::string& bytes);

}  // namespace oncelog
