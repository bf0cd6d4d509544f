// The files of an OverlayFileSystem: an unmodified base file plus the ranges written over it.
//
// THREADS  one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/file_system.h"

#include "storage/internal/file_overlay.h"

namespace oncelog::tools {

/// Creates an unnamed file in $TMPDIR.
Result<std::shared_ptr<File>> open_spill_file(FileSystem& files);

/// The state that all handles of a file share.
struct OverlayNode {
  explicit OverlayNode(std::shared_ptr<OverlayStorage> storage) : written(std::move(storage)) {}

  FileStat stat;
  std::string base_path;        ///< empty if the overlay created it
  std::int64_t base_bytes = 0;  ///< the prefix of the base file that was not truncated
  FileOverlay written;
  bool is_write_only = false;  ///< writes only update the size
};

/// `base` is the open base file, or null if the node has none.
std::shared_ptr<File> make_overlay_file(std::string path, std::shared_ptr<OverlayNode> node,
                                        std::shared_ptr<File> base);

}  // namespace oncelog::tools
