// Ignores SIGPIPE, and occupies the descriptors of closed standard streams.
#include "tools/common/standard_streams.h"

#include <fcntl.h>

#include <csignal>

namespace oncelog::tools {

void guard_standard_streams() {
  // A closed pipe must not kill a command that is modifying files.
  std::signal(SIGPIPE, SIG_IGN);
  // The next file to be opened would get the number of a closed stream.
  for (int fd = 0; fd < 3; ++fd) {
    if (::fcntl(fd, F_GETFD) < 0) {
      static_cast<void>(::open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY));
    }
  }
}

}  // namespace oncelog::tools
