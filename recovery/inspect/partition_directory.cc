// Decides whether a path is a partition directory or a data directory, and describes it.
#include "recovery/inspect/partition_directory.h"

#include <algorithm>
#include <array>
#include <utility>

#include "index/text_files.h"
#include "recovery/analysis/log_start.h"
#include "recovery/inspect/format_file.h"
#include "recovery/inspect/journal_index.h"
#include "storage/internal/own_files.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string last_component(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

std::string parent_directory(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

/// Resolves "." and ".." by name, so that the last component is the directory's own name.
std::string normalized_path(std::string_view path) {
  std::string out = path.starts_with('/') ? "/" : "";
  std::vector<std::string_view> parts;
  while (!path.empty()) {
    const std::string_view part = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(path.size(), part.size() + 1));
    if (part == ".." && !parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  for (const std::string_view part : parts)
    out.append(part).push_back('/');
  if (!parts.empty()) out.pop_back();
  return out.empty() ? "." : out;
}

struct ListedDirectory {
  std::string path;
  std::vector<DirEntry> entries;

  bool has_segments() const {
    return std::any_of(entries.begin(), entries.end(), [](const DirEntry& entry) {
      const auto name = parse_file_name(entry.name);
      return entry.type == FileType::kRegular && name && name->kind == FileKind::kLog &&
             name->stage == FileStage::kLive;
    });
  }
  bool has_data_dir_entries() const {
    return std::ranges::any_of(entries, [](const DirEntry& entry) {
      return entry.name == kMetaPropertiesFile || entry.name == kRecoveryPointFile ||
             (entry.type == FileType::kDirectory && parse_partition_name(entry.name));
    });
  }
  /// A data directory may be named like a partition, as "kafka-logs-1" is.
  bool is_partition() const {
    return has_segments() ||
           (parse_partition_name(last_component(path)) && !has_data_dir_entries());
  }
};

bool has_data_dir_files(FileSystem& files, const std::string& directory) {
  const std::array<std::string_view, 5> names{kMetaPropertiesFile, kRecoveryPointFile,
                                              kLogStartFile, kHighWatermarkFile,
                                              kCleanShutdownFile};
  return std::ranges::any_of(names, [&](std::string_view name) {
    const auto stat = files.stat(directory + '/' + std::string(name));
    return stat.ok() && stat->type == FileType::kRegular;
  });
}

Result<ListedDirectory> list_directory(FileSystem& files, const std::string& path) {
  if (path.empty()) return make_error(ErrorCode::kInvalidArgument, "the path is empty");
  ONCELOG_TRY_ASSIGN(const std::string absolute, files.absolute_path(path));
  ListedDirectory out{normalized_path(absolute), {}};
  ONCELOG_TRY_ASSIGN(const FileStat stat, files.stat(out.path));
  if (stat.type != FileType::kDirectory)
    return make_error(ErrorCode::kInvalidArgument, "not a directory").at(out.path);
  ONCELOG_TRY_ASSIGN(out.entries, files.list(out.path));
  return out;
}

Result<bool> contains_journal(FileSystem& files, const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const std::vector<JournalNumber> journals, find_journals(files, data_dir));
  return !journals.empty();
}

/// Empty unless `entry` is the guard directory of a journal.
std::string describe_journal_guard(const DirEntry& entry, const std::vector<DirEntry>& entries) {
  if (unused_journal_guards({entry}).empty()) return {};
  const std::string journal = std::string(kJournalFile) + entry.name.substr(kJournalGuard.size());
  if (std::ranges::count(entries, journal, &DirEntry::name) > 0)
    return "prevents Kafka from starting while " + journal + " exists";
  return "its journal is missing; `oncelog recover` records the loss";
}

std::string reason_to_skip(const std::string& name) {
  if (is_broker_directory(name)) return "internal broker directory";
  if (name == kTransactionGuard) {
    return "prevents Kafka from starting until a clean close, or until `oncelog "
           "recover` has run on all data directories together";
  }
  const auto parsed = parse_directory_name(name);
  if (!parsed) return "not named <topic>-<partition>";
  if (parsed->state == DirectoryState::kDeleting) return "marked for deletion";
  return parsed->state == DirectoryState::kStray ? "stray replica" : "future replica";
}

}  // namespace

Result<PartitionDirectory> find_partition(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const ListedDirectory listed, list_directory(files, path));
  if (!listed.is_partition())
    return make_error(ErrorCode::kInvalidArgument, "not a partition directory").at(listed.path);
  PartitionDirectory out;
  out.path = listed.path;
  out.data_dir = parent_directory(out.path);
  out.name = parse_partition_name(last_component(out.path));
  out.in_use = is_data_dir_in_use(files, out.data_dir);
  if (out.name && !is_broker_directory(last_component(out.path))) {
    ONCELOG_TRY(refuse_later_format(files, out.data_dir));
    const CheckpointedState checkpointed =
        read_checkpointed_state(files, out.data_dir, *out.name, out.notes, &out.read_errors);
    out.checkpoints = {checkpointed.log_start, checkpointed.high_watermark,
                       checkpointed.recovery_point, checkpointed.clean};
    if (const auto start = read_log_start(files, out.path, checkpointed); start.ok()) {
      out.checkpoints.log_start = *start;
    } else {
      out.notes.push_back(to_string(start.error()));
      out.read_errors.push_back(start.error());
    }
  }
  // After the checkpoints, which can cover batches of a journal that was created meanwhile.
  ONCELOG_TRY_ASSIGN(out.has_journal, contains_journal(files, out.data_dir));
  return out;
}

bool is_data_dir_in_use(FileSystem& files, const std::string& data_dir) {
  const auto file = files.open(data_dir + '/' + std::string(kLockFile), OpenMode::kRead);
  if (!file.ok()) return false;
  const auto locked = (*file)->is_locked();
  return locked.ok() && *locked;
}

Result<bool> is_next_to_journal(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::string absolute, files.absolute_path(directory));
  const std::string path = normalized_path(absolute);
  const std::string name = last_component(path);
  if (!parse_partition_name(name) || is_broker_directory(name)) return false;
  const Result<bool> found = contains_journal(files, parent_directory(path));
  return !found.ok() && found.error().code == ErrorCode::kNotFound ? Result<bool>(false) : found;
}

Result<PartitionListing> list_partitions(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const ListedDirectory listed, list_directory(files, path));
  PartitionListing out;
  out.is_data_dir = !listed.is_partition();
  out.data_dir = out.is_data_dir ? listed.path : parent_directory(listed.path);
  ONCELOG_TRY_ASSIGN(out.has_journal, contains_journal(files, out.data_dir));
  if (!out.is_data_dir) {
    out.partitions.push_back(listed.path);
    return out;
  }
  for (const DirEntry& entry : listed.entries) {
    const std::string inner = listed.path + '/' + entry.name;
    const bool named = parse_partition_name(entry.name).has_value();
    if (named && entry.type == FileType::kOther) {
      out.skipped.push_back({inner, "broken symbolic link or special file"});
      out.unreadable.push_back(inner);
    }
    if (entry.type != FileType::kDirectory) continue;
    if (named && !is_broker_directory(entry.name)) {
      out.partitions.push_back(inner);
    } else if (std::string guard = describe_journal_guard(entry, listed.entries); !guard.empty()) {
      out.skipped.push_back({inner, std::move(guard)});
      out.journal_guards.push_back(inner);
    } else {
      out.skipped.push_back({inner, reason_to_skip(entry.name)});
      if (named) out.metadata_log = inner;
    }
  }
  if (out.metadata_log || has_data_dir_files(files, listed.path)) return out;
  // Any directory can contain a folder named "x-1". Callers may write here, so require a segment.
  for (const std::string& partition : out.partitions) {
    ONCELOG_TRY_ASSIGN(const ListedDirectory inner, list_directory(files, partition));
    if (inner.has_segments()) return out;
  }
  return make_error(ErrorCode::kInvalidArgument,
                    "neither a partition directory nor a data directory with partitions")
      .at(listed.path);
}

Status refuse_partition_as_data_dir(FileSystem& files, const std::string& path) {
  ListedDirectory listed{path, {}};
  ONCELOG_TRY_ASSIGN(listed.entries, files.list(path));
  const auto is_partition_file = [](const DirEntry& entry) {
    return entry.name == kPartitionMetadataFile || entry.name == kLeaderEpochFile;
  };
  const bool has_partition_files =
      listed.has_segments() || std::ranges::any_of(listed.entries, is_partition_file);
  if (!has_partition_files || listed.has_data_dir_entries()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "this is a partition directory; a data directory is the parent of partitions")
      .at(path);
}

CheckpointedState checkpointed_state_of(const PartitionDirectory& directory) {
  CheckpointedState checkpointed;
  checkpointed.clean = directory.checkpoints.clean_shutdown;
  checkpointed.recovery_point = directory.checkpoints.recovery_point;
  checkpointed.log_start = directory.checkpoints.log_start;
  checkpointed.high_watermark = directory.checkpoints.high_watermark;
  checkpointed.in_use = directory.in_use;
  return checkpointed;
}

Status require_checkpoints(const PartitionDirectory& directory) {
  return directory.read_errors.empty() ? Status{} : Status(directory.read_errors.front());
}

Status require_partition_name(const PartitionDirectory& directory) {
  if (directory.name) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "a partition directory must be named <topic>-<partition>")
      .at(directory.path);
}

}  // namespace oncelog
