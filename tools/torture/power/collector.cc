// One TCP connection into one file.
#include "tools/torture/power/collector.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"
#include "storage/io/unique_fd.h"

namespace oncelog::torture {
namespace {

/// A machine that lost power sends nothing, so keepalive probes detect it.
constexpr int kSilenceSeconds = 10;
constexpr int kProbes = 3;

void ask_when_silent(int connection) {
  const int yes = 1;
  ::setsockopt(connection, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof(yes));
  ::setsockopt(connection, IPPROTO_TCP, TCP_KEEPIDLE, &kSilenceSeconds, sizeof(kSilenceSeconds));
  ::setsockopt(connection, IPPROTO_TCP, TCP_KEEPINTVL, &kSilenceSeconds, sizeof(kSilenceSeconds));
  ::setsockopt(connection, IPPROTO_TCP, TCP_KEEPCNT, &kProbes, sizeof(kProbes));
  ::setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
}

bool write_all(int descriptor, const char* bytes, std::size_t count) {
  while (count > 0) {
    const ssize_t n = ::write(descriptor, bytes, count);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    bytes += n;
    count -= static_cast<std::size_t>(n);
  }
  return true;
}

}  // namespace

Result<Collector> Collector::listen(std::uint16_t port) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (listener < 0) return os_error(errno, "cannot create a socket", {});
  Collector collector(listener, port);
  const int yes = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_ANY);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t bytes = sizeof(address);
  if (::bind(listener, generic, bytes) != 0 || ::listen(listener, 1) != 0 ||
      ::getsockname(listener, generic, &bytes) != 0)
    return os_error(errno, "cannot listen on port " + std::to_string(port), {});
  collector.port_ = ntohs(address.sin_port);
  return collector;
}

Collector::~Collector() {
  if (listener_ >= 0) ::close(listener_);
}

Result<std::uint64_t> Collector::collect(const std::string& path) const {
  ONCELOG_TRY_ASSIGN(const UniqueFd file,
                     PathGuard().open(path, O_WRONLY | O_CREAT | O_APPEND, 0644,
                                      "cannot open the acknowledgement file"));
  struct stat facts {};
  if (::fstat(file.get(), &facts) != 0 || facts.st_size != 0)
    return make_error(ErrorCode::kAlreadyExists, "holds the acknowledgements of an earlier run")
        .at(path);
  int accepted = -1;
  do {
    accepted = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
  } while (accepted < 0 && errno == EINTR);
  if (accepted < 0) return os_error(errno, "cannot accept a connection", {});
  const UniqueFd connection(accepted);
  ask_when_silent(connection.get());
  std::uint64_t total = 0;
  while (true) {
    std::array<char, 65536> chunk{};
    const ssize_t n = ::read(connection.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return total;  // closed, reset or timed out
    if (!write_all(file.get(), chunk.data(), static_cast<std::size_t>(n)))
      return os_error(errno, "cannot write the acknowledgements", path);
    total += static_cast<std::uint64_t>(n);
    const char response = '.';
    static_cast<void>(::send(connection.get(), &response, 1, MSG_NOSIGNAL | MSG_DONTWAIT));
  }
}

}  // namespace oncelog::torture
