// Distinguishes a temporary lack of process resources from a failing disk.
#pragma once

#include <cerrno>

#include "oncelog/result.h"

namespace oncelog {

/// True when a call failed for lack of descriptors or memory, so that it may be retried.
///
/// Never ask this of a failed fsync: whatever its errno, the kernel may have dropped dirty pages.
inline bool is_shortage(const Error& error) noexcept {
  return error.sys_errno == EMFILE || error.sys_errno == ENFILE || error.sys_errno == ENOMEM;
}

}  // namespace oncelog
