// The extents of an overlay, and the storage of their bytes.
#include "storage/internal/file_overlay.h"

#include <algorithm>
#include <iterator>

namespace oncelog {

Result<std::int64_t> OverlayStorage::append(std::vector<std::byte> bytes) {
  const std::int64_t size = std::ssize(bytes);
  if (!spill_file_ && size <= memory_bytes_max_ - end_) {
    memory_[end_] = std::move(bytes);
    memory_end_ = end_ + size;
  } else {
    if (!spill_file_) {
      ONCELOG_TRY_ASSIGN(spill_file_, open_spill_file_());
    }
    ONCELOG_TRY(spill_file_->write_at(end_ - memory_end_, bytes));
  }
  return std::exchange(end_, end_ + size);
}

Status OverlayStorage::read(std::int64_t address, std::span<std::byte> into) const {
  while (!into.empty() && address < memory_end_) {
    const auto& [begin, bytes] = *std::prev(memory_.upper_bound(address));
    const std::int64_t count = std::min(std::ssize(into), begin + std::ssize(bytes) - address);
    std::copy_n(bytes.begin() + (address - begin), count, into.begin());
    into = into.subspan(static_cast<std::size_t>(count));
    address += count;
  }
  if (into.empty()) return {};
  ONCELOG_TRY_ASSIGN(const std::size_t count, spill_file_->read_at(address - memory_end_, into));
  if (count == into.size()) return {};
  return make_error(ErrorCode::kIo, "the temporary file was truncated")
      .at(spill_file_->path(), address - memory_end_);
}

Status FileOverlay::write(std::int64_t position, std::vector<std::byte> bytes) {
  if (bytes.empty()) return {};
  const std::int64_t write_end = position + std::ssize(bytes);
  ONCELOG_TRY_ASSIGN(const std::int64_t address, storage_->append(std::move(bytes)));
  erase(position, write_end);
  if (const auto next = extents_.lower_bound(position); next != extents_.begin()) {
    auto& [begin, previous] = *std::prev(next);
    if (previous.end == position && previous.address + position - begin == address) {
      previous.end = write_end;
      return {};
    }
  }
  extents_[position] = {write_end, address};
  return {};
}

Status FileOverlay::apply(std::int64_t position, std::size_t from_file,
                          std::span<std::byte> into) const {
  std::ranges::fill(into.subspan(from_file), std::byte{0});
  const std::int64_t read_end = position + std::ssize(into);
  auto extent = extents_.upper_bound(position);
  if (extent != extents_.begin()) --extent;
  for (; extent != extents_.end() && extent->first < read_end; ++extent) {
    const std::int64_t from = std::max(position, extent->first);
    const std::int64_t to = std::min(read_end, extent->second.end);
    if (from >= to) continue;
    const auto part = into.subspan(static_cast<std::size_t>(from - position),
                                   static_cast<std::size_t>(to - from));
    ONCELOG_TRY(storage_->read(extent->second.address + from - extent->first, part));
  }
  return {};
}

void FileOverlay::split(std::int64_t position) {
  const auto next = extents_.lower_bound(position);
  if (next == extents_.begin()) return;
  auto& [begin, extent] = *std::prev(next);
  if (extent.end <= position) return;
  extents_[position] = {extent.end, extent.address + position - begin};
  extent.end = position;
}

void FileOverlay::erase(std::int64_t begin, std::int64_t end) {
  split(begin);
  split(end);
  extents_.erase(extents_.lower_bound(begin), extents_.lower_bound(end));
}

}  // namespace oncelog
