// `oncelog delete-records`: moves the log start of a partition up.
#include <memory>
#include <string>
#include <utility>

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct DeleteArguments {
  std::string directory;
  std::int64_t before = 0;
  bool json = false;
};

struct Deleted {
  Offset log_start = 0;
  std::size_t segments = 0;
};

Result<Deleted> delete_records(Store& store, const TopicPartition& name, Offset before) {
  LogOptions options;
  // Nothing but the log start decides what goes, and it goes at once.
  options.retention_ms = -1;
  options.retention_bytes = -1;
  options.file_delete_delay_ms = 0;
  ONCELOG_TRY_ASSIGN(const auto log, store.open_log(name, options));
  Deleted deleted;
  ONCELOG_TRY_ASSIGN(deleted.log_start, log->delete_records(before));
  ONCELOG_TRY_ASSIGN(deleted.segments, log->apply_retention());
  ONCELOG_TRY(log->close());
  return deleted;
}

int run(const DeleteArguments& arguments) {
  const auto deleted =
      in_store_of(arguments.directory, [&](Store& store, const TopicPartition& name) {
        return delete_records(store, name, arguments.before);
      });
  if (!deleted.ok()) return fail(deleted.error());
  const std::string directory = absolute_path(arguments.directory);
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"ok", true},
                                           {"directory", directory},
                                           {"logStartOffset", deleted->log_start},
                                           {"segmentsDeleted", deleted->segments}})));
  } else {
    print_line("{}: log start offset {}, {} segments deleted", directory, deleted->log_start,
               deleted->segments);
  }
  return kExitFine;
}

}  // namespace

void add_delete_records(Cli& cli) {
  const auto arguments = std::make_shared<DeleteArguments>();
  cli.add("delete-records",
          "Delete the records below an offset.\n"
          "Advances the log start offset and deletes the segments that are entirely below\n"
          "it. Locks the data directory, so the broker must be stopped.",
          "oncelog delete-records /var/lib/kafka/data/orders-0 120000")
      .path("DIR", arguments->directory, "partition directory")
      .required_number("OFFSET", arguments->before,
                       "new log start offset, or -1 for the high watermark", -1)
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
