// Creates the directories of new logs in one data directory, with shared flushes.
//
// Each is built under a `-delete` name, which oncelog and Kafka remove at startup, and renamed once
// its contents are durable. A crash therefore leaves no log without its topic id.
//
// THREADS  any thread; blocks.
#pragma once

#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"
#include "storage/io/shared_sync.h"
#include "txn/engine/datadir/data_dir.h"

namespace oncelog {

struct NewDirectory {
  TopicPartition name;
  Uuid topic_id;
  std::vector<std::byte> settings;  ///< the contents of its settings file; empty: none
  bool awaits_bucket = false;       ///< see RemoteState
  std::string path = {};            ///< its latest path; empty if it was never created
  bool is_placed = false;           ///< it has its final name, durably only if `status` is ok
  Status status = {};
};

/// Sets the last three fields of each entry. REQUIRES: no log has any of the names.
void create_partition_directories(Io& io, SharedSync& shared, DataDir& data_dir,
                                  std::vector<NewDirectory>& directories);

}  // namespace oncelog
