// Adding to a block log, and the part of it that a flush made durable.
#include "tools/torture/disk/block_log.h"

#include <algorithm>

namespace oncelog::torture::disk {

void BlockLog::add_write(std::uint64_t offset, std::span<const std::byte> bytes) {
  entries_.push_back({Entry::Kind::kWrite, offset, {bytes.begin(), bytes.end()}});
}

void BlockLog::add_flush() {
  flushes_.push_back(entries_.size());
  entries_.push_back({Entry::Kind::kFlush, 0, {}});
}

void BlockLog::add_mark(std::span<const std::byte> bytes) {
  entries_.push_back({Entry::Kind::kMark, 0, {bytes.begin(), bytes.end()}});
}

void BlockLog::clear() {
  entries_.clear();
  flushes_.clear();
}

std::size_t BlockLog::durable_before(std::size_t at, std::size_t ignored) const {
  const auto behind = std::lower_bound(flushes_.begin(), flushes_.end(), at);
  const auto flushes = static_cast<std::size_t>(behind - flushes_.begin());
  return flushes > ignored ? flushes_[flushes - ignored - 1] : 0;
}

}  // namespace oncelog::torture::disk
