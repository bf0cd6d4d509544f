// Opens a store whose previous process was just killed.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

#include "oncelog/result.h"

namespace oncelog::tools {

/// Retries while the store is locked, because io_uring releases a dead process's files a little
/// later.
inline Status open_when_free(const std::function<Status()>& open) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  Status opened = open();
  while (!opened.ok() && opened.error().code == ErrorCode::kLocked &&
         std::chrono::steady_clock::now() < give_up) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    opened = open();
  }
  return opened;
}

}  // namespace oncelog::tools
