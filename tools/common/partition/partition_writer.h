// Opens partitions for writing on behalf of a command: a store on the data root, closed cleanly.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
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
/// Warns on stderr if opening the log truncated an incomplete write.
void warn_of_truncation(const Log& log);
/// Warns on stderr of each loss that has not been acknowledged.
void warn_of_losses(FileSystem& files, const Log& log);

/// Runs `work(store, name)` with the store of a partition that exists, and closes the store cleanly
/// whatever comes of it. An error of `work` counts before one of the close.
template <class Work>
std::invoke_result_t<const Work&, Store&, const TopicPartition&> in_store_of(
    const std::string& directory, const Work& work) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, existing_place(directory));
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_store(place.root));
  auto result = work(*store, place.name);
  Status closed = store->close();
  if (result.ok() && !closed.ok()) return std::move(closed).error();
  return result;
}

}  // namespace oncelog::tools
