// `oncelog produce`: lines of standard input become records of a partition.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"
#include "oncelog/verify.h"

#include "tools/common/commands.h"
#include "tools/common/interrupt.h"
#include "tools/common/json.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/partition/line_appender.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/log_settings.h"
#include "tools/common/partition/record_parser.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct ProduceArguments : WriteFlags {
  std::string directory;
  std::string input_format;
  std::string key_separator;
  std::vector<std::string> settings;
  std::string codec;
  std::string durability;
  std::int64_t batch_records = kProduceBatchRecordsMax;
  bool transaction = false;
  bool abort = false;
  bool force = false;
  bool requires_keys = false;                ///< from the topic's configuration
  std::int64_t topic_bytes_max = INT32_MAX;  ///< likewise
  std::optional<std::int64_t> producer_id;
  std::int64_t producer_epoch = 0;

  InputFormat format() const {
    if (input_format == "json") return InputFormat::kJson;
    return input_format == "raw" ? InputFormat::kRaw : InputFormat::kText;
  }
  std::string missing_key_advice() const {
    return text("give each line a key{}{}",
                format() == InputFormat::kJson ? "" : " with --key-separator",
                force ? "" : ", or use --force");
  }
};

/// A broker would take the first batch of its own producer with the same id for a duplicate. Kafka
/// counts ids from 0 and oncelog's coordinator starts below 2^52; JSON is exact up to 2^53.
ProducerId unused_producer_id(const std::vector<ProducerInfo>& known) {
  std::random_device random;
  std::uniform_int_distribution<ProducerId> ids(ProducerId{3} << 51, (ProducerId{1} << 53) - 1);
  for (;;) {
    const ProducerId id = ids(random);
    if (std::ranges::count(known, id, &ProducerInfo::producer_id) == 0) return id;
  }
}

/// A producer that the log knows continues its sequences.
Result<RecordBatchOptions> first_batch_options(const Log& log, const ProduceArguments& options) {
  RecordBatchOptions batch{.transactional = options.transaction, .codec = codec_of(options.codec)};
  if (!options.transaction && !options.producer_id) return batch;
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  batch.producer.epoch = static_cast<ProducerEpoch>(options.producer_epoch);
  batch.producer.id = options.producer_id.value_or(unused_producer_id(state.producers));
  batch.base_sequence = 0;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.producer_id == batch.producer.id && producer.epoch == batch.producer.epoch &&
        !producer.batches.empty()) {
      batch.base_sequence = static_cast<Sequence>(
          (std::int64_t{producer.batches.back().last_sequence} + 1) & INT32_MAX);
    }
  }
  return batch;
}

Result<LineAppenderOptions> appender_options(const Log& log, const ProduceArguments& options) {
  LineAppenderOptions appender{.format = options.format(),
                               .key_separator = unescape_separator(options.key_separator),
                               .batch_records_max = options.batch_records,
                               .topic_bytes_max = options.topic_bytes_max,
                               .allows_ten_digit_timestamps = options.force};
  ONCELOG_TRY_ASSIGN(appender.batch, first_batch_options(log, options));
  if (options.requires_keys || log.options().cleanup_compact)
    appender.missing_key_advice = options.missing_key_advice();
  return appender;
}

/// Kafka sets a partition aside unless its metadata log lists it.
Status refuse_stray_partition(FileSystem& files, const PartitionPlace& place,
                              const TopicCatalog& catalog) {
  const auto topic = catalog.topics.find(place.name.topic);
  const std::string path = text("{}/{}", place.root, to_string(place.name));
  if ((topic != catalog.topics.end() && place.name.partition < topic->second.partitions) ||
      files.stat(path).ok() || !files.stat(place.root + "/__cluster_metadata-0").ok())
    return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "the data directory has Kafka's metadata log, and Kafka would discard a "
                    "partition that it did not create; create it with Kafka, or use --force")
      .at(path);
}

/// Returns whether the topic is known to be compacted, and warns if it lacks this partition.
/// Refuses settings for one partition of a broker's topic. Sets `options.topic_bytes_max`.
Result<bool> check_produced_topic(ProduceArguments& options) {
  const std::string& directory = options.directory;
  const auto io = system_io();
  const auto place = partition_place(directory);
  if (!io.ok() || !place.ok()) return false;  // edit_log reports these errors
  auto catalog = read_topic_catalog((*io)->files(), place->root);
  if (!catalog.ok()) return false;
  if (!options.force) ONCELOG_TRY(refuse_stray_partition((*io)->files(), *place, *catalog));
  if (!catalog->topics.contains(place->name.topic)) return false;
  ONCELOG_TRY(reconcile_settings((*io)->files(), *catalog, place->name.topic));
  const TopicEntry& topic = catalog->topics.at(place->name.topic);
  const LogOptions limits = library_options_of(topic.config);
  if (topic.config.contains("max.message.bytes") || topic.config.contains("segment.bytes"))
    options.topic_bytes_max = std::min(limits.message_bytes_max, limits.segment_bytes);
  if (!topic.adopted && place->name.partition >= topic.partitions) {
    print_error(text("topic {} has {}, so a broker may ignore partition {}", place->name.topic,
                     count_text(topic.partitions, "partition"), place->name.partition));
  }
  if (is_coordinator_topic(place->name.topic)) return false;  // edit_log gives the better reason
  if (!options.settings.empty() && !options.force &&
      !catalog->unlisted.contains(place->name.topic)) {
    return make_error(ErrorCode::kPolicyViolation,
                      text("a broker configures all partitions of topic {} alike, and --config "
                           "changes only one; use kafka-configs, or --force",
                           place->name.topic))
        .at(directory);
  }
  return topic.config.contains("cleanup.policy") &&
         topic.config.at("cleanup.policy").contains("compact");
}

Status append_lines(const EditedLog& edited, const ProduceArguments& options,
                    LineAppender& appender) {
  Status status = appender.run();
  for (const std::string& warning : appender.warnings())
    print_error(warning);
  if (options.transaction && appender.produced().records > 0) {
    // Ctrl-C also ends the process that writes to the pipe, so the end of input proves nothing.
    const bool abort = options.abort || !status.ok() || pending_interrupt() != 0;
    const Status ended =
        appender.end_transaction(abort ? ControlType::kAbort : ControlType::kCommit);
    if (status.ok()) status = ended;
  }
  const Status published = edited.publish_appends();
  ONCELOG_TRY(status);
  if (edited.before.high_watermark < edited.before.log_end) {
    warn_of_lagging_high_watermark(edited.log.offsets(),
                                   "the records are visible when the broker advances it");
  }
  ONCELOG_TRY(published);
  return {};
}

void print(const ProduceArguments& options, const Produced& produced, bool ok) {
  if (options.json) {
    options.print_json(Json::object({{"ok", ok},
                                     {"records", produced.records},
                                     {"firstOffset", produced.first_offset},
                                     {"lastOffset", produced.last_offset},
                                     {"producerId", produced.producer.id},
                                     {"producerEpoch", produced.producer.epoch},
                                     {"markerOffset", produced.marker_offset}}));
  } else if (produced.records > 0) {
    const char* const outcome = produced.is_committed ? ", committed" : ", aborted";
    print_line("{} at {}{}", count_text(produced.records, "record"),
               offset_range_text(produced.first_offset, produced.last_offset),
               produced.marker_offset == kNoOffset ? "" : outcome);
  } else if (ok) {
    print_line("0 records");
  }
}

Result<LogOptions> options_for_run(const ProduceArguments& options, const SettingChanges& changes) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(LogOptions log, changed_settings(io->files(), options.directory, changes));
  if (options.durability == "written") log.durability = Durability::kWritten;
  if (options.force && log.cleanup_compact) {  // the log would reject records without a key
    log.cleanup_compact = false;
    log.cleanup_delete = true;
  }
  if (options.format() == InputFormat::kJson && log.timestamp_type == TimestampType::kLogAppendTime)
    print_error("message.timestamp.type=LogAppendTime replaces the timestamps of the input");
  return log;
}

int run(ProduceArguments options) {
  if (options.abort && !options.transaction) {
    print_error("--abort requires --transaction");
    return kExitTrouble;
  }
  const bool reads_json = options.format() == InputFormat::kJson;
  if (reads_json && !options.key_separator.empty()) {
    print_error("--key-separator does not apply to --input-format json");
    return kExitTrouble;
  }
  const auto config = parse_setting_changes(options.settings);
  if (!config.ok()) return fail(config.error());
  options.announce();
  const Result<bool> is_compacted = check_produced_topic(options);
  if (!is_compacted.ok()) return fail(is_compacted.error());
  options.requires_keys = *is_compacted && !options.force;
  if (options.requires_keys && !reads_json && options.key_separator.empty())
    return fail(missing_key_error(1, options.missing_key_advice()).at(options.directory));
  defer_interrupts();
  LogEdit edit{
      .directory = options.directory,
      .dry_run = options.dry_run,
      .previews_first = false,
      .creates_log = true,
      .refuses_internal_topics = !options.force,
      .cluster_alternative = "produce through the cluster, with kafka-console-producer.sh"};
  const Result<LogOptions> log_options = options_for_run(options, *config);
  if (!log_options.ok()) return fail(log_options.error());
  edit.options = *log_options;
  edit.refuses_losses = true;
  std::optional<Produced> produced;
  int interrupt = 0;
  const Status status = edit_log(edit, [&](const EditedLog& edited) -> Status {
    ONCELOG_TRY(store_setting_changes(edited.io, edited.log, *config));
    // That call replaces all options, which cannot remove these bytes.
    if (const auto data = config->find("user.data"); data != config->end() && data->second.empty())
      ONCELOG_TRY(edited.log.configure({*data}));
    ONCELOG_TRY_ASSIGN(LineAppenderOptions batching, appender_options(edited.log, options));
    LineAppender appender(STDIN_FILENO, edited.log, edited.io, std::move(batching));
    Status appended = append_lines(edited, options, appender);
    produced = appender.produced();
    if (!produced->is_committed) interrupt = pending_interrupt();
    return appended;
  });
  // Also after a failure: a retry has to know which records were stored.
  if (produced) print(options, *produced, status.ok() && interrupt == 0);
  if (!status.ok()) return fail(status.error());
  if (interrupt == 0) return kExitFine;
  std::fflush(stdout);
  exit_by_signal(interrupt);
}

}  // namespace

void add_produce(Cli& cli) {
  const auto options = std::make_shared<ProduceArguments>();
  Command command =
      cli.add("produce",
              "Append lines from standard input as records.\n"
              "DIR is <data directory>/<topic>-<partition> and is created if missing. A batch\n"
              "ends at 90% of max.message.bytes or of segment.bytes, or after 10 ms if no input\n"
              "is ready. By default each batch is synced before the next is written. After an\n"
              "error, prints the offsets that were stored and aborts the transaction, if any.\n"
              "Locks the data directory, so the broker must be stopped. Ctrl-C stores the\n"
              "complete lines read so far and also aborts the transaction.\n"
              "\n"
              "Each line is a value, or a key and a value with --key-separator. A line without\n"
              "the separator gets no key. Text in UTF-16 is refused. At an invalid line, the\n"
              "records before it are stored, and the exit code is 2. If the log rejects a\n"
              "batch, the error names its input lines, and none of them is stored.\n"
              "\n"
              "With --input-format json, each line is an object as `consume --json` prints it:\n"
              "  {\"key\":\"alice\",\"value\":null,\"headers\":[[\"source\",\"crm\"]]}\n"
              "Only the value is required. The members are:\n"
              "  key, value   A string or null. A null value is a tombstone.\n"
              "  headers      [name, value] pairs, in order. A value may be null.\n"
              "  timestamp    Milliseconds since 1970, or -1 for none. The default is now.\n"
              "               Ten digits are refused as seconds, unless the line has an offset.\n"
              "  offset       Ignored.\n"
              "  keyBase64, valueBase64, headersBase64\n"
              "               The exact bytes. `consume` adds them if they are not UTF-8, and\n"
              "               puts U+FFFD in the text. Remove them when you edit the text.\n"
              "Other members are refused, and the summary line of `consume` is skipped.\n"
              "\n"
              "A record takes about twice its size in memory, in addition to its compressed\n"
              "batch. JSON takes more: over 30 times its size if it consists of small numbers.",
              "seq 1000 | oncelog produce data/orders-0 --transaction");
  command.path("DIR", options->directory, "partition directory")
      .choice("--input-format", options->input_format, {"text", "json", "raw"},
              "text drops a byte order mark and the CR of CRLF, raw keeps them, and json reads "
              "`consume --json`")
      .text("--key-separator", options->key_separator,
            "split each line into key and value at this text; \\t is a tab and \\xHH a byte")
      .texts("--config", options->settings,
             "a topic setting as NAME=VALUE, stored with the log; repeatable")
      .choice("--codec", options->codec, {"none", "gzip", "snappy", "lz4", "zstd"},
              "compression codec")
      .number("--batch-records", options->batch_records, "maximum records per batch", 1,
              kProduceBatchRecordsMax)
      .choice("--durability", options->durability, {"durable", "written"},
              "wait for fsync, or for the write only")
      .flag("--transaction", options->transaction, "write all input in one transaction")
      .flag("--abort", options->abort, "abort the transaction instead of committing it")
      .flag("--force", options->force,
            "allow an internal topic, keyless records in a compacted one, --config for a "
            "broker's topic, or timestamps that look like seconds")
      .number("--producer-id", options->producer_id,
              "producer id (default: none, or a random one with --transaction)", 0)
      .number("--producer-epoch", options->producer_epoch, "producer epoch", 0, INT16_MAX);
  options->declare(command).action([options] { return run(*options); });
}

}  // namespace oncelog::tools
