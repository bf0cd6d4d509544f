// `oncelog checkpoint`: copies a partition while somebody writes to it.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "index/derived_file.h"
#include "storage/segment/segment_scanner.h"
#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition.h"
#include "txn/maintenance/log_copy.h"

namespace oncelog::tools {
namespace {

constexpr int kTriesMax = 20;
constexpr std::int64_t kEpochBytesMax = 1 << 24;

struct CheckpointArguments {
  std::string directory;
  std::string destination;
  bool json = false;
};

/// Sealed segments as they are; of the last one, the batches that are there by now.
Result<CopySource> source_of(FileSystem& files, const Partition& partition) {
  CopySource source;
  source.name = *partition.name;
  source.directory = partition.directory;
  ONCELOG_TRY_ASSIGN(const auto logs, live_files(files, partition.directory, FileKind::kLog));
  if (logs.empty())
    return make_error(ErrorCode::kNotFound, "there is no .log file").at(partition.directory);
  for (const BaseFile& log : logs)
    source.segments.push_back({log.base_offset, log.size});
  source.last_is_active = true;
  ONCELOG_TRY_ASSIGN(const auto active,
                     files.open(partition.directory + '/' + logs.back().name, OpenMode::kRead));
  ScanOptions scan;
  scan.segment_base = logs.back().base_offset;
  SegmentScanner scanner(*active, scan);
  for (bool more = true; more;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    more = batch.has_value();
  }
  source.segments.back().bytes = scanner.position();
  source.log_end = scanner.next_offset();
  const RootFacts& facts = partition.facts;
  source.log_start = std::min(facts.log_start.value_or(0), source.log_end);
  source.recovery_point = std::min(facts.recovery_point.value_or(0), logs.back().base_offset);
  source.high_watermark = facts.high_watermark;
  const auto epochs = read_whole_file(
      files, partition.directory + '/' + std::string(kLeaderEpochFile), kEpochBytesMax);
  if (!epochs.ok()) return source;  // made again from the batches when the copy is opened
  std::string text;
  for (const std::byte byte : *epochs)
    text += static_cast<char>(byte);
  if (auto decoded = LeaderEpochCache::decode(text); decoded.ok())
    source.epochs = std::move(decoded).value();
  return source;
}

/// Whether no segment went or was replaced since `source` was looked at.
Result<bool> is_unchanged(FileSystem& files, const CopySource& source) {
  ONCELOG_TRY_ASSIGN(const auto logs, live_files(files, source.directory, FileKind::kLog));
  if (logs.size() < source.segments.size()) return false;
  for (std::size_t i = 0; i < source.segments.size(); ++i) {
    const CopySource::Segment& segment = source.segments[i];
    const bool last = i + 1 == source.segments.size();
    const bool same = logs[i].base_offset == segment.base_offset &&
                      (last ? logs[i].size >= segment.bytes : logs[i].size == segment.bytes);
    if (!same) return false;
  }
  return true;
}

Result<CopySource> copy(Io& io, const CheckpointArguments& arguments) {
  const std::string destination = absolute_path(arguments.destination);
  for (int tries = 1;; ++tries) {
    ONCELOG_TRY_ASSIGN(const Partition partition, find_partition(io.files(), arguments.directory));
    if (!partition.name) {
      return make_error(ErrorCode::kInvalidArgument,
                        "a partition directory is called <topic>-<partition>")
          .at(partition.directory);
    }
    if (tries == 1) print_notes(partition);
    const Result<CopySource> source = source_of(io.files(), partition);
    Status copied = source.status();
    if (copied.ok()) {
      copied = copy_partition(io, *source, destination,
                              [&] { return is_unchanged(io.files(), *source); });
    }
    if (copied.ok()) return source;
    const ErrorCode code = copied.error().code;
    const bool changed = code == ErrorCode::kBusy || code == ErrorCode::kNotFound;
    if (!changed || tries == kTriesMax) return std::move(copied).error();
  }
}

int run(const CheckpointArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto source = copy(**io, arguments);
  if (!source.ok()) return fail(source.error());
  const std::string directory =
      absolute_path(arguments.destination) + '/' + to_string(source->name);
  if (arguments.json) {
    print_line("{}", to_text(Json::object({{"ok", true},
                                           {"directory", directory},
                                           {"logStartOffset", source->log_start},
                                           {"logEndOffset", source->log_end},
                                           {"segments", source->segments.size()}})));
  } else {
    print_line("{}: {} segments, to offset {}", directory, source->segments.size(),
               source->log_end);
  }
  return kExitFine;
}

}  // namespace

void add_checkpoint(Cli& cli) {
  const auto arguments = std::make_shared<CheckpointArguments>();
  cli.add(
         "checkpoint",
         "Copy a partition into another data directory, consistent and durable, also while a\n"
         "broker writes to it. Complete segments are linked where both lie on one file system, so\n"
         "that they take no space; the last one and the small files are copied. DEST is made when\n"
         "missing and may hold other partitions; it must not be in use.",
         "oncelog checkpoint /var/lib/kafka/data/orders-0 /var/lib/kafka/backup")
      .path("DIR", arguments->directory, "partition directory")
      .path("DEST", arguments->destination, "data directory that gets the copy")
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
