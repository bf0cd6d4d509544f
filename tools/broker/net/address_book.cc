// Shares lookups between links, and rotates their results.
#include "tools/broker/net/address_book.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace oncelog::tools::broker {

SocketAddresses AddressBook::Entry::in_turn() const {
  SocketAddresses rotated = addresses;
  std::rotate(rotated.begin(),
              rotated.begin() + static_cast<std::ptrdiff_t>(failures % rotated.size()),
              rotated.end());
  return rotated;
}

void AddressBook::resolve(const Endpoint& endpoint, Resolver::Done done) {
  constexpr std::int64_t kValidMs = 30'000;  // as in the JVM
  Entry& entry = entry_of(endpoint);
  const bool is_recent =
      !entry.addresses.empty() && std::abs(loop_.now_ms() - entry.resolved_ms) < kValidMs;
  if (!is_recent) entry.waiting.push_back(std::exchange(done, nullptr));
  if (!entry.resolver.is_busy()) {
    entry.resolver.resolve(endpoint, [this, &entry](Result<SocketAddresses> found) {
      if (found.ok()) {
        entry.addresses = *found;
        entry.resolved_ms = loop_.now_ms();
        found = entry.in_turn();
      }
      for (const Resolver::Done& waiting : std::exchange(entry.waiting, {}))
        waiting(found);
    });
  }
  if (is_recent) done(entry.in_turn());
}

}  // namespace oncelog::tools::broker
