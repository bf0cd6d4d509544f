// Reconciles oncelog.topics with Kafka's metadata log and the directories that exist.
#include "tools/common/metadata/topic_catalog.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "oncelog/journal_view.h"
#include "oncelog/partition_directory.h"
#include "oncelog/partition_files.h"
#include "oncelog/recorded_loss.h"

#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"
#include "txn/internal/many_logs.h"

namespace oncelog::tools {
namespace {

/// From this number on, a suffix without a predecessor is more likely a date than a partition.
constexpr std::int32_t kLonePartitionEnd = 1000;

/// Kafka's dynamic defaults for one node, under their topic-level names. Adds notes to `catalog`.
TopicConfig dynamic_defaults(const ClusterMetadata& cluster, const std::string& node,
                             TopicCatalog& catalog) {
  TopicConfig defaults;
  for (const std::string& resource : {node, std::string()}) {
    const auto config = cluster.broker_configs.find(resource);
    if (config == cluster.broker_configs.end()) continue;
    for (const BrokerSynonym& synonym : kBrokerSynonyms) {
      const auto value = config->second.find(std::string(synonym.broker_name));
      if (value == config->second.end()) continue;
      // Kafka's brokers reject a dynamic value in minutes or hours, and a retention time of 0.
      const bool is_zero = value->second.find_first_not_of("+-0 \t\r\n\f") == std::string::npos;
      if (synonym.topic_name != "retention.ms" || (synonym.factor == 1 && !is_zero)) {
        if (synonym.factor == 1) defaults.emplace(synonym.topic_name, value->second);
      } else if (defaults.emplace(synonym.topic_name, "-1").second) {
        catalog.notes.push_back({"retention_disabled", "broker",
                                 text("the dynamic default {}={} is invalid; topics that depend on "
                                      "it get retention.ms=-1",
                                      value->first, value->second)});
      }
    }
  }
  return defaults;
}

bool contradicts(const TopicConfig& a, const TopicConfig& b, const std::string& key) {
  return a.contains(key) && b.contains(key) && a.at(key) != b.at(key);
}

bool is_coordinator_state(const std::string& topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state";
}

Result<std::vector<PartitionFile>> list_topic_segments(FileSystem& files, const std::string& path,
                                                       const JournaledLogs& journaled) {
  const std::optional<TopicPartition> name = parse_partition_name(path.substr(path.rfind('/') + 1));
  if (journaled && name && !journaled->contains(*name)) return list_stored_segments(files, path);
  return list_partition_files(files, path, PartitionFileKind::kLog);
}

class CatalogBuilder {
 public:
  CatalogBuilder(FileSystem& files, std::vector<std::string> data_dirs, TopicFile stored,
                 JournaledLogs journaled = {})
      : cached_files_(with_journal_cache(files)),
        files_(*cached_files_),
        data_dirs_(std::move(data_dirs)),
        catalog_{std::move(stored), {}} {
    catalog_.journaled = std::move(journaled);
  }

  Result<TopicCatalog> build(const std::optional<ClusterMetadata>& cluster,
                             const std::vector<TopicPartition>& logs) && {
    for (const std::string& data_dir : data_dirs_)
      ONCELOG_TRY(list(data_dir));
    for (const TopicPartition& name : logs) {
      if (name.topic != kMetadataTopic && present_[name.topic].insert(name.partition).second)
        offline_.insert(name);
    }
    ONCELOG_TRY(exclude_strays(cluster));
    if (cluster && cluster->log_end != catalog_.metadata_end) ONCELOG_TRY(merge(*cluster));
    for (const auto& [name, partitions] : present_) {
      ONCELOG_TRY(keep_if_used(name, partitions));
      ONCELOG_TRY(forget_deletion_if_restored(name, partitions));
      adopt(name, partitions);
    }
    // A copy of a topic has its id until a broker has stored a new one.
    std::map<TopicId, int> uses;
    for (const auto& [name, entry] : catalog_.topics)
      ++uses[entry.id];
    for (auto& [name, entry] : catalog_.topics) {
      const bool is_marked = other_names_.contains(deletion_marker(catalog_, entry));
      if (is_marked && uses[entry.id] == 1) entry.deleting = true;
    }
    for (const auto& [name, data_dir] : homes_) {
      if (is_user_partition(name))
        catalog_.unread_settings[name.topic].push_back(path_of(name.topic, name.partition));
    }
    for (const std::string& name : catalog_.unlisted)
      ONCELOG_TRY(reconcile_settings(files_, catalog_, name));
    return std::move(catalog_);
  }

 private:
  Status list(const std::string& data_dir) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(data_dir));
    for (const DirEntry& entry : entries) {
      const std::optional<TopicPartition> name = parse_partition_name(entry.name);
      if (name && entry.type != FileType::kRegular && name->topic != kMetadataTopic) {
        present_[name->topic].insert(name->partition);
        homes_.emplace(*name, data_dir);
      } else {
        other_names_.insert(entry.name);
      }
    }
    return {};
  }

  bool is_user_partition(const TopicPartition& name) const {
    const auto topic = catalog_.topics.find(name.topic);
    return topic != catalog_.topics.end() && name.partition < topic->second.partitions &&
           !topic->second.deleting && present_.at(name.topic).contains(name.partition) &&
           !is_coordinator_state(name.topic);
  }

  const std::string& home_of(const std::string& topic, std::int32_t partition) const {
    const auto home = homes_.find({topic, partition});
    return home == homes_.end() ? data_dirs_.front() : home->second;
  }

  std::string path_of(const std::string& topic, std::int32_t partition) const {
    return text("{}/{}-{}", home_of(topic, partition), topic, partition);
  }

  Result<TopicId> stored_id(const std::string& topic, std::int32_t partition) const {
    if (offline_.contains({topic, partition})) return kNoTopicId;
    return read_partition_topic_id(files_, path_of(topic, partition));
  }

  /// The id of the topic that has the name now; kNoTopicId if there is none or it is unknown.
  TopicId current_id(const std::string& name, const std::optional<ClusterMetadata>& cluster) const {
    if (cluster && cluster->log_end != catalog_.metadata_end && cluster->topics.contains(name))
      return cluster->topics.at(name).id;
    const auto stored = catalog_.topics.find(name);
    return stored == catalog_.topics.end() || stored->second.deleting ? kNoTopicId
                                                                      : stored->second.id;
  }

  /// The ids of deleted topics that had the name before the topic with the id `current`.
  std::set<TopicId> former_ids(const std::string& name, const TopicId& current,
                               const std::optional<ClusterMetadata>& cluster) const {
    std::set<TopicId> ids;
    const auto add_from = [&](const std::vector<DeletedTopic>& deleted) {
      for (const DeletedTopic& topic : deleted) {
        if (topic.name == name && topic.id != current) ids.insert(topic.id);
      }
    };
    add_from(catalog_.deleted);
    if (cluster && cluster->topics.contains(name) && cluster->topics.at(name).id == current)
      add_from(cluster->deleted);
    return ids;
  }

  Status exclude_strays(const std::optional<ClusterMetadata>& cluster) {
    for (auto& [name, partitions] : present_) {
      const TopicId current = current_id(name, cluster);
      const std::set<TopicId> former = former_ids(name, current, cluster);
      if (current == kNoTopicId || former.empty()) continue;
      for (const std::int32_t partition : std::set(partitions)) {
        ONCELOG_TRY_ASSIGN(const TopicId id, stored_id(name, partition));
        if (!former.contains(id)) continue;
        catalog_.strays.push_back({{name, partition}, id, current, home_of(name, partition)});
        partitions.erase(partition);
      }
    }
    return {};
  }

  /// A deleted topic without a successor can be restored from a backup.
  Status forget_deletion_if_restored(const std::string& name,
                                     const std::set<std::int32_t>& partitions) {
    const auto has_name = [&name](const DeletedTopic& topic) { return topic.name == name; };
    if (catalog_.topics.contains(name) || std::ranges::none_of(catalog_.deleted, has_name))
      return {};
    for (const std::int32_t partition : partitions) {
      ONCELOG_TRY_ASSIGN(const TopicId id, stored_id(name, partition));
      std::erase(catalog_.deleted, DeletedTopic{name, id});
    }
    return {};
  }

  /// Warns if a directory that extends a known topic may come from elsewhere.
  void check_added_partition(const std::string& name, std::int32_t partition,
                             const TopicEntry& entry) {
    if (entry.adopted || entry.id == kNoTopicId) return;
    const Result<TopicId> id = stored_id(name, partition);
    if (!id.ok() || *id == kNoTopicId || *id == entry.id) return;
    catalog_.notes.push_back(
        {"topic_id_mismatch", text("{}-{}", name, partition),
         text("the directory has the id {} instead of {}, and raises the partition count to {}",
              format_topic_id(*id), format_topic_id(entry.id), partition + 1)});
  }

  /// Whether the directories belong to a different topic of the same name.
  Result<bool> has_other_id(const std::string& name, const TopicId& id) {
    bool differs = false;
    for (const std::int32_t partition : present_[name]) {
      ONCELOG_TRY_ASSIGN(const TopicId found, stored_id(name, partition));
      if (found == id) return false;
      differs = differs || found != kNoTopicId;
    }
    return differs;
  }

  /// Kafka has run since the topics file was written.
  Status merge(const ClusterMetadata& cluster) {
    catalog_.metadata_end = cluster.log_end;
    merge_groups(cluster.group_configs);
    std::erase_if(catalog_.topics, [&](const auto& stored) {
      const std::string& name = stored.first;
      if (cluster.topics.contains(name) || !present_[name].empty()) return false;
      catalog_.notes.push_back(
          {"topic_dropped", name, "Kafka deleted the topic or set its directories aside as stray"});
      remember_deleted(catalog_, {name, stored.second.id});
      return true;
    });
    const TopicConfig defaults = dynamic_defaults(
        cluster, read_meta_property(files_, data_dirs_.front(), "node.id"), catalog_);
    for (const auto& [name, topic] : cluster.topics) {
      if (topic.partitions.empty()) continue;
      ONCELOG_TRY_ASSIGN(const bool is_other, has_other_id(name, topic.id));
      if (is_other) {
        catalog_.notes.push_back({"topic_id_mismatch", name,
                                  text("the directories do not have the id {} from the metadata "
                                       "log, so its configuration is not used",
                                       format_topic_id(topic.id))});
        continue;
      }
      TopicEntry& entry = catalog_.topics[name];
      if (entry.id != topic.id) remember_deleted(catalog_, {name, entry.id});
      // Kafka knew nothing of an unfinished deletion and may have appended records since.
      if (entry.deleting || (entry.id != kNoTopicId && entry.id != topic.id)) entry = {};
      // Partitions that oncelog added count only if Kafka has left them in place.
      auto count = static_cast<std::int32_t>(topic.partitions.size());
      while (count < entry.partitions && present_[name].contains(count))
        ++count;
      entry.partitions = count;
      entry.id = topic.id;
      entry.adopted = false;
      TopicConfig config = topic.config;
      config.insert(defaults.begin(), defaults.end());
      merge_config(name, entry, config);
    }
    return {};
  }

  /// A group whose overrides changed in Kafka takes those.
  void merge_groups(const GroupConfigs& current) {
    const GroupConfigs previous = std::exchange(catalog_.kafka_groups, current);
    for (const auto& [name, config] : previous) {
      if (!current.contains(name)) catalog_.groups.erase(name);
    }
    for (const auto& [name, config] : current) {
      if (!previous.contains(name) || previous.at(name) != config) catalog_.groups[name] = config;
    }
  }

  /// Applies the settings that changed in Kafka, and keeps those that changed only in oncelog.
  void merge_config(const std::string& name, TopicEntry& entry, const TopicConfig& current) {
    if (entry.kafka_config == current) return;
    const TopicConfig own = entry.config;
    const TopicConfig previous = entry.kafka_config.value_or(TopicConfig());
    for (const auto& [key, value] : previous) {
      if (current.contains(key)) continue;
      entry.config.erase(key);
      entry.kept.erase(key);
    }
    for (const auto& [key, value] : current) {
      if (previous.contains(key) && previous.at(key) == value) continue;
      entry.config[key] = value;
      entry.kept.erase(key);
    }
    for (const std::string key : {"cleanup.policy", "retention.ms", "retention.bytes"}) {
      if (entry.kafka_config || !contradicts(own, current, key)) continue;
      entry.config["retention.ms"] = entry.config["retention.bytes"] = "-1";
      if (key == "cleanup.policy") entry.config[key] = "delete";
      catalog_.notes.push_back({"retention_disabled", name,
                                text("{} is {} in oncelog.topics and {} in the metadata log, and "
                                     "either may be newer; keeping all records",
                                     key, own.at(key), current.at(key))});
    }
    entry.kafka_config = current;
    entry.retention_known = false;
    if (!entry.revisions.empty()) revise(entry, std::to_string(catalog_.metadata_end));
  }

  bool is_unfinished(const std::string& name, std::int32_t partition) const {
    const auto target = catalog_.creating.find(name);
    return target != catalog_.creating.end() && partition < target->second;
  }

  /// An unfinished creation is not undone if another program has written to its partitions.
  Status keep_if_used(const std::string& name, const std::set<std::int32_t>& partitions) {
    const std::int32_t count =
        catalog_.topics.contains(name) ? catalog_.topics.at(name).partitions : 0;
    for (const std::int32_t partition : partitions) {
      if (partition < count || !is_unfinished(name, partition)) continue;
      bool may_be_written = offline_.contains({name, partition});
      if (!may_be_written) {
        ONCELOG_TRY_ASSIGN(may_be_written,
                           was_ever_written(files_, path_of(name, partition), catalog_.journaled));
      }
      if (!may_be_written) {  // the replay may have set its records aside in its directory
        ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                           list_recorded_losses(files_, path_of(name, partition)));
        may_be_written = !losses.empty();
      }
      if (may_be_written) catalog_.creating.erase(name);
    }
    return {};
  }

  /// Why a directory past the known partition count is not a partition; empty if it is one.
  std::string objection(const std::string& name, std::int32_t partition,
                        const TopicEntry& entry) const {
    if (entry.deleting) return "a topic of this name is being deleted";
    const bool is_next = partition == entry.partitions;
    if (!is_next) {
      const auto segments =
          list_topic_segments(files_, path_of(name, partition), catalog_.journaled);
      if (segments.ok() && segments->empty()) return "it contains no segment";
    }
    if (entry.adopted) {
      return is_next || partition < kLonePartitionEnd
                 ? ""
                 : text("{}-{} does not exist", name, partition - 1);
    }
    if (is_next && !entry.kafka_config) return "";
    const Result<TopicId> id = stored_id(name, partition);
    if (is_next && id.ok() && *id == entry.id) return "";
    return text("the partition count of topic {} is {}", name, entry.partitions);
  }

  void adopt(const std::string& name, const std::set<std::int32_t>& partitions) {
    const bool is_new = !catalog_.topics.contains(name);
    TopicEntry& entry =
        catalog_.topics.try_emplace(name, TopicEntry{.retention_known = false, .adopted = true})
            .first->second;
    for (const std::int32_t partition : partitions) {
      if (partition >= entry.partitions) {
        if (is_unfinished(name, partition)) continue;
        if (const std::string why = objection(name, partition, entry); !why.empty()) {
          catalog_.notes.push_back({"directory_ignored", text("{}-{}", name, partition),
                                    text("not served as a partition: {}", why)});
          continue;
        }
        check_added_partition(name, partition, entry);
        entry.partitions = partition + 1;
      }
      if (entry.id != kNoTopicId) continue;
      if (const Result<TopicId> id = stored_id(name, partition); id.ok()) entry.id = *id;
    }
    if (is_new && entry.partitions > 0) catalog_.unlisted.insert(name);
    if (entry.partitions == 0) catalog_.topics.erase(name);
  }

  const std::shared_ptr<FileSystem> cached_files_;
  FileSystem& files_;
  const std::vector<std::string> data_dirs_;
  TopicCatalog catalog_;
  std::map<std::string, std::set<std::int32_t>> present_;  // partition directories by topic
  std::set<TopicPartition> offline_;  // those of `present_` that are in a missing data directory
  std::map<TopicPartition, std::string> homes_;  // the data directories of the others
  std::set<std::string> other_names_;            // in any data directory
};

Result<std::optional<ClusterMetadata>> read_named_metadata(FileSystem& files,
                                                           const std::string& metadata_dir) {
  if (metadata_dir.empty()) return std::optional<ClusterMetadata>();
  ONCELOG_TRY_ASSIGN(std::optional<ClusterMetadata> cluster,
                     read_cluster_metadata(files, metadata_dir));
  if (cluster) return cluster;
  return make_error(ErrorCode::kNotFound, "metadata.log.dir has no __cluster_metadata-0")
      .at(metadata_dir);
}

}  // namespace

Result<TopicCatalog> read_topic_catalog(FileSystem& files, const std::string& data_dir,
                                        const std::string& metadata_dir,
                                        const std::vector<TopicPartition>& logs) {
  ONCELOG_TRY_ASSIGN(TopicFile stored, load_topics(files, data_dir));
  ONCELOG_TRY_ASSIGN(const std::optional<ClusterMetadata> cluster,
                     metadata_dir.empty() ? read_cluster_metadata(files, data_dir)
                                          : read_named_metadata(files, metadata_dir));
  return CatalogBuilder(files, {data_dir}, std::move(stored)).build(cluster, logs);
}

Result<TopicCatalog> read_topic_catalog(FileSystem& files, CatalogSources sources) {
  ONCELOG_TRY_ASSIGN(const std::optional<ClusterMetadata> cluster,
                     read_named_metadata(files, sources.metadata_dir));
  return CatalogBuilder(files, std::move(sources.data_dirs), std::move(sources.stored),
                        std::move(sources.journaled))
      .build(cluster, sources.logs);
}

Result<bool> was_ever_written(FileSystem& files, const std::string& partition_dir,
                              const JournaledLogs& journaled) {
  ONCELOG_TRY_ASSIGN(const std::vector<PartitionFile> segments,
                     list_topic_segments(files, partition_dir, journaled));
  return std::ranges::any_of(segments, [](const PartitionFile& segment) {
    return segment.size > 0 || segment.base_offset > 0;
  });
}

}  // namespace oncelog::tools
