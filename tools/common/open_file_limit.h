// For commands that keep many logs open.
#pragma once

#include <sys/resource.h>

namespace oncelog::tools {

/// Raises the soft limit to the hard limit.
inline void raise_open_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));
}

}  // namespace oncelog::tools
