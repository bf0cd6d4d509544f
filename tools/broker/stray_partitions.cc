// Renames stray partition directories under the data directory's lock.
#include "tools/broker/stray_partitions.h"

#include <memory>
#include <random>
#include <string>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/common/text.h"
#include "tools/metadata/topic_catalog.h"

namespace oncelog::tools::broker {
namespace {

std::string stray_name(const TopicPartition& name) {
  constexpr std::size_t kNameBytesMax = 255;
  std::random_device random;
  const std::string suffix = text("-{}.{:08x}{:08x}{:08x}{:08x}-stray", name.partition, random(),
                                  random(), random(), random());
  return name.topic.substr(0, kNameBytesMax - suffix.size()) + suffix;
}

Result<std::vector<StrayPartition>> find_strays(const TopicOptions& options) {
  Result<TopicCatalog> catalog =
      read_topic_catalog(options.io->files(), options.data_dir, options.metadata_dir);
  if (catalog.ok()) return std::move(catalog->strays);
  // The data directory may not exist yet. Loading the topics reports any other missing path.
  if (catalog.error().code == ErrorCode::kNotFound) return std::vector<StrayPartition>();
  return catalog.error();
}

}  // namespace

Result<std::vector<TopicPartition>> set_strays_aside(const TopicOptions& options) {
  std::vector<TopicPartition> names;
  ONCELOG_TRY_ASSIGN(std::vector<StrayPartition> strays, find_strays(options));
  if (strays.empty()) return names;
  FileSystem& files = options.io->files();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> lock,
                     files.open(options.data_dir + "/.lock", OpenMode::kCreate));
  ONCELOG_TRY(lock->lock());
  ONCELOG_TRY_ASSIGN(strays, find_strays(options));
  for (const StrayPartition& stray : strays) {
    const std::string path = text("{}/{}", options.data_dir, stray_name(stray.name));
    ONCELOG_TRY(files.rename(text("{}/{}", options.data_dir, to_string(stray.name)), path));
    log_event(Level::kWarn, "partition_stray", to_string(stray.name),
              text("the directory has the id {} of a deleted topic, and the topic's id is now {}; "
                   "it is not served, and is kept as {}",
                   format_topic_id(stray.id), format_topic_id(stray.current_id), path));
    names.push_back(stray.name);
  }
  ONCELOG_TRY(files.sync_directory(options.data_dir));
  ONCELOG_TRY(lock->close());
  return names;
}

}  // namespace oncelog::tools::broker
