// Files and directories whose syncs do nothing, because their writer syncs the whole file system
// before it relies on any of them.
//
// `back_up_data_directory` does that after each GiB and at the end, and only then gives the copied
// partitions their names. `Store::back_up` and the copy of one partition sync each file instead.
//
// THREADS  as the underlying file system.
#pragma once

#include <memory>
#include <string>

#include "oncelog/forwarding_io.h"

namespace oncelog {

class UnsyncedFiles final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Status sync_directory(const std::string& /*path*/) override { return {}; }
};

}  // namespace oncelog
