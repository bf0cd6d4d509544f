// The connections that one network loop owns.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "tools/broker/server/connection.h"

namespace oncelog::tools::broker {

/// THREADS  that loop's. LIFETIME  the loop has stopped before this is destroyed.
class LoopConnections {
 public:
  explicit LoopConnections(EventLoop& loop) : loop_(loop) {}

  EventLoop& loop() const { return loop_; }
  /// Starts `connection`. Calls `callbacks.closed` even if that fails.
  void add(std::uint64_t id, const std::shared_ptr<Connection>& connection,
           const Connection::Callbacks& callbacks) {
    const auto closed = [this, id, report = callbacks.closed] {
      connections_.erase(id);
      report();
    };
    connections_.emplace(id, connection);
    if (!connection->start({callbacks.authenticated, closed}).ok()) closed();
  }
  /// Ignores an unknown id.
  void close(std::uint64_t id, const std::string& why) {
    if (const auto found = connections_.find(id); found != connections_.end())
      found->second->close(why);
  }
  void check_times() {
    for (const auto& [id, connection] : connections_)
      connection->check_time();
  }
  /// Begins no further request, and closes the idle connections, or all.
  void finish(bool closes_all) {
    for (const auto& [id, connection] : connections_) {
      connection->finish();
      if (closes_all || connection->is_idle()) connection->close("");
    }
  }

 private:
  EventLoop& loop_;
  std::map<std::uint64_t, std::shared_ptr<Connection>>
      connections_;  // a closed one leaves in a later task
};

}  // namespace oncelog::tools::broker
