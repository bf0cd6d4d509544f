// Opening stores for commands that write.
#include "tools/partition/partition_writer.h"

#include <utility>

#include "tools/common/cli.h"
#include "tools/common/system_files.h"
#include "tools/partition/partition.h"

namespace oncelog::tools {

Result<PartitionPlace> partition_place(const std::string& directory) {
  const std::string path = absolute_path(directory);
  const std::size_t slash = path.rfind('/');
  auto name = parse_partition_name(path.substr(slash + 1));
  if (!name)
    return make_error(ErrorCode::kInvalidArgument,
                      "a partition directory must be named <topic>-<partition>")
        .at(path);
  return PartitionPlace{slash == 0 ? "/" : path.substr(0, slash), *std::move(name)};
}

Result<PartitionPlace> existing_place(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY(find_partition(io->files(), directory).status());
  return partition_place(directory);
}

Codec codec_of(std::string_view name) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    if (to_string(codec) == name) return codec;
  }
  return Codec::kNone;
}

Result<std::shared_ptr<Store>> open_store(const std::string& root) {
  return open_store(std::vector{root});
}

Result<std::shared_ptr<Store>> open_store(const std::vector<std::string>& data_dirs) {
  StoreOptions options;
  options.data_dirs = data_dirs;
  options.driver = Driver::kCaller;
  options.background = false;
  options.maintenance = true;
  ONCELOG_TRY_ASSIGN(options.io, system_io());
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Store> store, Store::open(options));
  // Whoever comes first after a crash applies the journal; nobody else can tell what was in it.
  for (const std::string& note : store->notes()) {
    if (note.find("oncelog.journal") != std::string::npos) print_error(note);
  }
  return store;
}

}  // namespace oncelog::tools
