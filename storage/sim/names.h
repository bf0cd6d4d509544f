// The directories of the simulated disk: their live entries, durable entries and unsynced changes.
//
// INVARIANTS
//   S4  An unsynced change becomes durable only together with all earlier changes to the same
//       names, so a name always has a value that it once had.
//   S5  All edits of one change (a rename has two) become durable together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/sim/inode_map.h"
#include "storage/sim/power_loss_plan.h"

namespace oncelog::sim {

/// Points a directory entry at another inode, or at none.
struct NameEdit {
  InodeId directory = kNoInode;
  std::string name;
  InodeId before = kNoInode;
  InodeId after = kNoInode;
};

struct NameChange {
  std::uint64_t sequence = kNoSequence;
  std::vector<NameEdit> edits;  // in a rename, the target's edit is last
};

class Names {
 public:
  using Directory = std::map<std::string, InodeId, std::less<>>;
  /// Directories are copy-on-write, shared between clones and between the live and durable trees.
  using Tree = InodeMap<std::shared_ptr<Directory>>;

  Names();

  bool is_directory(InodeId inode) const { return live_.find(inode) != nullptr; }
  /// REQUIRES: is_directory(directory)
  const Directory& entries(InodeId directory) const { return *live_.at(directory); }
  /// Null if `inode` is not a directory.
  const Directory* directory(InodeId inode) const {
    const auto* const found = live_.find(inode);
    return found == nullptr ? nullptr : found->get();
  }
  std::int64_t link_count(InodeId inode) const;
  /// The sorted inodes that a live entry, a durable entry or an unsynced change refers to.
  std::vector<InodeId> named() const;
  /// The parent of a directory; kNoInode for the root or an unlinked one.
  InodeId parent_of(InodeId directory) const;

  void add_directory(InodeId inode);
  void change(NameChange change);

  std::size_t unsynced_changes() const { return pending_.size(); }
  const std::vector<NameChange>& pending() const { return pending_; }
  /// The last unsynced change to an entry that names `inode` or is inside it; kNoSequence if none.
  std::uint64_t last_change_of(InodeId inode) const;

  /// Whether the current names of `inode` and of its ancestors would survive any power loss.
  bool is_durable(InodeId inode) const;

  /// Makes the chosen changes durable, with the earlier ones that S4 requires.
  void persist(const std::function<bool(const NameChange&)>& chosen);
  void persist_through(std::uint64_t sequence);
  /// sync_directory in MetadataMode::kStrict.
  void persist_directory(InodeId directory);
  void persist_name(InodeId directory, const std::string& name);
  void power_cut(const PowerLossPlan& plan);
  /// A power loss that keeps every change but the chosen ones, and the later ones that S4 requires.
  void lose_changes(const std::function<bool(const NameChange&)>& chosen);
  /// Removes directories that are no longer reachable.
  void drop_unreachable();

 private:
  void restart();

  Tree live_;  // an entry for each directory
  Tree durable_;
  std::vector<NameChange> pending_;
  InodeMap<std::int64_t> links_;  // live link counts; only those above 0
};

}  // namespace oncelog::sim
