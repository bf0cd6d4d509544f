// `oncelog checkpoint`: copies a partition or data directory, which may be in use.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_copy.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "tools/partition/replayed_view.h"

namespace oncelog::tools {
namespace {

struct CheckpointArguments {
  std::string directory;
  std::string destination;
  bool hard_links = false;
  bool json = false;
};

/// Returns a view without files unless a crash left a journal.
Result<JournalView> checkpoint_source(FileSystem& files, const PartitionListing& listing) {
  if (listing.partitions.empty()) return JournalView{};
  ONCELOG_TRY_ASSIGN(PartitionDirectory first, find_partition(files, listing.partitions.front()));
  if (first.in_use && listing.is_data_dir)
    print_error("the source is in use, so its partitions are copied at different moments");
  JournalView view;
  if (first.has_journal && !first.in_use) {
    auto replayed = open_replayed_view(files, listing.data_dir);
    if (replayed.ok()) {
      view = std::move(replayed).value();
      first.has_journal = false;
    } else if (listing.is_data_dir || replayed.error().code != ErrorCode::kDamaged) {
      return replayed;
    } else {  // the segments of one partition can still be saved, with a warning
      print_error(replayed.error());
    }
  }
  print_notes(first);
  return view;
}

/// Reports missing or corrupt data in a partition that has checkpoints. The copy's checkpoints stop
/// at its own log end, so verifying the copy would not reveal the loss. The inspector reads the
/// checkpoints before the segments, which makes this safe during appends.
bool report_source_loss(FileSystem& files, const std::string& path) {
  const auto log = PartitionInspector::open(files, path);
  if (!log.ok()) {
    print_error(text("cannot check the source for missing data: {}", to_string(log.error())));
    return exit_code_of(log.error()) == kExitDamaged;
  }
  const PartitionCheckpoints& known = log->directory().checkpoints;
  if (std::max(known.high_watermark.value_or(0), known.recovery_point.value_or(0)) == 0)
    return false;
  const std::vector<std::string> losses = damage_lines(log->recovery_report());
  for (const std::string& loss : losses)
    print_error(text("{}: {}", path, loss));
  return !losses.empty();
}

Result<std::vector<PartitionCopy>> make_checkpoint(Io& io, const PartitionListing& listing,
                                                   const CheckpointArguments& arguments,
                                                   bool& has_loss) {
  ONCELOG_TRY_ASSIGN(const JournalView view, checkpoint_source(io.files(), listing));
  const CopyOptions options{arguments.hard_links, view.files.get()};
  const std::string destination = absolute_path(arguments.destination);
  ONCELOG_TRY(require_outside_data_dir(destination, listing.data_dir));
  const Progress progress(text("copying {}", arguments.directory));
  for (const std::string& path : listing.partitions) {
    if (report_source_loss(view.files ? *view.files : io.files(), path)) has_loss = true;
  }
  if (listing.is_data_dir) return copy_data_directory(io, listing.data_dir, destination, options);
  ONCELOG_TRY_ASSIGN(const auto copy, copy_partition_directory(io, listing.partitions.front(),
                                                               destination, options));
  return std::vector{copy};
}

int run(const CheckpointArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto listing = list_partitions((*io)->files(), arguments.directory);
  if (!listing.ok()) return fail(listing.error());
  for (const auto& [path, reason] : listing->skipped) {
    if (!path.ends_with("/__cluster_metadata-0"))
      print_error(text("{}: not copied: {}", path, reason));
  }
  bool has_loss = false;
  const auto copies = make_checkpoint(**io, *listing, arguments, has_loss);
  if (!copies.ok()) return fail(copies.error());
  Json partitions = Json::array();
  for (const PartitionCopy& copy : *copies) {
    partitions.push(Json::object({{"ok", !has_loss},
                                  {"directory", copy.path},
                                  {"logStartOffset", copy.log_start},
                                  {"logEndOffset", copy.log_end},
                                  {"segments", copy.segments}}));
    if (arguments.json) continue;
    print_line("{}: copied {}, log end offset {}", copy.path, count_text(copy.segments, "segment"),
               copy.log_end);
  }
  if (arguments.json) {
    print_line("{}", to_text(listing->is_data_dir
                                 ? Json::object({{"ok", !has_loss}, {"partitions", partitions}})
                                 : partitions.items().front()));
  }
  if (!has_loss) return kExitFine;
  print_error("the copy is incomplete: records are missing or corrupt in the source");
  return kExitDamaged;
}

}  // namespace

void add_checkpoint(Cli& cli) {
  const auto arguments = std::make_shared<CheckpointArguments>();
  cli.add("checkpoint",
          "Make a durable copy of a partition or data directory.\n"
          "A broker may be writing to the source, which is not modified. The copy is\n"
          "independent, and uses reflinks where possible. DEST is created if missing and\n"
          "must not be in use. To copy a whole data directory, DEST must be empty.\n"
          "Sealed segments are copied unchecked, so run `verify` on the copy.",
          "oncelog checkpoint /var/lib/kafka/data/orders-0 /var/lib/kafka/backup")
      .path("DIR", arguments->directory, "partition directory or data directory")
      .path("DEST", arguments->destination, "destination data directory")
      .flag("--hard-links", arguments->hard_links,
            "hard-link sealed segments; a truncation by Kafka then affects both copies")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
