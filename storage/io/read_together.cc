// Sorts reads by their place on the device, and submits them to a ring of their own.
#include "storage/io/read_together.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <span>
#include <thread>

#include <liburing.h>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/device_calls.h"
#include "storage/io/held_space.h"

namespace oncelog {
namespace {

struct PlacedRead {
  std::uint64_t device_position = 0;
  int descriptor = -1;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
};

/// Files that grew concurrently have interleaved extents, so each extent is read by itself.
void add_extents(const SmallRead& read, std::vector<PlacedRead>& placed) {
  const int descriptor = read.file->native_handle();
  if (descriptor < 0) return;
  static_cast<void>(::posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM));
  const std::int64_t end = read.position + read.bytes;
  for (std::int64_t at = read.position; at < end; at += placed.back().bytes) {
    const DeviceRange extent = device_range_at(descriptor, at);
    const std::int64_t bytes = std::min(end - at, SmallRead::kBytesMax);
    placed.push_back({extent.position, descriptor, at,
                      extent.bytes > 0 ? std::min(bytes, extent.bytes) : bytes});
  }
}

bool read_through_ring(std::span<const PlacedRead> reads) {
  // Never read, and static so that it outlives the reads of a ring that is closed after an error.
  static std::array<std::byte, SmallRead::kBytesMax> discarded;
  io_uring ring{};
  if (io_uring_queue_init(static_cast<unsigned>(reads.size()), &ring, 0) != 0) return false;
  for (const PlacedRead& read : reads) {
    io_uring_sqe* const entry = io_uring_get_sqe(&ring);
    ONCELOG_ASSERT(entry != nullptr && read.bytes <= SmallRead::kBytesMax);
    io_uring_prep_read(entry, read.descriptor, discarded.data(), static_cast<unsigned>(read.bytes),
                       static_cast<std::uint64_t>(read.position));
  }
  const int submitted = io_uring_submit(&ring);
  io_uring_cqe* ignored = nullptr;
  while (submitted > 0 &&
         io_uring_wait_cqe_nr(&ring, &ignored, static_cast<unsigned>(submitted)) == -EINTR) {
  }
  io_uring_queue_exit(&ring);
  return submitted > 0;
}

}  // namespace

void read_together(const std::vector<SmallRead>& reads, bool uses_ring) {
  constexpr std::size_t kReadsPerRing = 1024;
  std::vector<PlacedRead> sorted;
  for (const SmallRead& read : reads)
    add_extents(read, sorted);
  std::ranges::stable_sort(sorted, {}, &PlacedRead::device_position);
  for (std::size_t first = 0; first < sorted.size(); first += kReadsPerRing) {
    const auto some =
        std::span(sorted).subspan(first, std::min(kReadsPerRing, sorted.size() - first));
    if (uses_ring && read_through_ring(some)) continue;
    for (const PlacedRead& read : some)
      start_reading(read.descriptor, read.position, read.bytes);
  }
}

void read_together_on_new_thread(const std::vector<SmallRead>& reads) {
  Result<std::thread> reader =
      start_background_thread("oncelog-open", [&reads] { read_together(reads, true); });
  if (reader.ok()) reader->join();
}

}  // namespace oncelog
