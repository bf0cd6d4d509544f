// The logs of Kafka's internal topics, which a store's own parts write.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "oncelog/internal_partitions.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "txn/log/log_core.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// Most partitions that an internal topic may have here.
inline constexpr std::int32_t kInternalPartitionsMax = 1000;

/// kInvalidArgument, naming `option`, unless `partitions` is in range or kPartitionsFromDirectory.
Status check_internal_partitions(std::string_view option, std::int32_t partitions);

/// The partition count that the stored logs of `topic` imply. Partitions 0 to N-1 without a gap
/// imply N. Any other set implies `fallback`, or more if a higher partition exists.
std::int32_t stored_partition_count(const std::vector<LogSummary>& logs, std::string_view topic,
                                    std::int32_t fallback);

/// Returns `requested`, or for kPartitionsFromDirectory the count to open `topic` with.
std::int32_t resolve_partition_count(const Store& store, std::string_view topic,
                                     std::int32_t requested);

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
