// Measures, creates and unlinks the files of a reserve.
#include "txn/datadir/reserve_files.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "storage/base/endian.h"
#include "storage/io/held_space.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::string_view kReservePiecePrefix = "oncelog.reserve.";
constexpr std::string_view kReserveSparePrefix = "oncelog.reserve.inode.";

/// Returns bytes that a file system cannot compress.
std::vector<std::byte> incompressible(std::int64_t bytes) {
  std::vector<std::byte> out(static_cast<std::size_t>(bytes));
  std::uint64_t state = 0x9e3779b97f4a7c15;
  std::span<std::byte> rest(out);
  for (; rest.size() >= sizeof(state); rest = rest.subspan(sizeof(state))) {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    store_be(rest, 0, static_cast<std::int64_t>(state));
  }
  return out;
}

std::optional<std::int64_t> reserve_file_number(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  std::int32_t number = 0;
  std::from_chars(name.begin(), name.end(), number);
  if (number <= 0 || std::to_string(number) != name) return std::nullopt;
  return number;
}

}  // namespace

ReserveFiles::ReserveFiles(FileSystem& files, std::string directory)
    : files_(files), directory_(std::move(directory)) {}

std::int64_t ReserveFiles::step_of(std::int64_t bytes) {
  constexpr std::int64_t kPage = 4096;
  return std::max(kPage, bytes / 16 / kPage * kPage);
}

std::string ReserveFiles::piece_path(std::int64_t number) const {
  if (number == 0) return directory_ + '/' + std::string(kReserveFile);
  return directory_ + '/' + std::string(kReservePiecePrefix) + std::to_string(number);
}

std::string ReserveFiles::spare_path(std::int64_t number) const {
  return directory_ + '/' + std::string(kReserveSparePrefix) + std::to_string(number);
}

Status ReserveFiles::load(const std::vector<DirEntry>& entries) {
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    if (entry.name == kReserveFile) ONCELOG_TRY(load_piece(0));
    if (const auto number = reserve_file_number(entry.name, kReservePiecePrefix))
      ONCELOG_TRY(load_piece(*number));
    if (const auto number = reserve_file_number(entry.name, kReserveSparePrefix))
      spare_numbers_.push_back(*number);
  }
  std::ranges::sort(pieces_, {},
                    [](const Piece& piece) { return std::pair(piece.is_stale, piece.number); });
  std::ranges::sort(spare_numbers_);
  spares_ = std::ssize(spare_numbers_);
  return {};
}

Status ReserveFiles::load_piece(std::int64_t number) {
  ONCELOG_TRY_ASSIGN(const FileStat stat, files_.stat(piece_path(number)));
  // A file that cannot be opened can still be unlinked.
  const Result<std::shared_ptr<File>> file = files_.open(piece_path(number), OpenMode::kRead);
  const int descriptor = file.ok() ? (*file)->native_handle() : -1;
  const std::int64_t bytes = std::min(stat.size, exclusive_bytes(descriptor).value_or(stat.size));
  pieces_.push_back({number, bytes, number == 0 || bytes == 0 || bytes < stat.size});
  bytes_ += bytes;
  return {};
}

void ReserveFiles::forget_lost() {
  std::erase_if(pieces_, [this](const Piece& piece) {
    const std::string path = piece_path(piece.number);
    const Result<FileStat> stat = files_.stat(path);
    const bool is_lost = stat.ok() ? stat->size < piece.bytes && remove_if_exists(files_, path).ok()
                                   : stat.error().code == ErrorCode::kNotFound;
    if (is_lost) bytes_ -= piece.bytes;
    return is_lost;
  });
  if (spare_numbers_.empty()) return;
  const Result<std::vector<DirEntry>> entries = files_.list(directory_);
  if (!entries.ok()) return;
  std::set<std::int64_t> listed;
  for (const DirEntry& entry : *entries) {
    if (const auto number = reserve_file_number(entry.name, kReserveSparePrefix))
      listed.insert(*number);
  }
  std::erase_if(spare_numbers_, [&](std::int64_t number) { return !listed.contains(number); });
  spares_ = std::ssize(spare_numbers_);
}

Status ReserveFiles::grow_towards(std::int64_t target, std::int64_t base) {
  // With `discard`, unlinking a larger file would stall commits noticeably.
  constexpr std::int64_t kLargestPiece = 32 << 20;
  const auto size_above = [&](std::int64_t below) {
    return std::min(step_of(std::max(below, base)), kLargestPiece);
  };
  while (bytes_ < target) {
    const Piece newest = pieces_.empty() ? Piece() : pieces_.back();
    if (newest.is_stale) {
      ONCELOG_TRY(unlink_newest());
      continue;
    }
    // Extending a short piece keeps slow growth from making many files.
    std::int64_t room = size_above(bytes_ - newest.bytes) - newest.bytes;
    if (pieces_.empty() || room <= 0) {
      pieces_.push_back({newest.number + 1});
      room = size_above(bytes_);
    }
    Status extended = extend_newest(std::min(room, target - bytes_));
    if (!extended.ok()) {
      if (pieces_.back().bytes == 0) static_cast<void>(unlink_newest());  // or it is used again
      return extended;
    }
    if (!can_allocate_) break;
  }
  // A replay on a full disk needs the files, so their names must survive a power loss too.
  return files_.sync_directory(directory_);
}

Status ReserveFiles::extend_newest(std::int64_t bytes) {
  Piece& piece = pieces_.back();
  ScheduledFiles scheduled(files_, IoClass::kReserve);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     scheduled.open(piece_path(piece.number), OpenMode::kCreate));
  const Result<std::int64_t> added = fill(*file, piece.bytes, bytes);
  Status synced = added.ok() ? file->sync() : added.status();
  if (!synced.ok()) {
    static_cast<void>(file->truncate(piece.bytes));  // or the rest is freed with the piece
    return synced;
  }
  piece.bytes += *added;
  bytes_ += *added;
  return {};
}

/// Returns the bytes that it has added.
Result<std::int64_t> ReserveFiles::fill(File& file, std::int64_t position, std::int64_t bytes) {
  constexpr std::int64_t kLargestWrite = 1 << 20;
  const Status allocated = file.allocate(position, bytes);
  if (!allocated.ok() && allocated.error().code == ErrorCode::kDiskFull) return allocated.error();
  // ZFS accepts the call and holds no space.
  can_allocate_ = allocated.ok() &&
                  exclusive_bytes(file.native_handle()).value_or(INT64_MAX) >= position + bytes;
  if (can_allocate_) {
    ONCELOG_TRY(file.truncate(position + bytes));
    return bytes;
  }
  bytes = std::min(bytes, kLargestWrite);
  ONCELOG_TRY(file.write_at(position, incompressible(bytes)));
  return bytes;
}

Status ReserveFiles::unlink_newest() {
  ONCELOG_TRY(remove_if_exists(files_, piece_path(pieces_.back().number)));
  bytes_ -= pieces_.back().bytes;
  pieces_.pop_back();
  return {};
}

/// The file system may not free the space until the unlinks are durable. An error is ignored,
/// because the next write shows whether there is space.
void ReserveFiles::sync_unlinks() {
  static_cast<void>(files_.sync_directory(directory_));
}

Status ReserveFiles::shrink_towards(std::int64_t target, std::int64_t floor) {
  const std::size_t count = pieces_.size();
  while (bytes_ > target && bytes_ - pieces_.back().bytes >= floor)
    ONCELOG_TRY(unlink_newest());
  if (pieces_.size() < count) sync_unlinks();
  return {};
}

Status ReserveFiles::reallocate(std::int64_t target, std::int64_t base) {
  const std::size_t count = pieces_.size();
  while (!pieces_.empty() && (bytes_ > target || pieces_.back().is_stale))
    ONCELOG_TRY(unlink_newest());
  if (pieces_.size() < count) sync_unlinks();
  while (bytes_ < target) {
    if (!grow_towards(target, base).ok()) break;
  }
  return {};
}

Status ReserveFiles::set_spares(std::int64_t count) {
  if (spares_ == count) return {};
  for (; spares_ > count; --spares_) {
    ONCELOG_TRY(remove_if_exists(files_, spare_path(spare_numbers_.back())));
    spare_numbers_.pop_back();
  }
  for (; spares_ < count; ++spares_) {
    const std::int64_t number = spare_numbers_.empty() ? 1 : spare_numbers_.back() + 1;
    ONCELOG_TRY(files_.open(spare_path(number), OpenMode::kCreate).status());
    spare_numbers_.push_back(number);
  }
  return files_.sync_directory(directory_);
}

}  // namespace oncelog
