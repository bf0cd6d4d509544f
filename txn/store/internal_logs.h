// The logs of Kafka's internal topics, which the coordinator and the offset store write.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/internal_partitions.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "txn/log/log_core.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// The maximum partition count of an internal topic.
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

/// Opens or creates the partitions 0 to `partitions` - 1 of a topic and calls `load` with each.
/// Existing partitions are loaded first, so none is created if `load` finds that they were written
/// for a different partition count. Logs that are already open, as after `Store::open_logs`, get
/// the required options, and a failed one is reopened. kInvalidArgument if the topic has more
/// partitions, if the embedder sets the high watermark of one, or if `config`, which changes those
/// options, is invalid.
Status open_internal_logs(StoreCore& store, std::string_view topic, std::int32_t partitions,
                          const std::map<std::string, std::string>& config,
                          const std::function<Status(const std::shared_ptr<LogCore>&)>& load);

}  // namespace oncelog
