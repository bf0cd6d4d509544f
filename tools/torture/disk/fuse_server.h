// Two disks as files of a FUSE file system: `live` and `state-<number>`.
//
// Optional when building: without libfuse3 there is fuse_server_missing.cc instead.
#pragma once

#include <future>
#include <string>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/torture/disk/served_disks.h"

namespace oncelog::torture::disk {

inline constexpr const char* kLiveName = "live";
/// Any number behind it names the one state there is.
inline constexpr const char* kStatePrefix = "state-";

/// Answers the kernel on threads of its own until the file system is unmounted; then the future is
/// ready.
Result<std::future<void>> serve_fuse(UniqueFd connection, ServedDisks& disks);

}  // namespace oncelog::torture::disk
