// Sorts reads by their place on the device, and submits them to a ring of their own.
#include "storage/io/read_together.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>

#include <liburing.h>

#include "storage/base/assert.h"
#include "storage/io/device_calls.h"
#include "storage/io/held_space.h"

namespace oncelog {
namespace {

struct PlacedRead {
  std::uint64_t device_position = 0;
  const SmallRead* read = nullptr;
};

bool read_through_ring(const std::vector<PlacedRead>& reads) {
  // Never read, and static so that it outlives the reads of a ring that is closed after an error.
  static std::array<std::byte, SmallRead::kBytesMax> discarded;
  io_uring ring{};
  if (io_uring_queue_init(static_cast<unsigned>(reads.size()), &ring, 0) != 0) return false;
  for (const PlacedRead& placed : reads) {
    const SmallRead& read = *placed.read;
    io_uring_sqe* const entry = io_uring_get_sqe(&ring);
    ONCELOG_ASSERT(entry != nullptr && read.bytes <= SmallRead::kBytesMax);
    io_uring_prep_read(entry, read.file->native_handle(), discarded.data(),
                       static_cast<unsigned>(read.bytes),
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
  std::vector<PlacedRead> sorted;
  for (const SmallRead& read : reads) {
    const int descriptor = read.file->native_handle();
    if (descriptor >= 0) sorted.push_back({device_position_of(descriptor, read.position), &read});
  }
  std::ranges::stable_sort(sorted, {}, &PlacedRead::device_position);
  if (sorted.empty() || (uses_ring && read_through_ring(sorted))) return;
  for (const PlacedRead& placed : sorted)
    start_reading(placed.read->file->native_handle(), placed.read->position, placed.read->bytes);
}

}  // namespace oncelog
