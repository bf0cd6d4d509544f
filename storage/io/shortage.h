// Distinguishes a temporary lack of process resources from a failing disk.
#pragma once

#include <cerrno>

#include "oncelog/result.h"

namespace oncelog {

/// True when the process or the system has no free descriptor.
inline bool is_descriptor_shortage(const Error& error) noexcept {
  return error.sys_errno == EMFILE || error.sys_errno == ENFILE;
}

/// True when a call failed for lack of descriptors or memory, so that it may be retried.
///
/// False for an fsync that ran and failed: see `as_sync_failure` in os_error.h.
inline bool is_shortage(const Error& error) noexcept {
  return is_descriptor_shortage(error) || error.sys_errno == ENOMEM;
}

}  // namespace oncelog
