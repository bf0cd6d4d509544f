// Renames stray partition directories under the locks of their data directories.
#include "tools/broker/topics/stray_partitions.h"

#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/metadata/topic_copies.h"
#include "tools/common/text.h"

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
  FileSystem& files = options.io->files();
  CatalogSources sources{{}, {}, options.metadata_dir};
  // The store reports a directory that cannot be listed, or creates it.
  for (const std::string& data_dir : options.data_dirs) {
    if (files.list(data_dir).ok()) sources.data_dirs.push_back(data_dir);
  }
  if (sources.data_dirs.empty()) return std::vector<StrayPartition>();
  ONCELOG_TRY_ASSIGN(TopicCopies copies, load_topic_copies(files, sources.data_dirs));
  sources.stored = std::move(copies.contents);
  sources.journaled.emplace();  // only its topic id makes a directory a stray
  Result<TopicCatalog> catalog = read_topic_catalog(files, std::move(sources));
  if (catalog.ok()) return std::move(catalog->strays);
  // Loading the topics reports these, unless the store takes the directory offline.
  const ErrorCode code = catalog.error().code;
  if (code == ErrorCode::kNotFound || (code == ErrorCode::kIo && options.data_dirs.size() > 1))
    return std::vector<StrayPartition>();
  return catalog.error();
}

}  // namespace

Result<std::vector<TopicPartition>> set_strays_aside(const TopicOptions& options) {
  std::vector<TopicPartition> names;
  ONCELOG_TRY_ASSIGN(std::vector<StrayPartition> strays, find_strays(options));
  if (strays.empty()) return names;
  FileSystem& files = options.io->files();
  std::map<std::string, std::shared_ptr<File>> locks;
  for (const StrayPartition& stray : strays) {
    std::shared_ptr<File>& lock = locks[stray.data_dir];
    if (lock) continue;
    ONCELOG_TRY_ASSIGN(lock, files.open(stray.data_dir + "/.lock", OpenMode::kCreate));
    ONCELOG_TRY(lock->lock());
  }
  ONCELOG_TRY_ASSIGN(strays, find_strays(options));
  for (const StrayPartition& stray : strays) {
    if (!locks.contains(stray.data_dir)) continue;  // it is new; loading the topics reports it
    const std::string path = text("{}/{}", stray.data_dir, stray_name(stray.name));
    ONCELOG_TRY(files.rename(text("{}/{}", stray.data_dir, to_string(stray.name)), path));
    log_event(Level::kWarn, "partition_stray", to_string(stray.name),
              text("the directory has the id {} of a deleted topic, and the topic's id is now {}; "
                   "it is not served, and is kept as {}",
                   format_topic_id(stray.id), format_topic_id(stray.current_id), path));
    names.push_back(stray.name);
  }
  for (const auto& [data_dir, lock] : locks) {
    ONCELOG_TRY(files.sync_directory(data_dir));
    ONCELOG_TRY(lock->close());
  }
  return names;
}

}  // namespace oncelog::tools::broker
