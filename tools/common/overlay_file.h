// The files of an OverlayFileSystem: an unmodified base file plus the ranges written over it.
//
// THREADS  one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"

namespace oncelog::tools {

/// Append-only storage: in memory up to a limit, then in an unnamed file in $TMPDIR.
class OverlayStorage {
 public:
  explicit OverlayStorage(std::size_t memory_bytes_max) : memory_bytes_max_(memory_bytes_max) {}
  OverlayStorage(const OverlayStorage&) = delete;
  OverlayStorage& operator=(const OverlayStorage&) = delete;
  ~OverlayStorage();

  /// Returns the address of the first byte.
  Result<std::int64_t> append(std::span<const std::byte> bytes);
  /// REQUIRES: one call of `append` wrote the whole range.
  Status read(std::int64_t address, std::span<std::byte> into) const;

 private:
  const std::size_t memory_bytes_max_;
  std::vector<std::byte> memory_;
  int spill_fd_ = -1;
  std::int64_t size_ = 0;
};

/// The state that all handles of a file share.
struct OverlayNode {
  struct Extent {
    std::int64_t end = 0;
    std::int64_t address = 0;  ///< in OverlayStorage
  };
  FileStat stat;
  std::string base_path;                   ///< empty if the overlay created it
  std::int64_t base_bytes = 0;             ///< the prefix of the base file that was not truncated
  std::map<std::int64_t, Extent> extents;  ///< by position; disjoint
  bool is_write_only = false;              ///< writes only update the size
};

/// `base` is the open base file, or null if the node has none.
std::shared_ptr<File> make_overlay_file(std::string path, std::shared_ptr<OverlayNode> node,
                                        std::shared_ptr<File> base,
                                        std::shared_ptr<OverlayStorage> storage);

}  // namespace oncelog::tools
