// Walks records with two pointers and no Result values, so that the loop stays in registers.
#include "storage/format/record_skim.h"

#include <cstdint>

namespace oncelog {
namespace {

/// Every read is bounded by `end`.
struct SkimCursor {
  /// Odd, so negative in zig-zag form, and not the -1 that means null.
  static constexpr std::uint64_t kUnreadable = UINT64_MAX;

  const std::byte* at;
  const std::byte* end;

  /// A varint of at most `bytes_max` bytes, still in zig-zag form.
  [[gnu::always_inline]] std::uint64_t zigzag(unsigned bytes_max = 4) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 7 * bytes_max && at != end; shift += 7) {
      const auto byte = static_cast<std::uint64_t>(*at++);
      value |= (byte & 0x7fU) << shift;
      if (byte < 0x80U) return value;
    }
    return kUnreadable;
  }
  [[gnu::always_inline]] bool skip(std::uint64_t zigzag_length) {
    if (zigzag_length % 2 != 0 || zigzag_length / 2 > static_cast<std::uint64_t>(end - at))
      return false;
    at += zigzag_length / 2;
    return true;
  }
  [[gnu::always_inline]] bool skip_nullable() {
    const std::uint64_t length = zigzag();
    return length == 1 || skip(length);
  }
};

}  // namespace

bool skim_records(std::span<const std::byte> records, const BatchHeader& header) noexcept {
  SkimCursor batch{records.data(), records.data() + records.size()};
  std::int64_t previous_delta = -1;
  for (std::int32_t i = 0; i < header.record_count; ++i) {
    const std::uint64_t length = batch.zigzag();
    const std::byte* const attributes = batch.at;
    if (length == 0 || !batch.skip(length)) return false;
    SkimCursor record{attributes + 1, batch.at};
    if (record.zigzag(9) == SkimCursor::kUnreadable) return false;  // timestamp delta
    const std::uint64_t delta = record.zigzag();
    if (delta % 2 != 0 || static_cast<std::int64_t>(delta / 2) <= previous_delta) return false;
    previous_delta = static_cast<std::int64_t>(delta / 2);
    if (!record.skip_nullable()) return false;  // key
    if (!record.skip_nullable()) return false;  // value
    const std::uint64_t headers = record.zigzag();
    if (headers % 2 != 0) return false;
    for (std::uint64_t left = headers / 2; left > 0; --left) {
      if (!record.skip(record.zigzag()) || !record.skip_nullable()) return false;
    }
    if (record.at != record.end) return false;
  }
  return batch.at == batch.end && header.record_count >= 0 &&
         previous_delta <= header.last_offset_delta;
}

}  // namespace oncelog
