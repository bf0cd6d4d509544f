// The default of every benchmark's --dir.
#pragma once

#include <cstdlib>
#include <string>

namespace oncelog::tools::bench {

inline constexpr const char* kDirectoryVariable = "ONCELOG_BENCH_DIR";

inline std::string default_directory() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): options are declared before any thread starts
  const char* const value = std::getenv(kDirectoryVariable);
  return value != nullptr && *value != '\0' ? value : ".";
}

}  // namespace oncelog::tools::bench
