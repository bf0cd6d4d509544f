// Reads each broker's topics as `serve` would, and combines the brokers.
#include "tools/cli/migrate/source_topics.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "oncelog/store.h"
#include "oncelog/verify.h"

#include "storage/internal/own_files.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/metadata/topic_copies.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/preview_io.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

using Listings = std::vector<const PartitionListing*>;

std::optional<TopicPartition> name_of_partition_at(const std::string& path) {
  return parse_partition_name(std::filesystem::path(path).filename().string());
}

/// Only a store reads the catalog, which also lists the logs of directories that were left out.
Result<std::vector<LogSummary>> logs_in_catalog(const std::vector<std::string>& data_dirs) {
  ONCELOG_TRY_ASSIGN(auto io, system_io());
  const auto preview = std::make_shared<PreviewIo>(std::move(io));
  for (const std::string& data_dir : data_dirs) {
    // The migration itself holds the real lock. This hides the file only from the preview.
    const Status hidden = preview->files().unlink(data_dir + "/.lock");
    if (!hidden.ok() && hidden.error().code != ErrorCode::kNotFound) return hidden.error();
  }
  ONCELOG_TRY_ASSIGN(const auto store, open_store(data_dirs, preview, false));
  std::vector<LogSummary> logs = store->logs();
  ONCELOG_TRY(store->close());
  return logs;
}

class SourceTopicReader {
 public:
  SourceTopicReader(FileSystem& files, Findings& findings) : files_(files), findings_(findings) {}

  Result<SourceTopics> read(const std::vector<PartitionListing>& listings) && {
    std::map<std::string, Listings> brokers;
    for (const PartitionListing& listing : listings) {
      brokers[node_of(files_, listing.data_dir)].push_back(&listing);
      ONCELOG_TRY_ASSIGN(auto cluster, read_cluster_metadata(files_, listing.data_dir));
      if (!cluster || (out_.cluster && out_.cluster->log_end >= cluster->log_end)) continue;
      out_.cluster = std::move(cluster);
      metadata_dir_ = listing.data_dir;
    }
    for (const auto& broker : brokers)
      ONCELOG_TRY(add_broker(broker.second));
    std::erase_if(out_.entries, [](const auto& topic) { return topic.second.deleting; });
    for (const PartitionListing& listing : listings)
      count_absent_partitions(listing.data_dir);
    if (out_.cluster) {
      find_deleted_topics(*out_.cluster);
      for (const PartitionListing& listing : listings)
        exclude_other_ids(listing, *out_.cluster);
    }
    return std::move(out_);
  }

 private:
  Status add_broker(const Listings& listings) {
    CatalogSources sources{{}, {}, metadata_dir_};
    bool has_catalog = false;
    for (const PartitionListing* const listing : listings) {
      sources.data_dirs.push_back(listing->data_dir);
      has_catalog =
          has_catalog || files_.stat(listing->data_dir + '/' + std::string(kCatalogFile)).ok();
    }
    if (has_catalog) {
      ONCELOG_TRY_ASSIGN(const auto logs, logs_in_catalog(sources.data_dirs));
      for (const LogSummary& log : logs)
        sources.logs.push_back(log.name);
      exclude_obsolete_copies(listings, logs);
    }
    ONCELOG_TRY_ASSIGN(TopicCopies stored, load_topic_copies(files_, sources.data_dirs));
    sources.stored = std::move(stored.contents);
    ONCELOG_TRY_ASSIGN(TopicCatalog catalog, read_topic_catalog(files_, std::move(sources)));
    for (const auto& topic : catalog.topics)
      ONCELOG_TRY(reconcile_settings(files_, catalog, topic.first));
    stored.notes.insert(stored.notes.end(), catalog.notes.begin(), catalog.notes.end());
    for (const CatalogNote& note : stored.notes)
      findings_.notes.push_back(text("{}: {}", note.about, note.message));
    for (const StrayPartition& stray : catalog.strays) {
      out_.excluded[text("{}/{}", stray.data_dir, to_string(stray.name))] =
          text("it belongs to the deleted topic with the id {}", format_topic_id(stray.id));
    }
    for (const auto& [name, entry] : catalog.topics)
      merge(name, entry);
    return {};
  }

  void exclude_obsolete_copies(const Listings& listings, const std::vector<LogSummary>& logs) {
    for (const PartitionListing* const listing : listings) {
      for (const std::string& path : listing->partitions) {
        const auto name = name_of_partition_at(path);
        if (!name) continue;
        const auto log = std::ranges::lower_bound(logs, *name, {}, &LogSummary::name);
        if (log == logs.end() || log->name != *name || log->directory != path)
          out_.excluded[path] = "it is the obsolete copy of a moved or deleted log";
      }
    }
  }

  void merge(const std::string& name, const TopicEntry& entry) {
    TopicEntry& known = out_.entries.try_emplace(name, entry).first->second;
    const std::int32_t partitions = std::max(known.partitions, entry.partitions);
    const bool is_same_topic = known.id == entry.id || known.adopted == entry.adopted;
    if (known.adopted && !entry.adopted) known = entry;
    if (is_same_topic) known.partitions = partitions;
  }

  /// Without a recorded partition count, only the checkpoints show that the last one is missing.
  void count_absent_partitions(const std::string& data_dir) {
    for (const TopicPartition& name : find_absent_partitions(files_, data_dir)) {
      const auto topic = out_.entries.find(name.topic);
      if (topic == out_.entries.end()) {
        findings_.notes.push_back(
            text("{}/{} has a checkpoint entry but no directory; it was deleted, moved or lost",
                 data_dir, to_string(name)));
      } else if (topic->second.adopted && name.partition < INT32_MAX) {
        topic->second.partitions = std::max(topic->second.partitions, name.partition + 1);
      }
    }
  }

  /// A broker that was offline during a deletion still has the topic's directories.
  void find_deleted_topics(const ClusterMetadata& cluster) {
    for (const auto& [name, entry] : out_.entries) {
      if (!entry.adopted || entry.id == kNoTopicId) continue;
      const auto current = cluster.topics.find(name);
      if (current != cluster.topics.end() && current->second.id != entry.id) {
        out_.doubts[name] =
            text("the directories of {} have the topic id {}, but the metadata log has {}", name,
                 format_topic_id(entry.id), format_topic_id(current->second.id));
      } else if (std::ranges::count(cluster.deleted, DeletedTopic{name, entry.id}) > 0) {
        out_.doubts[name] = text("the metadata log records the deletion of {} with the topic id {}",
                                 name, format_topic_id(entry.id));
      }
    }
  }

  /// Applies only to Kafka's partitions: `oncelog produce` gives each partition an id of its own.
  void exclude_other_ids(const PartitionListing& listing, const ClusterMetadata& cluster) {
    for (const std::string& path : listing.partitions) {
      const auto name = name_of_partition_at(path);
      if (!name || !cluster.topics.contains(name->topic) || !out_.entries.contains(name->topic))
        continue;
      const ClusterTopic& topic = cluster.topics.at(name->topic);
      if (out_.entries.at(name->topic).id != topic.id ||
          !topic.partitions.contains(name->partition))
        continue;
      const Result<TopicId> id = read_partition_topic_id(files_, path);
      if (!id.ok() || *id == kNoTopicId || *id == topic.id) continue;
      out_.excluded.emplace(path, text("it has the topic id {}, but the metadata log has {}",
                                       format_topic_id(*id), format_topic_id(topic.id)));
    }
  }

  FileSystem& files_;
  Findings& findings_;
  std::string metadata_dir_;
  SourceTopics out_;
};

}  // namespace

std::string node_of(FileSystem& files, const std::string& data_dir) {
  const std::string node = read_meta_property(files, data_dir, "node.id");
  return node.empty() ? read_meta_property(files, data_dir, "broker.id") : node;
}

Result<SourceTopics> read_source_topics(FileSystem& files,
                                        const std::vector<PartitionListing>& listings,
                                        Findings& findings) {
  return SourceTopicReader(files, findings).read(listings);
}

}  // namespace oncelog::tools::migrate
