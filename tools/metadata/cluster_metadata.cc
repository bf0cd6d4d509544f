// Reads the snapshot and segments of the metadata log and applies their records in order.
#include "tools/metadata/cluster_metadata.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <string_view>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/partition_files.h"

#include "tools/common/text.h"
#include "tools/metadata/metadata_record.h"

namespace oncelog::tools {
namespace {

Error corrupt_metadata(std::string_view why) {
  return make_error(ErrorCode::kDamaged, text("corrupt metadata log: {}", why));
}

void assign_nodes(std::vector<std::int32_t>& nodes, const Json& list) {
  if (!list.is_array()) return;
  nodes.clear();
  for (const Json& node : list.items())
    nodes.push_back(static_cast<std::int32_t>(node.as_integer()));
}

void assign_directories(std::vector<TopicId>& directories, const Json& list) {
  if (!list.is_array()) return;
  directories.clear();
  for (const Json& id : list.items())
    directories.push_back(parse_topic_id(id.as_string()).value_or(kNoTopicId));
}

/// The state that a sequence of records produces.
class MetadataImage {
 public:
  Status add(MetadataRecord record) {
    if (record.fields.is_null()) return {};
    if (record.type == MetadataType::kBeginTransaction ||
        record.type == MetadataType::kAbortTransaction) {
      in_transaction_ = record.type == MetadataType::kBeginTransaction;
      pending_.clear();
      return {};
    }
    if (record.type == MetadataType::kEndTransaction) in_transaction_ = false;
    pending_.push_back(std::move(record));
    if (in_transaction_) return {};
    for (const MetadataRecord& committed : pending_)
      ONCELOG_TRY(apply(committed));
    pending_.clear();
    return {};
  }

  Result<ClusterMetadata> finish(Offset log_end) && {
    for (auto& [name, topic] : cluster_.topics) {
      topic.config = std::move(topic_configs_[name]);
      std::int32_t expected = 0;
      for (const auto& [number, partition] : topic.partitions) {
        if (number != expected)
          return corrupt_metadata(text("{}-{} has no record", name, expected));
        ++expected;
      }
    }
    cluster_.log_end = log_end;
    return std::move(cluster_);
  }

 private:
  Status apply(const MetadataRecord& record) {
    const Json& fields = record.fields;
    if (record.type == MetadataType::kConfig) configure(fields);
    if (record.type == MetadataType::kProducerIds)
      cluster_.next_producer_id = fields["nextProducerId"].as_integer();
    const std::optional<TopicId> id = parse_topic_id(fields["topicId"].as_string());
    if (!id) return {};
    if (record.type == MetadataType::kTopic) {
      names_[*id] = fields["name"].as_string();
      cluster_.topics[names_[*id]] = {*id};
      return {};
    }
    const auto name = names_.find(*id);
    if (name == names_.end()) {
      return corrupt_metadata(
          text("{} for unknown topic id {}", record.name, format_topic_id(*id)));
    }
    if (record.type != MetadataType::kRemoveTopic) return change_partition(name->second, record);
    cluster_.deleted.push_back({name->second, *id});
    cluster_.topics.erase(name->second);
    topic_configs_.erase(name->second);
    names_.erase(name);
    return {};
  }

  Status change_partition(const std::string& topic, const MetadataRecord& record) {
    constexpr std::int64_t kSameLeader = -2;
    const Json& fields = record.fields;
    const auto number = static_cast<std::int32_t>(fields["partitionId"].as_integer());
    const auto [found, is_new] = cluster_.topics[topic].partitions.try_emplace(number);
    if (is_new && record.type == MetadataType::kPartitionChange) {
      return corrupt_metadata(text("{} for unknown partition {}-{}", record.name, topic, number));
    }
    ClusterPartition& partition = found->second;
    assign_nodes(partition.replicas, fields["replicas"]);
    assign_nodes(partition.isr, fields["isr"]);
    assign_nodes(partition.eligible_leaders, fields["eligibleLeaderReplicas"]);
    assign_nodes(partition.last_known_leaders, fields["lastKnownElr"]);
    assign_directories(partition.directories, fields["directories"]);
    const std::int64_t leader = fields["leader"].as_integer(kSameLeader);
    if (leader == kSameLeader) return {};
    partition.leader = static_cast<std::int32_t>(leader);
    // A change record has no epoch: naming a leader, even the same one, increments it.
    partition.leader_epoch = static_cast<LeaderEpoch>(
        fields["leaderEpoch"].as_integer(std::int64_t{partition.leader_epoch} + 1));
    return {};
  }

  void configure(const Json& fields) {
    constexpr std::int64_t kOfTopic = 2;
    constexpr std::int64_t kOfBroker = 4;
    const std::int64_t type = fields["resourceType"].as_integer();
    if (type != kOfTopic && type != kOfBroker) return;
    auto& configs = type == kOfTopic ? topic_configs_ : cluster_.broker_configs;
    TopicConfig& config = configs[std::string(fields["resourceName"].as_string())];
    const std::string key(fields["name"].as_string());
    if (fields["value"].is_null()) {
      config.erase(key);
    } else {
      config[key] = fields["value"].as_string();
    }
  }

  ClusterMetadata cluster_;
  std::map<TopicId, std::string> names_;
  std::map<std::string, TopicConfig> topic_configs_;  // may precede the topic's own record
  std::vector<MetadataRecord> pending_;
  bool in_transaction_ = false;
};

/// Applies the records at or after `from`. Returns whether the batch is a snapshot footer.
Result<bool> replay_batch(const SegmentBatch& batch, Offset from, MetadataImage& image) {
  ONCELOG_TRY_ASSIGN(const Records decoded, batch.records());
  for (const RecordView& record : decoded.records) {
    if (batch.header.is_control()) {
      ONCELOG_TRY_ASSIGN(const ControlType type, decode_control_type(record.key));
      return type == ControlType::kSnapshotFooter;
    }
    if (record.offset < from) continue;
    ONCELOG_TRY_ASSIGN(MetadataRecord next,
                       decode_metadata_record(record.value.value_or(std::span<const std::byte>())));
    ONCELOG_TRY(image.add(std::move(next)));
  }
  return false;
}

struct ReplayedFile {
  Offset end = 0;
  bool has_footer = false;
};

/// Invalid bytes at the end of a file are skipped here. Unless they end the log, the caller then
/// finds that offsets or the footer are missing.
Result<ReplayedFile> replay_file(FileSystem& files, const PartitionFile& file, Offset from,
                                 MetadataImage& image) {
  const auto gap = [&file](Offset begin, Offset end, std::int64_t position) {
    return corrupt_metadata(text("offsets {}..{} are missing", begin, end - 1))
        .at(file.path, position);
  };
  if (file.base_offset > from) return gap(from, file.base_offset, 0);
  ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files, file));
  ReplayedFile replayed{from};
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentBatch> batch, scanner.next());
    if (!batch) break;
    const BatchHeader& header = batch->header;
    if (header.next_offset() <= replayed.end) continue;
    if (header.base_offset > replayed.end)
      return gap(replayed.end, header.base_offset, batch->position);
    Result<bool> is_footer = replay_batch(*batch, replayed.end, image);
    if (!is_footer.ok()) return std::move(is_footer).error().at(file.path, batch->position);
    replayed = {header.next_offset(), *is_footer};
  }
  if (const std::optional<InvalidBytes> invalid = scanner.invalid()) {
    ONCELOG_TRY(scanner.skip_invalid());
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentBatch> later, scanner.next());
    if (later) return corrupt_metadata(invalid->what).at(file.path, invalid->position);
  }
  return replayed;
}

/// Applies the newest <end offset>-<epoch>.checkpoint and returns its end offset, or 0.
Result<Offset> replay_snapshot(FileSystem& files, const std::string& directory,
                               MetadataImage& image) {
  constexpr std::ptrdiff_t kOffsetDigits = 20;
  ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, files.list(directory));
  std::reverse(entries.begin(), entries.end());  // newest first
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    Offset end = 0;
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), end);
    if (parsed.ptr - name.data() != kOffsetDigits || end <= 0 || !name.ends_with(".checkpoint"))
      continue;
    const std::string path = text("{}/{}", directory, name);
    ONCELOG_TRY_ASSIGN(const ReplayedFile replayed, replay_file(files, {path}, 0, image));
    if (!replayed.has_footer) return corrupt_metadata("the snapshot has no footer").at(path);
    return end;
  }
  return Offset{0};
}

}  // namespace

Result<std::optional<ClusterMetadata>> read_cluster_metadata(FileSystem& files,
                                                             const std::string& data_dir) {
  const std::string directory = text("{}/{}-0", data_dir, kMetadataTopic);
  const Result<FileStat> found = files.stat(directory);
  if (!found.ok() && found.error().code == ErrorCode::kNotFound)
    return std::optional<ClusterMetadata>();
  MetadataImage image;
  ONCELOG_TRY_ASSIGN(Offset end, replay_snapshot(files, directory, image));
  ONCELOG_TRY_ASSIGN(const std::vector<PartitionFile> segments,
                     list_partition_files(files, directory, PartitionFileKind::kLog));
  for (std::size_t i = 0; i < segments.size(); ++i) {
    if (i + 1 < segments.size() && segments[i + 1].base_offset <= end) continue;
    ONCELOG_TRY_ASSIGN(const ReplayedFile replayed, replay_file(files, segments[i], end, image));
    end = replayed.end;
  }
  Result<ClusterMetadata> cluster = std::move(image).finish(end);
  if (!cluster.ok()) return std::move(cluster).error().at(directory);
  return std::optional(std::move(cluster).value());
}

}  // namespace oncelog::tools
