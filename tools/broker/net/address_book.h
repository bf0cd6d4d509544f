// The recent name lookups of one network. They outlast links, whose timeouts may be shorter than a
// lookup.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tools/broker/net/resolver.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class AddressBook {
 public:
  explicit AddressBook(EventLoop& loop) : loop_(loop) {}

  /// Starts a lookup unless one is running. If there is a recent result, calls `done` with it at
  /// once.
  void resolve(const Endpoint& endpoint, Resolver::Done done);
  /// Makes another address the first one.
  void report_failure(const Endpoint& endpoint) { ++entry_of(endpoint).failures; }

 private:
  struct Entry {
    explicit Entry(EventLoop& loop) : resolver(loop) {}
    SocketAddresses in_turn() const;

    Resolver resolver;
    SocketAddresses addresses;
    std::int64_t resolved_ms = 0;
    std::size_t failures = 0;
    std::vector<Resolver::Done> waiting;
  };

  Entry& entry_of(const Endpoint& endpoint) {
    return entries_.try_emplace(format_endpoint(endpoint), loop_).first->second;
  }

  EventLoop& loop_;
  std::map<std::string, Entry> entries_;
};

}  // namespace oncelog::tools::broker
