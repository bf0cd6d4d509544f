// Kernel behaviour that can only be inferred from the version number.
#pragma once

#include <cstdint>
#include <string_view>

namespace oncelog {

/// Whether syncfs reports all errors: those of write-back since Linux 5.8, and those of the journal
/// commit and the device flush since 5.17. `release` is the output of `uname -r`. Returns false if
/// it cannot be parsed.
bool syncfs_reports_errors(std::string_view release) noexcept;
/// The same for the running kernel.
bool syncfs_reports_errors() noexcept;

/// Whether a file system with this statfs type is known to sync a write with RWF_DSYNC. Before
/// Linux 6.1, btrfs could skip the sync of a direct write, and overlayfs may be mounted on btrfs.
bool honours_sync_flag(std::uint32_t file_system, std::string_view release) noexcept;

}  // namespace oncelog
