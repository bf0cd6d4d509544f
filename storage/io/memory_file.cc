// A PosixFile over memfd_create, or over O_TMPFILE where a security policy refuses that call.
#include "storage/io/memory_file.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <cerrno>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/posix_file.h"
#include "storage/io/unique_fd.h"

namespace oncelog {
namespace {

/// Returns -1 and sets errno on failure.
int open_nameless_file(const std::string& path) {
  constexpr int kFlags = O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC;
  const std::string directory = path.substr(0, path.rfind('/') + 1) + '.';
  int descriptor = ::memfd_create("oncelog-tail", MFD_CLOEXEC);
  for (const char* const place : {"/dev/shm", directory.c_str()}) {
    if (descriptor >= 0 || errno == EMFILE || errno == ENFILE || errno == ENOMEM) break;
    descriptor = ::open(place, kFlags, 0600);
  }
  return descriptor;
}

}  // namespace

Result<std::shared_ptr<File>> make_memory_file(const std::string& path) {
  UniqueFd descriptor(open_nameless_file(path));
  if (descriptor.valid() && descriptor.get() < kDescriptorMin)
    descriptor.reset(::fcntl(descriptor.get(), F_DUPFD_CLOEXEC, kDescriptorMin));
  if (!descriptor.valid()) return os_error(errno, "cannot create a memory file", path);
  // Without a placeholder, `close` leaves the descriptor to the destructor.
  return std::shared_ptr<File>(std::make_shared<PosixFile>(
      std::move(descriptor), std::make_shared<const UniqueFd>(), path, false));
}

}  // namespace oncelog
