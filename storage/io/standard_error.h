// Prints to the host program's standard error.
#pragma once

#include <string>

namespace oncelog {

/// Ignores a failure. A pipe without a reader raises no SIGPIPE, which would end the program.
void print_to_standard_error(const std::string& text);

}  // namespace oncelog
