// Compares the offset checkpoints with the directories.
#include "recovery/inspect/missing_logs.h"

#include <algorithm>
#include <optional>
#include <set>

#include "storage/base/xxh3.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// An invalid file has no entries, as for a store.
Result<OffsetCheckpoint> read_valid_checkpoint(FileSystem& files, const std::string& data_dir,
                                               std::string_view name) {
  constexpr std::int64_t kBytesMax = 64 << 20;
  const auto bytes = read_whole_file(files, data_dir + '/' + std::string(name), kBytesMax);
  if (!bytes.ok() && bytes.error().code == ErrorCode::kIo) return bytes.error();
  if (!bytes.ok()) return OffsetCheckpoint();
  Result<OffsetCheckpoint> offsets =
      decode_offset_checkpoint({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
  return offsets.ok() ? std::move(offsets) : OffsetCheckpoint();
}

/// A generated id starts like this once in 2^48.
constexpr std::string_view kMarkerIdStart = "000000000000";

/// The suffix can truncate a long name, so the id has to tell two logs apart.
std::string marker_id_of(const TopicPartition& name) {
  const std::string text = to_string(name);
  const std::string number = std::to_string(xxh3_64(std::as_bytes(std::span(text))));
  return std::string(32 - number.size(), '0') + number;
}

}  // namespace

bool CheckpointEntries::show_records(const TopicPartition& name) const {
  const auto is_positive = [&name](const OffsetCheckpoint& offsets) {
    const auto entry = offsets.find(name);
    return entry != offsets.end() && entry->second > 0;
  };
  // When Kafka removes the last partition of a data directory, it leaves the high watermarks.
  return is_positive(recovery_points) || is_positive(log_starts) ||
         (is_positive(high_watermarks) && recovery_points.contains(name));
}

std::vector<TopicPartition> CheckpointEntries::logs_with_records() const {
  std::set<TopicPartition> names;
  for (const OffsetCheckpoint* const offsets : {&recovery_points, &log_starts}) {
    for (const auto& entry : *offsets) {
      if (show_records(entry.first)) names.insert(entry.first);
    }
  }
  return {names.begin(), names.end()};
}

/// The suffix can truncate a long topic name, so the parsed name would not do.
bool is_renamed_directory_of(const std::string& directory, const TopicPartition& name) {
  const std::optional<PartitionDirectoryName> parsed = parse_directory_name(directory);
  if (!parsed || parsed->state == DirectoryState::kLive) return false;
  const bool is_marker = parsed->unique_id.starts_with(kMarkerIdStart);
  const std::string id = is_marker ? marker_id_of(name) : parsed->unique_id;
  return marked_directory_name(name, parsed->state, id) == directory;
}

void erase_logs_with_directory(std::span<const DirEntry> entries,
                               std::vector<TopicPartition>& names) {
  std::set<TopicPartition> present;
  std::vector<std::string> truncated;
  for (const DirEntry& entry : entries) {
    if (const auto parsed = parse_directory_name(entry.name)) present.insert(parsed->partition);
    if (entry.name.size() == kFileNameBytesMax) truncated.push_back(entry.name);
  }
  std::erase_if(names, [&](const TopicPartition& name) {
    return present.contains(name) || std::ranges::any_of(truncated, [&](const std::string& one) {
             return is_renamed_directory_of(one, name);
           });
  });
}

Result<std::vector<TopicPartition>> find_missing_logs(FileSystem& files,
                                                      const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const auto points, read_valid_checkpoint(files, data_dir, kRecoveryPointFile));
  ONCELOG_TRY_ASSIGN(const auto marks, read_valid_checkpoint(files, data_dir, kHighWatermarkFile));
  ONCELOG_TRY_ASSIGN(const auto starts, read_valid_checkpoint(files, data_dir, kLogStartFile));
  std::vector<TopicPartition> names = CheckpointEntries{points, marks, starts}.logs_with_records();
  if (names.empty()) return names;
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
  erase_logs_with_directory(entries, names);
  return names;
}

std::string deletion_marker_path(const std::string& data_dir, const TopicPartition& name) {
  return data_dir + '/' +
         marked_directory_name(name, DirectoryState::kDeleting, marker_id_of(name));
}

Status accept_missing_log(FileSystem& files, const std::string& data_dir,
                          const TopicPartition& name) {
  Status made = files.make_directory(deletion_marker_path(data_dir, name));
  if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made;
  return files.sync_directory(data_dir);
}

}  // namespace oncelog
