// `Store::back_up`: copies all logs of a running store as of one instant.
//
// THREADS  any thread outside the shards; blocks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "txn/datadir/store_io.h"
#include "txn/shard/shard.h"
#include "txn/store/data_dir_set.h"
#include "txn/store/log_registry.h"

namespace oncelog {

struct BackupSource {
  StoreIo& io;
  Shard& control;
  const DataDirSet& directories;
  const LogRegistry& registry;
  std::function<Status()> check_open;     ///< the store may be closed at any time
  std::vector<TopicPartition> lost_logs;  ///< they remain lost in the copy
};

Status back_up_store(const BackupSource& store, const std::string& data_dir);

}  // namespace oncelog
