// A checksum, and then one time for each producer of the sidecar, in the same order.
#include "index/legacy/append_times.h"

#include "storage/base/endian.h"
#include "storage/base/xxh3.h"

namespace oncelog {

AppendTimes decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                std::size_t producers) {
  constexpr std::size_t kTimesAt = sizeof(std::uint64_t);
  const std::size_t size = kTimesAt + producers * sizeof(TimestampMs);
  if (producers == 0 || bytes.size() < size) return {};
  const std::span<const std::byte> times = bytes.first(size).subspan(kTimesAt);
  if (load_be<std::uint64_t>(bytes) != xxh3_64(times) + ~previous) return {};
  AppendTimes found{std::vector<TimestampMs>(producers), size};
  for (std::size_t i = 0; i < producers; ++i) {
    const auto stored = load_be<TimestampMs>(times, i * sizeof(TimestampMs));
    // The time of a recent append was mirrored below -1.
    found.times[i] = stored < kNoTimestamp ? -2 - stored : stored;
  }
  return found;
}

}  // namespace oncelog
