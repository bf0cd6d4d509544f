// Kernel behaviour that can only be inferred from the version number.
#pragma once

#include <string_view>

namespace oncelog {

/// Whether syncfs reports write-back errors, as it does since Linux 5.8. `release` is the output of
/// `uname -r`. Returns false if it cannot be parsed.
bool syncfs_reports_errors(std::string_view release) noexcept;
/// The same for the running kernel.
bool syncfs_reports_errors() noexcept;

}  // namespace oncelog
