// The limit for durable appends to any number of logs: one journal write and flush per group.
// The two-copy baseline also writes the segments.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include <isa-l/crc.h>
#include <liburing.h>
#include <xxhash.h>

#include "bench/baseline/baseline.h"
#include "bench/baseline/group_load.h"
#include "bench/baseline/segment_copies.h"
#include "bench/baseline/written_file.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kEntryHeaderBytes = 24;

/// A pre-zeroed ring that is written with O_DIRECT.
class BareJournal {
 public:
  BareJournal(const std::string& path, const GroupLoad& load)
      : batches_(load.bytes),
        ring_bytes_(std::max(load.journal_bytes, frame_bytes(load.group))),
        frames_(ring_bytes_),
        file_(open_written(path, ring_bytes_)),
        has_uring_(io_uring_queue_init(4, &uring_, 0) == 0) {}
  BareJournal(const BareJournal&) = delete;
  BareJournal& operator=(const BareJournal&) = delete;
  ~BareJournal() {
    if (has_uring_) io_uring_queue_exit(&uring_);
    ::close(file_);
  }

  /// Copies each batch into a frame and checksums it, then checksums, writes and flushes the frame.
  void commit(std::int64_t count, SegmentCopies* segments = nullptr) {
    if (segments != nullptr) segments->wait_for_room();
    const std::int64_t bytes = frame_bytes(count);
    if (position_ + bytes > ring_bytes_) position_ = 0;
    const std::size_t batch_bytes = batches_.value_bytes();
    char* const frame = static_cast<char*>(frames_.data()) + position_;
    for (std::int64_t i = 0; i < count; ++i) {
      char* const entry = frame + i * entry_bytes();
      auto* const batch = reinterpret_cast<unsigned char*>(entry + kEntryHeaderBytes);
      std::memcpy(batch, batches_.next().data(), batch_bytes);
      const unsigned crc = crc32_iscsi(batch, static_cast<int>(batch_bytes), ~0U);
      std::memcpy(entry + sizeof(XXH64_hash_t), &crc, sizeof(crc));
    }
    const auto size = static_cast<std::size_t>(bytes);
    const XXH64_hash_t checksum = XXH3_64bits(frame, size);
    std::memcpy(frame, &checksum, sizeof(checksum));
    if (has_uring_) {
      write_linked(frame, static_cast<unsigned>(bytes));
    } else if (::pwrite(file_, frame, size, position_) != bytes || ::fdatasync(file_) != 0) {
      fail("journal write");
    }
    position_ += bytes;
    if (segments == nullptr) return;
    for (std::int64_t i = 0; i < count; ++i)
      segments->add({frame + i * entry_bytes() + kEntryHeaderBytes, batch_bytes});
    segments->end_frame(bytes);
  }

 private:
  std::int64_t entry_bytes() const {
    return kEntryHeaderBytes + static_cast<std::int64_t>(batches_.value_bytes());
  }
  std::int64_t frame_bytes(std::int64_t count) const {
    return (count * entry_bytes() + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  }

  /// A short write cancels the linked flush, so it is reported too.
  void write_linked(const char* frame, unsigned bytes) {
    io_uring_sqe* const write = io_uring_get_sqe(&uring_);
    io_uring_sqe* const flush = io_uring_get_sqe(&uring_);
    if (write == nullptr || flush == nullptr) fail("submission ring");
    io_uring_prep_write(write, file_, frame, bytes, static_cast<std::uint64_t>(position_));
    write->flags |= IOSQE_IO_LINK;
    io_uring_prep_fsync(flush, file_, IORING_FSYNC_DATASYNC);
    check(io_uring_submit_and_wait(&uring_, 2));
    for (int i = 0; i < 2; ++i) {
      io_uring_cqe* completion = nullptr;
      check(io_uring_wait_cqe(&uring_, &completion));
      check(completion->res);
      io_uring_cqe_seen(&uring_, completion);
    }
  }

  static void check(int result) {
    if (result >= 0) return;
    errno = -result;
    fail("journal write");
  }

  RecordValues batches_;
  const std::int64_t ring_bytes_;
  const AlignedBytes frames_;  // mirrors the file, as a write-behind journal retains its frames
  const int file_;
  io_uring uring_{};
  const bool has_uring_;
  std::int64_t position_ = 0;
};

void journal_limit(const Arguments& arguments) {
  const GroupLoad load(arguments);
  BareJournal journal(arguments.text("dir") + "/journal", load);
  measure_groups(load, 0, [&](std::int64_t count) { journal.commit(count); });
}

void two_copy(const Arguments& arguments) {
  const GroupLoad load(arguments);
  BareJournal journal(arguments.text("dir") + "/journal", load);
  SegmentCopies segments(arguments.text("dir"), load);
  measure_groups(load, arguments.number("warm-up-mib", load.journal_bytes >> 20) << 20,
                 [&](std::int64_t count) { journal.commit(count, &segments); });
}

}  // namespace

std::vector<Mode> journal_limit_modes() {
  return {{"journal-limit",
           "--dir D [--logs 1] [--group 64] [--bytes 1024] [--journal-mib 64] [--ms 1000] "
           "[--rate 0]: per_second, p50_us, p99_us, cpu_us",
           journal_limit},
          {"two-copy",
           "--dir D [--logs 1] [--group 64] [--bytes 1024] [--journal-mib 64] [--ms 1000] "
           "[--rate 0] [--warm-up-mib N]: per_second, p50_us, p99_us, cpu_us",
           two_copy}};
}

}  // namespace oncelog::baseline
