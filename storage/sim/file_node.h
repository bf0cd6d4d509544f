// One regular file of the simulated disk: its live pages, durable pages and unsynced changes.
//
// INVARIANTS
//   S1  Pages are immutable. A write creates a new page, so versions are kept by pointer.
//   S2  `pending` is in sequence order. Applying it to the durable image gives the live one, except
//       for the changes that `lose_unsynced` dropped.
//   S3  The bytes of a page past the size of its image are zero.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <span>
#include <vector>

#include "storage/sim/page.h"
#include "storage/sim/power_loss_plan.h"

namespace oncelog::sim {

inline constexpr std::int64_t kFileBytesMax = std::int64_t{1} << 32;

/// When a change was made: its sequence number among all changes to the disk, and the wall time.
struct Stamp {
  std::uint64_t sequence = kNoSequence;
  std::int64_t modified_ms = 0;
};

struct FileImage {
  std::int64_t size = 0;
  std::int64_t modified_ms = 0;
  std::vector<PagePtr> pages;  // may be shorter than the size: the rest is zero

  PagePtr page(std::int64_t index) const;
  void set_page(std::int64_t index, PagePtr bytes);
  /// Truncates, or extends with zeros.
  void resize(std::int64_t bytes);
};

struct PageVersion {
  std::int64_t index = 0;
  PagePtr bytes;
};

struct FileChange {
  Stamp stamp;
  bool truncation = false;
  bool committed = false;  // a truncation that the file system's journal has committed
  bool lost = false;       // its pages never reach the disk, even after a sync
  std::int64_t begin = 0;  // [begin, end) is the range written
  std::int64_t end = 0;
  std::int64_t size_before = 0;
  std::int64_t size_after = 0;
  std::vector<PageVersion> pages;  // the new versions of the changed pages
};

class FileNode {
 public:
  static constexpr std::int64_t kNoPageLimit = std::numeric_limits<std::int64_t>::max();

  const FileImage& live() const { return live_; }
  const FileImage& durable() const { return durable_; }
  /// The previous content of the page that a sync last overwrote; index -1 if there is none.
  const PageVersion& overwritten() const { return overwritten_; }
  std::size_t unsynced_changes() const { return pending_.size(); }
  /// The number of times that `lose_unsynced` has dropped changes.
  std::uint64_t losses() const { return losses_; }
  const std::vector<FileChange>& pending() const { return pending_; }
  /// Whether a power loss can change the file.
  bool dirty() const { return !pending_.empty() || lost_pages_; }

  std::size_t read(std::int64_t position, std::span<std::byte> into) const;
  /// Whether a read of the range may return data that is not on the disk.
  bool differs_from_disk(std::int64_t position, std::int64_t bytes) const;
  /// Stops rather than allocate more than `new_pages_max` pages. Returns the bytes written.
  std::size_t write(std::int64_t position, std::span<const std::byte> bytes, Stamp stamp,
                    std::int64_t new_pages_max);
  /// Like `write`, but the pages never reach the disk, so a power loss restores the old content.
  std::size_t write_lost(std::int64_t position, std::span<const std::byte> bytes, Stamp stamp,
                         std::int64_t new_pages_max);
  /// Overwrites a durable page. With `evict_cached`, a clean cached copy is evicted, so that reads
  /// return the new bytes.
  void damage_page(std::int64_t index, PagePtr bytes, bool evict_cached);
  void truncate(std::int64_t size, Stamp stamp);
  /// Allocates pages for the range. Returns false if that needs more than `new_pages_max`.
  bool allocate(std::int64_t position, std::int64_t bytes, std::int64_t new_pages_max);
  /// Makes the changes through `sequence` durable.
  void sync(std::uint64_t sequence);
  /// Makes the pages of this range durable, with the size and the truncations that they depend on.
  void sync_range(std::int64_t begin, std::int64_t end);
  /// Models a failed sync: marks the pages of the changes through `sequence` clean, unwritten.
  void lose_unsynced(std::uint64_t sequence);
  /// Makes `bytes` the live and durable content.
  void replace(std::span<const std::byte> bytes, std::int64_t modified_ms);

  /// The last truncation or change of size at or before `sequence`, kNoSequence when none.
  std::uint64_t last_metadata_change(std::uint64_t sequence) const;
  bool has_uncommitted_truncation(std::uint64_t sequence) const;
  void commit_truncations(std::uint64_t sequence);

  void power_cut(const PowerLossPlan& plan);
  /// A power loss that keeps every change but `lost`. REQUIRES: `lost` is sorted by sequence.
  void lose_changes(std::span<const LostChange> lost);

  /// Whether the current content of this range would survive any power loss.
  bool is_durable(std::int64_t begin, std::int64_t end) const;

  /// The number of allocated pages.
  std::int64_t page_count() const;

 private:
  void restart_with(FileImage image);
  FileImage prefix_of(const PowerLossPlan& plan) const;
  FileImage subset_of(const PowerLossPlan& plan) const;
  std::int64_t random_size(const PowerLossPlan& plan) const;

  FileImage live_;
  FileImage durable_;
  std::vector<FileChange> pending_;
  PageVersion overwritten_{-1, nullptr};
  bool has_unsynced_allocation_ = false;
  bool lost_pages_ = false;  // live and durable content differ by more than `pending_`
  std::uint64_t losses_ = 0;
};

}  // namespace oncelog::sim
