// What a log needs from its store. Everything outlives the log.
#pragma once

#include <functional>
#include <string>

#include "oncelog/io.h"
#include "oncelog/store.h"

#include "storage/io/shared_sync.h"
#include "txn/datadir/data_dir.h"
#include "txn/segment/log_segment.h"
#include "txn/shard/checkpoint_queue.h"
#include "txn/shard/maintenance_queue.h"
#include "txn/shard/shard.h"
#include "txn/shard/shard_timers.h"

namespace oncelog {

struct LogEnvironment {
  Shard* shard = nullptr;
  SegmentCache* cache = nullptr;
  UpkeepLane* lane = nullptr;
  SharedSync* shared_sync = nullptr;
  CheckpointQueue* checkpoints = nullptr;
  ShardTimers* deadlines = nullptr;  ///< run by the store's tick; null without periodic work
  DataDir* root = nullptr;
  FileSystem* files = nullptr;
  Clock* clock = nullptr;
  std::function<void(StoreEvent::Kind, const TopicPartition&, std::string)> notify;
};

}  // namespace oncelog
