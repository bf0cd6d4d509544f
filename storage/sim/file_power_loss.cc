// Computes the pages and size of a file after a power loss; see the model in oncelog/sim_disk.h.
#include <algorithm>
#include <bitset>
#include <cstring>
#include <map>
#include <optional>
#include <utility>

#include "storage/sim/file_node.h"

namespace oncelog::sim {
namespace {

/// One version of a page. They are listed oldest first: the durable one, then one per change.
struct Version {
  const FileChange* change = nullptr;  // null for the durable version
  PagePtr bytes;
};

/// Whether the file system's journal has committed the truncation when the power fails.
bool is_committed(const FileChange& truncation, const PowerLossPlan& plan) {
  return truncation.committed || truncation.stamp.sequence <= plan.kept_through;
}

/// The range of versions that can survive. In journalled mode it runs from the last committed
/// truncation to the first uncommitted one, because blocks are reassigned only by a journal commit.
template <class ChangeOf>
std::pair<std::size_t, std::size_t> allowed_range(std::size_t count, const PowerLossPlan& plan,
                                                  const ChangeOf& change_of) {
  std::size_t begin = 0;
  std::size_t end = count;
  if (plan.metadata == MetadataMode::kStrict) return {begin, end};
  for (std::size_t i = 1; i < end; ++i) {
    const FileChange& change = change_of(i);
    if (!change.truncation) continue;
    if (!is_committed(change, plan)) {
      end = i;
    } else {
      begin = i;
    }
  }
  return {begin, end};
}

std::size_t pick(std::size_t begin, std::size_t end, const PowerLossPlan& plan) {
  const std::uint64_t roll = plan.random->below(100);
  if (roll < plan.newest_percent) return end - 1;
  if (roll < plan.newest_percent + plan.oldest_percent) return begin;
  return begin + plan.random->below(end - begin);
}

/// The content of a page whose data never reached the disk. kZeros consumes no random numbers.
std::shared_ptr<Page> unwritten_page(const PowerLossPlan& plan) {
  auto page = std::make_shared<Page>();
  switch (plan.unwritten) {
    case UnwrittenPages::kZeros:
      break;
    case UnwrittenPages::kGarbage:
      for (std::size_t at = 0; at < page->size(); at += sizeof(std::uint64_t)) {
        const std::uint64_t word = plan.random->next();
        std::memcpy(page->data() + at, &word, sizeof(word));
      }
      break;
    case UnwrittenPages::kOldBytes:
      if (!plan.old_pages.empty())
        *page = *plan.old_pages[plan.random->below(plan.old_pages.size())];
      break;
  }
  return page;
}

/// The older version with some sectors of the newer one: a prefix of them, or a random subset.
PagePtr torn_page(const PagePtr& older, const PagePtr& newer, const PowerLossPlan& plan) {
  constexpr std::int64_t kSectors = kPageBytes / kSectorBytes;
  Random& random = *plan.random;
  const bool in_order = random.percent(50);
  const auto sectors_kept = static_cast<std::int64_t>(random.below(kSectors + 1));
  auto page = older ? std::make_shared<Page>(*older) : unwritten_page(plan);
  for (std::int64_t sector = 0; sector < kSectors; ++sector) {
    if (in_order ? sector >= sectors_kept : random.percent(50)) continue;
    const auto target = page->begin() + sector * kSectorBytes;
    if (newer) {
      std::copy_n(newer->begin() + sector * kSectorBytes, kSectorBytes, target);
    } else {
      std::fill_n(target, kSectorBytes, std::byte{0});
    }
  }
  return page;
}

/// Applies a torn write: only a prefix of it, ending at a sector or page boundary.
void apply_torn(const FileChange& change, FileImage& image, const PowerLossPlan& plan) {
  Random& random = *plan.random;
  const std::int64_t unit_bytes = random.percent(50) ? kSectorBytes : kPageBytes;
  const std::int64_t units = (change.end - 1) / unit_bytes - change.begin / unit_bytes + 1;
  const std::int64_t kept_units =
      static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(units)));
  const std::int64_t kept_end =
      std::max(change.begin, (change.begin / unit_bytes + kept_units) * unit_bytes);
  for (const PageVersion& version : change.pages) {
    const std::int64_t page_begin = version.index * kPageBytes;
    const PagePtr old = image.page(version.index);
    if (page_begin >= kept_end && (old || plan.unwritten == UnwrittenPages::kZeros)) break;
    auto page = old ? std::make_shared<Page>(*old) : unwritten_page(plan);
    const std::int64_t count = std::clamp<std::int64_t>(kept_end - page_begin, 0, kPageBytes);
    std::copy_n(version.bytes->begin(), count, page->begin());
    image.set_page(version.index, std::move(page));
  }
  // The file size may already include the data that was lost.
  if (random.percent(50)) {
    image.resize(std::max(image.size, change.size_after));
  } else {
    image.resize(std::max(image.size, kept_end));
  }
}

using SectorSet = std::bitset<kPageBytes / kSectorBytes>;

SectorSet lost_sectors(std::int64_t page_index, const LostChange& lost) {
  SectorSet sectors;
  std::int64_t begin = page_index * kPageBytes;
  for (std::size_t sector = 0; sector < sectors.size(); ++sector, begin += kSectorBytes)
    sectors[sector] = begin < lost.end && begin + kSectorBytes > lost.begin;
  return sectors;
}

/// The newer version, with these sectors of the older one.
PagePtr with_older_sectors(const PagePtr& newer, const PagePtr& older, SectorSet sectors) {
  if (sectors.none()) return newer;
  if (sectors.all()) return older;
  auto page = newer ? std::make_shared<Page>(*newer) : std::make_shared<Page>();
  for (std::size_t at = 0; at < page->size(); ++at) {
    if (sectors[at / kSectorBytes]) (*page)[at] = older ? (*older)[at] : std::byte{0};
  }
  return page;
}

}  // namespace

void FileNode::restart_with(FileImage image) {
  live_ = std::move(image);
  durable_ = live_;
  pending_.clear();
  lost_pages_ = false;
}

void FileNode::power_cut(const PowerLossPlan& plan) {
  restart_with(plan.any_subset ? subset_of(plan) : prefix_of(plan));
}

void FileNode::lose_changes(std::span<const LostChange> lost) {
  FileImage image = durable_;
  std::map<std::int64_t, SectorSet> stale;  // by page: the sectors that no later change reaches
  std::int64_t stale_size = -1;             // negative while the size is current
  for (const FileChange& change : pending_) {
    auto loss = std::ranges::lower_bound(lost, change.stamp.sequence, {}, &LostChange::sequence);
    for (; loss != lost.end() && loss->sequence == change.stamp.sequence; ++loss) {
      for (const PageVersion& version : change.pages)
        stale[version.index] |= lost_sectors(version.index, *loss);
      if (stale_size >= 0 || loss->keeps_size || change.size_after == change.size_before) continue;
      stale_size = change.truncation
                       ? change.size_before
                       : std::clamp(loss->begin, change.size_before, change.size_after);
    }
    if (change.committed) stale_size = -1;
    image.size = stale_size >= 0 ? stale_size : change.size_after;
    if (change.lost) continue;
    for (const PageVersion& version : change.pages) {
      if (change.committed) stale.erase(version.index);
      image.set_page(version.index, with_older_sectors(version.bytes, image.page(version.index),
                                                       stale[version.index]));
    }
  }
  image.resize(image.size);
  image.modified_ms = live_.modified_ms;
  restart_with(std::move(image));
}

FileImage FileNode::prefix_of(const PowerLossPlan& plan) const {
  FileImage image = durable_;
  for (const FileChange& change : pending_) {
    if (change.stamp.sequence == plan.torn && !change.truncation) {
      if (!change.lost) apply_torn(change, image, plan);
      continue;
    }
    const bool kept = change.stamp.sequence <= plan.kept_through;
    if (!kept && !change.committed) continue;
    for (const PageVersion& version : change.pages) {
      if (!change.lost) image.set_page(version.index, version.bytes);
    }
    image.resize(change.size_after);
    image.modified_ms = change.stamp.modified_ms;
  }
  return image;
}

std::int64_t FileNode::random_size(const PowerLossPlan& plan) const {
  const auto [begin, end] =
      allowed_range(pending_.size() + 1, plan,
                    [&](std::size_t i) -> const FileChange& { return pending_[i - 1]; });
  const std::size_t chosen = pick(begin, end, plan);
  if (chosen == 0) return durable_.size;
  const FileChange& change = pending_[chosen - 1];
  const std::int64_t added = change.size_after - change.size_before;
  if (change.truncation || added <= 0 || !plan.random->percent(25)) return change.size_after;
  // A smaller size: only some of the blocks that this write appended were persisted.
  const std::int64_t unit_bytes = plan.tear_pages ? kSectorBytes : kPageBytes;
  const auto more = static_cast<std::int64_t>(
      plan.random->below(static_cast<std::uint64_t>(added / unit_bytes + 1)));
  const std::int64_t shorter = (change.size_before + more * unit_bytes) / unit_bytes * unit_bytes;
  return std::clamp(shorter, change.size_before, change.size_after);
}

FileImage FileNode::subset_of(const PowerLossPlan& plan) const {
  std::map<std::int64_t, std::vector<Version>> versions;
  for (const FileChange& change : pending_) {
    for (const PageVersion& page : change.pages) {
      if (change.lost) break;
      std::vector<Version>& list = versions[page.index];
      if (list.empty()) list.push_back({nullptr, durable_.page(page.index)});
      list.push_back({&change, page.bytes});
    }
  }
  FileImage image = durable_;
  for (const auto& [index, list] : versions) {
    const std::vector<Version>& of_page = list;
    const auto [begin, end] =
        allowed_range(of_page.size(), plan,
                      [&](std::size_t i) -> const FileChange& { return *of_page[i].change; });
    const std::size_t chosen = pick(begin, end, plan);
    if (plan.tear_pages && chosen > begin && plan.random->percent(50)) {
      const std::size_t older = begin + plan.random->below(chosen - begin);
      image.set_page(index, torn_page(of_page[older].bytes, of_page[chosen].bytes, plan));
    } else {
      image.set_page(index, of_page[chosen].bytes);
    }
  }
  if (!pending_.empty()) {
    image.resize(random_size(plan));
    image.modified_ms = live_.modified_ms;
  }
  if (plan.unwritten == UnwrittenPages::kZeros) return image;
  for (const auto& [index, list] : versions) {
    const bool is_new = index * kPageBytes >= durable_.size;
    if (!is_new || index * kPageBytes >= image.size || image.page(index)) continue;
    image.set_page(index, unwritten_page(plan));
  }
  image.resize(image.size);
  return image;
}

}  // namespace oncelog::sim
