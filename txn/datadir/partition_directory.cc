// Operations on whole partition directories.
#include "txn/datadir/partition_directory.h"

#include <cerrno>
#include <span>
#include <vector>

#include "index/text_files.h"
#include "recovery/inspect/missing_logs.h"
#include "storage/io/disk_share.h"
#include "storage/segment/derived_file.h"

namespace oncelog {

Status empty_partition_directory(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    const std::string path = directory + '/' + entry.name;
    if (entry.type != FileType::kDirectory) {
      ONCELOG_TRY(remove_throttled(files, path));
    } else if (entry.name.starts_with(kTempPrefix)) {  // a log that was being created
      ONCELOG_TRY(remove_partition_directory(files, path));
    } else {
      return make_error(ErrorCode::kAlreadyExists,
                        "unexpected subdirectory in a deleted partition; not removed")
          .at(path);
    }
  }
  return {};
}

Status initialise_partition_directory(Io& io, const LogLocation& location) {
  const Uuid id = make_uuid(location.directory, io.clock().wall_ms(), io.clock().monotonic_ns());
  const std::string metadata = encode_partition_metadata(id);
  ONCELOG_TRY(replace_file(io.files(), location.directory, std::string(kPartitionMetadataFile),
                           std::as_bytes(std::span(metadata)), false));
  ONCELOG_TRY(replace_file(io.files(), location.directory, std::string(kLeaderEpochFile), {}));
  return io.files().sync_directory(location.data_dir->path());
}

Result<std::string> mark_partition_directory(Io& io, const LogLocation& location,
                                             const TopicPartition& name, DirectoryState state) {
  const Uuid id = make_uuid(location.directory, io.clock().wall_ms(), io.clock().monotonic_ns());
  std::string marked =
      location.data_dir->path() + '/' + marked_directory_name(name, state, hex_of(id));
  ONCELOG_TRY(io.files().rename(location.directory, marked));
  return marked;
}

Status remove_partition_directory(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY(empty_partition_directory(files, directory));
  Status removed = files.remove_directory(directory);
  const bool is_symlink = !removed.ok() && removed.error().sys_errno == ENOTDIR;
  return is_symlink ? files.unlink(directory) : removed;
}

Status reduce_to_marker(FileSystem& files, LogLocation& location, const TopicPartition& name) {
  const std::string marker = deletion_marker_path(location.data_dir->path(), name);
  if (location.directory == marker) return {};
  // Not a rename: the directory may be a link, whose target can be in use again by the next
  // startup.
  if (!accept_missing_log(files, location.data_dir->path(), name).ok()) {  // the disk may be full
    ONCELOG_TRY(empty_partition_directory(files, location.directory));
    ONCELOG_TRY(accept_missing_log(files, location.data_dir->path(), name));
  }
  ONCELOG_TRY(remove_partition_directory(files, location.directory));
  location.directory = marker;
  return {};
}

}  // namespace oncelog
