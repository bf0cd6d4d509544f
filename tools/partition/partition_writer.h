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

namespace oncelog::tools {

/// Where a DIR of `produce` or `recover` lies: <root>/<topic>-<partition>.
struct PartitionPlace {
  std::string root;
  TopicPartition name;
};
/// kInvalidArgument when the last component is no partition's name.
Result<PartitionPlace> partition_place(const std::string& directory);
/// The same of a directory that is there; else the errors of `find_partition`.
Result<PartitionPlace> existing_place(const std::string& directory);

/// The codec of that name; kNone for any other.
Codec codec_of(std::string_view name);

/// A store without background work, driven by its callers.
Result<std::shared_ptr<Store>> open_store(const std::vector<std::string>& data_dirs);
Result<std::shared_ptr<Store>> open_store(const std::string& root);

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
