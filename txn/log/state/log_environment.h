// The services of a store that a log uses. Whoever calls a log must keep its store alive. Its
// destructor needs only `io` and `cache`, which the log therefore shares with the store.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/store_options.h"

#include "storage/io/shared_sync.h"
#include "storage/journal/journal_writer.h"
#include "storage/writer/commit_pipeline.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/segment/log_segment.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/shard/checkpoint_queue.h"
#include "txn/shard/maintenance_queue.h"
#include "txn/shard/shard.h"
#include "txn/shard/shard_route.h"
#include "txn/shard/shard_timers.h"

namespace oncelog {

class CodecWorkers;
class RemoteServices;

/// A log's data directory and shard. They change together when the log is moved.
struct LogPlacement {
  DataDir* data_dir = nullptr;
  Shard* shard = nullptr;
  MaintenanceQueue* maintenance = nullptr;
  CheckpointQueue* checkpoints = nullptr;
  ShardTimers* deadlines = nullptr;  ///< run by the shard's tick; null without periodic work
  CommitPipeline* pipeline = nullptr;

  /// Null if every log syncs its own segment.
  JournalWriter* journal() const { return pipeline->journal(); }
};

struct LogEnvironment : LogPlacement {
  void place(const LogPlacement& placement) { LogPlacement::operator=(placement); }

  Clock* clock = nullptr;
  ShardRoute* route = nullptr;  ///< set by the log, which owns it
  std::shared_ptr<Io> io;
  std::shared_ptr<SegmentCache> cache;
  SharedSync* shared_sync = nullptr;
  FileSystem* files = nullptr;
  CodecWorkers* codecs = nullptr;
  RemoteServices* remote = nullptr;
  bool saves_epochs_first = false;  ///< see AppendPreparer
  SettingsUser settings_user = SettingsUser::kLibrary;
  std::function<void(StoreEvent::Kind, const TopicPartition&, std::string)> notify;
  /// Called with the options of a log that was opened or reconfigured.
  std::function<void(const TopicPartition&, const LogOptions& before, const LogOptions& now,
                     SettingsUser)>
      check_settings;
};

}  // namespace oncelog
