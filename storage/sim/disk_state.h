// The state of one simulated disk and its operations, which report errors as errno values.
//
// Operation counting and dead processes are handled in process.h. Clones share files and
// directories, and copy them on write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/sim_disk.h"

#include "storage/sim/file_node.h"
#include "storage/sim/names.h"

namespace oncelog::sim {

inline constexpr std::size_t kNameBytesMax = 255;
/// Above this many unsynced changes to a file, the older half is written back, as by a kernel.
inline constexpr std::size_t kUnsyncedChangesMax = 4096;

/// The result of resolving a path. `inode` is kNoInode if only the last component is missing.
struct ResolvedPath {
  int error = 0;  // errno
  InodeId directory = kNoInode;
  std::string name;
  InodeId inode = kNoInode;
};

/// A submitted write whose completion has not been polled.
struct InFlightWrite {
  std::uint64_t process = 0;
  InodeId inode = kNoInode;
  std::int64_t position = 0;
  std::shared_ptr<const std::vector<std::byte>> bytes;
  std::int64_t submitted_ms = 0;  ///< the file's modification time if a crash applies the write
};

/// A corrupted range of a file.
struct Damage {
  InodeId inode = kNoInode;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  BlockFault fault = BlockFault::kBitFlip;
};

struct OpenHandle {
  InodeId inode = kNoInode;
  std::uint64_t process = 0;
};

class DiskState {
 public:
  explicit DiskState(MetadataMode metadata) : metadata_(metadata) {}
  /// Copies the content and the writes in flight, but not the processes.
  DiskState(const DiskState& other);
  DiskState& operator=(const DiskState&) = delete;
  ~DiskState() = default;

  MetadataMode metadata() const { return metadata_; }
  std::uint64_t epoch() const { return epoch_; }
  const Names& names() const { return *names_; }
  void set_unwritten_pages(UnwrittenPages content) { unwritten_ = content; }
  std::int64_t capacity() const { return capacity_; }
  void set_capacity(std::int64_t bytes) { capacity_ = bytes; }
  std::int64_t used_bytes() const;
  std::uint64_t times_full() const { return times_full_; }
  std::size_t unsynced_changes() const;
  /// The sequence numbers of those changes, sorted.
  std::vector<std::uint64_t> unsynced_sequences() const;
  std::uint64_t last_sequence() const { return last_sequence_; }

  ResolvedPath find(const std::string& path) const;
  bool is_directory(InodeId inode) const { return names_->is_directory(inode); }
  /// False once a file has no name that a power loss could restore, and its memory was freed.
  bool has_file(InodeId inode) const { return files_.find(inode) != nullptr; }
  const FileNode& file(InodeId inode) const { return *files_.at(inode); }

  // Directory operations. Those that can fail return an errno, or 0 on success.
  int create(const ResolvedPath& where, std::int64_t now_ms, InodeId& inode);
  int make_directory(const ResolvedPath& where);
  int remove_directory(const ResolvedPath& what);
  int unlink(const ResolvedPath& what);
  int link(const ResolvedPath& existing, const ResolvedPath& name);
  int rename(const ResolvedPath& from, const ResolvedPath& to);
  void sync_directory(InodeId directory);
  void sync_file_system(std::uint64_t device);
  /// Applies to the contents of a directory too.
  void set_device(InodeId inode, std::uint64_t device);
  std::uint64_t device_of(InodeId inode) const;

  // File operations. REQUIRES: `inode` has an open handle, and the range is valid.
  int write(InodeId inode, std::int64_t position, std::span<const std::byte> bytes,
            std::int64_t now_ms);
  /// The write succeeds but never reaches its block. A misdirected one overwrites another block.
  int write_lost(InodeId inode, std::int64_t position, std::span<const std::byte> bytes,
                 std::int64_t now_ms);
  int write_misdirected(InodeId inode, std::int64_t position, std::span<const std::byte> bytes,
                        std::int64_t now_ms, std::uint64_t seed);
  /// Corrupts one durable block of one of `files`.
  std::optional<Damage> damage(BlockFault fault, std::uint64_t seed,
                               std::span<const InodeId> files);
  void note_damage(const Damage& damage) { damages_.push_back(damage); }
  /// Counts the calls of `damage` and `replace`, whose bytes a process reads from the disk.
  std::uint64_t changes_from_outside() const { return changes_from_outside_; }
  const std::vector<Damage>& damages() const { return damages_; }
  int truncate(InodeId inode, std::int64_t size, std::int64_t now_ms);
  int allocate(InodeId inode, std::int64_t position, std::int64_t bytes);
  /// Makes the file's changes up to and including `sequence` durable.
  void sync(InodeId inode, std::uint64_t sequence);
  /// Syncs only the pages of [begin, end), as msync and O_DSYNC do.
  void sync_range(InodeId inode, std::int64_t begin, std::int64_t end);
  void lose_unsynced(InodeId inode, std::uint64_t sequence);
  void replace(InodeId inode, std::span<const std::byte> bytes, std::int64_t now_ms);
  void persist_name(const ResolvedPath& what);

  // Processes and their handles, locks and writes in flight.
  std::uint64_t add_process() { return ++last_process_; }
  std::uint64_t open_handle(InodeId inode, std::uint64_t process);
  void close_handle(std::uint64_t handle);
  std::size_t open_handles() const { return handles_.size(); }
  bool lock(std::uint64_t handle);
  bool is_locked_by_other(std::uint64_t handle) const;
  std::uint64_t add_in_flight(InFlightWrite write);
  void remove_in_flight(std::uint64_t id) { in_flight_.erase(id); }
  /// Kills one process, or all if `process` is 0.
  void kill(std::uint64_t process, Random& random, std::int64_t now_ms);
  void power_cut(PowerCut mode, std::uint64_t seed);
  /// A power loss that undoes `lost`, and the later changes that the fault model orders after them.
  /// Changes that are already durable are kept. Unwritten pages read as zeros.
  void lose_changes(std::vector<LostChange> lost);

 private:
  ResolvedPath find_normalized(std::string_view path) const;  // `path` has no ".."
  FileNode& mutable_file(InodeId inode);
  Names& mutable_names();
  std::uint64_t next_sequence() { return ++last_sequence_; }
  std::int64_t new_pages_max() const;
  bool is_open(InodeId inode) const;
  void commit_journal(std::uint64_t sequence);
  void commit_journal_for(InodeId inode, std::uint64_t sequence);
  std::vector<std::uint64_t> uncommitted_metadata() const;
  void restart();
  void apply_some_in_flight(std::uint64_t process, Random& random, std::int64_t now_ms);
  PowerLossPlan plan_power_loss(PowerCut mode, Random& random) const;
  std::vector<PagePtr> durable_pages() const;
  void drop_unreachable_files();
  void collect_garbage_if_due();

  MetadataMode metadata_;
  UnwrittenPages unwritten_ = UnwrittenPages::kZeros;
  std::vector<Damage> damages_;
  std::uint64_t changes_from_outside_ = 0;
  std::int64_t capacity_ = -1;
  std::uint64_t times_full_ = 0;
  std::uint64_t last_inode_ = kRootInode;
  std::uint64_t last_sequence_ = kNoSequence;
  std::shared_ptr<Names> names_ = std::make_shared<Names>();
  InodeMap<std::shared_ptr<FileNode>> files_;
  InodeMap<std::uint64_t> devices_;  // only those other than 0
  std::map<std::uint64_t, InFlightWrite> in_flight_;
  std::uint64_t last_in_flight_ = 0;
  std::size_t collect_at_file_count_ = 64;

  std::uint64_t epoch_ = 1;
  std::uint64_t last_process_ = 0;
  std::uint64_t last_handle_ = 0;
  std::map<std::uint64_t, OpenHandle> handles_;
  std::map<InodeId, std::uint64_t> locks_;  // the handle that holds each lock
};

}  // namespace oncelog::sim
