// Recording to a synced file or over TCP.
#include "tools/torture/power/ack_link.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <span>
#include <thread>
#include <utility>

#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"
#include "tools/torture/power/ack_record.h"

namespace oncelog::torture {
namespace {

/// A peer that acknowledges nothing for so long is gone.
constexpr auto kPeerTimeout = std::chrono::seconds(30);
constexpr auto kPeerPause = std::chrono::microseconds(50);

Result<int> open_file(const std::string& path) {
  ONCELOG_TRY_ASSIGN(UniqueFd file, PathGuard().open(path, O_WRONLY | O_CREAT | O_APPEND, 0644,
                                                     "cannot open the acknowledgement file"));
  const int descriptor = file.release();
  struct stat facts {};
  if (::fstat(descriptor, &facts) != 0 || facts.st_size != 0) {
    ::close(descriptor);
    return make_error(ErrorCode::kAlreadyExists, "holds the acknowledgements of an earlier run")
        .at(path);
  }
  const std::string folder = std::filesystem::path(path).parent_path().string();
  const int directory = ::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_CLOEXEC);
  const bool synced = directory >= 0 && ::fsync(directory) == 0;
  if (directory >= 0) ::close(directory);
  if (synced) return descriptor;
  ::close(descriptor);
  return os_error(errno, "cannot sync the directory of the acknowledgement file", path);
}

Result<int> connect_to(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int code = ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found); code != 0) {
    return make_error(ErrorCode::kIo,
                      std::string("cannot look up the host: ") + ::gai_strerror(code))
        .at(host);
  }
  int descriptor = -1;
  for (const addrinfo* at = found; at != nullptr && descriptor < 0; at = at->ai_next) {
    descriptor = ::socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC, at->ai_protocol);
    if (descriptor >= 0 && ::connect(descriptor, at->ai_addr, at->ai_addrlen) != 0)
      ::close(std::exchange(descriptor, -1));
  }
  ::freeaddrinfo(found);
  if (descriptor < 0)
    return os_error(errno, "cannot connect to the acknowledgement collector", host + ':' + port);
  const int yes = 1;
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  return descriptor;
}

/// These events must be recorded before the log sees the request.
bool is_request(Event::Kind kind) {
  return kind == Event::Kind::kOpened || kind == Event::Kind::kSubmitted ||
         kind == Event::Kind::kTruncating || kind == Event::Kind::kDeleting ||
         kind == Event::Kind::kRestarting;
}

}  // namespace

bool AckLink::is_address(const std::string& where) {
  const std::size_t colon = where.find_last_of(':');
  return colon != std::string::npos && colon + 1 < where.size() && !where.contains('/') &&
         where.find_first_not_of("0123456789", colon + 1) == std::string::npos;
}

Result<std::unique_ptr<AckLink>> AckLink::open(const std::string& where, std::uint64_t seed,
                                               std::function<void(const Error&)> failed) {
  const bool is_socket = is_address(where);
  const std::size_t colon = where.find_last_of(':');
  ONCELOG_TRY_ASSIGN(
      const int descriptor,
      is_socket ? connect_to(where.substr(0, colon), where.substr(colon + 1)) : open_file(where));
  std::unique_ptr<AckLink> link(new AckLink(descriptor, is_socket, std::move(failed)));
  const std::string header = ack_header(seed);
  const auto bytes = std::as_bytes(std::span(header));
  link->pending_.assign(bytes.begin(), bytes.end());
  ONCELOG_TRY(link->send());
  return link;
}

AckLink::~AckLink() {
  ::close(descriptor_);
}

void AckLink::record(const Event& event) {
  const EncodedEvent bytes = encode(event);
  pending_.insert(pending_.end(), bytes.begin(), bytes.end());
  ++events_;
  if (is_request(event.kind)) push();
}

void AckLink::push() {
  if (pending_.empty()) return;
  const Status sent = send();
  if (sent.ok()) return;
  failed_(sent.error());
  std::abort();  // the request was not recorded, so this must not return
}

Status AckLink::send() {
  std::span<const std::byte> left = pending_;
  while (!left.empty()) {
    const ssize_t n = is_socket_ ? ::send(descriptor_, left.data(), left.size(), MSG_NOSIGNAL)
                                 : ::write(descriptor_, left.data(), left.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return os_error(errno, "cannot record acknowledgements", {});
    left = left.subspan(static_cast<std::size_t>(n));
  }
  pending_.clear();
  if (is_socket_) return wait_for_peer();
  if (::fdatasync(descriptor_) != 0) return os_error(errno, "cannot sync the acknowledgements", {});
  return {};
}

Status AckLink::wait_for_peer() const {
  const auto give_up = std::chrono::steady_clock::now() + kPeerTimeout;
  while (true) {
    // A collector replies to each piece, which avoids TCP's delayed acknowledgement.
    std::array<char, 256> ignored{};
    while (::recv(descriptor_, ignored.data(), ignored.size(), MSG_DONTWAIT) > 0) {
    }
    int unacknowledged = 0;
    if (::ioctl(descriptor_, SIOCOUTQ, &unacknowledged) != 0)
      return os_error(errno, "cannot query the socket's send queue", {});
    if (unacknowledged == 0) return {};
    if (std::chrono::steady_clock::now() >= give_up)
      return make_error(ErrorCode::kIo, "the collector stopped accepting acknowledgements");
    std::this_thread::sleep_for(kPeerPause);
  }
}

}  // namespace oncelog::torture
