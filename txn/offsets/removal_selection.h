// Selects the committed offsets that a deletion or an expiry removes.
//
// LIFETIME  a selection borrows the arguments that were passed by reference.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/types.h"

#include "txn/offsets/offset_log.h"

namespace oncelog {

using TopicInUse = std::function<bool(const std::string& group, const std::string& topic)>;
using PartitionIsGone = std::function<bool(const TopicPartition& partition)>;

/// If `partitions` is empty, selects all offsets of the group.
OffsetLog::Choose offsets_of_group(const std::string& group,
                                   const std::vector<TopicPartition>& partitions);
OffsetLog::Choose offsets_of_topic(const std::string& topic);
/// Skips offsets with a pending commit, those for which `in_use`, if set, returns true, and the
/// positions of jobs whose input was not deleted.
OffsetLog::Choose expired_offsets(const TopicInUse& in_use, PartitionIsGone is_gone,
                                  TimestampMs now_ms, const OffsetStoreOptions& options);

}  // namespace oncelog
