// Writes a file of values.
#include "tools/bench/workloads/value_lines.h"

#include <cerrno>
#include <fstream>

#include "storage/io/os_error.h"
#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {

Status save_value_lines(const std::string& path, std::int64_t value_bytes) {
  RecordValues values(value_bytes);
  std::ofstream file(path);
  for (std::size_t left = values_per_cycle(values.value_bytes()); left > 0; --left)
    file << values.next() << '\n';
  if (file.flush()) return {};
  return os_error(errno, "cannot write", path);
}

}  // namespace oncelog::tools::bench
