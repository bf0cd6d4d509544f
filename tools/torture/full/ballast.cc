// Large pieces first, single bytes at the end.
#include "tools/torture/full/ballast.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <thread>
#include <vector>

#include "storage/io/os_error.h"

namespace oncelog::torture::full {

Status Ballast::fill() {
  constexpr int kTries = 5;  // freed blocks become usable at the file system's next commit
  if (!file_.valid()) file_.reset(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file_.valid() && errno != ENOSPC) return os_error(errno, "cannot open", path_);
  const std::vector<char> bytes(1 << 20, 'b');
  for (int i = 0; i < kTries && file_.valid(); ++i) {
    for (std::size_t piece = bytes.size(); piece > 0;) {
      const ssize_t written = ::write(file_.get(), bytes.data(), piece);
      if (written > 0) continue;
      if (errno == EINTR) continue;
      if (errno != ENOSPC) return os_error(errno, "cannot write", path_);
      piece = piece > 4096 ? piece / 16 : piece / 64;
    }
    ::fsync(file_.get());  // may fail with ENOSPC, which is the goal
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return {};
}

void Ballast::free() {
  if (!file_.valid()) return;
  // A forked process may have the file open too. A failure shows as missing space.
  static_cast<void>(::ftruncate(file_.get(), 0) == 0);
  ::unlink(path_.c_str());
  file_.reset();
}

}  // namespace oncelog::torture::full
