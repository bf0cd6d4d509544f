// Combines the topic catalog with Kafka's replica assignment.
#include "tools/common/metadata/expected_partitions.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/topic_catalog.h"

namespace oncelog::tools {
namespace {

struct DirectoryIdentity {
  std::string node_id;
  std::optional<TopicId> directory_id;
  bool has_held_logs = false;  // false for a separate metadata.log.dir
};

/// Kafka reserves the ids whose upper half is zero for "unassigned", "migrating" and "lost".
bool is_reserved_directory_id(const TopicId& id) {
  return std::all_of(id.begin(), id.begin() + 8, [](std::uint8_t byte) { return byte == 0; });
}

bool is_assigned_here(const ClusterPartition& partition, const DirectoryIdentity& here) {
  for (std::size_t i = 0; i < partition.replicas.size(); ++i) {
    if (std::to_string(partition.replicas[i]) != here.node_id) continue;
    const bool names_directory = partition.directories.size() == partition.replicas.size() &&
                                 !is_reserved_directory_id(partition.directories[i]);
    return names_directory && here.directory_id ? partition.directories[i] == *here.directory_id
                                                : here.has_held_logs;
  }
  return false;
}

const ClusterPartition* find_assignment(const std::optional<ClusterMetadata>& cluster,
                                        const TopicPartition& name, const TopicId& id) {
  if (!cluster) return nullptr;
  const auto topic = cluster->topics.find(name.topic);
  if (topic == cluster->topics.end() || topic->second.id != id) return nullptr;
  const auto partition = topic->second.partitions.find(name.partition);
  return partition == topic->second.partitions.end() ? nullptr : &partition->second;
}

std::vector<ExpectedPartition> expected_of(const TopicFile& file,
                                           const std::optional<ClusterMetadata>& cluster,
                                           const DirectoryIdentity& here) {
  std::vector<ExpectedPartition> expected;
  for (const auto& [topic, entry] : file.topics) {
    // The partition count of an adopted topic is only a guess from the directories.
    if (entry.deleting || entry.adopted) continue;
    for (std::int32_t partition = 0; partition < entry.partitions; ++partition) {
      const TopicPartition name{topic, partition};
      const ClusterPartition* const assignment = find_assignment(cluster, name, entry.id);
      if (assignment == nullptr) {
        // The copy in one of several data directories also lists the partitions of the others.
        if (file.history.empty()) expected.push_back({name, "oncelog.topics"});
      } else if (is_assigned_here(*assignment, here)) {
        expected.push_back({name, "Kafka's metadata log"});
      }
    }
  }
  return expected;
}

}  // namespace

ExpectedPartitions read_expected_partitions(FileSystem& files, const std::string& data_dir) {
  const DirectoryIdentity here{read_meta_property(files, data_dir, "node.id"),
                               parse_topic_id(read_meta_property(files, data_dir, "directory.id")),
                               files.stat(data_dir + "/recovery-point-offset-checkpoint").ok()};
  const auto cluster = read_cluster_metadata(files, data_dir);
  const Result<TopicCatalog> catalog = read_topic_catalog(files, data_dir);
  if (cluster.ok() && catalog.ok()) return {expected_of(*catalog, *cluster, here), {}};
  // oncelog.topics may still be readable.
  const Result<TopicFile> stored = load_topics(files, data_dir);
  return {expected_of(stored.ok() ? *stored : TopicFile(), std::nullopt, here),
          cluster.ok() ? catalog.status() : cluster.status()};
}

}  // namespace oncelog::tools
