// The logs of Kafka's internal topics, which a store's own parts write.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "oncelog/log_options.h"
#include "oncelog/result.h"

#include "txn/log/log_core.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// Most partitions that an internal topic may have here.
inline constexpr std::int32_t kInternalPartitionsMax = 1000;

/// As Kafka creates these topics: compacted, never compressed, each record durable before it
/// counts.
LogOptions internal_log_options();

/// Opens or creates the partitions 0 to `partitions` - 1 of a topic and calls `load` with each.
/// Those that exist come first: when `load` finds that they were made for another number of
/// partitions, none is created. Logs that are open already, as after `Store::open_logs`, get the
/// options they need; one that has failed is opened anew. kInvalidArgument when the topic has more
/// partitions.
Status open_internal_logs(StoreCore& store, std::string_view topic, std::int32_t partitions,
                          const std::function<Status(const std::shared_ptr<LogCore>&)>& load);

}  // namespace oncelog
