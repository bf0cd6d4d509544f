// Deletes the group offsets of topics that were deleted from a cluster.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "oncelog/offset_store.h"

#include "tools/broker/coordination/led_partitions.h"
#include "tools/broker/net/lifetime.h"

namespace oncelog::tools::broker {

class Broker;

/// The first pass over a topic runs at once. It can miss commits that are still being replicated
/// and partitions that are still loading, so `retry` repeats it until a later pass has covered
/// every partition. A topic that was created again is left alone from then on.
///
/// THREADS  the loop's.
class DeletedTopicOffsets {
 public:
  /// `partitions` are those of __consumer_offsets.
  DeletedTopicOffsets(Broker& broker, std::shared_ptr<OffsetStore> offsets,
                      const LedPartitions& partitions);

  void add(const std::string& topic);
  void retry();

 private:
  void remove(const std::string& topic, bool is_last);

  Broker& broker_;
  const std::shared_ptr<OffsetStore> offsets_;
  const LedPartitions& partitions_;
  std::map<std::string, int> running_;  // the passes under way, for each unfinished topic
  Lifetime lifetime_;
};

}  // namespace oncelog::tools::broker
