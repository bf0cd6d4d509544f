// A broker as an endpoint, reached through librdkafka.
#pragma once

#include <memory>
#include <string>

#include "tools/bench/e2e/endpoint.h"
#include "tools/bench/e2e/serve_process.h"
#include "tools/common/kafka_client/client.h"

namespace oncelog::tools::bench {

struct BrokerSettings {
  kafka_client::Connection connection;
  Properties topic_config = {};
  /// The topic must exist and be empty, and is neither configured nor deleted.
  bool uses_existing_topic = false;
};

/// Errors:
/// - kInvalidArgument: a property would change the target or the isolation level.
Status check_benchmark_properties(const Properties& properties);
/// The benchmark's client settings with the user's applied. Hides values that may be secret.
std::string client_settings_text(const Properties& overrides);

/// `process` is null, or the broker at that address, which then ends with the endpoint.
/// Errors:
/// - kUnsupported: librdkafka is missing.
/// - kBusy: the broker is unreachable.
Result<std::unique_ptr<Endpoint>> open_kafka_endpoint(BrokerSettings settings,
                                                      std::unique_ptr<ServeProcess> process);

}  // namespace oncelog::tools::bench
