// Kernel behaviour that can only be inferred from the version number.
#pragma once

#include <string_view>

namespace oncelog {

/// Whether syncfs reports all errors: those of write-back since Linux 5.8, and those of the journal
/// commit and the device flush since 5.17. `release` is the output of `uname -r`. Returns false if
/// it cannot be parsed.
bool syncfs_reports_errors(std::string_view release) noexcept;
/// The same for the running kernel.
bool syncfs_reports_errors() noexcept;

}  // namespace oncelog
