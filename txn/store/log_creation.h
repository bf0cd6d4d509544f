// Creates the directories of new logs, with shared flushes.
//
// Each is built under a `-delete` name, which oncelog and Kafka remove at startup, and renamed once
// its contents are durable. A crash therefore leaves no log without its topic id.
//
// Without a controller, a topic's partition count is its highest partition plus one. So the highest
// new partition of each topic is durable before the others get their names. An interruption then
// leaves a gap, and not what looks like a complete topic with fewer partitions.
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
#include "txn/datadir/data_dir.h"

namespace oncelog {

struct NewDirectory {
  TopicPartition name;
  DataDir* data_dir = nullptr;  ///< null only if `status` is an error already
  Uuid topic_id = {};
  std::vector<std::byte> settings = {};  ///< the contents of its settings file; empty: none
  bool awaits_bucket = false;            ///< see RemoteState
  bool is_replica = false;               ///< it is created even if the highest partition is not
  std::string path = {};                 ///< its latest path; empty if it was never created
  bool is_placed = false;                ///< it has its final name, durably only if `status` is ok
  Status status = {};
};

/// Sets the last three fields of each entry. REQUIRES: no log has any of the names.
void create_partition_directories(Io& io, SharedSync& shared,
                                  std::vector<NewDirectory>& directories);

}  // namespace oncelog
