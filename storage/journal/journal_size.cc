// The parts of JournalWriter that grow and shrink the file within its space budget.
//
// The ring shrinks first, by giving up free space at its end. The file follows once both header
// blocks record the smaller size, so that no crash state looks like a truncated journal.
#include <algorithm>
#include <limits>
#include <utility>

#include "storage/io/shortage.h"
#include "storage/journal/journal_writer.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

constexpr std::int64_t kJournalGrowBytes = std::int64_t{8} << 20;
constexpr std::int64_t kScheduledGrowBytes = std::int64_t{64} << 20;
constexpr std::int64_t kJournalBytesMin = 64 << 10;

/// Uses a separate descriptor. The kernel reports a writeback error once per open file, and the
/// sync of a frame must still see it. `pace` is null if the growth is not scheduled.
Status resize_journal_file(FileSystem& files, const std::string& path, std::int64_t kept,
                           std::int64_t size, const BackgroundPace* pace) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kReadWrite));
  if (size <= kept) {
    ONCELOG_TRY(file->truncate(size));
    return file->sync();
  }
  Status allocated = file->allocate(kept, size - kept);
  if (!allocated.ok() && allocated.error().code != ErrorCode::kUnsupported) return allocated;
  // Before the zeros, because a write that extends the file would lock out the frames. If the ring
  // has just shrunk, the file may be larger, and a header may still record that size.
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  ONCELOG_TRY(file->truncate(std::max(size, stat.size)));
  file->use_direct_io();
  if (pace == nullptr) return write_journal_zeros(*file, kept, size);
  return write_journal_zeros(*file, kept, size, [pace] { return pace->zero_fill_bytes(); });
}

}  // namespace

/// Blocks. Reads only constant members.
std::int64_t JournalWriter::request_disk_bytes(const JournalUsage& usage) const {
  return driver_.budget ? driver_.budget(usage) : std::numeric_limits<std::int64_t>::max();
}

std::int64_t JournalWriter::budget_of(const JournalLimits& limits, std::int64_t disk_bytes) {
  return std::min(limits.file_bytes,
                  std::max(kJournalBytesMin, disk_bytes / kJournalBlockBytes * kJournalBlockBytes));
}

JournalLimits JournalWriter::wanted_limits() const {
  const DeviceCost cost = meter_.cost();
  // The file keeps its size between bursts, but not once the load has ended.
  const std::int64_t kept =
      std::min(frames_.ring().ready_end(),
               JournalLimitRules::many_logs_seconds(cost) * load_.peak_second_bytes);
  return options_.limits.limits_for(
      {load_.busy_logs, load_.entries.bytes_per_second(), kept, size_.disk_bytes, cost});
}

/// New limits apply only afterwards, when the reserve knows how much room the tails need.
void JournalWriter::renew_budget() {
  if (state_ != State::kOpen || on_closed_ || size_.is_busy) return;
  size_.is_busy = true;
  size_.written_bytes = 0;
  size_.ticks = 0;
  const JournalLimits limits = wanted_limits();
  const JournalUsage usage{size_.file_bytes, tails_.memory_bytes(),
                           size_.failure == ErrorCode::kDiskFull, limits.memory_bytes};
  const auto disk_bytes = std::make_shared<std::int64_t>(size_.disk_bytes);
  ++pending_operations_;
  driver_.background(
      [this, usage, disk_bytes] {
        *disk_bytes = request_disk_bytes(usage);
        return Status();
      },
      [this, limits, disk_bytes](const Status&) {
        limits_ = limits;
        arena_.set_limit(limits.memory_bytes);
        size_.disk_bytes = *disk_bytes;
        size_.budget_bytes = budget_of(limits, *disk_bytes);
        size_.failure.reset();
        end_size_task();
      });
}

void JournalWriter::end_size_task() {
  --pending_operations_;
  size_.is_busy = false;
  driver_.want_round();
  maybe_remove_file();
}

/// The margins here and in `is_oversized` keep a fluctuating budget from resizing the file.
bool JournalWriter::can_grow() const {
  const std::int64_t ready = frames_.ring().ready_end();
  const std::int64_t next_min = std::min(ready + ready / 8, limits_.file_bytes);
  return ready < next_min && next_min <= size_.budget_bytes && !size_.failure && !is_disk_full();
}

bool JournalWriter::is_oversized() const {
  return frames_.ring().ready_end() - size_.budget_bytes > size_.budget_bytes / 2;
}

void JournalWriter::adjust_size() {
  // Frames that have wrapped around cannot reach new space until all earlier tails are written.
  // With many logs that takes long, so the file grows ahead of the frames while it is small.
  const JournalRing& ring = frames_.ring();
  const bool avoids_wrap = SharedSync::is_worthwhile(held_.size());
  const std::int64_t used =
      std::max(ring.used_bytes(),
               avoids_wrap ? std::min(ring.end() - kJournalDataBegin, limits_.memory_bytes) : 0);
  // Scheduled growth lags behind a burst. It is finished afterwards, instead of in the next one.
  const bool remembers = driver_.scheduled && can_grow();
  size_.used_bytes_max = std::max(remembers ? size_.used_bytes_max : 0, used);
  if (size_.is_busy) return;
  load_.busy_logs = std::max(load_.busy_logs, static_cast<std::int64_t>(held_.size()));
  const JournalLimits wanted = wanted_limits();
  const auto exceeds = [](std::int64_t bytes, std::int64_t limit) {
    return bytes - limit > limit / 8;
  };
  if (exceeds(wanted.memory_bytes, limits_.memory_bytes) ||
      exceeds(wanted.file_bytes, limits_.file_bytes))
    return renew_budget();
  if (is_oversized()) {
    // Keeps the space that `ask_for_room` has granted to the next frame.
    const std::int64_t granted = frames_.granted_bytes();
    frames_.ring().shrink(size_.budget_bytes, granted + kVoidReserveBytes);
  }
  const std::int64_t ready = frames_.ring().ready_end();
  const bool is_recorded =
      !header_in_flight_ && std::max(header_.file_bytes_min, size_.in_older_header) <= ready;
  const bool wants_space =
      needs_ring_space_ || size_.used_bytes_max > (ready - kJournalDataBegin) / 2;
  if (size_.file_bytes > ready && is_recorded && !size_.failure) {
    resize_file(ready, true);
  } else if (wants_space && can_grow() && ring.start() <= ring.end()) {
    // A scheduled step must end before the ring is full, so it is small while the ring is.
    const std::int64_t free = ready - kJournalDataBegin - used;
    const bool is_urgent = needs_ring_space_ || free < std::min(ready / 4, kJournalGrowBytes);
    const std::int64_t paced = std::clamp(free / 2 / kJournalBlockBytes * kJournalBlockBytes,
                                          kJournalBlockBytes, kScheduledGrowBytes);
    // An urgent step is one burst, which a small ring does not need in full.
    const std::int64_t scheduled = is_urgent ? std::min(kJournalGrowBytes, ready) : paced;
    const std::int64_t step = driver_.scheduled ? scheduled : kJournalGrowBytes;
    resize_file(std::min(ready + step, size_.budget_bytes), is_urgent);
  } else if (size_.written_bytes > size_.budget_bytes) {
    renew_budget();
  }
}

void JournalWriter::resize_file(std::int64_t size, bool is_urgent) {
  size_.is_busy = true;
  ++pending_operations_;
  const std::int64_t kept = frames_.ring().ready_end();
  size_.file_bytes = std::max(size_.file_bytes, size);  // a failed growth may leave a part
  const BackgroundPace* const pace = is_urgent || !driver_.scheduled ? nullptr : &tails_.pace();
  driver_.background(
      [&files = files_, path = file_->path(), kept, size, is_urgent, pace] {
        ScheduledFiles scheduled(files, IoClass::kJournal);
        return resize_journal_file(is_urgent ? files : scheduled, path, kept, size, pace);
      },
      [this, kept, size, is_urgent](const Status& resized) {
        if (resized.ok()) {
          if (is_urgent || !driver_.scheduled) meter_.on_transfer(size - kept);
          frames_.ring().grow(size);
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
