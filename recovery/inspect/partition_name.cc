// Parses the name of a partition directory. The argument parser links this without the engine.
#include <utility>

#include "oncelog/partition_directory.h"

#include "storage/segment/file_names.h"

namespace oncelog {

std::optional<TopicPartition> parse_partition_name(std::string_view name) {
  auto parsed = parse_directory_name(name);
  if (!parsed || parsed->state != DirectoryState::kLive) return std::nullopt;
  return std::move(parsed->partition);
}

}  // namespace oncelog
