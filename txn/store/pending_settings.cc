// One settings file for each topic, named by a hash because a topic's name can fill a file name.
#include "txn/store/pending_settings.h"

#include <set>
#include <span>

#include "storage/base/xxh3.h"
#include "storage/segment/derived_file.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/settings/settings_rules.h"

namespace oncelog {
namespace {

std::string pending_settings_name(const std::string& topic) {
  return std::string(kPendingSettingsPrefix) +
         std::to_string(xxh3_64(std::as_bytes(std::span(topic))));
}

std::set<std::string> pending_settings_in(const std::vector<DirEntry>& entries) {
  std::set<std::string> names;
  for (const DirEntry& entry : entries) {
    if (entry.type == FileType::kRegular && entry.name.starts_with(kPendingSettingsPrefix))
      names.insert(entry.name);
  }
  return names;
}

}  // namespace

Status save_pending_settings(FileSystem& files, const std::string& data_dir,
                             const std::string& topic, const LogSettings& settings) {
  ONCELOG_TRY(validate(settings.options));
  ONCELOG_TRY(check_origin(settings.origin));
  const std::string name = pending_settings_name(topic);
  const auto stored = read_settings_file(files, data_dir, name);
  if (stored.ok() && *stored && are_same_settings(**stored, settings))
    return files.sync_directory(data_dir);
  return replace_file(files, data_dir, name, encode_settings(settings.options, settings.origin));
}

Status remove_pending_settings(FileSystem& files, const std::string& data_dir,
                               const std::vector<std::string>& remaining) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
  std::set<std::string> names = pending_settings_in(entries);
  for (const std::string& topic : remaining)
    names.erase(pending_settings_name(topic));
  for (const std::string& name : names)
    ONCELOG_TRY(remove_if_exists(files, data_dir + '/' + name));
  return names.empty() ? Status() : files.sync_directory(data_dir);
}

void PendingSettings::load(FileSystem& files, const std::string& data_dir,
                           const std::vector<DirEntry>& entries) {
  for (const std::string& name : pending_settings_in(entries)) {
    const auto read = read_settings_file(files, data_dir, name);
    by_file_name_.emplace(name, read.ok() && *read ? as_seen_by_library(**read) : LogSettings());
  }
}

LogSettings PendingSettings::apply(const std::string& topic, const LogSettings& stored) const {
  LogSettings settings = as_seen_by_library(stored);
  const auto [begin, end] = by_file_name_.equal_range(pending_settings_name(topic));
  for (auto one = begin; one != end; ++one) {
    if (compare_revisions(stored.origin.history, one->second.origin.history) !=
        SettingsOrder::kLater)
      settings.options = keeping_records_of(settings.options, one->second.options);
  }
  return settings;
}

}  // namespace oncelog
