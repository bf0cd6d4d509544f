// `oncelog produce`: lines of standard input become records of a partition.
#include <algorithm>
#include <cstdio>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/line_reader.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/partition_writer.h"

namespace oncelog::tools {
namespace {

/// What a record may take beside its key and value, with room to spare.
constexpr std::size_t kRecordOverheadBytes = 64;

struct ProduceArguments {
  std::string directory;
  std::string key_separator;
  std::string codec;
  std::string durability;
  std::int64_t batch_records = 100;
  bool transaction = false;
  bool abort = false;
  std::optional<std::int64_t> producer_id;
  std::int64_t producer_epoch = 0;
  bool json = false;
};

/// Who writes: none, or a producer that goes on where the log knows it.
struct ProducerPosition {
  ProducerIdentity identity;
  Sequence next_sequence = kNoSequence;
};

/// An id above all that the log knows; the lowest free one when there is none above.
ProducerId unused_producer_id(const std::vector<ProducerInfo>& by_id) {
  if (by_id.empty()) return 0;
  if (by_id.back().producer_id < std::numeric_limits<ProducerId>::max()) {
    return by_id.back().producer_id + 1;
  }
  ProducerId free = 0;
  for (const ProducerInfo& producer : by_id) {
    if (producer.producer_id == free) ++free;
  }
  return free;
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

/// Collects lines into batches and appends them one by one.
class LineAppender {
 public:
  LineAppender(Log& log, const ProduceArguments& options, const ProducerPosition& writer,
               Clock& clock)
      : log_(log), options_(options), writer_(writer), clock_(clock) {}

  Status run(LineReader& lines) {
    const auto bytes_max = static_cast<std::size_t>(log_.options().message_bytes_max);
    while (true) {
      ONCELOG_TRY_ASSIGN(const auto line, lines.next());
      if (!line) return flush();
      const std::size_t bytes = line->size() + kRecordOverheadBytes;
      if (builder_ && builder_->size_bytes() + bytes > bytes_max) ONCELOG_TRY(flush());
      add(*line);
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
    marker_offset_ = result.first_offset;
    ended_by_ = type == ControlType::kAbort ? ", aborted" : ", committed";
    return {};
  }

  std::int64_t records() const { return records_; }
  void print(bool ok) const {
    if (options_.json) {
      print_line("{}", to_text(summary(ok)));
    } else if (records_ > 0) {
      print_line("{} records at offsets {} to {}{}", records_, first_offset_, last_offset_,
                 ended_by_);
    } else if (ok) {
      print_line("0 records");
    }
  }

 private:
  Json summary(bool ok) const {
    return Json::object({{"ok", ok},
                         {"records", records_},
                         {"firstOffset", first_offset_},
                         {"lastOffset", last_offset_},
                         {"producerId", writer_.identity.id},
                         {"producerEpoch", writer_.identity.epoch},
                         {"markerOffset", marker_offset_}});
  }

  void add(std::string_view text) {
    if (!builder_) {
      RecordBatchOptions batch;
      batch.producer = writer_.identity;
      batch.base_sequence = writer_.next_sequence;
      batch.transactional = options_.transaction;
      batch.codec = codec_of(options_.codec);
      builder_.emplace(batch);
    }
    RecordInput record;
    record.timestamp_ms = clock_.wall_ms();
    const std::size_t at =
        options_.key_separator.empty() ? std::string_view::npos : text.find(options_.key_separator);
    if (at != std::string_view::npos) record.key = text.substr(0, at);
    record.value =
        at == std::string_view::npos ? text : text.substr(at + options_.key_separator.size());
    builder_->add(record);
  }

  Status flush() {
    if (!builder_) return {};
    const std::int32_t count = builder_->record_count();
    Buffer batch = std::move(*builder_).finish();
    builder_.reset();
    const Result<AppendResult> appended = log_.append(std::move(batch));
    if (!appended.ok()) {
      Error error = appended.error();
      if (error.path.empty()) error.path = log_.directory();
      return error;
    }
    if (writer_.next_sequence != kNoSequence)
      writer_.next_sequence =
          static_cast<Sequence>((std::int64_t{writer_.next_sequence} + count) & INT32_MAX);
    if (first_offset_ == kNoOffset) first_offset_ = appended->first_offset;
    last_offset_ = appended->last_offset;
    records_ += count;
    return {};
  }

  Log& log_;
  const ProduceArguments& options_;
  ProducerPosition writer_;
  Clock& clock_;
  std::optional<RecordBatchBuilder> builder_;
  std::int64_t records_ = 0;
  Offset first_offset_ = kNoOffset;
  Offset last_offset_ = kNoOffset;
  Offset marker_offset_ = kNoOffset;
  const char* ended_by_ = "";
};

/// Prints what was stored also when it was not all: who tries again has to know.
Status produce(Store& store, const TopicPartition& name, const ProduceArguments& options,
               Clock& clock) {
  LogOptions log_options;
  if (options.durability == "written") log_options.durability = Durability::kWritten;
  ONCELOG_TRY_ASSIGN(const auto log, store.open_log(name, log_options));
  ONCELOG_TRY_ASSIGN(const ProducerPosition writer, make_writer(*log, options));
  LineAppender appender(*log, options, writer, clock);
  LineReader lines(stdin, static_cast<std::size_t>(log_options.decompressed_bytes_max));
  Status status = appender.run(lines);
  if (options.transaction && appender.records() > 0) {
    // Half of the input is no transaction; left open it would hold back every reader.
    const bool abort = options.abort || !status.ok();
    const Status ended =
        appender.end_transaction(abort ? ControlType::kAbort : ControlType::kCommit);
    if (status.ok()) status = ended;
  }
  const Status closed = log->close();
  if (status.ok()) status = closed;
  const Status store_closed = store.close();
  if (status.ok()) status = store_closed;
  appender.print(status.ok());
  return status;
}

int run(const ProduceArguments& options) {
  if (options.abort && !options.transaction) {
    print_error("--abort requires --transaction");
    return kExitTrouble;
  }
  const auto place = partition_place(options.directory);
  if (!place.ok()) return fail(place.error());
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto store = open_store(place->root);
  if (!store.ok()) return fail(store.error());
  const Status produced = produce(**store, place->name, options, (*io)->clock());
  return produced.ok() ? kExitFine : fail(produced.error());
}

}  // namespace

void add_produce(Cli& cli) {
  const auto options = std::make_shared<ProduceArguments>();
  cli.add("produce",
          "Append lines from standard input as records.\n"
          "DIR is <data directory>/<topic>-<partition> and is created if missing. By\n"
          "default each batch is synced before the next is written. After an error, prints\n"
          "the offsets that were stored and aborts the transaction, if any. Locks the data\n"
          "directory, so the broker must be stopped.",
          "seq 1000 | oncelog produce data/orders-0 --transaction")
      .path("DIR", options->directory, "partition directory")
      .text("--key-separator", options->key_separator,
            "split each line into key and value at this text")
      .choice("--codec", options->codec, {"none", "gzip", "snappy", "lz4", "zstd"},
              "compression codec")
      .number("--batch-records", options->batch_records, "records per batch", 1, 1'000'000)
      .choice("--durability", options->durability, {"durable", "written"},
              "wait for fsync, or for the write only")
      .flag("--transaction", options->transaction, "write all input in one transaction")
      .flag("--abort", options->abort, "abort the transaction instead of committing it")
      .number("--producer-id", options->producer_id,
              "producer id (default: none, or an unused one with --transaction)", 0)
      .number("--producer-epoch", options->producer_epoch, "producer epoch", 0, INT16_MAX)
      .flag("--json", options->json, "print a JSON summary")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
