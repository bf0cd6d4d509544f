// The working directory of a recorded program, on the simulated disk.
//
// The disk decides what a power loss can do to names and data. This class adds file types, modes
// and owners. Copies share their pages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/sim_disk.h"

#include "storage/sim/disk_state.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {

struct NamedFile {
  std::string path;
  sim::InodeId file = sim::kNoInode;
};

class FileTree {
 public:
  explicit FileTree(MetadataMode ordering) : disk_(ordering) {}

  /// Returns the file that the operation created or changed. The same operations give the same
  /// numbers to files and changes, under either ordering and with any added syncs.
  Result<sim::InodeId> apply(const Operation& operation);
  /// Adds the sync that makes a change durable. REQUIRES: `change` was applied last.
  void sync_change(const Operation& change);
  void lose_changes(std::vector<sim::LostChange> lost) { disk_.lose_changes(std::move(lost)); }

  const sim::DiskState& disk() const { return disk_; }
  const Attributes& attributes(sim::InodeId file) const { return attributes_.at(file); }
  /// Every name, with "." first and each directory before its entries.
  std::vector<NamedFile> list() const;
  /// Equal for equal names, attributes and data.
  std::uint64_t digest() const;

 private:
  int create(const Operation& operation, sim::InodeId& file);
  int change_name(const Operation& operation);
  int change_file(const Operation& operation);

  sim::DiskState disk_;
  sim::InodeMap<Attributes> attributes_;
};

}  // namespace oncelog::crash_test
