// Stands in for the FUSE server where the program is built without libfuse3.
#include "tools/torture/disk/fuse_server.h"

namespace oncelog::torture::disk {

Result<std::future<void>> serve_fuse(UniqueFd /*connection*/, ServedDisks& /*disks*/) {
  return make_error(ErrorCode::kUnsupported, "this program was built without libfuse3");
}

}  // namespace oncelog::torture::disk
