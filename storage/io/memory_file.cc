// A PosixFile over memfd_create.
#include "storage/io/memory_file.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <cerrno>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/posix_file.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

Result<std::shared_ptr<File>> make_memory_file(const std::string& path) {
  UniqueFd descriptor(::memfd_create("oncelog-tail", MFD_CLOEXEC));
  if (descriptor.valid() && descriptor.get() < kDescriptorMin)
    descriptor.reset(::fcntl(descriptor.get(), F_DUPFD_CLOEXEC, kDescriptorMin));
  if (!descriptor.valid()) return os_error(errno, "cannot create a memory file", path);
  // Without a placeholder, `close` leaves the descriptor to the destructor.
  return std::shared_ptr<File>(std::make_shared<PosixFile>(
      std::move(descriptor), std::make_shared<const UniqueFd>(), path, false));
}

}  // namespace oncelog
