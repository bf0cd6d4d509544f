// Reflinks through the FICLONE ioctl.
#include "storage/io/clone_file.h"

#include <sys/ioctl.h>

#include <linux/fs.h>

namespace oncelog {

bool clone_file(File& source, File& target) {
  if (source.native_handle() < 0 || target.native_handle() < 0) return false;
  return ::ioctl(target.native_handle(), FICLONE, source.native_handle()) == 0;
}

}  // namespace oncelog
