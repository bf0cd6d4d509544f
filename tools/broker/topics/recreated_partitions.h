// Lets an empty directory take the place of a single node's tiered partition, and continue its
// history in the bucket.
//
// THREADS  any thread; calls block.
#pragma once

#include <vector>

#include "oncelog/store.h"

#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools::broker {

/// Gives the directory its topic's id if it has no id and has never had a record. It precedes the
/// opening of the log.
Status identify_recreated_partition(Io& io, const LogSummary& log, const TopicId& id);
/// Gives such logs the leader epoch of their topic's other partitions, and starts their comparison
/// with the bucket. On a node that a restore has replaced, they are therefore fenced too.
void lead_recreated_partitions(const std::vector<OpenOutcome>& logs);

}  // namespace oncelog::tools::broker
