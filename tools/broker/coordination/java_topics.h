// Has a Java broker create the internal topics that a broker in data-only mode must not receive.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "tools/broker/coordination/mode.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/node/node.h"
#include "tools/broker/requests/peer.h"

namespace oncelog::tools::broker {

/// A Java broker creates such a topic, with its own settings, when it is asked for a coordinator.
///
/// THREADS  the loop's.
class JavaTopics {
 public:
  explicit JavaTopics(Node& broker) : broker_(broker), timer_(broker.loop()) {}

  /// Calls `done` once the topics exist, possibly inside this call. `controller` is for messages.
  /// Errors:
  /// - kUnsupported: one is still missing after initial.broker.registration.timeout.ms.
  void await(std::string controller, std::function<void(const Status&)> done);

 private:
  void check(std::int64_t waited_ms);
  void ask(std::int32_t node, KeyType type);
  std::string explain(KeyType type) const;

  Node& broker_;
  std::string controller_;
  std::function<void(const Status&)> done_;
  std::map<std::int32_t, std::unique_ptr<Peer>> peers_;  // those with a pending request
  std::string last_failure_;
  ScopedTimer timer_;
};

}  // namespace oncelog::tools::broker
