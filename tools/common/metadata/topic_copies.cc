// Orders copies of oncelog.topics by their histories, and merges those that have diverged.
#include "tools/common/metadata/topic_copies.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "tools/common/metadata/restore_marker.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// A copy that is older than this many runs counts as diverged.
constexpr std::size_t kRunsMax = 100;

struct TopicCopy {
  std::string data_dir;
  TopicFile contents;
  bool is_checked = false;
};

/// A copy without a history was written with one data directory or by release 0.1.1 or earlier, so
/// its age is unknown.
bool includes(const TopicFile& newer, const TopicFile& older) {
  if (older.history.empty()) {
    TopicFile plain = newer;
    plain.history.clear();
    return plain == older;
  }
  return includes_writes(newer.history, older.history.back());
}

std::string policy_of(const TopicConfig& config) {
  return config.contains("cleanup.policy") ? config.at("cleanup.policy") : "";
}

/// Keeps the topic if either copy does, and all its records if their settings have forked.
void merge_entry(const std::string& name, TopicEntry& entry, TopicEntry other,
                 std::vector<CatalogNote>& notes) {
  if (std::pair(other.deleting, other.adopted) < std::pair(entry.deleting, entry.adopted))
    std::swap(entry, other);
  if (other.deleting) return;
  entry.partitions = std::max(entry.partitions, other.partitions);
  const SettingsOrder order = compare_revisions(entry.revisions, other.revisions);
  if (order == SettingsOrder::kEarlier) {
    entry.config = other.config;
    set_origin(entry, origin_of(other));
  }
  if (order == SettingsOrder::kLater || entry.config == other.config) return;
  entry.revisions.clear();  // so that the settings of the logs count too
  entry.defaults = SettingsDefaults::kBroker;
  entry.kept.merge(other.kept);
  if (policy_of(entry.config) != policy_of(other.config)) entry.config["cleanup.policy"] = "delete";
  entry.config.merge(other.config);
  entry.config["retention.ms"] = entry.config["retention.bytes"] = "-1";
  notes.push_back({"retention_disabled", name,
                   "the copies of oncelog.topics disagree on the topic's configuration; keeping "
                   "all records until it is configured again"});
}

bool was_deleted(const TopicFile& file, const std::string& name, const TopicEntry& entry) {
  return std::ranges::count(file.deleted, DeletedTopic{name, entry.id}) > 0;
}

void merge_diverged(TopicFile& merged, const TopicFile& other, std::vector<CatalogNote>& notes) {
  // Directories that remain of a topic which is dropped here are adopted or set aside, not deleted.
  std::erase_if(merged.topics, [&other](const auto& topic) {
    return was_deleted(other, topic.first, topic.second);
  });
  for (const auto& [name, entry] : other.topics) {
    if (was_deleted(merged, name, entry)) continue;
    const auto [found, is_new] = merged.topics.emplace(name, entry);
    if (!is_new) merge_entry(name, found->second, entry, notes);
  }
  merged.creating.clear();
  merged.groups.insert(other.groups.begin(), other.groups.end());
  merged.metadata_end = std::max(merged.metadata_end, other.metadata_end);
  for (const DeletedTopic& topic : other.deleted)
    remember_deleted(merged, topic);
  for (const TopicWrites& writes : other.history) {
    const auto known = std::ranges::find(merged.history, writes.run, &TopicWrites::run);
    if (known == merged.history.end()) {
      merged.history.push_back(writes);
    } else {
      known->count = std::max(known->count, writes.count);
    }
  }
}

Result<std::vector<TopicCopy>> read_copies(FileSystem& files,
                                           const std::vector<std::string>& data_dirs,
                                           const std::vector<std::string>& offline,
                                           std::vector<CatalogNote>& notes) {
  std::vector<TopicCopy> copies;
  Status unreadable;
  for (const std::string& data_dir : data_dirs) {
    ONCELOG_TRY(refuse_unfinished_restore(files, data_dir));
    bool is_checked = false;
    Result<TopicFile> contents = load_topics(files, data_dir, &is_checked);
    if (contents.ok()) {
      if (*contents != TopicFile{})
        copies.push_back({data_dir, std::move(contents).value(), is_checked});
    } else if (std::ranges::count(offline, data_dir) == 0) {
      if (contents.error().code != ErrorCode::kIo) return contents.error();
      notes.push_back({"topics_unreadable", data_dir, to_string(contents.error())});
      unreadable = contents.status();
    }
  }
  if (copies.empty()) ONCELOG_TRY(unreadable);
  return copies;
}

}  // namespace

Result<TopicCopies> load_topic_copies(FileSystem& files, const std::vector<std::string>& data_dirs,
                                      const std::vector<std::string>& offline) {
  TopicCopies out;
  ONCELOG_TRY_ASSIGN(std::vector<TopicCopy> copies,
                     read_copies(files, data_dirs, offline, out.notes));
  std::ranges::sort(copies, {}, &TopicCopy::data_dir);
  std::vector<const TopicCopy*> newest;
  for (const TopicCopy& copy : copies) {
    const auto is_newer = [&](const TopicCopy* one) {
      return includes(one->contents, copy.contents);
    };
    if (std::ranges::any_of(newest, is_newer)) continue;
    std::erase_if(newest,
                  [&](const TopicCopy* one) { return includes(copy.contents, one->contents); });
    newest.push_back(&copy);
  }
  if (newest.empty()) return out;
  out.contents = newest.front()->contents;
  for (std::size_t i = 1; i < newest.size(); ++i) {
    out.notes.push_back({"topics_merged", newest[i]->data_dir,
                         text("oncelog.topics was changed independently here and in {}",
                              newest.front()->data_dir)});
    merge_diverged(out.contents, newest[i]->contents, out.notes);
  }
  const bool is_checked = std::ranges::all_of(newest, &TopicCopy::is_checked);
  for (const TopicCopy& copy : copies) {
    if (!is_checked || !copy.is_checked) continue;
    if (copy.contents == out.contents) out.current_in.push_back(copy.data_dir);
  }
  out.history = std::exchange(out.contents.history, {});
  return out;
}

bool includes_writes(const TopicHistory& history, const TopicWrites& last) {
  return std::ranges::any_of(history, [&last](const TopicWrites& one) {
    return one.run == last.run && one.count >= last.count;
  });
}

void count_write(TopicHistory& history, const std::string& run) {
  if (history.empty() || history.back().run != run) history.push_back({run, 0});
  ++history.back().count;
  while (history.size() > kRunsMax)
    history.erase(history.begin());
}

}  // namespace oncelog::tools
