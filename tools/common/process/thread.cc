// std::thread reports a failure only by throwing.
#include "tools/common/process/thread.h"

#include <string>
#include <system_error>
#include <utility>

namespace oncelog::tools {

Result<std::thread> start_thread(std::string_view what, std::function<void()> body) {
  try {
    return std::thread(std::move(body));
  } catch (const std::system_error& error) {
    return make_error(ErrorCode::kIo, "cannot start " + std::string(what) + ": " + error.what());
  }
}

}  // namespace oncelog::tools
