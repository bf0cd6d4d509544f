// `oncelog retire-dir`: gives up a data directory whose disk is lost.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct RetireArguments : WriteFlags {
  std::string lost;
  std::vector<std::string> data_dirs;
};

/// Returns the partitions that were in the directory.
Result<std::vector<std::string>> retire(const RetireArguments& arguments, bool is_preview) {
  ONCELOG_TRY_ASSIGN(const auto io, writer_io(is_preview));
  std::vector<std::string> data_dirs;
  for (const std::string& path : arguments.data_dirs) {
    // Opening the store would create or format it.
    ONCELOG_TRY(io->files().stat(absolute_path(path) + "/meta.properties").status());
    data_dirs.push_back(absolute_path(path));
  }
  ONCELOG_TRY_ASSIGN(const auto store, open_store(data_dirs, io, is_preview == arguments.dry_run));
  const std::vector<LogSummary> before = store->logs();
  const Status retired = store->retire_data_dir(absolute_path(arguments.lost));
  const std::vector<LogSummary> after = store->logs();
  const Status closed = store->close();
  ONCELOG_TRY(retired);
  ONCELOG_TRY(closed);
  std::vector<std::string> partitions;
  for (const LogSummary& log : before) {
    if (!std::ranges::binary_search(after, log.name, {}, &LogSummary::name))
      partitions.push_back(to_string(log.name));
  }
  return partitions;
}

int run(const RetireArguments& arguments) {
  arguments.announce();
  Result<std::vector<std::string>> lost = retire(arguments, true);  // a refusal changes nothing
  if (lost.ok() && !arguments.dry_run) lost = retire(arguments, false);
  if (!lost.ok()) return fail(lost.error());
  const std::string directory = absolute_path(arguments.lost);
  if (arguments.json) {
    Json partitions = Json::array();
    for (const std::string& name : *lost)
      partitions.push(name);
    arguments.print_json(
        Json::object({{"ok", true}, {"directory", directory}, {"partitions", partitions}}));
    return kExitFine;
  }
  print_line("retired {}: {} lost", directory, count_text(lost->size(), "partition"));
  for (const std::string& name : *lost)
    print_line("  {}", name);
  return kExitFine;
}

}  // namespace

void add_retire_dir(Cli& cli) {
  const auto arguments = std::make_shared<RetireArguments>();
  Command command =
      cli.add("retire-dir",
              "Give up a data directory whose disk is lost.\n"
              "Its partitions, which were offline, count as deleted and can be created again.\n"
              "Restore those that have a backup first. The store refuses the disk if it returns.\n"
              "Locks the remaining data directories, so the broker must be stopped.",
              "oncelog retire-dir /mnt/b/data /mnt/a/data /mnt/c/data");
  command.path("LOST_DIR", arguments->lost, "the path at which the lost directory was last used")
      .paths("DATA_DIR", arguments->data_dirs, "all remaining data directories");
  arguments->declare(command).action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
