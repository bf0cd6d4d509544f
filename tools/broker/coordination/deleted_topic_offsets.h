// Deletes the group offsets of topics that were deleted from a cluster.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "oncelog/offset_store.h"

#include "tools/broker/coordination/coordinated_partitions.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

/// The first pass over a topic runs at once. It can miss commits that are still being replicated
/// and partitions that are still loading, so `retry` repeats it until a later pass has covered
/// every partition. A topic that was created again is left alone from then on.
///
/// THREADS  the loop's.
class DeletedTopicOffsets {
 public:
  /// `partitions` are those of __consumer_offsets.
  DeletedTopicOffsets(Node& broker, std::shared_ptr<OffsetStore> offsets,
                      const CoordinatedPartitions& partitions);

  void add(const std::string& topic);
  void retry();

 private:
  void remove(const std::string& topic, bool is_last);

  Node& broker_;
  const std::shared_ptr<OffsetStore> offsets_;
  const CoordinatedPartitions& partitions_;
  std::map<std::string, int> running_;  // the passes under way, for each unfinished topic
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
