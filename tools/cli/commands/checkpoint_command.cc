// `oncelog checkpoint`: copies a partition or data directory, which may be in use.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/journal_view.h"
#include "oncelog/partition_copy.h"
#include "oncelog/partition_files.h"
#include "oncelog/recorded_loss.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/links.h"
#include "tools/common/metadata/expected_partitions.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/partition/interrupted_transactions.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/partition/repair_advice.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "txn/internal/checked_backup.h"
#include "txn/internal/many_logs.h"

namespace oncelog::tools {
namespace {

struct CheckpointArguments {
  std::string directory;
  std::string destination;
  bool hard_links = false;
  bool allows_inconsistent = false;
  bool json = false;
};

std::string directory_name(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

/// The records and files that the source lacks.
struct SourceLosses {
  std::set<std::string> partitions;  ///< the names of their directories
  bool in_journal = false;           ///< may affect any partition
  bool in_metadata = false;

  bool any() const { return !partitions.empty() || in_journal || in_metadata; }
  bool affect(const PartitionCopy& copy) const {
    return in_journal || partitions.contains(directory_name(copy.path));
  }
};

Status print_source_notes(FileSystem& files, const PartitionListing& listing) {
  if (listing.partitions.empty()) return {};
  ONCELOG_TRY_ASSIGN(PartitionDirectory first, find_partition(files, listing.partitions.front()));
  first.has_journal = false;  // the copy needs no replay
  print_notes(first);
  return {};
}

/// Reports missing or corrupt data in a partition that has checkpoints. This is safe during
/// appends, because the inspector reads the checkpoints before the segments.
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

/// Reports the losses that a store recorded and that have not been acknowledged.
bool report_recorded_losses(FileSystem& files, const std::string& path) {
  const auto losses = list_recorded_losses(files, path);
  // Copying reports a directory that cannot be listed.
  if (!losses.ok() || losses->empty()) return false;
  for (const RecordedLoss& loss : *losses)
    print_error(text("{}: {}", path, to_string(loss)));
  print_error(text("next: {}", step_for_recorded_loss(path)));
  return true;
}

/// The copy has already checked the `intact` partitions for missing or corrupt data.
void report_losses(FileSystem& files, const PartitionListing& listing,
                   const std::set<std::string>& intact, SourceLosses& losses) {
  for (const std::string& path : listing.partitions) {
    const bool is_damaged = !intact.contains(path) && report_source_loss(files, path);
    if (report_recorded_losses(files, path) || is_damaged)
      losses.partitions.insert(directory_name(path));
  }
  losses.in_journal = report_recorded_losses(files, listing.data_dir);
}

/// `serve` finishes an interrupted topic deletion at startup, which would delete the restored copy.
Status require_no_pending_deletion(FileSystem& files, const std::string& partition,
                                   const std::string& destination) {
  const auto name = parse_partition_name(directory_name(partition));
  // If the catalog is unreadable, `serve` does not start.
  const Result<TopicCatalog> catalog = read_topic_catalog(files, destination);
  if (!name || !catalog.ok()) return {};
  const auto topic = catalog->topics.find(name->topic);
  if (topic == catalog->topics.end() || !topic->second.deleting) return {};
  return make_error(ErrorCode::kAlreadyExists,
                    text("the deletion of an earlier topic {} is unfinished and would remove the "
                         "copy; start and stop `oncelog serve` on this directory, then retry",
                         name->topic))
      .at(destination);
}

/// A corrupt or lost file is so in the copy too, so that no broker starts on the copy without the
/// ACLs.
bool report_security_fault(FileSystem& files, const std::string& data_dir) {
  const bool is_expected = has_security_marker(files, data_dir);
  const Result<std::optional<SecurityFile>> stored = load_security_file(files, data_dir);
  if (stored.ok() && (*stored || !is_expected)) return false;
  print_error(stored.ok() ? lost_security_file(data_dir) : stored.error());
  return true;
}

Result<DataDirectoryCopy> make_checkpoint(Io& io, const PartitionListing& listing,
                                          const CheckpointArguments& arguments,
                                          SourceLosses& losses) {
  ONCELOG_TRY(print_source_notes(io.files(), listing));
  const std::shared_ptr<FileSystem> source_files = with_journal_cache(io.files());
  const CopyOptions options{arguments.hard_links, source_files.get(),
                            arguments.allows_inconsistent};
  const std::string destination = absolute_path(arguments.destination);
  ONCELOG_TRY(require_outside_data_dir(destination, listing.data_dir));
  ONCELOG_TRY(
      refuse_member_directory(io.files(), destination,
                              "start the broker, which copies a missing replica from its leader, "
                              "or add a replica with kafka-reassign-partitions.sh"));
  const Progress progress(text("copying {}", arguments.directory));
  if (!listing.is_data_dir) {
    report_losses(*source_files, listing, {}, losses);
    const std::string& path = listing.partitions.front();
    ONCELOG_TRY(require_no_pending_deletion(io.files(), path, destination));
    ONCELOG_TRY_ASSIGN(const auto copy, copy_partition_directory(io, path, destination, options));
    return DataDirectoryCopy{{copy}, {}};
  }
  const ExpectedPartitions expected = read_expected_partitions(io.files(), listing.data_dir);
  std::set<std::string> intact;
  Result<DataDirectoryCopy> copy = back_up_data_directory(io, listing.data_dir, destination,
                                                          options, expected.partitions, intact);
  report_losses(*source_files, listing, intact, losses);
  if (!expected.status.ok()) {
    const Error& error = expected.status.error();
    print_error(text("cannot check the source for missing partitions: {}", to_string(error)));
    losses.in_metadata = exit_code_of(error) == kExitDamaged;
  }
  if (!copy.ok()) return copy;
  if (report_security_fault(io.files(), listing.data_dir)) losses.in_metadata = true;
  // The copy has the broker's identity, so it can take the original's place.
  if (is_member_directory(io.files(), listing.data_dir))
    ONCELOG_TRY(mark_member_directory(io.files(), destination));
  return copy;
}

/// Names the next step for a partition that is listed but has no directory.
void print_step_for_missing(FileSystem& files, const MissingPartition& missing,
                            const std::string& data_dir, const ExpectedPartitions& expected) {
  const std::string name = to_string(missing.name);
  const Result<FileStat> found = files.stat(text("{}/{}", data_dir, name));
  if (missing.reason.code != ErrorCode::kDamaged || found.ok()) return;
  if (std::ranges::count(expected.partitions, missing.name, &ExpectedPartition::name) == 0) {
    print_error(
        text("next: restore {} from a replica or backup, or forget it with "
             "`oncelog recover {} --accept-loss`",
             name, as_shell_argument(data_dir)));
  } else {
    print_error(
        text("next: move {} back, restore it from a replica or backup, or create it empty "
             "with `oncelog produce {} </dev/null`",
             name, as_shell_argument(missing.reason.path)));
  }
}

/// Prints what the copy lacks, and returns the exit code.
int report_faults(FileSystem& files, const DataDirectoryCopy& result, const std::string& data_dir,
                  bool has_loss) {
  for (const PartitionCopy& copy : result.partitions) {
    if (!copy.corruption) continue;
    print_error(text("copied with the source's corruption: {}", to_string(*copy.corruption)));
    has_loss = true;
  }
  if (has_loss) print_error("the copy is incomplete: records are missing or corrupt in the source");
  int code = has_loss ? kExitDamaged : kExitFine;
  if (result.missing.empty()) return code;
  const ExpectedPartitions expected = read_expected_partitions(files, data_dir);
  for (const MissingPartition& missing : result.missing) {
    print_error(text("the copy is incomplete; left out {} ({})", to_string(missing.name),
                     to_string(missing.reason)));
    print_step_for_missing(files, missing, data_dir, expected);
    code = std::max(code, exit_code_of(missing.reason));
  }
  return code;
}

void warn_of_remote_parts(FileSystem& files, const DataDirectoryCopy& result) {
  bool is_any_tiered = false;
  for (const PartitionCopy& copy : result.partitions) {
    const auto segments = list_stored_segments(files, copy.path);
    const Offset first = segments.ok() && !segments->empty() ? segments->front().base_offset : 0;
    const RemotePart remote = RemotePart::read(files, copy.path, std::max(first, copy.log_start));
    remote.warn();
    is_any_tiered = is_any_tiered || remote.manifest;
  }
  if (!is_any_tiered) return;
  print_error(
      "the bucket is not copied; use the copy with it only in place of the source, because the "
      "retention of either would delete the history of both");
}

Json checkpoint_json(const DataDirectoryCopy& result, bool is_data_dir, const SourceLosses& losses,
                     bool ok) {
  Json partitions = Json::array();
  for (const PartitionCopy& copy : result.partitions) {
    const bool has_loss = is_data_dir ? losses.affect(copy) : losses.any();
    partitions.push(Json::object(
        {{"ok", !has_loss && !copy.corruption},
         {"directory", copy.path},
         {"logStartOffset", copy.log_start},
         {"logEndOffset", copy.log_end},
         {"segments", copy.segments},
         {"corruption", copy.corruption ? Json(to_string(*copy.corruption)) : Json()}}));
  }
  if (!is_data_dir) return partitions.items().front();
  Json missing = Json::array();
  for (const MissingPartition& partition : result.missing) {
    missing.push(Json::object({{"topic", partition.name.topic},
                               {"partition", partition.name.partition},
                               {"reason", to_string(partition.reason)}}));
  }
  return Json::object({{"ok", ok}, {"partitions", partitions}, {"missing", missing}});
}

int run(const CheckpointArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto listing = list_partitions((*io)->files(), arguments.directory);
  if (!listing.ok()) return fail(listing.error());
  for (const PartitionListing::Skipped& skipped : listing->skipped) {
    const auto& [path, reason] = skipped;
    if (!path.ends_with("/__cluster_metadata-0") && !is_transaction_guard(skipped) &&
        std::ranges::count(listing->journal_guards, path) == 0)
      print_error(text("{}: not copied: {}", path, reason));
  }
  SourceLosses losses;
  const auto result = make_checkpoint(**io, *listing, arguments, losses);
  if (!result.ok()) return fail(result.error());
  warn_of_remote_parts((*io)->files(), *result);
  for (const PartitionCopy& copy : result->partitions) {
    if (arguments.json) continue;
    print_line("{}: copied {}, log end offset {}", copy.path, count_text(copy.segments, "segment"),
               copy.log_end);
  }
  const int code = report_faults((*io)->files(), *result, listing->data_dir, losses.any());
  if (arguments.json) {
    print_line("{}",
               to_text(checkpoint_json(*result, listing->is_data_dir, losses, code == kExitFine)));
  }
  return code;
}

}  // namespace

void add_checkpoint(Cli& cli) {
  const auto arguments = std::make_shared<CheckpointArguments>();
  cli.add("checkpoint",
          "Make a durable copy of a partition or data directory.\n"
          "A broker may be writing to the source, which is not modified. A whole data\n"
          "directory that is in use is refused if it has transactions or group offsets,\n"
          "because its partitions are copied at different moments. The copy is\n"
          "independent, and uses reflinks where possible. DEST is created if missing and\n"
          "must not be in use. To copy a whole data directory, DEST must be empty.\n"
          "Every batch is checked. Corruption, and any partition that the copy lacks, is\n"
          "reported and makes the command fail after it has copied the rest.\n"
          "\n"
          "An incomplete copy can still pass `verify`. These faults exit with 1:\n"
          "  * The source has lost records, or its oncelog.security is corrupt or lost.\n"
          "    In JSON, \"ok\" is false.\n"
          "  * A segment is lost, or a sealed one is corrupt (\"corruption\" in JSON). Run\n"
          "    `repair` on the copy before you serve it.\n"
          "  * The journal or oncelog.settings is corrupt (\"corruption\"). The copy records\n"
          "    a corrupt journal as a loss.\n"
          "  * The active segment is corrupt, so the partition is left out (\"missing\").\n"
          "    Repair the source, and repeat the backup.\n"
          "  * An expected partition has no directory (\"missing\"). If you removed it on\n"
          "    purpose, run `recover --accept-loss` on the data directory. Then delete\n"
          "    its topic, or create it empty with `produce`.\n"
          "These exit with 2, and are listed in \"missing\":\n"
          "  * A directory is obsolete after a move or deletion. To copy it, move it out\n"
          "    of the data directory.\n"
          "  * A partition cannot be copied for another reason than corruption.\n"
          "\n"
          "A partition that the copy lacks counts as lost there, so it does not open empty.\n"
          "The copy of a log can lack segments that retention deletes meanwhile.\n"
          "\n"
          "An interrupted copy of a data directory keeps the file oncelog.restore, and does\n"
          "not open. To use the partitions that it has, delete that file. It can lack those\n"
          "of the last GiB that was copied.\n"
          "\n"
          "The command also fails, and the copy does not open, if a source with\n"
          "transactions or group offsets is started during the copy, or if a running\n"
          "source gets its first transaction or group offset.",
          "oncelog checkpoint /var/lib/kafka/data/orders-0 /var/lib/kafka/backup")
      .path("DIR", arguments->directory, "partition directory or data directory")
      .path("DEST", arguments->destination, "destination data directory")
      .flag("--hard-links", arguments->hard_links,
            "hard-link sealed segments; corruption or a truncation by Kafka then affects both "
            "copies")
      .flag("--allow-inconsistent", arguments->allows_inconsistent,
            "copy a running store with transactions or group offsets; a job on the copy can "
            "duplicate or lose records")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
