// The least that a durable append can cost: a write to a prepared file, without an engine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/bench/measure/load.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {

inline constexpr const char* kBareDeviceName = "bare device";

/// Overwrites a file as a ring, with `O_DSYNC`, and with `O_DIRECT` if the file system has it.
class BareDevice {
 public:
  /// Writes the whole file once, in a temporary directory under `parent`.
  /// Errors:
  /// - those of the file system.
  static Result<BareDevice> prepare(const std::string& parent, std::int64_t append_bytes);

  /// Commits all appends that are due with one write. REQUIRES: an open loop.
  LoadResult run(Load& load);

 private:
  BareDevice(TemporaryDirectory directory, std::int64_t append_bytes);
  Status write(std::int64_t appends);

  TemporaryDirectory directory_;
  std::int64_t append_bytes_;
  std::int64_t group_max_;
  std::vector<std::byte> memory_;  // has room to align the largest write
  UniqueFd file_;
  std::int64_t position_ = 0;
};

}  // namespace oncelog::tools::bench
