// A named address on which the broker accepts connections.
#pragma once

#include <string>

#include "tools/broker/net/network.h"

namespace oncelog::tools::broker {

/// `SecurityOptions::of(name)` has its protocol.
struct Listener {
  std::string name;          ///< in upper case
  Endpoint advertised = {};  ///< given to clients and to the controller; port 0: the bound port
  Endpoint bound = {};       ///< used only by `oncelog serve`; an empty host means all interfaces
};

}  // namespace oncelog::tools::broker
