// Keeps records that a replica gives up, in `<topic>-<partition>.<id>-stray` directories.
//
// THREADS  any thread. Calls block.
#pragma once

#include <string>

#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// An unused path next to the partition's directory, with the 32 hexadecimal digits that Kafka
/// expects.
std::string free_stray_path(Io& io, const TopicPartition& name, const std::string& directory);

/// Removes a directory and its files. Errors: those of the file system.
Status remove_flat_directory(FileSystem& files, const std::string& directory);

/// Durably copies the local batches from `offset` on into segment files of a new stray directory,
/// and returns its path. Errors: those of `Log::fetch` and of the file system.
Result<std::string> keep_records_from(Io& io, const Log& log, Offset offset);

}  // namespace oncelog::tools::broker
