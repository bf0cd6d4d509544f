// Selects topics, surveys their partitions and replays __consumer_offsets.
#include "tools/cli/migrate/source.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <fnmatch.h>

#include "oncelog/inspect.h"
#include "oncelog/internal_topics.h"

#include "tools/cli/migrate/source_retention.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

constexpr const char* kGroupsTopic = "__consumer_offsets";

bool is_cluster_state(std::string_view topic) {
  return topic == kGroupsTopic || topic == "__transaction_state" ||
         topic == "__share_group_state" || topic == "__remote_log_metadata";
}

bool matches_glob(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
}

/// Settings that refer to the old cluster, that Kafka 4.0 removed, or that its topics never had.
bool is_unportable(std::string_view name) {
  constexpr auto kOfLibrary = std::to_array<std::string_view>(
      {"compression.level", "decompressed.bytes.max", "producer.id.expiration.ms", "producers.max",
       "queue.bytes.max", "unsynced.bytes.max", "zero.ahead.commits"});
  if (name.starts_with("log.cleaner.") || std::ranges::count(kOfLibrary, name) > 0) return true;
  return name.ends_with(".throttled.replicas") || name.starts_with("remote.") ||
         name.starts_with("local.retention.") || name == "message.format.version" ||
         name == "message.downconversion.enable" || name == "message.timestamp.difference.max.ms";
}

const DecodedField& member_of(const DecodedField& parent, std::string_view name) {
  static const DecodedField missing;
  const DecodedField* const found = parent.find(name);
  return found != nullptr ? *found : missing;
}

/// By partition, the id that Kafka gave its topic, or an empty string.
using WantedPartitions = std::map<TopicPartition, std::string>;

Status apply_offset_record(const RecordView& record, const WantedPartitions& wanted,
                           Groups& groups) {
  const std::optional<DecodedRecord> decoded = decode_internal_record(kGroupsTopic, record);
  if (!decoded) return {};
  if (!decoded->key.ok())
    return decoded->key.error().code == ErrorCode::kUnsupportedFormat ? Status{}
                                                                      : decoded->key.status();
  const DecodedField& key = *decoded->key;
  const TopicPartition name{member_of(key, "topic").data,
                            static_cast<std::int32_t>(member_of(key, "partition").integer)};
  if (!wanted.contains(name) || !decoded->value) return {};
  ONCELOG_TRY(decoded->value->status());
  const DecodedField& value = **decoded->value;
  const std::string& group = member_of(key, "group").data;
  GroupOffsets& offsets = groups[group];
  offsets[name] = {member_of(value, "offset").integer, member_of(value, "metadata").data};
  const std::string& id = member_of(value, "topicId").data;
  const bool is_of_deleted_topic = !id.empty() && !wanted.at(name).empty() && id != wanted.at(name);
  if (!record.value || offsets[name].offset < 0 || is_of_deleted_topic) offsets.erase(name);
  if (offsets.empty()) groups.erase(group);
  return {};
}

class SourceReader {
 public:
  SourceReader(const SourceDirectories& directories, const SourceOptions& options,
               Findings& findings)
      : directories_(directories), options_(options), findings_(findings) {}

  Result<Source> read() {
    for (const std::string& pattern : options_.topics)
      ONCELOG_TRY(require_match(pattern));
    for (const auto& [path, reason] : directories_.topics().excluded)
      findings_.notes.push_back(text("{} is skipped: {}", path, reason));
    for (const std::string& loss : directories_.losses())
      report_loss(loss);
    Source out;
    for (const auto& [name, entry] : directories_.topics().entries) {
      if (!is_selected(name)) continue;
      SourceTopic topic{name, entry.partitions, !entry.adopted, {}, {}, {}};
      ONCELOG_TRY_ASSIGN(const Properties given, given_config(name));
      ONCELOG_TRY_ASSIGN(topic.logs, read_logs(name, entry));
      topic.config = config_of(topic, entry, given);
      for (const SourceLog& log : topic.logs) {
        topic.committed.add(log.committed);
        note_user_data(log);
        if (!has_cleanup_policy(topic.config, "compact")) check_gaps(log, entry);
      }
      for (const auto& [setting, value] : given) {
        topic.config[setting] = value;
        if (value.empty()) topic.config.erase(setting);
      }
      if (!topic.logs.empty()) out.topics.push_back(std::move(topic));
    }
    if (out.topics.empty())
      findings_.refusals.emplace_back("the source has no partitions to migrate");
    ONCELOG_TRY_ASSIGN(out.groups, read_groups(out.topics));
    skip_groups(out.groups);
    ONCELOG_TRY(findings_.verdict());
    return out;
  }

 private:
  Status require_match(const std::string& pattern) const {
    for (const auto& topic : directories_.topics().entries) {
      if (!is_cluster_state(topic.first) && matches_glob(pattern, topic.first)) return {};
    }
    return make_error(ErrorCode::kInvalidArgument,
                      text("no topic of the source matches \"{}\"", pattern));
  }

  bool is_selected(const std::string& name) const {
    const auto matches = [&](const std::string& pattern) { return matches_glob(pattern, name); };
    return !is_cluster_state(name) &&
           (options_.topics.empty() || std::ranges::any_of(options_.topics, matches));
  }

  void incomplete(const std::string& cause,
                  std::string_view remedy = "add the directories with the missing data") {
    if (options_.partial) return findings_.note_omission(cause);
    findings_.refusals.push_back(text("{}; {}, or accept this with --partial", cause, remedy));
  }

  void report_loss(const std::string& loss) { incomplete(loss, "restore the records"); }

  /// Kafka has no place for it.
  void note_user_data(const SourceLog& log) {
    const Result<std::optional<LogOptions>> stored = read_stored_options(*log.files, log.path);
    if (!stored.ok() || !*stored || (*stored)->user_data.empty()) return;
    findings_.notes.push_back(text("{}: user.data is not copied", log.path));
  }

  /// The source's settings. A value that is `given` will replace them, and so needs no note.
  Properties config_of(const SourceTopic& topic, const TopicEntry& entry, const Properties& given) {
    DefaultRetention defaults = default_retention_of(entry, topic.logs);
    std::string assumed;
    for (const std::string& name : defaults.assumed) {
      if (!given.contains(name))
        assumed += text("{}{}={}", assumed.empty() ? "" : ", ", name, defaults.values.at(name));
    }
    if (!assumed.empty()) {
      findings_.notes.push_back(
          text("{}: the source does not record its broker's defaults; keeping records with {}, "
               "unless you give --topic-config",
               topic.name, assumed));
    }
    if (entry.adopted) {
      findings_.notes.push_back(
          text("{}: the source does not record its partition count; assuming {}", topic.name,
               count_text(entry.partitions, "partition")));
    }
    Properties config = std::move(defaults.values);
    for (const auto& [name, value] : entry.config) {
      if (is_unportable(name)) {
        findings_.notes.push_back(text("{}: {}={} is not copied", topic.name, name, value));
      } else {
        config[name] = value;
      }
    }
    return config;
  }

  /// The values of --topic-config for this topic.
  Result<Properties> given_config(const std::string& topic) const {
    Properties config;
    for (const std::string& setting : options_.topic_config) {
      const auto parsed = parse_property(setting);
      if (!parsed.ok())
        return make_error(ErrorCode::kInvalidArgument,
                          text("--topic-config {}: expected [TOPIC:]NAME=VALUE", setting));
      std::string name = parsed->first;
      if (const std::size_t colon = name.find(':'); colon != std::string::npos) {
        ONCELOG_TRY(require_match(name.substr(0, colon)));
        if (!matches_glob(name.substr(0, colon), topic)) continue;
        name.erase(0, colon + 1);
      }
      config[name] = parsed->second;
    }
    return config;
  }

  Result<std::vector<SourceLog>> read_logs(const std::string& topic, const TopicEntry& entry) {
    std::vector<SourceLog> logs;
    std::string missing;
    const SourceTopics& topics = directories_.topics();
    if (topics.doubts.contains(topic)) incomplete(topics.doubts.at(topic), "select other topics");
    for (TopicPartition name{topic, 0}; name.partition < entry.partitions; ++name.partition) {
      ONCELOG_TRY_ASSIGN(const auto replica, directories_.best_replica(name));
      if (!replica) {
        missing += text("{}{}", missing.empty() ? "" : ", ", name.partition);
        continue;
      }
      check_replica(*replica);
      check_remote_part(*replica, entry);
      ONCELOG_TRY_ASSIGN(logs.emplace_back(), survey(replica->log));
    }
    if (!missing.empty())
      incomplete(text("the source lacks these partitions of {}: {}", topic, missing));
    return logs;
  }

  void check_replica(const Replica& replica) {
    const std::string& path = replica.log.path;
    if (!replica.in_sync) {
      incomplete(text("{} was not an in-sync replica and may lack records", path));
    } else if (!replica.has_log_end) {
      findings_.note_omission(
          text("{} was an eligible leader replica, but not the last leader; it may lack records "
               "that were written with acks=0 or acks=1",
               path));
    }
    for (const std::string& loss : replica.losses)
      report_loss(loss);
  }

  /// A Java broker keeps no manifest, so its directory does not show what the bucket has.
  void check_remote_part(const Replica& replica, const TopicEntry& entry) {
    constexpr std::string_view kRemedy = "copy the topic from a running broker with MirrorMaker";
    const RemotePart& remote = replica.remote;
    if (remote.has_history()) {
      incomplete(text("{}: {}", replica.log.path, remote.note()), kRemedy);
    } else if (!remote.manifest && value_of(entry.config, "remote.storage.enable") == "true") {
      incomplete(text("{} uses tiered storage, and only its local segments can be read",
                      to_string(replica.log.name)),
                 kRemedy);
    }
  }

  Result<SourceLog> survey(const LogFiles& files) {
    const auto status_of = [&](const ProducerIdentity& producer) {
      if (!coordinator_) coordinator_ = directories_.transactions();
      return coordinator_->ok()
                 ? (*coordinator_)->status_of(files.name, producer.id, producer.epoch)
                 : OpenTxnStatus::kUnknown;
    };
    ONCELOG_TRY_ASSIGN(SourceLog log, survey_log(files, status_of, [&](std::int64_t bytes) {
                         progress_.advance(bytes);
                       }));
    if (coordinator_) ONCELOG_TRY(coordinator_->status());
    for (const OpenTransaction& open : log.open) {
      if (!open.is_undecided()) continue;
      const TransactionLogEntry* const entry = (*coordinator_)->find(open.producer.id);
      const std::string subject =
          text("{}: an undecided transaction of producer {}{} has {} from offset {}",
               to_string(log.name), open.producer.id,
               entry != nullptr ? text(" ({})", entry->transactional_id) : "",
               count_text(open.records, "record"), open.first_offset);
      if (options_.skip_undecided) {
        findings_.notes.push_back(text("{}; it is left out", subject));
      } else {
        findings_.refusals.push_back(
            text("{}; let its producer end it, or leave it out with --skip-undecided", subject));
      }
    }
    return log;
  }

  void check_gaps(const SourceLog& log, const TopicEntry& entry) {
    if (!log.first_gap) return;
    const std::string cause =
        text("{} has no batch at offset {}: either it was once compacted, or a segment is missing",
             to_string(log.name), *log.first_gap);
    if (entry.adopted) return findings_.note_omission(cause);
    incomplete(cause);
  }

  /// The last committed record wins, as in Kafka, even if an earlier one's transaction ends later.
  Result<Groups> read_groups(const std::vector<SourceTopic>& topics) {
    Groups groups;
    const TopicEntries& entries = directories_.topics().entries;
    const auto entry = entries.find(kGroupsTopic);
    if (entry == entries.end()) return groups;
    WantedPartitions wanted;
    for (const SourceTopic& topic : topics) {
      const TopicEntry& known = entries.at(topic.name);
      for (const SourceLog& log : topic.logs)
        wanted[log.name] = known.kafka_config ? format_topic_id(known.id) : "";
    }
    ONCELOG_TRY_ASSIGN(const auto logs, read_logs(kGroupsTopic, entry->second));
    for (const SourceLog& log : logs) {
      CommittedRecords records(log);
      while (true) {
        ONCELOG_TRY_ASSIGN(const RecordView* const record, records.next());
        if (record == nullptr) break;
        if (Status applied = apply_offset_record(*record, wanted, groups); !applied.ok())
          return std::move(applied).error().at(log.path).with_offset(record->offset);
      }
    }
    return groups;
  }

  void skip_groups(Groups& groups) {
    std::erase_if(groups, [&](const auto& group) {
      std::string id = group.first;
      std::ranges::replace(id, '\0', '?');  // would end the C string
      const auto matches = [&](const std::string& pattern) { return matches_glob(pattern, id); };
      if (std::ranges::none_of(options_.skipped_groups, matches)) return false;
      findings_.note_omission(text("the offsets of group \"{}\" are left out", group.first));
      return true;
    });
  }

  const SourceDirectories& directories_;
  const SourceOptions& options_;
  Findings& findings_;
  std::optional<Result<TransactionLogContents>> coordinator_;  // read at the first open transaction
  Progress progress_{"checking the source"};
};

}  // namespace

Result<Source> read_source(const SourceDirectories& directories, const SourceOptions& options,
                           Findings& findings) {
  return SourceReader(directories, options, findings).read();
}

}  // namespace oncelog::tools::migrate
