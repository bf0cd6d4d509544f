// A checksum, and then one time for each producer of the checkpoint, in the same order.
#include "index/append_times.h"

#include <algorithm>

#include "storage/base/endian.h"
#include "storage/base/xxh3.h"

namespace oncelog {
namespace {

constexpr std::size_t kAppendTimesAt = sizeof(std::uint64_t);

std::size_t append_time_position(std::size_t index) {
  return kAppendTimesAt + index * sizeof(TimestampMs);
}

/// A record adds the previous hash instead, so the times are never valid as a record.
std::uint64_t append_times_checksum(std::span<const std::byte> times, std::uint64_t previous) {
  return xxh3_64(times.subspan(kAppendTimesAt)) + ~previous;
}

/// The time of a producer that may retry is stored below -1, which release 0.1.7 takes for unknown.
/// The function is its own inverse.
TimestampMs mirrored_time(TimestampMs time_ms) {
  return -2 - time_ms;
}

}  // namespace

std::size_t encode_append_times(const ProducerList& producers, std::uint64_t previous,
                                std::vector<std::byte>& file) {
  const auto is_known = [](const ProducerList::value_type& producer) {
    return producer.second.last_append_ms != kNoTimestamp;
  };
  if (std::ranges::none_of(producers, is_known)) return 0;
  const std::size_t size = append_time_position(producers.size());
  file.resize(file.size() + size);
  const std::span<std::byte> times = std::span(file).last(size);
  for (std::size_t i = 0; i < producers.size(); ++i) {
    const ProducerEntry& entry = producers[i].second;
    store_be(times, append_time_position(i),
             entry.may_retry ? mirrored_time(entry.last_append_ms) : entry.last_append_ms);
  }
  store_be(times, 0, append_times_checksum(times, previous));
  return size;
}

std::size_t decode_append_times(std::span<const std::byte> bytes, std::uint64_t previous,
                                ProducerList& producers) {
  const std::size_t size = append_time_position(producers.size());
  if (producers.empty() || bytes.size() < size ||
      load_be<std::uint64_t>(bytes) != append_times_checksum(bytes.first(size), previous))
    return 0;
  for (std::size_t i = 0; i < producers.size(); ++i) {
    ProducerEntry& entry = producers[i].second;
    const auto stored = load_be<TimestampMs>(bytes, append_time_position(i));
    entry.may_retry = stored < kNoTimestamp;
    entry.last_append_ms = entry.may_retry ? mirrored_time(stored) : stored;
  }
  return size;
}

}  // namespace oncelog
