// The description of an errno value.
#pragma once

#include <string>

namespace oncelog {

/// As strerror, but thread-safe and in English whatever the locale of the process.
std::string errno_text(int number);

}  // namespace oncelog
