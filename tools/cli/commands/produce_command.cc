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
#include "tools/common/line_reader.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/partition/log_edit.h"
#include "tools/common/partition/log_settings.h"
#include "tools/common/partition/record_parser.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// What a record may take beside its key and value, with room to spare.
constexpr std::size_t kRecordOverheadBytes = 64;
constexpr std::size_t kHeaderOverheadBytes = 10;
/// A byte takes up to six characters as text in JSON, and its share of the base64 form.
constexpr std::size_t kJsonBytesPerByteMax = 8;

struct ProduceArguments : WriteFlags {
  std::string directory;
  std::string input_format;
  std::string key_separator;
  std::vector<std::string> settings;
  std::string codec;
  std::string durability;
  std::int64_t batch_records = 100;
  bool transaction = false;
  bool abort = false;
  bool force = false;
  bool requires_keys = false;  ///< from the topic's configuration
  std::optional<std::int64_t> producer_id;
  std::int64_t producer_epoch = 0;

  InputFormat format() const {
    if (input_format == "json") return InputFormat::kJson;
    return input_format == "raw" ? InputFormat::kRaw : InputFormat::kText;
  }
};

/// Who writes: none, or a producer that goes on where the log knows it.
struct ProducerPosition {
  ProducerIdentity identity;
  Sequence next_sequence = kNoSequence;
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

Result<ProducerPosition> make_writer(const Log& log, const ProduceArguments& options) {
  ProducerPosition writer;
  if (!options.transaction && !options.producer_id) return writer;
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  writer.identity.epoch = static_cast<ProducerEpoch>(options.producer_epoch);
  writer.identity.id = options.producer_id.value_or(unused_producer_id(state.producers));
  writer.next_sequence = 0;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.producer_id == writer.identity.id && producer.epoch == writer.identity.epoch &&
        !producer.batches.empty()) {
      writer.next_sequence = static_cast<Sequence>(
          (std::int64_t{producer.batches.back().last_sequence} + 1) & INT32_MAX);
    }
  }
  return writer;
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
/// Refuses settings for one partition of a broker's topic.
Result<bool> check_produced_topic(const ProduceArguments& options) {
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

Error missing_key_error(const ProduceArguments& options, std::int64_t line) {
  return make_error(
             ErrorCode::kPolicyViolation,
             text("line {} has no key, but the topic is compacted; give each line a key{}{}", line,
                  options.format() == InputFormat::kJson ? "" : " with --key-separator",
                  options.force ? "" : ", or use --force"))
      .at(options.directory);
}

/// At least the encoded size.
std::size_t size_bound(const ParsedRecord& record) {
  const auto size_of = [](const std::optional<std::string>& bytes) {
    return bytes ? bytes->size() : 0;
  };
  std::size_t bytes = kRecordOverheadBytes + size_of(record.key) + size_of(record.value);
  for (const ParsedRecord::Header& header : record.headers)
    bytes += kHeaderOverheadBytes + header.first.size() + size_of(header.second);
  return bytes;
}

struct Produced {
  ProducerIdentity producer;
  std::int64_t records = 0;
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  Offset marker_offset = kNoOffset;
  bool is_committed = false;
};

/// Collects lines into batches and appends them one by one.
class LineAppender {
 public:
  LineAppender(Log& log, const ProduceArguments& options, const ProducerPosition& writer,
               Clock& clock)
      : log_(log), options_(options), writer_(writer), clock_(clock), produced_{writer.identity} {}

  /// Stores the records before an invalid line, so that a retry can start at that line.
  Status run(RecordParser& parser) {
    const auto bytes_max = static_cast<std::size_t>(log_.options().message_bytes_max);
    const bool requires_keys = options_.requires_keys || log_.options().cleanup_compact;
    while (true) {
      const Result<std::optional<ParsedRecord>> parsed = parser.next();
      if (!parsed.ok() || !parsed->has_value()) {
        ONCELOG_TRY(flush());
        return parsed.status();
      }
      const ParsedRecord& record = **parsed;
      if (requires_keys && !record.key) {
        ONCELOG_TRY(flush());
        return missing_key_error(options_, parser.line());
      }
      if (builder_ && builder_->size_bytes() + size_bound(record) > bytes_max) ONCELOG_TRY(flush());
      add(record, parser.line());
      if (builder_->record_count() >= options_.batch_records) ONCELOG_TRY(flush());
    }
  }

  Status end_transaction(ControlType type) {
    const EndTxnMarker marker{type, 0};
    AppendOptions append;
    append.origin = AppendOrigin::kCoordinator;
    ONCELOG_TRY_ASSIGN(
        const AppendResult result,
        log_.append(make_end_txn_marker(writer_.identity, marker, clock_.wall_ms()), append));
    produced_.marker_offset = result.first_offset;
    produced_.is_committed = type == ControlType::kCommit;
    return {};
  }

  const Produced& produced() const { return produced_; }

 private:
  void add(const ParsedRecord& parsed, std::int64_t line) {
    if (!builder_) {
      RecordBatchOptions batch;
      batch.producer = writer_.identity;
      batch.base_sequence = writer_.next_sequence;
      batch.transactional = options_.transaction;
      batch.codec = codec_of(options_.codec);
      builder_.emplace(batch);
      first_line_ = line;
    }
    last_line_ = line;
    RecordInput record{parsed.timestamp_ms.value_or(clock_.wall_ms()), parsed.key, parsed.value};
    for (const ParsedRecord::Header& header : parsed.headers)
      record.headers.push_back({header.first, header.second});
    builder_->add(record);
  }

  Status flush() {
    if (!builder_) return {};
    const std::int32_t count = builder_->record_count();
    Buffer batch = std::move(*builder_).finish();
    builder_.reset();
    // Only --force reaches an internal topic, where a client's records would have to be decodable.
    const AppendOrigin origin = is_coordinator_topic(log_.name().topic) ? AppendOrigin::kCoordinator
                                                                        : AppendOrigin::kClient;
    const Result<AppendResult> appended = log_.append(std::move(batch), {.origin = origin});
    if (!appended.ok()) {
      Error error = appended.error();
      if (error.path == to_string(log_.name())) error.path = log_.directory();
      error.message += first_line_ == last_line_
                           ? text(" (input line {})", last_line_)
                           : text(" (input lines {} to {})", first_line_, last_line_);
      return error;
    }
    if (writer_.next_sequence != kNoSequence)
      writer_.next_sequence =
          static_cast<Sequence>((std::int64_t{writer_.next_sequence} + count) & INT32_MAX);
    if (produced_.first_offset == kNoOffset) produced_.first_offset = appended->first_offset;
    produced_.last_offset = appended->last_offset;
    produced_.records += count;
    return {};
  }

  Log& log_;
  const ProduceArguments& options_;
  ProducerPosition writer_;
  Clock& clock_;
  std::optional<RecordBatchBuilder> builder_;
  std::int64_t first_line_ = 0;  // of the records in `builder_`
  std::int64_t last_line_ = 0;
  Produced produced_;
};

Status append_lines(const EditedLog& edited, const ProduceArguments& options,
                    LineAppender& appender) {
  const auto bytes_max = static_cast<std::size_t>(
      std::min<std::int64_t>(edited.log.options().decompressed_bytes_max, INT32_MAX));
  LineReader lines(STDIN_FILENO, options.format() == InputFormat::kJson
                                     ? bytes_max * kJsonBytesPerByteMax
                                     : bytes_max);
  RecordParser parser(lines, options.format(), unescape_separator(options.key_separator));
  Status status = appender.run(parser);
  for (const std::string& warning : parser.warnings())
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
    return fail(missing_key_error(options, 1));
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
    ONCELOG_TRY_ASSIGN(const ProducerPosition writer, make_writer(edited.log, options));
    LineAppender appender(edited.log, options, writer, edited.io.clock());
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
              "DIR is <data directory>/<topic>-<partition> and is created if missing. By\n"
              "default each batch is synced before the next is written. After an error, prints\n"
              "the offsets that were stored and aborts the transaction, if any. Locks the data\n"
              "directory, so the broker must be stopped. Ctrl-C stores the complete lines read\n"
              "so far and also aborts the transaction.",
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
      .number("--batch-records", options->batch_records, "records per batch", 1, 1'000'000)
      .choice("--durability", options->durability, {"durable", "written"},
              "wait for fsync, or for the write only")
      .flag("--transaction", options->transaction, "write all input in one transaction")
      .flag("--abort", options->abort, "abort the transaction instead of committing it")
      .flag("--force", options->force,
            "allow an internal topic, keyless records in a compacted one, or --config for a "
            "broker's topic")
      .number("--producer-id", options->producer_id,
              "producer id (default: none, or a random one with --transaction)", 0)
      .number("--producer-epoch", options->producer_epoch, "producer epoch", 0, INT16_MAX);
  options->declare(command).action([options] { return run(*options); });
}

}  // namespace oncelog::tools
