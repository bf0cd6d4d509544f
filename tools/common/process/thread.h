// Starts a thread without throwing, for code that is compiled without exceptions.
#pragma once

#include <functional>
#include <string_view>
#include <thread>

#include "oncelog/result.h"

namespace oncelog::tools {

/// Errors: kIo at the thread limit, with the message "cannot start " and `what`.
Result<std::thread> start_thread(std::string_view what, std::function<void()> body);

}  // namespace oncelog::tools
