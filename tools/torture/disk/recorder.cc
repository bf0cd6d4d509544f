// Recording two disks and making crash states of them.
#include "tools/torture/disk/recorder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "storage/io/os_error.h"
#include "tools/torture/disk/log_file.h"

namespace oncelog::torture::disk {

void Recorder::reset(std::uint64_t size_bytes, std::size_t sector_bytes) {
  const std::lock_guard lock(mutex_);
  sector_bytes_ = sector_bytes;
  recording_ = false;
  log_.clear();
  state_log_.clear();
  live_ = SparseDisk(size_bytes);
  base_ = SparseDisk(size_bytes);
  rolled_ = SparseDisk(size_bytes);
  rolled_end_ = 0;
  loss_ = SparseDisk::over(rolled_);
  state_ = SparseDisk::over(loss_);
}

void Recorder::record(UniqueFd output) {
  const std::lock_guard lock(mutex_);
  base_ = live_.clone();
  rolled_ = live_.clone();
  rolled_end_ = 0;
  log_.clear();
  recording_ = true;
  output_ = std::move(output);
  output_bytes_ = recorded_bytes_ = 0;
}

void Recorder::mark_output() {
  struct stat file {};
  if (!recording_ || !output_.valid() || ::fstat(output_.get(), &file) != 0) return;
  const auto bytes = static_cast<std::size_t>(file.st_size);
  if (std::exchange(output_bytes_, bytes) != bytes)
    log_.add_mark(std::as_bytes(std::span(&bytes, 1)));
  recording_ = recorded_bytes_ < kRecordedBytesMax;
}

void Recorder::stop() {
  const std::lock_guard lock(mutex_);
  mark_output();
  recording_ = false;
}

std::uint64_t Recorder::size_bytes() const {
  const std::lock_guard lock(mutex_);
  return live_.size_bytes();
}

std::size_t Recorder::read(Which which, std::uint64_t offset, std::span<std::byte> into) {
  const std::lock_guard lock(mutex_);
  return (which == Which::kLive ? live_ : state_).read(offset, into);
}

std::size_t Recorder::write(Which which, std::uint64_t offset, std::span<const std::byte> from) {
  const std::lock_guard lock(mutex_);
  if (which == Which::kState) {
    state_log_.add_write(offset, from);
    return state_.write(offset, from);
  }
  mark_output();
  recorded_bytes_ += from.size();
  if (recording_) log_.add_write(offset, from);
  return live_.write(offset, from);
}

void Recorder::flush(Which which) {
  const std::lock_guard lock(mutex_);
  mark_output();
  if (which == Which::kState) {
    state_log_.add_flush();
  } else if (recording_) {
    log_.add_flush();
  }
}

void Recorder::mark(Which which, std::span<const std::byte> bytes) {
  const std::lock_guard lock(mutex_);
  if (which == Which::kState) {
    state_log_.add_mark(bytes);
  } else if (recording_) {
    log_.add_mark(bytes);
  }
}

void Recorder::apply(const BlockLog& log, const PowerLossPlan::Piece& piece,
                     SparseDisk& disk) const {
  const BlockLog::Entry& entry = log[piece.entry];
  disk.write(entry.offset + piece.begin, std::span(entry.bytes).subspan(piece.begin, piece.bytes));
}

/// Crash states are mostly visited in log order. Going back restarts from the base.
void Recorder::roll_to(std::size_t durable) {
  if (durable < rolled_end_) {
    rolled_ = base_.clone();
    rolled_end_ = 0;
  }
  for (; rolled_end_ < durable; ++rolled_end_) {
    const BlockLog::Entry& entry = log_[rolled_end_];
    if (entry.kind == BlockLog::Entry::Kind::kWrite) rolled_.write(entry.offset, entry.bytes);
  }
}

void Recorder::crash(const PowerLoss& loss) {
  const std::lock_guard lock(mutex_);
  const PowerLossPlan plan = plan_power_loss(log_, loss, sector_bytes_);
  roll_to(plan.durable);
  loss_ = SparseDisk::over(rolled_);
  for (const PowerLossPlan::Piece& piece : plan.pieces)
    apply(log_, piece, loss_);
  state_ = SparseDisk::over(loss_);
  state_log_.clear();
}

Status Recorder::crash_into(const PowerLoss& loss, int file) {
  crash(loss);
  const std::lock_guard lock(mutex_);
  if (::ftruncate(file, static_cast<off_t>(live_.size_bytes())) != 0)
    return os_error(errno, "cannot create a state's file", {});
  int failed = 0;
  const auto put = [&](std::uint64_t offset, const SparseDisk::Page& page) {
    if (::pwrite(file, page.data(), page.size(), static_cast<off_t>(offset)) !=
        static_cast<ssize_t>(page.size()))
      failed = errno == 0 ? EIO : errno;
  };
  rolled_.for_each_page(put);
  loss_.for_each_page(put);
  if (failed != 0) return os_error(failed, "cannot write a state's file", {});
  return {};
}

void Recorder::crash_again(const PowerLoss& loss) {
  const std::lock_guard lock(mutex_);
  cut_before_ = loss_.clone();
  log_before_ = std::exchange(state_log_, {});
  cut_state(loss);
}

void Recorder::redo_crash_again(const PowerLoss& loss) {
  const std::lock_guard lock(mutex_);
  loss_ = cut_before_.clone();
  state_log_.clear();
  cut_state(loss);
}

/// Applies the writes of log_before_ that survive.
void Recorder::cut_state(const PowerLoss& loss) {
  const PowerLossPlan plan = plan_power_loss(log_before_, loss, sector_bytes_);
  for (std::size_t entry = 0; entry < plan.durable; ++entry) {
    if (log_before_[entry].kind != BlockLog::Entry::Kind::kWrite) continue;
    apply(log_before_, {entry, 0, log_before_[entry].bytes.size()}, loss_);
  }
  for (const PowerLossPlan::Piece& piece : plan.pieces)
    apply(log_before_, piece, loss_);
  state_ = SparseDisk::over(loss_);
}

std::size_t Recorder::log_size(Which which) const {
  const std::lock_guard lock(mutex_);
  return log_of(which).size();
}

LogOutline Recorder::outline(Which which, std::size_t from, std::size_t count) const {
  const std::lock_guard lock(mutex_);
  const BlockLog& log = log_of(which);
  LogOutline out;
  const std::size_t end = std::min(log.size(), from + count);
  for (std::size_t at = from; at < end; ++at) {
    const BlockLog::Entry& entry = log[at];
    LogOutline::Entry line{entry.kind, 0, {}};
    if (entry.kind == BlockLog::Entry::Kind::kWrite)
      line.bytes = static_cast<std::uint32_t>(entry.bytes.size());
    if (entry.kind == BlockLog::Entry::Kind::kMark) line.mark = entry.bytes;
    out.entries.push_back(std::move(line));
  }
  return out;
}

Status Recorder::save(const std::string& path, const std::string& note) const {
  const std::lock_guard lock(mutex_);
  return save_log(path, {note, sector_bytes_, base_.clone(), log_});
}

Result<std::string> Recorder::load(const std::string& path) {
  ONCELOG_TRY_ASSIGN(SavedLog saved, load_log(path));
  reset(saved.base.size_bytes(), saved.sector_bytes);
  const std::lock_guard lock(mutex_);
  base_ = std::move(saved.base);
  rolled_ = base_.clone();
  log_ = std::move(saved.log);
  return std::move(saved.note);
}

}  // namespace oncelog::torture::disk
