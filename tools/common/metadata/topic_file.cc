// The JSON encoding of oncelog.topics, and reading and replacing the file.
#include "tools/common/metadata/topic_file.h"

#include <cerrno>
#include <memory>
#include <span>
#include <utility>

#include "storage/internal/java_properties.h"
#include "storage/internal/own_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::int64_t kTopicFileVersion = 1;
constexpr std::int64_t kTextBytesMax = std::int64_t{256} << 20;
/// The broker allocates memory for each partition, even if it has no directory.
constexpr std::int64_t kStoredPartitionsMax = 1'000'000;

Error invalid_file(std::string what) {
  return make_error(ErrorCode::kDamaged, std::move(what));
}

template <class Map>
Json object_of(const Map& map) {
  return Json::Object(map.begin(), map.end());
}

Result<TopicConfig> decode_config(std::string_view topic, const Json& object) {
  TopicConfig config;
  if (!object.is_object() && !object.is_null())
    return invalid_file(text("the configuration of topic {} is not an object", topic));
  for (const auto& [name, value] : object.members())
    config.emplace(name, value.is_string() ? std::string(value.as_string()) : to_text(value));
  return config;
}

void encode_groups(Json& document, const char* key, const GroupConfigs& groups) {
  Json::Object entries;
  for (const auto& [name, config] : groups)
    entries.emplace_back(name, object_of(config));
  if (!groups.empty()) document.set(key, std::move(entries));
}

Result<GroupConfigs> decode_groups(const Json& object) {
  GroupConfigs groups;
  for (const auto& [name, config] : object.members()) {
    if (!config.is_object())
      return invalid_file(text("the configuration of group {} is not an object", name));
    ONCELOG_TRY_ASSIGN(groups[name], decode_config(name, config));
  }
  return groups;
}

Result<std::int32_t> decode_count(std::string_view topic, const Json& number) {
  const std::int64_t count = number.as_integer();
  if (count >= 1 && count <= kStoredPartitionsMax) return static_cast<std::int32_t>(count);
  return invalid_file(text("invalid partition count {} of topic {}", to_text(number), topic));
}

Result<TopicEntry> decode_entry(std::string_view topic, const Json& item) {
  TopicEntry entry;
  ONCELOG_TRY_ASSIGN(entry.partitions, decode_count(topic, item["partitions"]));
  ONCELOG_TRY_ASSIGN(entry.config, decode_config(topic, item["config"]));
  entry.deleting = item["deleting"].as_bool();
  entry.adopted = item["adopted"].as_bool();
  for (const Json& name : item["kept"].items()) {
    if (entry.config.contains(std::string(name.as_string()))) entry.kept.emplace(name.as_string());
  }
  if (item["defaults"].as_string() == "library") entry.defaults = SettingsDefaults::kLibrary;
  ONCELOG_TRY_ASSIGN(entry.revisions, decode_revisions(item["revisions"].as_string()));
  if (const Json* const config = item.find("kafka_config")) {
    ONCELOG_TRY_ASSIGN(entry.kafka_config, decode_config(topic, *config));
  }
  if (const Json* const id = item.find("id")) {
    const std::optional<TopicId> parsed = parse_topic_id(id->as_string());
    if (!parsed) return invalid_file(text("invalid id {} of topic {}", to_text(*id), topic));
    entry.id = *parsed;
  }
  return entry;
}

}  // namespace

void remember_deleted(TopicFile& contents, const DeletedTopic& topic) {
  if (topic.id == kNoTopicId) return;
  std::erase(contents.deleted, topic);
  contents.deleted.push_back(topic);
  if (contents.deleted.size() > kDeletedTopicsMax) contents.deleted.erase(contents.deleted.begin());
}

std::string deletion_marker(const TopicFile& contents, const TopicEntry& entry) {
  return text("{}{}.{}", kDeletedTopicPrefix, format_topic_id(entry.id), contents.metadata_end);
}

std::string encode_topics(const TopicFile& contents) {
  Json list = Json::array();
  for (const auto& [name, entry] : contents.topics) {
    Json item = Json::object({{"name", name}, {"partitions", entry.partitions}});
    item.set("config", object_of(entry.config));
    if (entry.id != kNoTopicId) item.set("id", format_topic_id(entry.id));
    if (entry.kafka_config) item.set("kafka_config", object_of(*entry.kafka_config));
    if (entry.deleting) item.set("deleting", true);
    if (entry.adopted) item.set("adopted", true);
    if (!entry.retention_known) item.set("retention_known", false);
    if (!entry.kept.empty()) item.set("kept", Json::Array(entry.kept.begin(), entry.kept.end()));
    if (entry.defaults == SettingsDefaults::kLibrary) item.set("defaults", "library");
    if (!entry.revisions.empty()) item.set("revisions", encode_revisions(entry.revisions));
    list.push(std::move(item));
  }
  Json document = Json::object({{"version", kTopicFileVersion}, {"retention_known", true}});
  document.set("topics", std::move(list));
  if (!contents.creating.empty()) document.set("creating", object_of(contents.creating));
  if (contents.metadata_end != kNoOffset) document.set("metadata_end", contents.metadata_end);
  Json deleted = Json::array();
  for (const DeletedTopic& topic : contents.deleted)
    deleted.push(Json::object({{"name", topic.name}, {"id", format_topic_id(topic.id)}}));
  if (!contents.deleted.empty()) document.set("deleted", std::move(deleted));
  Json history = Json::array();
  for (const TopicWrites& writes : contents.history)
    history.push(Json::object({{"run", writes.run}, {"count", writes.count}}));
  if (!contents.history.empty()) document.set("history", std::move(history));
  encode_groups(document, "groups", contents.groups);
  encode_groups(document, "kafka_groups", contents.kafka_groups);
  return to_text(document) + '\n';
}

Result<TopicFile> decode_topics(std::string_view json) {
  const Result<Json> parsed = parse_json(json);
  if (!parsed.ok()) return invalid_file(parsed.error().message);
  const Json& document = *parsed;
  if (document["version"].as_integer() != kTopicFileVersion)
    return invalid_file(text("unsupported version {}", to_text(document["version"])));
  TopicFile contents;
  for (const Json& item : document["topics"].items()) {
    const std::string name(item["name"].as_string());
    ONCELOG_TRY_ASSIGN(TopicEntry entry, decode_entry(name, item));
    entry.retention_known = item["retention_known"].as_bool(document["retention_known"].as_bool());
    if (name.empty() || !contents.topics.emplace(name, std::move(entry)).second)
      return invalid_file(text("empty or duplicate topic name \"{}\"", name));
  }
  for (const auto& [name, count] : document["creating"].members()) {
    ONCELOG_TRY_ASSIGN(contents.creating[name], decode_count(name, count));
  }
  for (const Json& item : document["deleted"].items()) {
    const std::optional<TopicId> id = parse_topic_id(item["id"].as_string());
    if (!id) return invalid_file(text("invalid deleted topic {}", to_text(item)));
    contents.deleted.push_back({std::string(item["name"].as_string()), *id});
  }
  for (const Json& item : document["history"].items()) {
    const TopicWrites writes{std::string(item["run"].as_string()), item["count"].as_integer()};
    if (writes.run.empty() || writes.count < 1)
      return invalid_file(text("invalid history entry {}", to_text(item)));
    contents.history.push_back(writes);
  }
  ONCELOG_TRY_ASSIGN(contents.groups, decode_groups(document["groups"]));
  ONCELOG_TRY_ASSIGN(contents.kafka_groups, decode_groups(document["kafka_groups"]));
  contents.metadata_end = document["metadata_end"].as_integer(kNoOffset);
  return contents;
}

Result<std::string> read_text(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (stat.size > kTextBytesMax)
    return invalid_file(text("file too large: {} bytes", stat.size)).at(path);
  std::string contents(static_cast<std::size_t>(stat.size), '\0');
  ONCELOG_TRY_ASSIGN(const std::size_t size,
                     file->read_at(0, std::as_writable_bytes(std::span(contents))));
  contents.resize(size);
  return contents;
}

std::string read_meta_property(FileSystem& files, const std::string& data_dir,
                               std::string_view key) {
  const Result<std::string> contents = read_text(files, data_dir + "/meta.properties");
  if (!contents.ok()) return "";
  Result<PropertiesFile> file = parse_java_properties(*contents);
  return file.ok() ? file->values[std::string(key)] : "";
}

Result<TopicId> read_partition_topic_id(FileSystem& files, const std::string& partition_dir) {
  constexpr std::string_view kKey = "topic_id: ";
  constexpr std::size_t kIdCharacters = 22;
  const Result<std::string> lines = read_text(files, partition_dir + "/partition.metadata");
  if (!lines.ok() && lines.error().code != ErrorCode::kNotFound) return lines.error();
  const std::size_t at = lines.ok() ? lines->find(kKey) : std::string::npos;
  if (at == std::string::npos) return kNoTopicId;
  return parse_topic_id(lines->substr(at + kKey.size(), kIdCharacters)).value_or(kNoTopicId);
}

Result<TopicFile> load_topics(FileSystem& files, const std::string& data_dir, bool* is_checked) {
  const Result<StateText> json = kStoredTopics.load(files, data_dir);
  if (is_checked != nullptr) *is_checked = json.ok() && json->is_checked;
  if (!json.ok()) {
    if (json.error().code == ErrorCode::kNotFound) return TopicFile{};
    if (json.error().sys_errno == ENOTDIR) return Error(json.error()).at(data_dir);
    return json.error();
  }
  Result<TopicFile> contents = decode_topics(json->lines);
  if (contents.ok()) return contents;
  return kStoredTopics.invalid(contents.error().message).at(kStoredTopics.path_in(data_dir));
}

Status save_topics(FileSystem& files, const std::string& data_dir, const TopicFile& contents) {
  return kStoredTopics.save(files, data_dir, encode_topics(contents));
}

}  // namespace oncelog::tools
