// The I/O backend of the C functions that work without a store.
#pragma once

#include <memory>

#include "oncelog/io.h"

namespace oncelog::c {

/// These functions make blocking calls only, so they need no io_uring. A repair that runs as root
/// must leave files that the data's owner can still write, and so sets `inherit_ownership`.
inline Result<std::shared_ptr<Io>> make_offline_io(bool inherit_ownership = false) {
  return make_system_io({.backend = IoBackend::kPosix, .inherit_ownership = inherit_ownership});
}

}  // namespace oncelog::c
