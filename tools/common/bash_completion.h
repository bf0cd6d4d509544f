// Generates the program's bash completion.
#pragma once

#include <string>

#include "tools/common/command_description.h"

namespace oncelog::tools {

/// A script that completes commands, options, choices and paths. It needs only bash.
std::string bash_completion(const CommandDescription& program);

}  // namespace oncelog::tools
