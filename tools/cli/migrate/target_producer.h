// Configures and initializes the producer of a migration.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/cli/migrate/kafka_client.h"

namespace oncelog::tools::migrate {

struct ProducerOptions {
  std::string transactional_id;  ///< empty: an idempotent producer without transactions
  std::int64_t batch_bytes = 0;
  std::optional<std::int64_t> transaction_timeout_ms_max;  ///< the cluster's, if known
};

struct TargetProducer {
  Client client;
  std::int64_t transaction_timeout_ms = 0;  ///< 0 without transactions
};

/// Takes the longest transaction timeout that the cluster accepts, up to an hour or the user's
/// transaction.timeout.ms. Fences earlier runs and waits until their last transaction has ended.
/// If the cluster's limit is unknown, the default is 15 minutes, halved until it is accepted.
Result<TargetProducer> open_producer(const Connection& connection, const ProducerOptions& options,
                                     Client::DeliveryCallback on_delivery);

/// Checks that `open_producer` would succeed, without fencing a running migration.
Status probe_producer(const Connection& connection, const ProducerOptions& options);

/// The codecs that librdkafka was built with. REQUIRES: `load_rdkafka` succeeds.
std::vector<Codec> available_codecs();

}  // namespace oncelog::tools::migrate
