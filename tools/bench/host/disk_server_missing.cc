// Replaces the slow disk's server in a build without libfuse3, where no disk can be mounted.
#include "tools/bench/host/disk_server.h"

namespace oncelog::tools::bench {

void serve_disk(UniqueFd connection, std::size_t /*bytes*/, const DiskLimits& /*limits*/,
                DiskControl& /*control*/) {
  connection.reset();
}

}  // namespace oncelog::tools::bench
