// Text files whose first line is the CRC-32C of the rest, for contents that a wrong digit would
// leave plausible.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace oncelog::tools {

std::string with_checksum(std::string_view lines);
/// The lines after the first; nothing unless that is their checksum.
std::optional<std::string> checked_lines(std::string_view contents);

}  // namespace oncelog::tools
