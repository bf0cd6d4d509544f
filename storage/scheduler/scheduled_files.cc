// Splits transfers into pieces, and takes a turn for each that reaches the device.
//
// A piece fits the scheduler's window, but is large enough that its transfer takes at least as long
// as the request itself.
//
// A reader that has the device to itself loads pieces of 2 MiB or more. If it is sequential, it
// also starts the next piece without waiting, which the metrics may omit. Commits suspend both.
#include "storage/scheduler/scheduled_files.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "storage/io/device_calls.h"
#include "storage/io/disk_share.h"
#include "storage/io/page_cache.h"
#include "storage/io/unique_fd.h"
#include "storage/scheduler/io_scheduler.h"

namespace oncelog {
namespace {

using Turn = IoScheduler::Turn;

class ScheduledFile final : public File {
 public:
  ScheduledFile(std::shared_ptr<File> file, IoScheduler& scheduler, IoClass kind, bool is_direct)
      : file_(std::move(file)), scheduler_(scheduler), kind_(kind), is_direct_(is_direct) {}

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override;
  Status sync() override;
  Status close() override;
  bool use_direct_io() override {
    is_direct_ = file_->use_direct_io();
    return is_direct_;
  }

  Status truncate(std::int64_t size) override { return file_->truncate(size); }
  Status allocate(std::int64_t position, std::int64_t bytes) override {
    return file_->allocate(position, bytes);
  }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return {}; }
  Result<FileStat> stat() override { return file_->stat(); }
  Status set_modified_ms(std::int64_t modified_ms) override {
    return file_->set_modified_ms(modified_ms);
  }
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override {
    return file_->is_cached(position, bytes);
  }
  bool is_resident(std::int64_t position, std::int64_t bytes) override {
    return file_->is_resident(position, bytes);
  }
  Status lock() override { return file_->lock(); }
  Result<bool> is_locked() override { return file_->is_locked(); }
  int native_handle() const noexcept override { return file_->native_handle(); }
  const std::string& path() const noexcept override { return file_->path(); }

 private:
  std::size_t piece_of(std::size_t bytes) {
    if (kind_ == IoClass::kJournal) return bytes;  // it sizes its zero-fill itself
    return std::min(bytes, static_cast<std::size_t>(scheduler_.piece_bytes()));
  }
  Status write_back(std::int64_t bytes);

  const std::shared_ptr<File> file_;
  IoScheduler& scheduler_;
  const IoClass kind_;
  bool is_direct_;
  std::int64_t dirty_begin_ = 0;  // of the range that is written, but not written back
  std::int64_t dirty_end_ = 0;
};

Result<std::size_t> ScheduledFile::read_at(std::int64_t position, std::span<std::byte> into) {
  if (!is_direct_) {
    if (!file_->is_resident(position, std::ssize(into)))
      load_range(*file_, kind_, position, std::max(std::ssize(into), scheduler_.piece_bytes()));
    return file_->read_at(position, into);
  }
  std::size_t done = 0;
  while (done < into.size()) {
    const std::span<std::byte> piece = into.subspan(done, piece_of(into.size() - done));
    Turn turn(&scheduler_, kind_, std::ssize(piece));
    ONCELOG_TRY_ASSIGN(const std::size_t got,
                       file_->read_at(position + static_cast<std::int64_t>(done), piece));
    turn.set_bytes(static_cast<std::int64_t>(got));
    done += got;
    if (got < piece.size()) break;
  }
  return done;
}

Status ScheduledFile::write_at(std::int64_t position, std::span<const std::byte> bytes) {
  if (is_direct_) {
    while (!bytes.empty()) {
      const std::span<const std::byte> piece = bytes.first(piece_of(bytes.size()));
      const Turn turn(&scheduler_, kind_, std::ssize(piece));
      ONCELOG_TRY(file_->write_at(position, piece));
      position += std::ssize(piece);
      bytes = bytes.subspan(piece.size());
    }
    return {};
  }
  if (position != dirty_end_) {
    ONCELOG_TRY(write_back(dirty_end_ - dirty_begin_));
    dirty_begin_ = position;
  }
  // In pieces, because the kernel writes a folio back whole, and sizes it by the write.
  while (!bytes.empty()) {
    const std::span<const std::byte> piece = bytes.first(piece_of(bytes.size()));
    ONCELOG_TRY(file_->write_at(position, piece));
    position += std::ssize(piece);
    bytes = bytes.subspan(piece.size());
    dirty_end_ = position;
    for (std::int64_t size = scheduler_.piece_bytes(); dirty_end_ - dirty_begin_ >= size;)
      ONCELOG_TRY(write_back(size));
  }
  return {};
}

/// Writes back the first `bytes` of the dirty range.
Status ScheduledFile::write_back(std::int64_t bytes) {
  if (bytes == 0) return {};
  const std::int64_t begin = std::exchange(dirty_begin_, dirty_begin_ + bytes);
  const Turn turn(&scheduler_, kind_, bytes);
  static_cast<void>(file_->start_writeback(begin, bytes));  // a hint; the sync reports errors
  return wait_for_writeback(*file_, begin, bytes);
}

Status ScheduledFile::sync() {
  const std::int64_t bytes = dirty_end_ - std::exchange(dirty_begin_, dirty_end_);
  const Turn turn(&scheduler_, kind_, bytes);
  return file_->sync();
}

/// A later syncfs would write the rest of many files at once. Without commits, that is fastest.
Status ScheduledFile::close() {
  if (dirty_end_ > dirty_begin_ && scheduler_.has_commits())
    ONCELOG_TRY(write_back(dirty_end_ - dirty_begin_));
  return file_->close();
}

/// Reads single bytes, because the pages of a request arrive together, and a copy would be wasted.
Status wait_for_pages(File& file, std::int64_t position, std::int64_t bytes) {
  constexpr std::int64_t kStepBytes = 64 << 10;
  std::byte discarded{};
  for (std::int64_t at = position + bytes - 1; at >= position; at -= kStepBytes)
    ONCELOG_TRY(file.read_at(at, {&discarded, 1}).status());
  return {};
}

std::shared_ptr<File> wrap_file(std::shared_ptr<File> file, IoClass kind, bool is_direct) {
  IoScheduler* const scheduler = IoScheduler::of(file->native_handle());
  if (scheduler == nullptr) return file;
  return std::make_shared<ScheduledFile>(std::move(file), *scheduler, kind, is_direct);
}

}  // namespace

std::shared_ptr<File> schedule_file(std::shared_ptr<File> file, IoClass kind) {
  return wrap_file(std::move(file), kind, false);
}

void load_range(File& file, IoClass kind, std::int64_t position, std::int64_t bytes) {
  IoScheduler* const scheduler = IoScheduler::of(file.native_handle());
  const auto found = stat_descriptor(file.native_handle());
  if (scheduler == nullptr || !found) return;
  const bool is_in_doubt = is_residency_unknown(file.native_handle());
  const std::int64_t end = std::min<std::int64_t>(position + bytes, found->size);
  for (std::int64_t size = 0; position < end; position += size) {
    const std::int64_t granted = kind == IoClass::kReads ? scheduler->grant_read_ahead() : 0;
    size = std::min(std::max(scheduler->piece_bytes(), granted), end - position);
    if (!is_in_doubt && file.is_resident(position, size)) continue;
    const Turn turn(scheduler, kind, size);
    start_reading(file.native_handle(), position, size);
    if (!wait_for_pages(file, position, size).ok()) return;
  }
}

void read_ahead(File& file, std::int64_t position, std::int64_t bytes, std::int64_t end,
                const std::function<void()>& before_loading) {
  constexpr std::int64_t kStreamBytesMin = 128 << 10;
  const int descriptor = file.native_handle();
  if (descriptor < 0 || bytes < kStreamBytesMin || position < bytes || position + bytes >= end)
    return;
  // A search for the position loads the bytes just before it, so those prove nothing.
  if (file.is_resident(std::min(position + 3 * bytes, end) - 1, 1) ||
      !file.is_resident(position - bytes / 2, 1))
    return;
  IoScheduler* const scheduler = IoScheduler::of(descriptor);
  const std::int64_t granted = scheduler == nullptr ? 0 : scheduler->grant_read_ahead();
  if (granted < bytes) return;
  before_loading();
  start_reading(descriptor, position, std::min(bytes + granted, end - position));
}

void write_back_range(const std::string& path, IoClass kind, std::int64_t position,
                      std::int64_t bytes, std::int64_t piece_bytes_min, int depth) {
  const UniqueFd own = open_separately(path);
  IoScheduler* const scheduler = IoScheduler::of(own.get());
  if (scheduler == nullptr) return;
  const std::int64_t end = position + bytes;
  for (std::int64_t size = 0; position < end; position += size) {
    size = std::min(std::max(scheduler->piece_bytes(), piece_bytes_min), end - position);
    if (end - position <= size + size / 2) size = end - position;  // no request for a small rest
    const Turn turn(scheduler, kind, size, depth);
    if (!write_back_and_wait(own.get(), position, size)) return;
  }
}

Result<std::shared_ptr<File>> ScheduledFiles::open(const std::string& path, OpenMode mode) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, base().open(path, mode));
  if (is_bypassed_) return file;
  return wrap_file(std::move(file), kind_, mode == OpenMode::kReadDirect);
}

}  // namespace oncelog
