// A block device over a file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::tools {

/// Whether reads go through the page cache of the file below. Writes and flushes never wait there,
/// as long as that file's system writes through.
enum class LoopCache : std::uint8_t { kNone, kReads };

struct LoopOptions {
  LoopCache cache = LoopCache::kNone;
  std::size_t sector_bytes = 512;
};

/// While this object lives the device is there; the kernel removes it when this object and all
/// mounts of it are gone, also when the process was killed.
class LoopDevice {
 public:
  /// `nodes`: a directory for the device's node where /dev has none.
  static Result<LoopDevice> attach(const UniqueFd& file, const LoopOptions& options,
                                   const std::string& nodes);
  const std::string& path() const { return path_; }

 private:
  LoopDevice(UniqueFd descriptor, std::string path)
      : descriptor_(std::move(descriptor)), path_(std::move(path)) {}
  UniqueFd descriptor_;
  std::string path_;
};

}  // namespace oncelog::tools
