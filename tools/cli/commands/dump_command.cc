// `oncelog dump`: what stands in a partition directory, field by field.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"

#include "tools/common/commands.h"
#include "tools/common/document.h"
#include "tools/common/partition/dump_batches.h"
#include "tools/common/partition/dump_derived.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/partition/state_json.h"
#include "tools/common/text.h"
#include "tools/common/times.h"
#include "txn/internal/partition_follower.h"

namespace oncelog::tools {
namespace {

struct DumpArguments {
  std::string path;
  bool records = false;
  bool json = false;
  bool json_lines = false;
  RecordFormat format;
  DumpFilter filter;
  TimeArgument from_time;
  TimeArgument to_time;
  std::optional<std::int64_t> high_watermark;
};

/// The parts of one dump, in the order in which they go out.
class Dump {
 public:
  Dump(FileSystem& files, const DumpArguments& options, PartitionDirectory partition,
       const std::optional<IdentifiedFile>& only)
      : files_(files),
        options_(options),
        partition_(std::move(partition)),
        only_(only),
        progress_("dumping",
                  (only ? only->file.size : segment_bytes(files, partition_.path)) *
                      (options.json && options.records ? 2 : 1),
                  Progress::Output::kStream),
        loader_(files, partition_.path, {options.high_watermark}),
        batches_(files, {partition_.path, only}, options.filter, options.format, progress_),
        derived_(files, {partition_.path, only}),
        writer_(options.json         ? OutputForm::kJson
                : options.json_lines ? OutputForm::kJsonLines
                                     : OutputForm::kText,
                stdout) {}

  int run() {
    if (const Status loaded = only_ ? Status{} : load(); !loaded.ok()) return fail(loaded.error());
    // The summaries and indexes of a corrupt log can omit batches that are still readable.
    if (only_ || (loaded_ && loaded_->recovery_report().damage.empty()))
      batches_.use_indexes(loader_.loaded());
    write();
    for (const std::string& finding : findings_)
      print_error(partition_.path + ": " + finding);
    int code = findings_.empty() ? kExitFine : kExitDamaged;
    for (const Error& error : failures_)
      code = std::max(code, fail(error));
    return code;
  }

 private:
  Status load() {
    const Progress loading(text("loading {}", partition_.path));
    auto loaded = loader_.poll();
    if (loaded.ok()) {
      loaded_.emplace(std::move(loaded).value());
    } else if (exit_code_of(loaded.error()) != kExitDamaged &&
               loaded.error().code != ErrorCode::kUnsupportedFormat) {
      return loaded.status();
    } else {
      findings_.push_back(to_string(loaded.error()));
    }
    return {};
  }

  /// What does not read leaves a gap in the output, never half a document.
  void write() {
    keep(write_batches());
    if (std::ferror(stdout) != 0) return collect_findings();
    keep(write_derived());
    if (!only_) write_state();
    collect_findings();
    writer_.member("segments", segments_json());
    writer_.member("findings", Json::array_of(findings_));
    writer_.member("notes", Json::array_of(notes_));
    writer_.finish();
  }

  void keep(const Status& status) {
    if (!status.ok()) failures_.push_back(status.error());
  }

  DerivedDump::Visit list_items() {
    return [this](const Json& item) { writer_.item(item); };
  }

  Status write_batches() {
    writer_.begin_list("batches", "batch");
    if (!options_.json)
      return batches_.walk(writer_, {.batches = true, .records = options_.records});
    Status walked = batches_.walk(writer_, {.batches = true});
    if (!options_.records) return walked;
    // A second walk: a document has its lists one after the other, and nothing is kept.
    writer_.begin_list("records", "record");
    const Status again = batches_.walk(writer_, {.records = true});
    return walked.ok() ? again : walked;
  }

  Status write_derived() {
    writer_.begin_list("offsetIndex", "offsetIndexEntry");
    ONCELOG_TRY(derived_.offset_index(list_items()));
    writer_.begin_list("timeIndex", "timeIndexEntry");
    ONCELOG_TRY(derived_.time_index(list_items()));
    writer_.begin_list("txnIndex", "txnIndexEntry");
    ONCELOG_TRY(derived_.txn_index(list_items()));
    writer_.begin_list("snapshots", "snapshot");
    const Offset start = loaded_ ? loaded_->offsets().log_start : kNoOffset;
    const Offset end = loaded_ ? loaded_->offsets().log_end : INT64_MAX;
    ONCELOG_TRY(derived_.snapshots(start, end, writer_));
    if (only_) return {};
    writer_.begin_list("abortedTxns", "abortedTxn");
    ONCELOG_TRY(derived_.txn_index([this](Json entry) {
      entry.erase("segment");
      writer_.item(entry);
    }));
    return {};
  }

  void write_state() {
    if (!loaded_) {
      notes_.emplace_back("the log cannot be loaded: offsets, producers and epochs are unknown");
      return;
    }
    writer_.member("directory", partition_.path);
    const LogState state = [&] {
      auto whole = loaded_->state();
      if (whole.ok()) return std::move(whole).value();
      findings_.push_back(to_string(whole.error()));
      return LogState{};
    }();
    writer_.begin_list("activeProducers", "activeProducer");
    for (const ProducerInfo& producer : state.producers) {
      const auto& wanted = options_.filter.producer_id;
      if (!wanted || *wanted == producer.producer_id) writer_.item(producer_json(producer));
    }
    writer_.begin_list("leaderEpochs", "leaderEpoch");
    const Json epochs = leader_epochs_json(state.leader_epochs);
    for (const Json& epoch : epochs.items())
      writer_.item(epoch);
    writer_.member("logStartOffset", state.log_start);
    writer_.member("logEndOffset", state.log_end);
    writer_.member("highWatermark", state.high_watermark);
    writer_.member("lastStableOffset", state.last_stable_offset);
    writer_.member("firstUnstableOffset", state.first_unstable_offset);
    writer_.member("recoveryPoint", state.recovery_point);
    writer_.member("producerMapEndOffset", state.log_end);
    writer_.member("facts", facts_json(*loaded_));
    const RemotePart remote = RemotePart::read(files_, *loaded_);
    if (remote.manifest) writer_.member("remote", remote.json());
    if (remote.has_history()) (remote.status.ok() ? notes_ : findings_).push_back(remote.note());
  }

  void collect_findings() {
    if (loaded_) {
      for (std::string& line : damage_lines(loaded_->recovery_report()))
        findings_.push_back(std::move(line));
    }
    // Below the log end something is missing; behind it lies what opening would cut.
    const Offset end = loaded_ ? loaded_->offsets().log_end : 0;
    const bool standalone = only_ && !only_->growing;
    for (const UnreadablePlace& place : batches_.unreadable()) {
      std::string line = text("{} at byte {}: {}", place.file, place.position, place.what);
      const bool in_the_middle = only_ && !batches_.segments().empty() &&
                                 place.offset < batches_.segments().back().next_offset;
      const bool corrupt =
          place.offset < end || in_the_middle || (standalone && !place.zero_filled);
      if (!is_reported(place)) (corrupt ? findings_ : notes_).push_back(std::move(line));
    }
    for (const UnreadablePlace& place : derived_.unreadable())
      findings_.push_back(text("{} at byte {}: {}", place.file, place.position, place.what));
    for (const Error& error : derived_.failures())
      failures_.push_back(error);
    std::int64_t skipped = 0;
    for (const SegmentSummary& segment : batches_.segments())
      skipped += segment.skipped_bytes;
    if (skipped > 0)
      notes_.push_back(text("skipped {} bytes of segments outside the selected range", skipped));
    if (partition_.in_use) notes_.emplace_back("in use by another process");
    for (const std::string& note : notes_of(partition_))
      notes_.push_back(note);
  }

  /// Whether the load named this place already.
  bool is_reported(const UnreadablePlace& place) const {
    if (!loaded_) return false;
    const auto& damage = loaded_->recovery_report().damage;
    return std::any_of(damage.begin(), damage.end(), [&](const DamageFinding& finding) {
      return finding.file == place.file && finding.position == place.position;
    });
  }

  Json segments_json() const {
    Json::Array out;
    for (const SegmentSummary& segment : batches_.segments()) {
      const bool is_whole = segment.skipped_bytes == 0;
      out.push_back(Json::object(
          {{"baseOffset", segment.base_offset},
           {"size", segment.size},
           {"batches", is_whole ? Json(segment.batches) : Json()},
           {"nextOffset", is_whole ? Json(segment.next_offset) : Json()},
           {"largestRecordTimestamp",
            is_whole && segment.batches > 0 ? Json(segment.largest_timestamp) : Json()},
           {"offsetIndexEntries", entries(PartitionFileKind::kOffsetIndex, segment)},
           {"timeIndexEntries", entries(PartitionFileKind::kTimeIndex, segment)},
           {"txnIndexEntries", entries(PartitionFileKind::kTxnIndex, segment)}}));
    }
    return out;
  }

  std::int64_t entries(PartitionFileKind kind, const SegmentSummary& segment) const {
    return derived_.entry_count(kind, segment.base_offset);
  }

  FileSystem& files_;
  const DumpArguments& options_;
  PartitionDirectory partition_;
  std::optional<IdentifiedFile> only_;
  Progress progress_;
  PartitionFollower loader_;
  std::optional<PartitionInspector> loaded_;
  BatchDump batches_;
  DerivedDump derived_;
  DocumentWriter writer_;
  std::vector<std::string> findings_;
  std::vector<Error> failures_;  // files that could not be read
  std::vector<std::string> notes_;
};

/// Also accepts -1, the timestamp of a record that has none.
Result<std::optional<TimestampMs>> parse_dump_time(const TimeArgument& time,
                                                   std::string_view option) {
  if (time.value == "-1") return std::optional(kNoTimestamp);
  return time.parse(option);
}

Status parse_time_range(DumpArguments& options) {
  ONCELOG_TRY_ASSIGN(options.filter.from_time, parse_dump_time(options.from_time, "--from-time"));
  ONCELOG_TRY_ASSIGN(options.filter.to_time, parse_dump_time(options.to_time, "--to-time"));
  return {};
}

int run(DumpArguments options) {
  if (options.json && options.json_lines) {
    print_error("--json and --jsonl are mutually exclusive");
    return kExitTrouble;
  }
  if (const Status parsed = parse_time_range(options); !parsed.ok()) return fail(parsed.error());
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  FileSystem& files = *io->files;
  if (is_regular_file(files, options.path)) {
    const auto file = identify_file(files, options.path);
    if (!file.ok()) return fail(file.error());
    PartitionDirectory parent;
    parent.path = file->file.path.substr(0, file->file.path.rfind('/'));
    return Dump(files, options, std::move(parent), *file).run();
  }
  auto partition = find_partition(files, options.path);
  if (!partition.ok()) return fail(partition.error());
  return Dump(files, options, std::move(partition).value(), std::nullopt).run();
}

}  // namespace

void add_dump(Cli& cli) {
  const auto options = std::make_shared<DumpArguments>();
  cli.add("dump",
          "Print batches, records, indexes and snapshots.\n"
          "Also prints producers and transactions. Decodes internal topics. If some data\n"
          "is corrupt, prints the rest and exits with 1. Read-only.\n"
          "\n"
          "A record's value can contain a whole batch. If corruption hides where the\n"
          "record ends, that batch can be printed as if it belonged to the log.\n"
          "\n"
          "The values of share and streams groups are not decoded. Expired producers are\n"
          "omitted. With --records, a record takes about six times its size in memory.\n"
          "\n"
          "With --from, --to or --from-time, other batches are skipped by the indexes, and\n"
          "their corruption is not reported. A partly read segment then has null for\n"
          "batches, nextOffset and largestRecordTimestamp. Nothing is skipped if loading\n"
          "the log finds corruption. A partition that Kafka wrote is still scanned once to\n"
          "load it; give a single file to avoid that.\n"
          "\n"
          "A time is a date with an optional time and zone, such as 2024-05-01 or\n"
          "'2024-05-01 14:00+0200', or 13 digits of ms since 1970, or 0. The default zone\n"
          "is UTC. Other numbers are refused, because they are usually seconds or dates.\n"
          "The time -1 stands for records without a timestamp.",
          "oncelog dump /var/lib/kafka/data/orders-0 --records --json")
      .path("PATH", options->path, "partition directory, or one segment, index or snapshot file")
      .flag("--records", options->records, "print records too")
      .flag("--text", options->format.text,
            "print records with keys and values as text, not base64")
      .text("--topic", options->format.topic,
            "decode records as those of this internal topic, for a copied file")
      .flag("--json", options->json, "print one JSON document")
      .flag("--jsonl", options->json_lines, "print JSON lines, then a summary")
      .number("--producer-id", options->filter.producer_id, "only this producer's batches", 0)
      .number("--from", options->filter.from, "only offsets at or above this", 0)
      .number("--to", options->filter.to, "only offsets below this", 0)
      .text("--from-time", options->from_time.value,
            "only records with this timestamp or later: 13 digits of ms since 1970, or "
            "2024-05-01T12:00:00Z")
      .text("--to-time", options->to_time.value, "only records before this timestamp")
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .action([options] {
        options->records |= options->format.text;
        return run(*options);
      });
}

}  // namespace oncelog::tools
