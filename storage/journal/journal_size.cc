// The parts of JournalWriter that grow and shrink the file within its space budget.
//
// The ring shrinks first, by giving up free space at its end. The file follows once both header
// blocks record the smaller size, so that no crash state looks like a truncated journal.
#include <algorithm>
#include <utility>

#include "storage/io/shortage.h"
#include "storage/journal/journal_writer.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kJournalGrowBytes = std::int64_t{8} << 20;
constexpr std::int64_t kJournalBytesMin = 64 << 10;

/// Uses a separate descriptor. The kernel reports a writeback error once per open file, and the
/// sync of a frame must still see it.
Status resize_journal_file(FileSystem& files, const std::string& path, std::int64_t kept,
                           std::int64_t size) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kReadWrite));
  if (size > kept) {
    file->use_direct_io();
    return write_journal_zeros(*file, kept, size);
  }
  ONCELOG_TRY(file->truncate(size));
  return file->sync();
}

}  // namespace

/// Blocks. Reads only constant members.
std::int64_t JournalWriter::request_budget(const JournalUsage& usage) const {
  const std::int64_t bytes = driver_.budget ? driver_.budget(usage) : options_.bytes_max;
  return std::min(options_.bytes_max,
                  std::max(kJournalBytesMin, bytes / kJournalBlockBytes * kJournalBlockBytes));
}

void JournalWriter::renew_budget() {
  if (state_ != State::kOpen || on_closed_ || size_.is_busy) return;
  size_.is_busy = true;
  size_.written_bytes = 0;
  size_.ticks = 0;
  const JournalUsage usage{size_.file_bytes, tails_.memory_bytes(),
                           size_.failure == ErrorCode::kDiskFull};
  const auto budget = std::make_shared<std::int64_t>(size_.budget_bytes);
  ++pending_operations_;
  driver_.background(
      [this, usage, budget] {
        *budget = request_budget(usage);
        return Status();
      },
      [this, budget](const Status&) {
        size_.budget_bytes = *budget;
        size_.failure.reset();
        end_size_task();
      });
}

void JournalWriter::end_size_task() {
  --pending_operations_;
  size_.is_busy = false;
  schedule_round_end();
  maybe_remove_file();
}

/// The margins here and in `is_oversized` keep a fluctuating budget from resizing the file.
bool JournalWriter::can_grow() const {
  const std::int64_t ready = ring_.ready_end();
  const std::int64_t next_min = std::min(ready + ready / 8, options_.bytes_max);
  return ready < next_min && next_min <= size_.budget_bytes && !size_.failure && !is_disk_full();
}

bool JournalWriter::is_oversized() const {
  return ring_.ready_end() - size_.budget_bytes > size_.budget_bytes / 2;
}

void JournalWriter::adjust_size() {
  // Scheduled growth lags behind a burst. It is finished afterwards, instead of in the next one.
  const bool remembers = driver_.scheduled && can_grow();
  size_.used_bytes_max = std::max(remembers ? size_.used_bytes_max : 0, ring_.used_bytes());
  if (size_.is_busy) return;
  if (is_oversized()) {
    // Keeps the space that `ask_for_room` has granted to the next frame.
    const std::int64_t granted = journal_frame_bytes(building_.frame.content_bytes());
    ring_.shrink(size_.budget_bytes, granted + kVoidReserveBytes);
  }
  const std::int64_t ready = ring_.ready_end();
  const bool is_recorded =
      !header_in_flight_ && std::max(header_.file_bytes_min, size_.in_older_header) <= ready;
  const bool wants_space =
      needs_ring_space_ || size_.used_bytes_max > (ready - kJournalDataBegin) / 2;
  if (size_.file_bytes > ready && is_recorded && !size_.failure) {
    resize_file(ready, false);
  } else if (wants_space && can_grow()) {
    // A scheduled step must end before the ring is full, so it is small while the ring is.
    const bool is_scheduled = driver_.scheduled && !needs_ring_space_ &&
                              ring_.used_bytes() < (ready - kJournalDataBegin) / 4 * 3;
    const std::int64_t step =
        is_scheduled
            ? std::min(ready / 2 / kJournalBlockBytes * kJournalBlockBytes, kJournalGrowBytes)
            : kJournalGrowBytes;
    resize_file(std::min(ready + step, size_.budget_bytes), is_scheduled);
  } else if (size_.written_bytes > size_.budget_bytes) {
    renew_budget();
  }
}

void JournalWriter::resize_file(std::int64_t size, bool is_scheduled) {
  size_.is_busy = true;
  ++pending_operations_;
  const std::int64_t kept = ring_.ready_end();
  size_.file_bytes = std::max(size_.file_bytes, size);  // a failed growth may leave a part
  driver_.background(
      [&files = files_, path = file_->path(), kept, size, is_scheduled] {
        ScheduledFiles scheduled(files, IoClass::kJournal);
        return resize_journal_file(is_scheduled ? scheduled : files, path, kept, size);
      },
      [this, kept, size](const Status& resized) {
        if (resized.ok()) {
          ring_.grow(size);
          if (size == kept) size_.file_bytes = size;
        } else if (is_shortage(resized.error()) || resized.error().code == ErrorCode::kDiskFull) {
          size_.failure = resized.error().code;
        } else {
          fail(resized.error());
        }
        end_size_task();
      });
}

}  // namespace oncelog
