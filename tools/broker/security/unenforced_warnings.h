// Warns about the parts of Kafka's metadata that oncelog does not implement.
#pragma once

#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Logs each warning once.
class UnenforcedWarnings {
 public:
  void check(const ClusterMetadata& image) {
    if (!image.quotas.empty() && !std::exchange(has_quotas_, true)) {
      log_event(Level::kWarn, "quotas_ignored", "broker",
                "the metadata log has client quotas, which this broker does not enforce");
    }
    if (!image.delegation_tokens.empty() && !std::exchange(has_tokens_, true)) {
      log_event(Level::kWarn, "delegation_tokens_ignored", "broker",
                "the metadata log has delegation tokens, which this broker does not accept");
    }
  }

 private:
  bool has_quotas_ = false;
  bool has_tokens_ = false;
};

}  // namespace oncelog::tools::broker
