// `oncelog consume`: the records of a partition as lines, read from its files.
//
// --follow loads the partition again only after a truncation, deletion or compaction. Otherwise a
// poll reads:
// - Of the journal, each new frame once, and 16 to 32 KiB to find its end. It reads the whole file
//   when the journal's writer starts.
// - Of the segments, each new batch that the journal did not supply, up to a quarter more of
//   zero-fill, and a few blocks to detect a truncation or compaction. A batch that BatchCache does
//   not keep is read a second time to print it.
// - Of the sidecar, the appended bytes, or all of a replaced file.
#include <charconv>
#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "oncelog/inspect.h"

#include "tools/common/commands.h"
#include "tools/common/json.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/partition/last_record.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/record_json.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/text.h"
#include "tools/common/times.h"
#include "txn/internal/partition_follower.h"

namespace oncelog::tools {
namespace {

constexpr std::chrono::milliseconds kFollowInterval{200};
/// A running job nearly always has a transaction open, so --follow reports only one that lasts.
constexpr int kPollsBeforeStallNotice = 10;
constexpr int kReopensMax = 1000;

struct ConsumeArguments {
  std::string directory;
  std::string from = "earliest";
  TimeArgument from_time;
  std::optional<TimestampMs> from_time_ms;  ///< `from_time`, once it is parsed
  std::optional<std::int64_t> last;
  std::optional<std::int64_t> count_max;
  std::optional<std::int64_t> high_watermark;
  bool read_committed = false;
  bool read_uncommitted = false;
  bool follow = false;
  bool keys = false;
  bool offsets = false;
  bool json = false;

  Isolation isolation() const {
    return read_uncommitted ? Isolation::kReadUncommitted : Isolation::kReadCommitted;
  }
};

/// Collects lines, and passes them to stdout in large pieces.
class RecordPrinter {
 public:
  explicit RecordPrinter(const ConsumeArguments& options) : options_(options) {}

  void print(const RecordView& record) {
    if (options_.json) {
      append_record_json(lines_, record);
      lines_ += '\n';
    } else {
      if (options_.offsets) lines_.append(std::to_string(record.offset)) += '\t';
      if (options_.keys) add_field(record.key, '\t');
      add_field(record.value, '\n');
    }
    if (lines_.size() >= kPieceBytes) flush();
  }
  void flush() {
    write(lines_);
    lines_.clear();
  }
  bool has_failed() const { return has_failed_; }

 private:
  static constexpr std::size_t kPieceBytes = 64 << 10;

  void write(std::string_view bytes) {
    if (has_failed_ || bytes.empty()) return;
    std::fwrite(bytes.data(), 1, bytes.size(), stdout);
    has_failed_ = std::fflush(stdout) != 0 || std::ferror(stdout) != 0;
  }

  /// Does not copy a large field, because a value can have a hundred megabytes.
  void add_field(const OptionalBytes& bytes, char end) {
    const std::string_view field =
        bytes ? std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size())
              : std::string_view("null");
    if (field.size() < kPieceBytes) {
      lines_ += field;
    } else {
      flush();
      write(field);
    }
    lines_ += end;
  }

  const ConsumeArguments& options_;
  std::string lines_;
  bool has_failed_ = false;
};

Result<Offset> start_of(const PartitionInspector& reader, const ConsumeArguments& options) {
  if (options.last) return reader.offset_of_last(*options.last, options.isolation());
  if (const auto time = options.from_time_ms) {
    ONCELOG_TRY_ASSIGN(const auto found, reader.offset_for_time(*time));
    return found.value_or(reader.offsets().log_end);
  }
  if (options.from == "earliest") return reader.offsets().log_start;
  if (options.from == "latest")
    return options.read_uncommitted ? reader.offsets().high_watermark
                                    : reader.offsets().last_stable;
  std::int64_t offset = 0;
  const char* const end = options.from.data() + options.from.size();
  const auto parsed = std::from_chars(options.from.data(), end, offset);
  if (parsed.ec != std::errc{} || parsed.ptr != end || offset < 0)
    return make_error(ErrorCode::kInvalidArgument,
                      "--from must be an offset, earliest or latest, not " + options.from);
  return offset;
}

struct ConsumePosition {
  Offset next = kNoOffset;
  std::int64_t records = 0;
  std::optional<LastRecord> last;  ///< only with --follow, once the start is known
};

/// For --follow: fails if the records before the position have changed.
Status check_position(const PartitionFollower& follower, const PartitionInspector& reader,
                      ConsumePosition& progress) {
  if (!follower.has_reloaded()) return {};
  if (progress.last) return progress.last->check(follower, reader);
  LastRecord last;
  ONCELOG_TRY(last.remember_before(reader, progress.next));
  progress.last = last;
  return {};
}

/// Prints what there is from `progress.next` on. True when --max is reached, or nobody reads on.
Result<bool> print_new(const PartitionInspector& reader, const ConsumeArguments& options,
                       ConsumePosition& progress, RecordPrinter& printer, Progress& meter) {
  const auto wanted = [&] {
    const bool more = !options.count_max || progress.records < *options.count_max;
    return more && !printer.has_failed();
  };
  if (!wanted()) return true;
  const auto next =
      reader.read({progress.next, options.isolation()}, [&](const RecordView& record) {
        printer.print(record);
        if (progress.last) progress.last->remember(record);
        if (record.value) meter.advance(std::ssize(*record.value));
        ++progress.records;
        progress.next = record.offset + 1;
        return wanted();
      });
  printer.flush();
  if (!next.ok()) return next.error();
  progress.next = *next;
  return !wanted();
}

bool is_held_back(const PartitionOffsets& offsets, const ConsumeArguments& options) {
  return !options.read_uncommitted && offsets.last_stable < offsets.high_watermark;
}

void explain_open_transaction(const PartitionInspector& reader, std::string_view state,
                              Offset next) {
  print_error(
      text("{}: {} at the last stable offset {}, because a transaction is open; not read: {}; see "
           "`oncelog explain-lso`, or use --read-uncommitted",
           reader.directory().path, state, reader.offsets().last_stable,
           offset_range_text(next, reader.offsets().log_end - 1)));
}

/// Reports once each transaction that keeps --follow waiting.
class StallNotice {
 public:
  void after_poll(const PartitionInspector& reader, const ConsumeArguments& options, Offset next) {
    const PartitionOffsets& offsets = reader.offsets();
    if (std::exchange(last_stable_, offsets.last_stable) != offsets.last_stable) polls_ = 0;
    if (!is_held_back(offsets, options) || next >= offsets.log_end) return;
    if (++polls_ == kPollsBeforeStallNotice) explain_open_transaction(reader, "waiting", next);
  }

 private:
  Offset last_stable_ = kNoOffset;
  std::int64_t polls_ = 0;
};

void explain_early_stop(const PartitionInspector& reader, const ConsumeArguments& options,
                        Offset next) {
  const PartitionOffsets& offsets = reader.offsets();
  const std::string& path = reader.directory().path;
  if (next < offsets.log_end && is_held_back(offsets, options)) {
    explain_open_transaction(reader, "stopped", next);
  } else if (next < offsets.log_end) {
    print_error(
        text("{}: stopped at the high watermark {}; not read: {}; use --high-watermark {} to read "
             "to the log end",
             path, offsets.high_watermark, offset_range_text(next, offsets.log_end - 1),
             offsets.log_end));
  }
  // A running broker is often in the middle of a write.
  const Verdict verdict = reader.recovery_report().verdict;
  if (verdict != Verdict::kNone && (verdict != Verdict::kTornTail || !reader.directory().in_use))
    print_error(text(
        "{}: the log has invalid or missing data that was not read; see `oncelog verify`", path));
}

void print_consume_summary(FileSystem& files, const PartitionInspector& reader,
                           const ConsumePosition& position) {
  Json summary = Json::object({{"records", position.records},
                               {"nextOffset", position.next},
                               {"facts", facts_json(reader)}});
  RemotePart::read(files, reader).add_to(summary);
  print_line("{}", to_text(summary));
}

/// Fails if the partition's topic id is no longer `known`, which it sets once there is an id.
Status check_same_topic(FileSystem& files, const std::string& path, TopicId& known) {
  ONCELOG_TRY_ASSIGN(const TopicId id, read_partition_topic_id(files, path));
  if (known == kNoTopicId) known = id;
  if (id == known || id == kNoTopicId) return {};
  return make_error(ErrorCode::kNotFound,
                    "the topic was deleted and created again, so its offsets have restarted; run "
                    "consume again to read the new records")
      .at(path);
}

int consume(FileSystem& files, const ConsumeArguments& options) {
  Progress meter("consuming", 0, Progress::Output::kStream);
  ConsumePosition progress;
  RecordPrinter printer(options);
  StallNotice stall;
  PartitionFollower follower(
      files, options.directory,
      {.high_watermark = options.high_watermark, .trusts_sealed_segments = true});
  TopicId topic = kNoTopicId;
  bool is_start_fixed = false;
  for (int reopened = 0;;) {
    std::optional<Progress> loading;
    if (progress.next == kNoOffset) loading.emplace(text("loading {}", options.directory));
    const auto reader = follower.poll();
    if (!reader.ok()) return fail(reader.error());
    if (options.follow) {
      const Status same = check_same_topic(files, options.directory, topic);
      if (!same.ok()) return fail(same.error());
    }
    if (progress.next == kNoOffset) {
      const auto start = start_of(*reader, options);
      if (!start.ok()) return fail(start.error());
      progress.next = *start;
      print_notes(reader->directory());
      if (*start <= reader->offsets().log_start) RemotePart::read(files, *reader).warn();
    }
    loading.reset();
    const Status unchanged =
        options.follow ? check_position(follower, *reader, progress) : Status();
    const auto done = unchanged.ok() ? print_new(*reader, options, progress, printer, meter)
                                     : Result<bool>(unchanged.error());
    if (!done.ok()) {
      const bool deleted = done.error().code == ErrorCode::kNotFound;
      if (!deleted || ++reopened > kReopensMax) return fail(done.error());
      // Its writer deleted a segment meanwhile: on with what is there now.
      if (progress.records == 0 && !is_start_fixed) progress = {};
      follower.reset();
      continue;
    }
    if (stdout_reader_is_gone()) return kExitFine;
    if (*done || !options.follow) {
      if (!*done) explain_early_stop(*reader, options, progress.next);
      if (options.json) print_consume_summary(files, *reader, progress);
      return kExitFine;
    }
    // A start that depends on the log's end would now skip what has been appended since.
    is_start_fixed = options.last || options.from == "latest";
    stall.after_poll(*reader, options, progress.next);
    std::this_thread::sleep_for(kFollowInterval);
  }
}

int run(ConsumeArguments options) {
  if (options.read_committed && options.read_uncommitted) {
    print_error("--read-committed and --read-uncommitted are mutually exclusive");
    return kExitTrouble;
  }
  const bool by_time = options.from_time.is_given();
  if ((by_time && options.last) || (options.from != "earliest" && (by_time || options.last))) {
    print_error("--from, --from-time and --last are mutually exclusive");
    return kExitTrouble;
  }
  const auto time = options.from_time.parse("--from-time");
  if (!time.ok()) return fail(time.error());
  options.from_time_ms = *time;
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  return consume(*io->files, options);
}

}  // namespace

void add_consume(Cli& cli) {
  const auto options = std::make_shared<ConsumeArguments>();
  cli.add("consume",
          "Print a partition's committed records, one per line.\n"
          "Reads the files without a lock, so a broker may be running. Skips aborted\n"
          "records, and stops before an open transaction. Also stops at the\n"
          "checkpointed high watermark, which can lag by a few seconds, or longer if\n"
          "Kafka left it and a single node now serves the directory. Without a\n"
          "checkpoint it reads to the log end, which may include unacknowledged records.\n"
          "--follow polls five times a second. --json adds base64 for bytes that are not\n"
          "UTF-8, and `produce --input-format json` reads it back.\n"
          "\n"
          "If it stops before the log end, it says so on stderr. --follow reports an open\n"
          "transaction after waiting for two seconds. It fails if the topic id changes, or\n"
          "if a truncation has replaced the last record that it read. --last counts only\n"
          "the records that match the other options. Record bytes are printed unescaped.\n"
          "A record takes about its size in memory, or two to four times that with --json,\n"
          "in addition to its compressed batch.\n"
          "\n"
          "In a partition that Kafka wrote, only the unsynced segments and those with\n"
          "aborted transactions are scanned, so use `verify` to find corruption.\n"
          "\n"
          "A time is a date with an optional time and zone, such as 2024-05-01 or\n"
          "'2024-05-01 14:00+0200', or 13 digits of ms since 1970, or 0. The default zone\n"
          "is UTC. Other numbers are refused, because they are usually seconds or dates.",
          "oncelog consume data/orders-0 --from 1200 --max 10")
      .path("DIR", options->directory, "partition directory")
      .text("--from", options->from, "first offset, or earliest (default) or latest")
      .text("--from-time", options->from_time.value,
            "start at this timestamp: 13 digits of ms since 1970, or 2024-05-01T12:00:00Z")
      .number("--last", options->last, "start this many records before the end", 0)
      .number("--max", options->count_max, "stop after this many records", 0)
      .flag("--read-committed", options->read_committed,
            "skip aborted records and stop at the last stable offset (default)")
      .flag("--read-uncommitted", options->read_uncommitted,
            "also print the records of aborted and open transactions")
      .flag("--follow", options->follow, "wait for more records at the end")
      .flag("--keys", options->keys, "print the key and a tab before the value")
      .flag("--offsets", options->offsets, "print the offset and a tab first")
      .flag("--json", options->json, "print a JSON object per record, then a summary")
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
