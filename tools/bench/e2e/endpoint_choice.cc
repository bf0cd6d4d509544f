// Parses the endpoint options and opens the endpoints.
#include "tools/bench/e2e/endpoint_choice.h"

#include <set>
#include <utility>

#include "tools/bench/e2e/library_endpoint.h"
#include "tools/bench/measure/commit_option.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr const char* kLibraryName = "library";
constexpr const char* kServeName = "serve";

struct NamedAddress {
  std::string name;
  std::string address;
};

Result<std::vector<NamedAddress>> parse_brokers(const EndpointArguments& arguments) {
  std::set<std::string> names;
  if (arguments.in_process) names.insert(kLibraryName);
  if (arguments.serve) names.insert(kServeName);
  std::vector<NamedAddress> brokers;
  for (const std::string& given : arguments.brokers) {
    const std::size_t equals = given.find('=');
    NamedAddress broker{given.substr(0, equals),
                        equals == std::string::npos ? given : given.substr(equals + 1)};
    // librdkafka would assume localhost or port 9092 for a missing part.
    const std::size_t colon = broker.address.rfind(':');
    if (broker.name.empty() || colon == std::string::npos || colon + 1 == broker.address.size() ||
        broker.address.starts_with(':') ||
        broker.address.find_first_of(", /") != std::string::npos ||
        broker.address.find_first_not_of("0123456789", colon + 1) != std::string::npos) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("--broker {}: expected [NAME=]HOST:PORT", given));
    }
    if (!names.insert(broker.name).second) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("--broker {}: the name {} is already in use", given, broker.name));
    }
    brokers.push_back(std::move(broker));
  }
  return brokers;
}

Status add_settings(const std::vector<std::string>& settings, const char* option,
                    Properties& into) {
  for (const std::string& setting : settings) {
    const auto parsed = parse_property(setting);
    if (!parsed.ok())
      return make_error(ErrorCode::kInvalidArgument, text("{}: expected NAME=VALUE", option));
    into[parsed->first] = parsed->second;
  }
  return {};
}

Result<BrokerSettings> broker_settings_of(const EndpointArguments& arguments, int timeout_ms) {
  BrokerSettings settings;
  settings.connection.timeout_ms = timeout_ms;
  Properties& properties = settings.connection.properties;
  if (!arguments.client_config.empty()) {
    ONCELOG_TRY_ASSIGN(const std::string lines, read_text_file(arguments.client_config));
    const auto parsed = parse_properties(lines);
    if (!parsed.ok()) return Error(parsed.error()).at(arguments.client_config);
    for (const std::string& warning : parsed->warnings)
      print_error(text("warning: {}: {}", arguments.client_config, warning));
    properties = parsed->values;
    properties.erase("bootstrap.servers");  // providers include it; --broker decides
  }
  ONCELOG_TRY(add_settings(arguments.properties, "-X", properties));
  ONCELOG_TRY(add_settings(arguments.topic_config, "--topic-config", settings.topic_config));
  ONCELOG_TRY(check_benchmark_properties(properties));
  return settings;
}

Result<std::unique_ptr<Endpoint>> open_own_broker(const EndpointArguments& arguments,
                                                  const std::string& directory,
                                                  BrokerSettings settings) {
  ONCELOG_TRY_ASSIGN(auto process, ServeProcess::start(directory,
                                                       {"--commit", arguments.commit,
                                                        "--durability", arguments.durability},
                                                       settings.connection.timeout_ms));
  settings.connection.brokers = process->address();
  return open_kafka_endpoint(std::move(settings), std::move(process));
}

}  // namespace

void add_endpoint_options(Command& command, EndpointArguments& arguments) {
  command
      .flag("--library", arguments.in_process, "measure the library (default if no other is given)")
      .flag("--serve", arguments.serve, "start `oncelog serve` on a loopback port and measure it")
      .texts("--broker", arguments.brokers, "[NAME=]HOST:PORT of a broker to measure; repeatable")
      .text("--topic", arguments.topic,
            "an existing, empty topic on each --broker, which keeps the records (default: a "
            "temporary one)")
      .choice("--durability", arguments.durability, {"durable", "written"},
              "of the library and of --serve, where acks=all always waits for the flush")
      .texts("-X,--property", arguments.properties, "a librdkafka property NAME=VALUE; repeatable")
      .text("--client-config", arguments.client_config, "a file of librdkafka properties")
      .texts("--topic-config", arguments.topic_config,
             "NAME=VALUE for the topics on all brokers; repeatable");
  add_commit_option(command, arguments.commit);
}

Error endpoint_error(const std::string& name, Error error) {
  error.message = text("{}: {}", name, error.message);
  return error;
}

Result<Endpoints> open_endpoints(const EndpointArguments& arguments, const std::string& directory,
                                 int timeout_ms) {
  ONCELOG_TRY_ASSIGN(const std::vector<NamedAddress> brokers, parse_brokers(arguments));
  ONCELOG_TRY_ASSIGN(BrokerSettings settings, broker_settings_of(arguments, timeout_ms));
  const bool has_broker = arguments.serve || !brokers.empty();
  if (!has_broker && !(settings.connection.properties.empty() && settings.topic_config.empty())) {
    return make_error(ErrorCode::kInvalidArgument,
                      "-X, --client-config and --topic-config need --broker or --serve");
  }
  if (!arguments.topic.empty() && brokers.empty())
    return make_error(ErrorCode::kInvalidArgument, "--topic needs --broker");
  if (!arguments.topic.empty() && !settings.topic_config.empty())
    return make_error(ErrorCode::kInvalidArgument,
                      "--topic-config cannot change an existing --topic");
  Endpoints endpoints;
  if (has_broker) endpoints.client_settings = client_settings_text(settings.connection.properties);
  const auto add = [&](const std::string& name, Result<std::unique_ptr<Endpoint>> opened,
                       bool is_temporary) -> Status {
    if (!opened.ok()) return endpoint_error(name, opened.error());
    endpoints.all.push_back({name, std::move(opened).value(), is_temporary});
    return {};
  };
  if (arguments.serve)
    ONCELOG_TRY(add(kServeName, open_own_broker(arguments, directory, settings), true));
  settings.uses_existing_topic = !arguments.topic.empty();
  for (const NamedAddress& broker : brokers) {
    settings.connection.brokers = broker.address;
    ONCELOG_TRY(add(broker.name, open_kafka_endpoint(settings, nullptr), false));
  }
  if (has_broker && !arguments.in_process) return endpoints;
  const Durability durability =
      arguments.durability == "durable" ? Durability::kDurable : Durability::kWritten;
  ONCELOG_TRY(add(
      kLibraryName,
      open_library_endpoint(directory, strategy_named(arguments.commit), durability, timeout_ms),
      true));
  return endpoints;
}

}  // namespace oncelog::tools::bench
