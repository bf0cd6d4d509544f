// A checksum, and then one time for each producer of the checkpoint, in the same order.
#include "index/legacy/append_times.h"

#include "storage/base/endian.h"
#include "storage/base/xxh3.h"

namespace oncelog {

std::size_t decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                ProducerList& producers) {
  constexpr std::size_t kTimesAt = sizeof(std::uint64_t);
  const std::size_t size = kTimesAt + producers.size() * sizeof(TimestampMs);
  if (producers.empty() || bytes.size() < size) return 0;
  const std::span<const std::byte> times = bytes.first(size).subspan(kTimesAt);
  if (load_be<std::uint64_t>(bytes) != xxh3_64(times) + ~previous) return 0;
  for (std::size_t i = 0; i < producers.size(); ++i) {
    const auto stored = load_be<TimestampMs>(times, i * sizeof(TimestampMs));
    // The time of a recent append was mirrored below -1.
    producers[i].second.last_append_ms = stored < kNoTimestamp ? -2 - stored : stored;
  }
  return size;
}

}  // namespace oncelog
