// Reads, writes and syncs of one simulated file. Power loss is in file_power_loss.cc.
#include "storage/sim/file_node.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace oncelog::sim {
namespace {

std::size_t at(std::int64_t index) {
  return static_cast<std::size_t>(index);
}

const PagePtr& zero_page() {
  static const PagePtr zeros = std::make_shared<Page>();
  return zeros;
}

std::int64_t pages_for(std::int64_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes;
}

bool same_bytes(const PagePtr& a, const PagePtr& b, std::int64_t begin, std::int64_t end) {
  if (a == b) return true;
  const Page& left = a ? *a : *zero_page();
  const Page& right = b ? *b : *zero_page();
  return std::memcmp(left.data() + begin, right.data() + begin, at(end - begin)) == 0;
}

void apply(const FileChange& change, FileImage& image) {
  for (const PageVersion& version : change.pages) {
    if (!change.lost) image.set_page(version.index, version.bytes);
  }
  if (change.size_after < image.size) {
    image.resize(change.size_after);
  } else {
    image.size = change.size_after;  // by S3, there is nothing to zero
  }
  image.modified_ms = change.stamp.modified_ms;
}

}  // namespace

PagePtr FileImage::page(std::int64_t index) const {
  return at(index) < pages.size() ? pages[at(index)] : nullptr;
}

void FileImage::set_page(std::int64_t index, PagePtr bytes) {
  if (at(index) >= pages.size()) {
    if (!bytes) return;
    pages.resize(at(index) + 1);
  }
  pages[at(index)] = std::move(bytes);
}

void FileImage::resize(std::int64_t bytes) {
  size = bytes;
  if (at(pages_for(bytes)) < pages.size()) pages.resize(at(pages_for(bytes)));
  const std::int64_t tail = bytes % kPageBytes;
  if (tail == 0) return;
  const PagePtr last = page(bytes / kPageBytes);
  if (!last) return;
  const auto bytes_past_end = static_cast<std::size_t>(kPageBytes - tail);
  if (std::memcmp(last->data() + tail, zero_page()->data(), bytes_past_end) == 0) return;
  auto truncated = std::make_shared<Page>(*last);
  std::fill(truncated->begin() + tail, truncated->end(), std::byte{0});
  set_page(bytes / kPageBytes, std::move(truncated));
}

std::size_t FileNode::read(std::int64_t position, std::span<std::byte> into) const {
  if (position >= live_.size) return 0;
  const std::size_t total = std::min(into.size(), at(live_.size - position));
  for (std::size_t done = 0; done < total;) {
    const std::int64_t here = position + static_cast<std::int64_t>(done);
    const std::int64_t in_page = here % kPageBytes;
    const std::size_t count = std::min(total - done, at(kPageBytes - in_page));
    const auto target = into.subspan(done, count);
    if (const PagePtr page = live_.page(here / kPageBytes)) {
      std::copy_n(page->begin() + in_page, count, target.begin());
    } else {
      std::fill(target.begin(), target.end(), std::byte{0});
    }
    done += count;
  }
  return total;
}

bool FileNode::differs_from_disk(std::int64_t position, std::int64_t bytes) const {
  if (bytes == 0) return false;
  if (live_.size != durable_.size) return true;
  const std::int64_t end = std::min(pages_for(position + bytes), pages_for(live_.size));
  for (std::int64_t index = position / kPageBytes; index < end; ++index) {
    if (live_.page(index) != durable_.page(index)) return true;
  }
  return false;
}

std::size_t FileNode::write(std::int64_t position, std::span<const std::byte> bytes, Stamp stamp,
                            std::int64_t new_pages_max) {
  FileChange change;
  change.stamp = stamp;
  change.begin = position;
  change.size_before = live_.size;
  std::size_t done = 0;
  while (done < bytes.size()) {
    const std::int64_t here = position + static_cast<std::int64_t>(done);
    const std::int64_t in_page = here % kPageBytes;
    const std::size_t count = std::min(bytes.size() - done, at(kPageBytes - in_page));
    const PagePtr old = live_.page(here / kPageBytes);
    if (!old && new_pages_max-- <= 0) break;
    auto page = old ? std::make_shared<Page>(*old) : std::make_shared<Page>();
    std::copy_n(bytes.begin() + static_cast<std::ptrdiff_t>(done), count, page->begin() + in_page);
    live_.set_page(here / kPageBytes, page);
    change.pages.push_back({here / kPageBytes, std::move(page)});
    done += count;
  }
  if (done == 0) return 0;
  change.end = position + static_cast<std::int64_t>(done);
  live_.size = std::max(live_.size, change.end);
  live_.modified_ms = stamp.modified_ms;
  change.size_after = live_.size;
  pending_.push_back(std::move(change));
  return done;
}

std::size_t FileNode::write_lost(std::int64_t position, std::span<const std::byte> bytes,
                                 Stamp stamp, std::int64_t new_pages_max) {
  const std::size_t written = write(position, bytes, stamp, new_pages_max);
  if (written == 0) return 0;
  pending_.back().lost = true;
  lost_pages_ = true;
  return written;
}

void FileNode::damage_page(std::int64_t index, PagePtr bytes, bool evict_cached) {
  const bool clean = live_.page(index) == durable_.page(index);
  durable_.set_page(index, bytes);
  durable_.resize(durable_.size);
  lost_pages_ = true;
  if (!clean || !evict_cached) return;
  live_.set_page(index, std::move(bytes));
  live_.resize(live_.size);
}

void FileNode::truncate(std::int64_t size, Stamp stamp) {
  FileChange change;
  change.stamp = stamp;
  change.truncation = true;
  change.size_before = live_.size;
  change.size_after = size;
  const auto pages_before = static_cast<std::int64_t>(live_.pages.size());
  live_.resize(size);
  live_.modified_ms = stamp.modified_ms;
  // Record the partly truncated page, and the later pages, which become zeros. Listing a page that
  // did not change is harmless.
  if (size % kPageBytes != 0 && size < change.size_before)
    change.pages.push_back({size / kPageBytes, live_.page(size / kPageBytes)});
  for (std::int64_t index = pages_for(size); index < pages_before; ++index)
    change.pages.push_back({index, nullptr});
  pending_.push_back(std::move(change));
}

bool FileNode::allocate(std::int64_t position, std::int64_t bytes, std::int64_t new_pages_max) {
  std::vector<std::int64_t> missing;
  for (std::int64_t index = position / kPageBytes; index < pages_for(position + bytes); ++index) {
    if (!live_.page(index)) missing.push_back(index);
  }
  if (static_cast<std::int64_t>(missing.size()) > new_pages_max) return false;
  // A preallocated page reads as zeros before and after, so a crash has nothing to undo.
  for (const std::int64_t index : missing)
    live_.set_page(index, zero_page());
  has_unsynced_allocation_ = true;
  return true;
}

void FileNode::sync(std::uint64_t sequence) {
  auto change = pending_.begin();
  for (; change != pending_.end() && change->stamp.sequence <= sequence; ++change) {
    if (!change->lost && !change->pages.empty()) {
      const std::int64_t index = change->pages.back().index;
      overwritten_ = {index, durable_.page(index)};
    }
    apply(*change, durable_);
  }
  pending_.erase(pending_.begin(), change);
  if (!pending_.empty() || !std::exchange(has_unsynced_allocation_, false)) return;
  // Allocated pages within the file keep their space after a power loss.
  for (std::int64_t index = 0; index < pages_for(durable_.size); ++index) {
    if (!durable_.page(index) && live_.page(index) == zero_page())
      durable_.set_page(index, zero_page());
  }
}

void FileNode::sync_range(std::int64_t begin, std::int64_t end) {
  const auto truncation = std::find_if(pending_.rbegin(), pending_.rend(),
                                       [](const FileChange& change) { return change.truncation; });
  if (truncation != pending_.rend()) sync(truncation->stamp.sequence);
  if (begin >= std::min(end, live_.size)) return;
  const std::int64_t page_end = pages_for(std::min(end, live_.size));
  const std::int64_t size = std::min(page_end * kPageBytes, live_.size);
  const auto is_in_range = [&](const PageVersion& version) {
    return version.index >= begin / kPageBytes && version.index < page_end;
  };
  durable_.size = std::max(durable_.size, size);
  for (FileChange& change : pending_) {
    for (const PageVersion& version : change.pages) {
      if (is_in_range(version) && !change.lost) durable_.set_page(version.index, version.bytes);
    }
    std::erase_if(change.pages, is_in_range);
    change.size_before = std::max(change.size_before, size);
    change.size_after = std::max(change.size_after, size);
  }
  std::erase_if(pending_, [](const FileChange& change) { return change.pages.empty(); });
}

void FileNode::lose_unsynced(std::uint64_t sequence) {
  const auto kept = std::find_if(pending_.begin(), pending_.end(), [&](const FileChange& change) {
    return change.stamp.sequence > sequence;
  });
  if (kept == pending_.begin()) return;
  lost_pages_ = true;
  ++losses_;
  pending_.erase(pending_.begin(), kept);
}

void FileNode::replace(std::span<const std::byte> bytes, std::int64_t modified_ms) {
  live_ = {};
  live_.modified_ms = modified_ms;  // also without any bytes
  pending_.clear();
  write(0, bytes, {kNoSequence, modified_ms}, kNoPageLimit);
  pending_.clear();
  durable_ = live_;
  lost_pages_ = false;
}

std::uint64_t FileNode::last_metadata_change(std::uint64_t sequence) const {
  std::uint64_t last = kNoSequence;
  for (const FileChange& change : pending_) {
    if (change.stamp.sequence > sequence) break;
    if (change.truncation || change.size_after != change.size_before) last = change.stamp.sequence;
  }
  return last;
}

bool FileNode::has_uncommitted_truncation(std::uint64_t sequence) const {
  return std::any_of(pending_.begin(), pending_.end(), [&](const FileChange& change) {
    return change.truncation && !change.committed && change.stamp.sequence <= sequence;
  });
}

void FileNode::commit_truncations(std::uint64_t sequence) {
  for (FileChange& change : pending_) {
    if (change.truncation && change.stamp.sequence <= sequence) change.committed = true;
  }
}

std::int64_t FileNode::page_count() const {
  return std::count_if(live_.pages.begin(), live_.pages.end(),
                       [](const PagePtr& page) { return page != nullptr; });
}

bool FileNode::is_durable(std::int64_t begin, std::int64_t end) const {
  const bool is_within_size =
      end <= durable_.size && end <= live_.size &&
      std::all_of(pending_.begin(), pending_.end(),
                  [end](const FileChange& c) { return c.size_after >= end; });
  if (!is_within_size) return false;
  const auto matches_live = [&](std::int64_t index, const PagePtr& page) {
    const std::int64_t from = std::max(begin - index * kPageBytes, std::int64_t{0});
    const std::int64_t to = std::min(end - index * kPageBytes, kPageBytes);
    return from >= to || same_bytes(page, live_.page(index), from, to);
  };
  for (std::int64_t index = begin / kPageBytes; index < pages_for(end); ++index) {
    if (!matches_live(index, durable_.page(index))) return false;
  }
  return std::all_of(pending_.begin(), pending_.end(), [&](const FileChange& change) {
    return std::all_of(change.pages.begin(), change.pages.end(), [&](const PageVersion& version) {
      return matches_live(version.index, version.bytes);
    });
  });
}

}  // namespace oncelog::sim
