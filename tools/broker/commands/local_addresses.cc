// Forward and reverse lookups.
#include "tools/broker/commands/local_addresses.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <netdb.h>

#include "tools/broker/net/resolver.h"
#include "tools/broker/server/server.h"

namespace oncelog::tools {

namespace {

/// The distinct results of getnameinfo for the addresses of `host`. As in Java, IPv4 comes first.
std::vector<std::string> names_of_addresses(const std::string& host, int flags) {
  std::vector<std::string> names;
  if (host.empty()) return names;
  Result<broker::SocketAddresses> found = broker::look_up({host, 0}, 0);
  if (!found.ok()) return names;
  std::stable_partition(found->begin(), found->end(), [](const broker::SocketAddress& address) {
    return address.storage.ss_family == AF_INET;
  });
  for (const broker::SocketAddress& address : *found) {
    std::array<char, NI_MAXHOST> name{};
    if (::getnameinfo(reinterpret_cast<const sockaddr*>(&address.storage), address.size,
                      name.data(), name.size(), nullptr, 0, flags) == 0 &&
        std::ranges::count(names, std::string(name.data())) == 0)
      names.emplace_back(name.data());
  }
  return names;
}

}  // namespace

Result<std::string> full_host_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0)
    return broker::system_error("cannot read the host name");
  const std::vector<std::string> full = names_of_addresses(name.data(), NI_NAMEREQD);
  return full.empty() ? std::string(name.data()) : full.front();
}

Result<std::vector<broker::Descriptor>> open_sockets(
    broker::Endpoint endpoint,
    Result<broker::Descriptor> (*open)(const std::string&, std::int32_t)) {
  std::vector<std::string> hosts = names_of_addresses(endpoint.host, NI_NUMERICHOST);
  if (hosts.empty()) hosts.push_back(endpoint.host);  // all interfaces, or `open` reports the name
  std::vector<broker::Descriptor> sockets;
  Status unavailable;
  for (const std::string& host : hosts) {
    Result<broker::Descriptor> socket = open(host, endpoint.port);
    if (socket.ok()) {
      endpoint.port = broker::port_of(*socket);
      sockets.push_back(std::move(*socket));
    } else if (socket.error().sys_errno == EADDRNOTAVAIL ||
               socket.error().sys_errno == EAFNOSUPPORT) {
      unavailable = socket.status();
    } else {
      return socket.error();
    }
  }
  if (sockets.empty()) return unavailable.error();
  return sockets;
}

}  // namespace oncelog::tools
