// `oncelog compact`: one compaction pass over a log that no broker has open.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/compaction.h"
#include "oncelog/inspect.h"
#include "oncelog/log_settings.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct CompactArguments : WriteFlags {
  std::string directory;
  std::string metadata_dir;
  bool force = false;
  bool drop_undecodable = false;
  std::optional<std::int64_t> segment_bytes;
  std::optional<std::int64_t> delete_retention_ms;
  std::int64_t memory_bytes = LogOptions{}.cleaner_memory_bytes_max;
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
                       {"messagesWithoutKey", result.records_without_key},
                       {"skipped", std::move(skipped)}});
}

void print(const CompactArguments& arguments, const CompactionResult& result) {
  print_line("{}: compacted below offset {}: kept {} of {}, {} of {}", arguments.directory,
             result.cleaned_to, result.records_written, count_text(result.records_read, "record"),
             result.bytes_written, count_text(result.bytes_read, "byte"));
  if (result.records_without_key > 0)
    print_line("deleted {} without a key", count_text(result.records_without_key, "record"));
  if (result.cleaned_to < result.cleanable_to && result.skipped.empty()) {
    print_line("the keys below offset {} did not fit in --memory; run compact again",
               result.cleanable_to);
  }
  for (const CompactionResult::Skip& skip : result.skipped)
    print_line("skipped from offset {}: {}", skip.offset, skip.what);
}

Error refuse_compaction(const CompactArguments& arguments, const std::string& reason) {
  return make_error(ErrorCode::kPolicyViolation, text("{}; --force compacts anyway", reason))
      .at(arguments.directory);
}

/// The topic's compaction settings. `cleanup_compact` is false only if that is known.
Result<LogOptions> configured_compaction(const PartitionPlace& place,
                                         const std::string& metadata_dir) {
  LogOptions options;
  options.cleanup_compact = true;
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(TopicCatalog catalog,
                     read_topic_catalog(io->files(), place.root, metadata_dir));
  const auto topic = catalog.topics.find(place.name.topic);
  if (topic == catalog.topics.end() || catalog.unlisted.contains(topic->first)) {
    ONCELOG_TRY_ASSIGN(
        const std::optional<LogSettings> stored,
        read_log_settings(io->files(), text("{}/{}", place.root, to_string(place.name))));
    if (stored) return stored->options;
  }
  if (topic == catalog.topics.end()) return options;
  catalog.notes.clear();
  ONCELOG_TRY(reconcile_settings(io->files(), catalog, topic->first));
  for (const CatalogNote& note : catalog.notes)
    print_error(note.message);
  const TopicConfig& config = topic->second.config;
  options.cleanup_compact = topic->second.adopted || topic->first == "__transaction_state" ||
                            topic->first == "__consumer_offsets";
  std::map<std::string, std::string> settings;
  for (const char* const name : {"cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms",
                                 "segment.bytes", "segment.index.bytes", "index.interval.bytes"}) {
    const auto setting = config.find(name);
    if (setting != config.end()) settings.insert(*setting);
  }
  ONCELOG_TRY(apply_config(options, settings));
  return options;
}

Result<LogOptions> compaction_options(const CompactArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const PartitionPlace place, existing_place(arguments.directory));
  // Before the refusals that suggest --force.
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY(refuse_member_directory(
      io->files(), place.root,
      "set cleanup.policy=compact with kafka-configs.sh, and the brokers compact the topic"));
  if (RemotePart::read(io->files(), arguments.directory, 0).manifest) {
    return make_error(ErrorCode::kPolicyViolation, "a log with tiered storage cannot be compacted")
        .at(arguments.directory);
  }
  const Result<LogOptions> configured = configured_compaction(place, arguments.metadata_dir);
  if (!arguments.force && !configured.ok()) {
    return refuse_compaction(arguments, text("cannot read the topic's configuration: {}",
                                             to_string(configured.error())));
  }
  LogOptions options = configured.ok() ? *configured : LogOptions{};
  if (!arguments.force && !options.cleanup_compact) {
    return refuse_compaction(
        arguments,
        text("topic {} is not configured with cleanup.policy=compact", place.name.topic));
  }
  options.cleanup_compact = true;
  options.segment_bytes = arguments.segment_bytes.value_or(options.segment_bytes);
  options.delete_retention_ms = arguments.delete_retention_ms.value_or(options.delete_retention_ms);
  options.cleaner_memory_bytes_max = arguments.memory_bytes;
  return options;
}

Result<CompactionResult> compact(const CompactArguments& arguments) {
  ONCELOG_TRY_ASSIGN(const LogOptions options, compaction_options(arguments));
  const CompactionOptions how{.drop_undecodable = arguments.drop_undecodable};
  CompactionResult result;
  std::optional<LogOffsets> seen;
  const auto run_pass = [&](const EditedLog& edited) -> Status {
    if (seen && (seen->log_end != edited.before.log_end ||
                 seen->last_stable != edited.before.last_stable)) {
      return make_error(ErrorCode::kBusy, "the log changed while it was checked; retry")
          .at(arguments.directory);
    }
    seen = edited.before;
    const bool is_preview = edited.preview != nullptr;
    const Progress progress(
        text("{} {}", is_preview ? "checking" : "compacting", arguments.directory));
    if (is_preview) edited.preview->discard_contents_of(".log.cleaned");
    ONCELOG_TRY(edited.log.roll());  // a pass leaves out the active segment
    ONCELOG_TRY_ASSIGN(result, edited.log.compact(how));
    // A pass stops when it discovers corruption. The next one compacts the segments before it.
    if (!result.skipped.empty() && result.segments_read == 0) {
      ONCELOG_TRY_ASSIGN(result, edited.log.compact(how));
    }
    if (is_preview && !arguments.force && !how.drop_undecodable && result.records_without_key > 0) {
      return refuse_compaction(arguments, text("compaction would delete {} without a key",
                                               count_text(result.records_without_key, "record")));
    }
    return edited.remove_deleted_files();
  };
  ONCELOG_TRY(edit_log({.directory = arguments.directory,
                        .options = options,
                        .dry_run = arguments.dry_run,
                        .previews_first = !arguments.force},
                       run_pass));
  if (seen && !how.drop_undecodable)
    warn_of_lagging_high_watermark(*seen, "the segments from there on were not compacted");
  return result;
}

int run(const CompactArguments& arguments) {
  arguments.announce();
  const auto result = compact(arguments);
  if (!result.ok()) return fail(result.error());
  if (arguments.json) {
    arguments.print_json(json_of(*result));
  } else {
    print(arguments, *result);
  }
  return result->skipped.empty() ? kExitFine : kExitDamaged;
}

}  // namespace

void add_compact(Cli& cli) {
  const auto arguments = std::make_shared<CompactArguments>();
  Command command =
      cli.add("compact",
              "Compact a partition, keeping the latest record per key.\n"
              "Refuses to delete records without a key, or to compact a topic known to have\n"
              "cleanup.policy=delete. Defaults come from the topic's configuration or the log's\n"
              "stored settings, or else are Kafka's. Corrupt data, and everything from the last\n"
              "stable offset on, is kept.\n"
              "Locks the data directory, so the broker must be stopped.\n"
              "\n"
              "The topic's configuration is read from Kafka's metadata log or oncelog.topics,\n"
              "but not from server.properties. --drop-undecodable keeps all other records at\n"
              "their offsets, including those of open transactions.",
              "oncelog compact /var/lib/kafka/data/__consumer_offsets-7");
  command.path("DIR", arguments->directory, "partition directory")
      .number("--segment-bytes", arguments->segment_bytes, "maximum size of a merged segment", 14,
              kSegmentBytesMax)
      .number(
          "--delete-retention-ms", arguments->delete_retention_ms,
          "how long to retain tombstones and transaction markers after they are first compacted", 0)
      .number("--memory", arguments->memory_bytes, "size of the key map in bytes, 24 per key", 1024)
      .flag("--drop-undecodable", arguments->drop_undecodable,
            "in an internal topic, delete only the records that its coordinator cannot decode")
      .text("--metadata-dir", arguments->metadata_dir,
            "Kafka's metadata.log.dir, if it is another directory")
      .flag("--force", arguments->force, "ignore cleanup.policy, and delete records without a key");
  arguments->declare(command).action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
