// The target cluster's settings that constrain a migration, as far as the principal may read them.
#pragma once

#include <cstdint>
#include <optional>

#include "tools/cli/migrate/kafka_client.h"

namespace oncelog::tools::migrate {

struct ClusterLimits {
  Properties topic_defaults;
  std::int64_t offsets_batch_bytes = 0;  ///< of __consumer_offsets; Kafka's default if unknown
  std::optional<std::int64_t> offset_metadata_bytes;
  std::optional<std::int64_t> request_bytes;
  std::optional<std::int64_t> transaction_timeout_ms;
};

/// Errors: kBusy. A denied request only leaves limits unknown.
Result<ClusterLimits> read_cluster_limits(const Client& admin, const ClusterLayout& layout);

}  // namespace oncelog::tools::migrate
