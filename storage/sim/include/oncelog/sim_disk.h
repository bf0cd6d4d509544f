// A simulated disk with a page cache, power loss and cheap clones.
//
// It tracks the cached state, the durable state and the unsynced changes of each file and
// directory.
//
// FAULT MODEL  after a power loss:
// - Each 4 KiB page independently holds any version since the last sync. With PowerCut::kTorn, each
//   512-byte sector does.
// - A file has any size it had since the last sync, or ends within a write. The size can persist
//   without the data; see UnwrittenPages.
// - MetadataMode::kStrict keeps any subset of unsynced name changes, in order for each name. A
//   rename is atomic, and a lost unlink restores the file. Only sync_directory makes names durable;
//   for a rename across directories, that of the target.
// - MetadataMode::kJournalled keeps a prefix of all name changes and truncations. As on ext4,
//   syncing a file or directory commits the journal up to its own last change.
// - A queued write may persist even if its completion was never polled.
//
// A failed sync marks pages clean: they stay readable, and no later sync writes them.
//
// `damage` and FaultPlan rules (fault_io.h) corrupt blocks. The page cache hides the corruption of
// a block that a running process wrote until the next power loss.
//
// THREADS  one thread.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/cxx20.h"
#include "oncelog/result.h"

namespace oncelog {

namespace sim {
class DiskState;
}  // namespace sim

enum class MetadataMode : std::uint8_t {
  kStrict,      ///< only the guarantees of POSIX
  kJournalled,  ///< names and truncations are kept in order, as ext4 and xfs do
};

/// The unsynced changes that survive a power loss.
enum class PowerCut : std::uint8_t {
  kNoneKept,
  kAllKept,
  kPrefix,  ///< a prefix of the disk's changes, each complete
  kSubset,  ///< any pages, sizes and names the fault model allows
  kTorn,    ///< a prefix whose last write is torn, or a subset with torn pages
};

/// The content of a page when the file's size persisted and its data did not.
enum class UnwrittenPages : std::uint8_t {
  kZeros,     ///< as ext4, xfs and btrfs do with their default options
  kGarbage,   ///< bytes from the seed
  kOldBytes,  ///< a page that this or another file of the disk had
};

/// Block corruption: one flipped bit, the previous content, or the content of another block.
enum class BlockFault : std::uint8_t { kBitFlip, kStale, kMisdirected };

/// "bit_flip", "stale", "misdirected".
std::string_view to_string(BlockFault fault) noexcept;

/// A range of durable bytes that differs from the data written.
struct BadBlock {
  std::string path;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  BlockFault fault = BlockFault::kBitFlip;
};

/// "none_kept", "all_kept", "prefix", "subset", "torn".
std::string_view to_string(PowerCut mode) noexcept;
std::optional<PowerCut> power_cut_of(std::string_view name) noexcept;

/// A disk shared by simulated processes (`SimIo`). A crash ends them all: their handles, queues and
/// locks are released, and their later calls fail.
class SimDisk {
 public:
  explicit SimDisk(MetadataMode metadata = MetadataMode::kStrict);
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;
  ~SimDisk();

  /// An independent disk with the same live, durable and unsynced content and the same writes in
  /// flight, but no processes. Costs a pointer per file; pages are shared until written.
  std::shared_ptr<SimDisk> clone() const;

  /// Simulates a power loss and reboot. Deterministic for a given content, mode and seed.
  void power_cut(PowerCut mode, std::uint64_t seed);
  /// Kills every process and keeps the page cache. The seed selects which in-flight writes
  /// complete.
  void kill(std::uint64_t seed);

  /// Sets the content of unwritten pages for later power losses. The default is kZeros.
  void set_unwritten_pages(UnwrittenPages content);
  /// Corrupts one block, chosen by the seed, of a file whose base name matches the glob (* and ?),
  /// and evicts a clean cached copy. Returns nullopt if no block qualifies: kStale needs an
  /// overwritten block, and kMisdirected two different ones.
  std::optional<BadBlock> damage(BlockFault fault, std::uint64_t seed, std::string_view glob = "*");
  /// All blocks of existing files that `damage` or a rule corrupted, even if rewritten since.
  std::vector<BadBlock> bad_blocks() const;

  /// Limits file data to this size, in whole pages. The default, -1, is unlimited.
  void set_capacity(std::int64_t bytes);
  /// Live file data in whole pages, files that are unlinked but open included.
  std::int64_t used_bytes() const;
  /// Handles that processes hold: open files and queued operations.
  std::size_t open_files() const;
  MetadataMode metadata() const noexcept;
  /// The number of changes that a power loss could undo.
  std::size_t unsynced_changes() const;
  /// Whether this byte range and the file's name would survive any power loss.
  bool is_durable(const std::string& path, std::int64_t begin, std::int64_t end) const;
  /// Writes and allocations refused so far because the disk was full.
  std::uint64_t times_full() const;
  /// A hash of the live names and bytes: equal for equal trees.
  std::uint64_t digest() const;

  // Direct access for tests. These calls are not counted as operations. Changes are durable at once
  // and supersede the file's unsynced ones. Errors are those of oncelog/file_system.h.
  Result<std::vector<std::byte>> read_file(const std::string& path) const;
  /// Replaces or creates the file, and its directories.
  Status write_file(const std::string& path, std::span<const std::byte> bytes);
  Status remove_file(const std::string& path);
  /// Puts a directory and its contents on a file system of their own, as if the directory were a
  /// symbolic link to another disk. They get another FileStat::device, `sync_file_system` covers
  /// only one side, and links and renames between the sides fail with EXDEV. Capacity, power losses
  /// and the order of MetadataMode::kJournalled remain shared.
  Status split_file_system(const std::string& directory);
  /// All live files and directories by path, sorted; directories end in '/'.
  std::vector<std::string> paths() const;

  /// For the simulator itself.
  sim::DiskState& state() noexcept { return *state_; }

 private:
  explicit SimDisk(std::unique_ptr<sim::DiskState> state);

  std::unique_ptr<sim::DiskState> state_;
};

}  // namespace oncelog
