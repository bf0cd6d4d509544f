// The bytes of segments that only Kafka writes: with legacy batches, and with offset gaps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <zlib.h>

#include "oncelog/record_batch.h"

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"

namespace oncelog::testing {

/// A message of magic 1, without a key. Its value is zeros, whichever codec it declares.
inline std::vector<std::byte> stored_legacy_message(Offset offset, std::size_t value_bytes,
                                                    Codec codec) {
  constexpr std::size_t kValueAt = 34;
  std::vector<std::byte> bytes(kValueAt + value_bytes);
  const std::span<std::byte> out(bytes);
  store_be(out, 0, offset);
  store_be(out, 8, static_cast<std::int32_t>(bytes.size() - 12));
  store_be(out, 16, std::int8_t{1});
  store_be(out, 17, static_cast<std::int8_t>(codec));
  store_be(out, 18, TimestampMs{1});
  store_be(out, 26, std::int32_t{-1});
  store_be(out, 30, static_cast<std::int32_t>(value_bytes));
  const auto* const covered = reinterpret_cast<const Bytef*>(out.subspan(16).data());
  store_be(out, 12, static_cast<std::uint32_t>(::crc32_z(0, covered, bytes.size() - 16)));
  return bytes;
}

inline std::vector<std::byte> stored_legacy_batch(Offset offset, std::size_t value_bytes) {
  return stored_legacy_message(offset, value_bytes, Codec::kNone);
}

/// A batch of one record, in leader epoch 0.
inline std::vector<std::byte> stored_batch(Offset offset, std::size_t value_bytes) {
  RecordBatchBuilder builder;
  const std::string value(value_bytes, 'v');
  builder.add({.timestamp_ms = 1, .value = value});
  Buffer batch = std::move(builder).finish();
  set_base_offset(batch.mutable_bytes(), offset);
  set_leader_epoch(batch.mutable_bytes(), 0);
  return {batch.bytes().begin(), batch.bytes().end()};
}

}  // namespace oncelog::testing
