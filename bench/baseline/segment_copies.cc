// Writes the segments evenly, and syncs them when half of the journal is in use.
#include "bench/baseline/segment_copies.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <span>

#include "bench/baseline/written_file.h"

namespace oncelog::baseline {

namespace {

constexpr std::chrono::microseconds kPollInterval{100};
constexpr std::int64_t kSegmentWriteBytes = 256 << 10;

}  // namespace

SegmentCopies::SegmentCopies(const std::string& directory, const GroupLoad& load)
    : journal_bytes_(load.journal_bytes),
      rotation_bytes_(std::min(std::min(kMemoryBytes, journal_bytes_ / 2) / 8 * 7,
                               load.logs * kSegmentWriteBytes)),
      segments_(static_cast<std::size_t>(load.logs)) {
  std::int64_t number = 0;
  for (Segment& segment : segments_) {
    const std::string path = directory + '/' + std::to_string(number);
    segment.file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (segment.file < 0) fail(path);
    segment.written_at = rotation_bytes_ * ++number / load.logs - rotation_bytes_;
  }
  writer_ = std::thread([this] { write_in_rotation(); });
  syncer_ = std::thread([this] { sync_periodically(); });
}

SegmentCopies::~SegmentCopies() {
  is_stopping_ = true;
  writer_.join();
  syncer_.join();
  for (const Segment& segment : segments_)
    ::close(segment.file);
}

void SegmentCopies::wait_for_room() const {
  while (durable_ - written_ > kMemoryBytes || durable_ - synced_ > journal_bytes_)
    std::this_thread::sleep_for(kPollInterval);
}

void SegmentCopies::add(iovec batch) {
  Segment& segment = segments_[random_() % segments_.size()];
  const std::lock_guard lock(segment.mutex);
  segment.pending.push_back(batch);
}

void SegmentCopies::write_pending(Segment& segment) {
  std::vector<iovec> batches;
  {
    const std::lock_guard lock(segment.mutex);
    batches = segment.pending;
    segment.pending.clear();
  }
  const std::int64_t begin = segment.size;
  for (std::span<const iovec> rest = batches; !rest.empty();) {
    const std::size_t count = std::min<std::size_t>(rest.size(), IOV_MAX);
    const auto bytes = static_cast<std::int64_t>(count * rest.front().iov_len);
    if (::pwritev(segment.file, rest.data(), static_cast<int>(count), segment.size) != bytes)
      fail("segment write");
    segment.size += bytes;
    rest = rest.subspan(count);
  }
  const std::int64_t pages_end = segment.size / kBlockBytes * kBlockBytes;
  if (pages_end > begin)
    ::sync_file_range(segment.file, begin, pages_end - begin, SYNC_FILE_RANGE_WRITE);
}

void SegmentCopies::write_in_rotation() {
  for (std::size_t next = 0; !is_stopping_;) {
    Segment& oldest = segments_[next % segments_.size()];
    written_ = std::max<std::int64_t>(oldest.written_at, 0);
    if (durable_ - oldest.written_at < rotation_bytes_) {
      std::this_thread::sleep_for(kPollInterval);
      continue;
    }
    oldest.written_at = durable_;
    write_pending(oldest);
    ++next;
  }
}

void SegmentCopies::sync_periodically() {
  while (!is_stopping_) {
    const std::int64_t covered = written_;
    if (durable_ - synced_ < journal_bytes_ / 2 || covered - synced_ < journal_bytes_ / 4) {
      std::this_thread::sleep_for(10 * kPollInterval);
      continue;
    }
    const int file = segments_.front().file;
    if ((segments_.size() == 1 ? ::fdatasync(file) : ::syncfs(file)) != 0) fail("segment sync");
    synced_ = covered;
  }
}

}  // namespace oncelog::baseline
