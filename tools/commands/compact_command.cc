// `oncelog compact`: one compaction pass over a log that no broker has open.
#include <memory>
#include <string>

#include "oncelog/compaction.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/text.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

struct CompactArguments {
  std::string directory;
  std::int64_t segment_bytes = LogOptions{}.segment_bytes;
  std::int64_t delete_retention_ms = LogOptions{}.delete_retention_ms;
  std::int64_t memory_bytes = LogOptions{}.cleaner_memory_bytes_max;
  bool json = false;
};

Json json_of(const CompactionResult& result) {
  Json::Array skipped;
  for (const CompactionResult::Skip& skip : result.skipped)
    skipped.push_back(Json::object({{"offset", skip.offset}, {"what", skip.what}}));
  return Json::object({{"ok", result.skipped.empty()},
                       {"cleanedFrom", result.cleaned_from},
                       {"cleanedTo", result.cleaned_to},
                       {"cleanableTo", result.cleanable_to},
                       {"segmentsRead", result.segments_read},
                       {"segmentsWritten", result.segments_written},
                       {"bytesRead", result.bytes_read},
                       {"bytesWritten", result.bytes_written},
                       {"messagesRead", result.records_read},
                       {"messagesWritten", result.records_written},
                       {"skipped", std::move(skipped)}});
}

void print(const CompactArguments& arguments, const CompactionResult& result) {
  print_line("{}: compacted below offset {}: kept {} of {} records, {} of {} bytes",
             arguments.directory, result.cleaned_to, result.records_written, result.records_read,
             result.bytes_written, result.bytes_read);
  if (result.cleaned_to < result.cleanable_to) {
    print_line("the keys up to offset {} did not fit in --memory; run compact again",
               result.cleanable_to);
  }
  for (const CompactionResult::Skip& skip : result.skipped)
    print_line("skipped from offset {}: {}", skip.offset, skip.what);
}

Result<CompactionResult> compact(Store& store, const TopicPartition& name,
                                 const CompactArguments& arguments) {
  LogOptions options;
  options.cleanup_compact = true;
  options.segment_bytes = arguments.segment_bytes;
  options.delete_retention_ms = arguments.delete_retention_ms;
  options.cleaner_memory_bytes_max = arguments.memory_bytes;
  ONCELOG_TRY_ASSIGN(const auto log, store.open_log(name, options));
  // What was written last lies in the active segment, which no pass touches.
  ONCELOG_TRY(log->roll().status());
  ONCELOG_TRY_ASSIGN(CompactionResult result, log->compact());
  ONCELOG_TRY(log->close());
  return result;
}

int run(const CompactArguments& arguments) {
  const auto result = in_store_of(
      arguments.directory,
      [&](Store& store, const TopicPartition& name) { return compact(store, name, arguments); });
  if (!result.ok()) return fail(result.error());
  if (arguments.json) {
    print_line("{}", to_text(json_of(*result)));
  } else {
    print(arguments, *result);
  }
  return result->skipped.empty() ? kExitFine : kExitDamaged;
}

}  // namespace

void add_compact(Cli& cli) {
  const auto arguments = std::make_shared<CompactArguments>();
  cli.add("compact",
          "Compact a partition, keeping the latest record per key.\n"
          "Records without a key are deleted, so use this only on topics with\n"
          "cleanup.policy=compact. Corrupt data, and everything from the first open\n"
          "transaction on, is kept. Locks the data directory, so the broker must be\n"
          "stopped.",
          "oncelog compact /var/lib/kafka/data/__consumer_offsets-7")
      .path("DIR", arguments->directory, "partition directory")
      .number("--segment-bytes", arguments->segment_bytes, "maximum size of a merged segment", 14,
              kSegmentBytesMax)
      .number(
          "--delete-retention-ms", arguments->delete_retention_ms,
          "how long to retain tombstones and transaction markers after they are first compacted", 0)
      .number("--memory", arguments->memory_bytes, "size of the key map in bytes, 24 per key", 1024)
      .flag("--json", arguments->json, "print a JSON object")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
