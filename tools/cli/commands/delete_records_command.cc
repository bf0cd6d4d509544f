// `oncelog delete-records`: moves the log start of a partition up.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/recorded_loss.h"

#include "storage/internal/own_files.h"
#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct DeleteArguments : WriteFlags {
  std::string directory;
  std::int64_t before = 0;
  bool force = false;
};

struct Deleted {
  Offset previous_log_start = 0;
  Offset log_start = 0;
  std::size_t segments = 0;
  bool has_table_lost_state = false;
  bool is_uploaded = false;  ///< some of the records are in a bucket
};

int run(const DeleteArguments& arguments) {
  arguments.announce();
  Deleted deleted;
  const auto delete_records = [&](const EditedLog& edited) -> Status {
    deleted.previous_log_start = edited.before.log_start;
    ONCELOG_TRY_ASSIGN(deleted.log_start, edited.log.delete_records(arguments.before));
    deleted.is_uploaded =
        std::min(deleted.log_start, edited.before.remote_end) > edited.before.log_start;
    ONCELOG_TRY_ASSIGN(deleted.segments, edited.log.apply_retention());
    ONCELOG_TRY(edited.remove_deleted_files());
    const auto losses = list_recorded_losses(edited.io.files(), edited.log.directory());
    const auto is_of_table = [](const RecordedLoss& loss) {
      return loss.file.starts_with(kTableStartPrefix);
    };
    deleted.has_table_lost_state = losses.ok() && std::ranges::any_of(*losses, is_of_table);
    return {};
  };
  const Status status = edit_log({.directory = arguments.directory,
                                  .dry_run = arguments.dry_run,
                                  .refuses_internal_topics = !arguments.force,
                                  .cluster_alternative = "use kafka-delete-records.sh"},
                                 delete_records);
  if (!status.ok()) {
    Error error = status.error();
    if (error.code == ErrorCode::kOffsetOutOfRange) error.offset = kNoOffset;  // in the message
    return fail(error);
  }
  const std::string directory = absolute_path(arguments.directory);
  if (deleted.is_uploaded)
    print_error(text("{}: the bucket keeps the records until the broker runs again", directory));
  if (deleted.has_table_lost_state) {
    print_error(
        text("{}: this is a table's changelog, so the deletion removes state; the table "
             "opens again after `oncelog recover {} --accept-loss`",
             directory, as_shell_argument(directory)));
  }
  if (arguments.json) {
    arguments.print_json(Json::object({{"ok", true},
                                       {"directory", directory},
                                       {"previousLogStartOffset", deleted.previous_log_start},
                                       {"logStartOffset", deleted.log_start},
                                       {"segmentsDeleted", deleted.segments}}));
  } else {
    print_line("{}: deleted {} and {}; log start offset {}", directory,
               offset_range_text(deleted.previous_log_start, deleted.log_start - 1),
               count_text(deleted.segments, "segment"), deleted.log_start);
  }
  return kExitFine;
}

}  // namespace

void add_delete_records(Cli& cli) {
  const auto arguments = std::make_shared<DeleteArguments>();
  Command command =
      cli.add("delete-records",
              "Delete the records below an offset.\n"
              "Advances the log start offset and deletes the segments that are entirely below\n"
              "it. Locks the data directory, so the broker must be stopped.",
              "oncelog delete-records /var/lib/kafka/data/orders-0 120000");
  command.path("DIR", arguments->directory, "partition directory")
      .required_number("OFFSET", arguments->before,
                       "new log start offset, or -1 for the high watermark", -1)
      .flag("--force", arguments->force, "allow an internal topic");
  arguments->declare(command).action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
