// Mounts through /dev/fuse, without libfuse.
#include "tools/common/disk/fuse_mount.h"

#include <fcntl.h>
#include <sys/mount.h>

#include <cerrno>

#include "storage/io/os_error.h"

namespace oncelog::tools {

Result<UniqueFd> mount_fuse(const std::string& directory) {
  UniqueFd connection(::open("/dev/fuse", O_RDWR | O_CLOEXEC));
  if (!connection.valid()) return os_error(errno, "cannot open", "/dev/fuse");
  const std::string options =
      "fd=" + std::to_string(connection.get()) + ",rootmode=40700,user_id=0,group_id=0";
  if (::mount("oncelog-disk", directory.c_str(), "fuse", MS_NOSUID | MS_NODEV, options.c_str()) !=
      0)
    return os_error(errno, "cannot mount a FUSE file system", directory);
  return connection;
}

}  // namespace oncelog::tools
