// Matches file names against glob patterns with * and ?.
#pragma once

#include <string_view>

namespace oncelog::sim {

/// The last component of a path, ignoring trailing slashes.
std::string_view base_name(std::string_view path);
bool glob_matches(std::string_view glob, std::string_view text);

}  // namespace oncelog::sim
