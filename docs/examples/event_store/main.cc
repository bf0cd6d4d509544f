// An event store that keeps its logs in ./data and listens on ./socket, until SIGINT or SIGTERM.
// docs/guides/event-store.md describes its protocol.
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/un.h>

#include <csignal>
#include <filesystem>
#include <iostream>

#include "streams.h"

static oncelog::Error system_error(const char* message) {
  return {.code = oncelog::ErrorCode::kIo, .message = message, .sys_errno = errno, .path = {}};
}

static oncelog::Result<int> listen_on_socket() {
  const sockaddr_un address{AF_UNIX, "socket"};
  // The store's lock shows that an old socket has no server.
  if (std::filesystem::is_socket("socket")) ::unlink("socket");
  const int listener = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener, SOMAXCONN) != 0)
    return system_error("cannot listen on ./socket");
  std::cout << "listening\n" << std::flush;
  return listener;
}

static oncelog::Status serve(Streams& streams, int signals, std::size_t clients_max) {
  ONCELOG_TRY(streams.load());
  ONCELOG_TRY_ASSIGN(const int listener, listen_on_socket());
  oncelog::Store& store = *streams.backend.store;
  for (std::vector<std::shared_ptr<Client>> clients;;) {
    std::vector<pollfd> watched{{store.native_handle(), POLLIN, 0},
                                {signals, POLLIN, 0},
                                {clients.size() < clients_max ? listener : -1, POLLIN, 0}};
    for (const auto& client : clients)
      watched.push_back({client->socket, client->interest(), 0});
    if (::poll(watched.data(), watched.size(), -1) < 0 && errno != EINTR)
      return system_error("cannot poll");
    if (watched[1].revents != 0) return {};
    store.poll();  // runs the callbacks
    for (std::size_t i = 0; i < clients.size(); ++i) {
      if (watched[3 + i].revents != 0) clients[i]->transfer();
      if (clients[i]->is_ready()) streams.run(clients[i]);
    }
    std::erase_if(clients, [](const auto& client) { return client->socket < 0; });
    if (watched[2].revents == 0) continue;
    const int socket = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK);
    if (socket >= 0) clients.push_back(std::make_shared<Client>(Client{socket}));
  }
}

static oncelog::Status run() {
  sigset_t stops;
  ::sigemptyset(&stops);
  ::sigaddset(&stops, SIGINT);
  ::sigaddset(&stops, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &stops, nullptr);
  const int signals = ::signalfd(-1, &stops, 0);
  rlimit files{};
  if (signals < 0 || ::getrlimit(RLIMIT_NOFILE, &files) != 0) return system_error("cannot start");
  files.rlim_cur = files.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &files) != 0) return system_error("cannot raise ulimit -n");

  oncelog::StoreOptions options = oncelog::broker_preset({"data"});
  options.driver = oncelog::Driver::kCaller;
  ONCELOG_TRY_ASSIGN(const oncelog::Backend backend, oncelog::Backend::open(options));
  Streams streams{.backend = backend, .streams_max = files.rlim_cur / 2};
  const oncelog::Status served = serve(streams, signals, files.rlim_cur / 8);
  const oncelog::Status closed = backend.close();  // runs the last callbacks, which use `streams`
  return served.ok() ? closed : served;
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
