// Topics as JSON, and the file that holds them.
#include "tools/broker/topic_file.h"

#include <memory>
#include <span>
#include <utility>

#include "tools/common/json.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kName = "oncelog.topics";
constexpr std::int64_t kVersion = 1;
constexpr std::int64_t kFileBytesMax = std::int64_t{256} << 20;

Error damaged(std::string what) {
  return make_error(ErrorCode::kDamaged, std::move(what));
}

Result<TopicEntry> entry_of(const Json& item) {
  TopicEntry entry;
  const std::int64_t partitions = item["partitions"].as_integer();
  if (partitions < 1 || partitions > INT32_MAX)
    return damaged("invalid partition count " + std::to_string(partitions));
  entry.partitions = static_cast<std::int32_t>(partitions);
  entry.deleting = item["deleting"].as_bool();
  for (const auto& [name, value] : item["config"].members())
    entry.config.emplace(name, value.as_string());
  return entry;
}

}  // namespace

std::string encode_topics(const TopicEntries& topics) {
  Json list = Json::array();
  for (const auto& [name, entry] : topics) {
    Json config = Json::object();
    for (const auto& [key, value] : entry.config)
      config.set(key, value);
    Json item = Json::object({{"name", name}, {"partitions", entry.partitions}});
    item.set("config", std::move(config));
    if (entry.deleting) item.set("deleting", true);
    list.push(std::move(item));
  }
  return to_text(Json::object(
             {{"version", kVersion}, {"retention_known", true}, {"topics", std::move(list)}})) +
         '\n';
}

Result<TopicEntries> decode_topics(std::string_view text) {
  const Result<Json> document = parse_json(text);
  if (!document.ok()) return damaged(document.error().message);
  if ((*document)["version"].as_integer() != kVersion)
    return damaged("unsupported version " + std::to_string((*document)["version"].as_integer()));
  TopicEntries topics;
  for (const Json& item : (*document)["topics"].items()) {
    const std::string name(item["name"].as_string());
    ONCELOG_TRY_ASSIGN(TopicEntry entry, entry_of(item));
    entry.retention_known = (*document)["retention_known"].as_bool();
    if (name.empty() || !topics.emplace(name, std::move(entry)).second) {
      return damaged("empty or duplicate topic name \"" + name + '"');
    }
  }
  return topics;
}

Result<std::string> read_text(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (stat.size > kFileBytesMax)
    return damaged("file too large: " + std::to_string(stat.size) + " bytes").at(path);
  std::string text(static_cast<std::size_t>(stat.size), '\0');
  ONCELOG_TRY_ASSIGN(const std::size_t size,
                     file->read_at(0, std::as_writable_bytes(std::span(text))));
  text.resize(size);
  return text;
}

Result<TopicEntries> load_topics(FileSystem& files, const std::string& data_dir) {
  const std::string path = data_dir + '/' + std::string(kName);
  const Result<std::string> text = read_text(files, path);
  if (!text.ok()) {
    if (text.error().code == ErrorCode::kNotFound) return TopicEntries{};
    return text.error();
  }
  Result<TopicEntries> topics = decode_topics(*text);
  if (!topics.ok()) return std::move(topics).error().at(path);
  return topics;
}

Status save_topics(FileSystem& files, const std::string& data_dir, const TopicEntries& topics) {
  const std::string text = encode_topics(topics);
  const std::string path = data_dir + '/' + std::string(kName);
  const std::string unfinished = data_dir + "/oncelog.tmp." + std::string(kName);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(unfinished, OpenMode::kCreate));
  ONCELOG_TRY(file->truncate(0));
  ONCELOG_TRY(file->write_at(0, std::as_bytes(std::span(text))));
  ONCELOG_TRY(file->sync());
  ONCELOG_TRY(file->close());
  ONCELOG_TRY(files.rename(unfinished, path));
  return files.sync_directory(data_dir);
}

}  // namespace oncelog::tools::broker
