// The file `oncelog.moves`, which lists the replicas that are to be in its data directory.
//
// FORMAT  docs/internals/file-formats.md#a-cluster-brokers-files.
// THREADS  any; calls block.
#pragma once

#include <set>
#include <string>

#include "oncelog/io.h"
#include "oncelog/types.h"

namespace oncelog::tools::broker {

/// Also takes over the moves that a Java broker began: their `-future` directories are listed in
/// the file and set aside. Logs what it cannot read.
std::set<TopicPartition> load_moves(FileSystem& files, const std::string& data_dir);
/// Durable. An empty list removes the file, which needs no space. Errors: those of the file system.
Status save_moves(FileSystem& files, const std::string& data_dir,
                  const std::set<TopicPartition>& names);

}  // namespace oncelog::tools::broker
