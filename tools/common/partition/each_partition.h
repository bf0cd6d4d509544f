// Runs a command on one partition, or on every partition of a data directory.
#pragma once

#include <functional>
#include <string>

#include "oncelog/partition_directory.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// Names the skipped directories on stdout, or adds them to `json` if that is not null. Returns the
/// exit code, which is an error if a partition's directory is unreadable.
int report_skipped(const PartitionListing& listing, Json* json);

/// Names the unreadable partition directories on stderr, and returns the exit code.
int report_unreadable(const PartitionListing& listing);

/// Calls `run` with each path, continues after failures, and returns the highest exit code. For a
/// data directory it names the skipped directories, with `json` in a last line that is a summary.
int for_each_partition(const PartitionListing& listing, bool json,
                       const std::function<int(const std::string& path)>& run);

/// Prints a usage error for an option that was given with a data directory; returns the exit code.
int refuse_for_data_dir(const char* option, const PartitionListing& listing);

}  // namespace oncelog::tools
