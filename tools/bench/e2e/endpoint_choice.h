// The systems that one `bench e2e` run compares, as chosen on the command line.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tools/bench/e2e/endpoint.h"
#include "tools/bench/e2e/kafka_endpoint.h"
#include "tools/common/cli.h"

namespace oncelog::tools::bench {

struct EndpointArguments {
  bool in_process = false;
  bool serve = false;
  std::vector<std::string> brokers;  ///< [NAME=]HOST:PORT
  std::string commit;
  std::string durability;
  std::vector<std::string> properties;
  std::string client_config;
  std::vector<std::string> topic_config;
  std::string topic;  ///< exists on each of the `brokers`; empty: a temporary one
};

void add_endpoint_options(Command& command, EndpointArguments& arguments);

struct NamedEndpoint {
  std::string name;
  std::unique_ptr<Endpoint> endpoint;
  bool is_temporary = false;  ///< its data is under the benchmark's directory
};

struct Endpoints {
  std::vector<NamedEndpoint> all;  ///< `serve`, the brokers, then the library
  std::string client_settings;     ///< empty if there is no broker
};

/// Without a choice, opens only the library: no broker address is ever assumed.
Result<Endpoints> open_endpoints(const EndpointArguments& arguments, const std::string& directory,
                                 int timeout_ms);

/// Prefixes the message of a failure with the endpoint's name.
Error endpoint_error(const std::string& name, Error error);

}  // namespace oncelog::tools::bench
