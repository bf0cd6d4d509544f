// Creates a cluster's internal topics when a client first needs them.
#pragma once

#include <map>
#include <string>

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

class Forwarder;

/// THREADS  the loop's.
class InternalTopicCreator {
 public:
  InternalTopicCreator(Node& broker, Forwarder& forwarder)
      : broker_(broker), forwarder_(forwarder) {}

  /// Asks the controller for the topic, with Kafka's settings. Returns a message for the client,
  /// which includes the reason if the previous attempt was refused.
  std::string create(KeyType type);

 private:
  Node& broker_;
  Forwarder& forwarder_;
  std::map<std::string, std::string> refusals_;  // by topic; each reason is logged once
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
