// getaddrinfo on a detached thread, which signals an eventfd.
#include "tools/broker/net/resolver.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <cstring>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <netdb.h>

#include "storage/base/assert.h"
#include "tools/broker/net/descriptor.h"
#include "tools/common/process/thread.h"

namespace oncelog::tools::broker {

Result<SocketAddresses> look_up(const Endpoint& endpoint, int flags) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int failed =
      ::getaddrinfo(endpoint.host.c_str(), std::to_string(endpoint.port).c_str(), &wanted, &found);
  if (failed != 0)
    return make_error(ErrorCode::kIo, std::string("cannot resolve: ") + ::gai_strerror(failed));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  SocketAddresses addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    SocketAddress& address = addresses.emplace_back();
    std::memcpy(&address.storage, entry->ai_addr, entry->ai_addrlen);
    address.size = entry->ai_addrlen;
  }
  return addresses;
}

struct Resolver::Lookup {
  Descriptor finished{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::mutex mutex;
  std::optional<Result<SocketAddresses>> result;  // guarded by mutex
};

Resolver::~Resolver() {
  if (is_busy()) release();
}

std::shared_ptr<Resolver::Lookup> Resolver::release() {
  loop_.forget(lookup_->finished.get());
  return std::exchange(lookup_, nullptr);
}

void Resolver::resolve(const Endpoint& endpoint, const Done& done) {
  ONCELOG_ASSERT(!is_busy());
  Result<SocketAddresses> numeric = look_up(endpoint, AI_NUMERICHOST);
  if (numeric.ok()) return done(std::move(numeric));
  if (Status started = start(endpoint, done); !started.ok()) done(std::move(started).error());
}

Status Resolver::start(const Endpoint& endpoint, const Done& done) {
  const auto lookup = std::make_shared<Lookup>();
  if (!lookup->finished.is_open()) return system_error("cannot start a name lookup");
  ONCELOG_TRY(loop_.watch(lookup->finished.get(), EPOLLIN, [this, done](std::uint32_t) {
    std::unique_lock lock(lookup_->mutex);
    std::optional<Result<SocketAddresses>> result = std::exchange(lookup_->result, std::nullopt);
    lock.unlock();
    if (!result) return;  // a late event for an earlier descriptor with this number
    release();
    done(std::move(*result));
  }));
  lookup_ = lookup;
  Result<std::thread> thread = start_thread("a name lookup", [lookup, endpoint] {
    Result<SocketAddresses> result = look_up(endpoint, 0);
    {
      const std::lock_guard lock(lookup->mutex);
      lookup->result = std::move(result);
    }
    ::eventfd_write(lookup->finished.get(), 1);
  });
  if (thread.ok()) {
    thread->detach();
  } else {
    release();
  }
  return thread.status();
}

}  // namespace oncelog::tools::broker
