// Needs no bucket, because the node watches the heartbeat again at its next start.
#include "tools/cli/remote/unbar.h"

#include <memory>
#include <set>
#include <sstream>
#include <utility>

#include "oncelog/bucket_ownership.h"
#include "oncelog/state_file.h"

#include "storage/internal/own_files.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::remote {
namespace {

struct BarredNode {
  std::vector<std::shared_ptr<File>> locks;
  std::vector<std::string> barred_dirs;
  std::set<std::string> deleted_partitions;
};

Status add_barred_directory(FileSystem& files, const std::string& data_dir, BarredNode& node) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir));
  for (const DirEntry& entry : entries) {
    if (entry.name == kBarredFile) {
      node.barred_dirs.push_back(data_dir);
    } else if (entry.name == ".lock") {
      ONCELOG_TRY_ASSIGN(auto lock, files.open(data_dir + "/.lock", OpenMode::kReadWrite));
      ONCELOG_TRY(lock->lock());
      node.locks.push_back(std::move(lock));
    } else if (entry.name.starts_with(kDeletionNotePrefix)) {
      const StateFile file{.name = entry.name,
                           .remedy = "remove it to cancel that deletion",
                           .reads_leading_checksum = true};
      ONCELOG_TRY_ASSIGN(const StateText note, file.load(files, data_dir));
      std::istringstream lines(note.lines);
      for (std::string line; std::getline(lines, line);)
        node.deleted_partitions.insert(line.substr(0, line.find(' ')));
    }
  }
  return {};
}

Status remove_bar(FileSystem& files, const BarredNode& node, const UnbarArguments& arguments) {
  if (arguments.dry_run) return {};
  if (!arguments.is_confirmed) {
    return make_error(ErrorCode::kPolicyViolation,
                      "the node is still barred; check that no other node needs its bucket, and "
                      "add --yes to let it apply its deletions and retention there");
  }
  for (const std::string& data_dir : node.barred_dirs) {
    ONCELOG_TRY(files.unlink(text("{}/{}", data_dir, kBarredFile)));
    ONCELOG_TRY(files.sync_directory(data_dir));
  }
  return {};
}

}  // namespace

Result<int> unbar_node(const UnbarArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  BarredNode node;
  for (const std::string& data_dir : arguments.data_dirs)
    ONCELOG_TRY(add_barred_directory(io->files(), data_dir, node));
  if (node.barred_dirs.empty()) {
    return make_error(ErrorCode::kNotFound,
                      text("none of the directories has the file {}", kBarredFile));
  }
  arguments.announce();
  const Status removed = remove_bar(io->files(), node, arguments);
  if (arguments.json) {
    arguments.print_json(
        Json::object({{"ok", removed.ok()},
                      {"directories", Json::array_of(node.barred_dirs)},
                      {"pendingDeletions", Json::array_of(node.deleted_partitions)}}));
  } else {
    for (const std::string& partition : node.deleted_partitions)
      print_line("{}: the deletion of its objects is pending", partition);
    for (const std::string& data_dir : node.barred_dirs)
      print_line("{}: {}", data_dir, removed.ok() ? "unbarred" : "barred");
  }
  ONCELOG_TRY(removed);
  return int{kExitFine};
}

}  // namespace oncelog::tools::remote
