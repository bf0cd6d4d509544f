// Opens partitions for writing on behalf of a command: a store on the data root, closed cleanly.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/common/preview_io.h"

namespace oncelog::tools {

/// Where a DIR of `produce` or `recover` lies: <root>/<topic>-<partition>.
struct PartitionPlace {
  std::string root;
  TopicPartition name;
};
/// kInvalidArgument when the last component is not a partition name, or names the metadata log.
Result<PartitionPlace> partition_place(const std::string& directory);
/// The same of a directory that is there; else the errors of `find_partition`.
Result<PartitionPlace> existing_place(const std::string& directory);

/// The codec of that name; kNone for any other.
Codec codec_of(std::string_view name);

/// Fails if this user could replace the partition's files but not keep them writable for the
/// broker.
Status check_may_modify(const std::string& directory);

/// A copy-on-write view of the disk, in which a modification fails if permissions forbid it.
Result<std::shared_ptr<PreviewIo>> preview_io();
/// `preview_io` or `system_io`.
Result<std::shared_ptr<Io>> writer_io(bool dry_run);

/// A store in maintenance mode, without background work.
Result<std::shared_ptr<Store>> open_store(const std::vector<std::string>& data_dirs,
                                          std::shared_ptr<Io> io, bool prints_notes = true);
Result<std::shared_ptr<Store>> open_store(const std::string& root);

/// The log's stored settings, or the defaults. Warns on stderr if they cannot be read.
LogOptions settings_of(Store& store, const TopicPartition& name);
/// Opens a log with its checkpointed high watermark, if any, and without retention or producer
/// expiry, which no command applies unasked.
Result<std::shared_ptr<Log>> open_for_maintenance(Store& store, FileSystem& files,
                                                  const PartitionPlace& place, LogOptions options);

/// A result of `open_group_for_maintenance`.
struct MaintainedLog {
  Result<std::shared_ptr<Log>> log;
  std::vector<std::string> warnings = {};  ///< for stderr, before anything else about this log
};
/// The most logs that should be open together, under the current limit on descriptors.
std::size_t group_size_max(FileSystem& files);
/// As `open_for_maintenance` with `adjusted(settings_of(...))` for each place, but concurrently and
/// with shared flushes. Returns one result per place, in order. No log fails because of another.
std::vector<MaintainedLog> open_group_for_maintenance(
    Store& store, FileSystem& files, const std::vector<PartitionPlace>& places,
    const std::function<LogOptions(LogOptions)>& adjusted);

/// Warns on stderr if opening the log truncated an incomplete write.
void warn_of_truncation(const Log& log);
/// Warns on stderr of each loss that has not been acknowledged.
void warn_of_losses(FileSystem& files, const Log& log);

}  // namespace oncelog::tools
