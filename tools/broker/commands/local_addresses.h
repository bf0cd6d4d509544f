// This machine's name, and sockets for all addresses of a name. Calls block.
#pragma once

#include <string>
#include <vector>

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/network.h"

namespace oncelog::tools {

/// As Java's getCanonicalHostName: the name of the host name's address, or else the host name.
Result<std::string> full_host_name();

/// Opens a socket for each address of `endpoint` that this machine has, all on the same port.
/// `open` is `bind_to` or `listen_on`. Errors: those of `open`.
Result<std::vector<broker::Descriptor>> open_sockets(
    broker::Endpoint endpoint,
    Result<broker::Descriptor> (*open)(const std::string&, std::int32_t));

}  // namespace oncelog::tools
