// Formats a command as a man page.
#pragma once

#include <string>

#include "tools/common/command_description.h"

namespace oncelog::tools {

/// "oncelog-bench-disk".
std::string man_page_name(const CommandDescription& command);
std::string man_page(const CommandDescription& command);

}  // namespace oncelog::tools
