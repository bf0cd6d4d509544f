// `oncelog move`: a partition goes to another data directory.
#include <memory>
#include <string>
#include <vector>

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct MoveArguments {
  std::string directory;
  std::string data_dir;
  bool json = false;
};

Result<std::string> move(const MoveArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, existing_place(arguments.directory));
  const std::string to = absolute_path(arguments.data_dir);
  if (to == place.root) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the partition is already in this data directory")
        .at(to);
  }
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, open_store(std::vector{place.root, to}));
  ONCELOG_TRY_ASSIGN(const auto log, store->open_log(place.name, LogOptions{}));
  const Status moved = store->move_log(place.name, to);
  std::string directory = log->directory();
  const Status closed = store->close();
  ONCELOG_TRY(moved);
  ONCELOG_TRY(closed);
  return directory;
}

int run(const MoveArguments& arguments) {
  const Result<std::string> directory = move(arguments);
  if (!directory.ok()) return fail(directory.error());
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"ok", true}, {"directory", *directory}})));
  } else {
    print_line("moved to {}", *directory);
  }
  return kExitFine;
}

}  // namespace

void add_move(Cli& cli) {
  const auto arguments = std::make_shared<MoveArguments>();
  cli.add("move",
          "Move a partition to another data directory.\n"
          "Copies and syncs the partition, then deletes the original. After a crash, run\n"
          "the command again, or open both directories with the library, before starting a\n"
          "broker. Locks both data directories. To move a log that is in use, call\n"
          "Store::move_log.",
          "oncelog move /mnt/a/data/orders-0 /mnt/b/data")
      .path("DIR", arguments->directory, "partition directory")
      .path("DATA_DIR", arguments->data_dir, "destination data directory; created if missing")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
