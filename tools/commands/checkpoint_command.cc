// `oncelog checkpoint`: copies a partition while somebody writes to it.
#include <memory>
#include <string>

#include "oncelog/partition_copy.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"

namespace oncelog::tools {
namespace {

struct CheckpointArguments {
  std::string directory;
  std::string destination;
  bool json = false;
};

int run(const CheckpointArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto partition = find_partition((*io)->files(), arguments.directory);
  if (!partition.ok()) return fail(partition.error());
  print_notes(*partition);
  const auto copy =
      copy_partition_directory(**io, partition->path, absolute_path(arguments.destination));
  if (!copy.ok()) return fail(copy.error());
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"ok", true},
                                           {"directory", copy->path},
                                           {"logStartOffset", copy->log_start},
                                           {"logEndOffset", copy->log_end},
                                           {"segments", copy->segments}})));
  } else {
    print_line("{}: copied {} segments, log end offset {}", copy->path, copy->segments,
               copy->log_end);
  }
  return kExitFine;
}

}  // namespace

void add_checkpoint(Cli& cli) {
  const auto arguments = std::make_shared<CheckpointArguments>();
  cli.add("checkpoint",
          "Make a consistent, durable copy of a partition.\n"
          "A broker may be writing to the source. Sealed segments are hard-linked if DEST\n"
          "is on the same file system; everything else is copied. DEST is created if\n"
          "missing. It may contain other partitions but must not be in use.",
          "oncelog checkpoint /var/lib/kafka/data/orders-0 /var/lib/kafka/backup")
      .path("DIR", arguments->directory, "partition directory")
      .path("DEST", arguments->destination, "destination data directory")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
