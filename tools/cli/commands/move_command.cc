// `oncelog move`: a partition goes to another data directory.
#include <sys/stat.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/internal/private_files.h"
#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/partition/file_attributes.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct MoveArguments : WriteFlags {
  std::string directory;
  std::string data_dir;
};

/// By file name; "." is the directory itself.
using FileAttributes = std::map<std::string, struct stat>;

Result<FileAttributes> attributes_in(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, files.list(directory));
  entries.push_back({".", FileType::kDirectory});
  FileAttributes attributes;
  for (const DirEntry& entry : entries) {
    struct stat found {};
    if (::stat(text("{}/{}", directory, entry.name).c_str(), &found) == 0)
      attributes[entry.name] = found;
  }
  return attributes;
}

/// Creates the missing directories of `path` with the owner and mode of the partition `model`, but
/// without permissions for other users.
Status create_data_dir(FileSystem& files, const std::filesystem::path& path,
                       const std::string& model) {
  const Result<FileStat> existing = files.stat(path);
  if (existing.ok() || existing.error().code != ErrorCode::kNotFound) return existing.status();
  ONCELOG_TRY(create_data_dir(files, path.parent_path(), model));
  ONCELOG_TRY(make_private_directory(files, path));
  struct stat original {};
  if (::stat(model.c_str(), &original) != 0) return {};
  original.st_mode &= ~mode_t{S_IRWXO};
  return restore_attributes(path, original);
}

/// Returns the partition's size in bytes.
Result<std::int64_t> move_partition(Store& store, FileSystem& files, const Log& log,
                                    const std::string& to, bool dry_run) {
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  std::int64_t bytes = 0;
  for (const SegmentInfo& segment : state.segments)
    bytes += segment.size;
  if (std::filesystem::path(log.directory()).parent_path() == to) return bytes;  // after a crash
  ONCELOG_TRY_ASSIGN(const std::int64_t free_bytes, files.free_bytes(to));
  if (free_bytes < bytes) {
    return make_error(ErrorCode::kDiskFull,
                      text("the partition needs {}, and the free space is {}",
                           count_text(bytes, "byte"), count_text(free_bytes, "byte")))
        .at(to);
  }
  if (dry_run) return bytes;
  const Progress progress(text("moving {}", log.directory()));
  ONCELOG_TRY(store.move_log(log.name(), to));
  return bytes;
}

/// Opening the log would create it again, empty.
Status require_not_deleted(Store& store, const PartitionPlace& place, const std::string& path) {
  const auto found = store.find_log(place.name);
  if (found.ok() || found.error().code != ErrorCode::kNotFound) return {};
  return make_error(ErrorCode::kNotFound,
                    "the partition was deleted while this data directory was not in use")
      .at(path);
}

struct Moved {
  std::string directory;
  std::int64_t bytes = 0;
};

Result<Moved> move(const MoveArguments& arguments, bool is_preview) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, existing_place(arguments.directory));
  const std::string to = absolute_path(arguments.data_dir);
  if (to.empty()) return make_error(ErrorCode::kInvalidArgument, "DATA_DIR is empty");
  if (std::error_code ignored; std::filesystem::equivalent(to, place.root, ignored)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the partition is already in this data directory")
        .at(to);
  }
  ONCELOG_TRY(require_outside_data_dir(to, place.root));
  const std::string from = text("{}/{}", place.root, to_string(place.name));
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(is_preview));
  const bool is_replica = is_member_directory(io->files(), place.root);
  if (!is_replica)
    ONCELOG_TRY(refuse_member_directory(io->files(), to,
                                        "copy the topic into the cluster with `oncelog migrate`"));
  ONCELOG_TRY_ASSIGN(const FileAttributes attributes, attributes_in(io->files(), from));
  if (!is_preview) ONCELOG_TRY(create_data_dir(io->files(), to, from));
  const bool is_final = is_preview == arguments.dry_run;
  ONCELOG_TRY_ASSIGN(const auto store, open_store({place.root, to}, io, is_final));
  Status ready = require_not_deleted(*store, place, from);
  if (ready.ok() && is_replica) ready = mark_member_directory(io->files(), to);
  const auto log =
      ready.ok() ? open_for_maintenance(*store, io->files(), place, settings_of(*store, place.name))
                 : ready.error();
  if (is_final && log.ok()) warn_of_truncation(**log);
  const Result<std::int64_t> bytes =
      log.ok() ? move_partition(*store, io->files(), **log, to, is_preview) : log.error();
  const Status closed = store->close();
  ONCELOG_TRY(bytes.status());
  Moved moved{text("{}/{}", to, to_string(place.name)), *bytes};
  if (!is_preview) {
    for (const auto& [name, original] : attributes)
      ONCELOG_TRY(restore_attributes(text("{}/{}", moved.directory, name), original));
  }
  ONCELOG_TRY(closed);
  return moved;
}

int run(const MoveArguments& arguments) {
  arguments.announce();
  Result<Moved> moved = move(arguments, true);  // a move that is refused creates nothing
  if (moved.ok() && !arguments.dry_run) moved = move(arguments, false);
  if (!moved.ok()) return fail(moved.error());
  if (arguments.json) {
    arguments.print_json(
        Json::object({{"ok", true}, {"directory", moved->directory}, {"bytes", moved->bytes}}));
  } else {
    print_line("moved to {}: {}", moved->directory, count_text(moved->bytes, "byte"));
  }
  return kExitFine;
}

}  // namespace

void add_move(Cli& cli) {
  const auto arguments = std::make_shared<MoveArguments>();
  Command command =
      cli.add("move",
              "Move a partition to another data directory.\n"
              "Copies and syncs the partition, then deletes the original. After a crash, run\n"
              "the command again, or open both directories with the library, before starting a\n"
              "broker. Locks both data directories. To move a log that is in use, call\n"
              "Store::move_log.",
              "oncelog move /mnt/a/data/orders-0 /mnt/b/data");
  command.path("DIR", arguments->directory, "partition directory")
      .path("DATA_DIR", arguments->data_dir, "destination data directory; created if missing");
  arguments->declare(command).action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
