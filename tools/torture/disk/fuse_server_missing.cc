// Stands in for the FUSE server where the program is built without libfuse3.
#include "tools/torture/disk/fuse_server.h"

namespace oncelog::torture::disk {
namespace {

Error missing() {
  return make_error(ErrorCode::kUnsupported, "this program was built without libfuse3");
}

}  // namespace

bool fuse_is_built_in() noexcept {
  return false;
}

Result<UniqueFd> mount_fuse(const std::string& /*directory*/) {
  return missing();
}

Result<std::future<void>> serve_fuse(UniqueFd /*connection*/, ServedDisks& /*disks*/) {
  return missing();
}

}  // namespace oncelog::torture::disk
