// `oncelog explain-lso`: what holds back read-committed readers, and the marker that frees them.
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"

#include "tools/common/commands.h"
#include "tools/common/document.h"
#include "tools/common/json.h"
#include "tools/common/partition/each_partition.h"
#include "tools/common/partition/lso_json.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/partition/remote_part.h"
#include "tools/common/shell_word.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools {
namespace {

constexpr std::size_t kOthersShownMax = 20;

struct ExplainArguments {
  std::vector<std::string> paths;
  std::string log_dirs;
  std::string coordinator_dir;
  std::optional<std::int64_t> high_watermark;
  bool json = false;
};

std::string_view name_of(LsoExplanation::Holder holder) {
  switch (holder) {
    case LsoExplanation::Holder::kNothing:
      return "nothing";
    case LsoExplanation::Holder::kOpenTransaction:
      return "openTransaction";
    case LsoExplanation::Holder::kHighWatermark:
      return "highWatermark";
  }
  return "nothing";
}

void print_json(const PartitionInspector& loaded, const LsoExplanation& lso,
                const std::vector<TxnDiagnosis>& diagnoses, TimestampMs now_ms) {
  DocumentWriter json(OutputForm::kJson, stdout);
  const Json head =
      Json::object({{"directory", loaded.directory().path},
                    {"heldBy", name_of(lso.holder)},
                    {"logStartOffset", lso.log_start},
                    {"lastStableOffset", lso.last_stable},
                    {"highWatermark", lso.high_watermark},
                    {"logEndOffset", lso.log_end},

                    {"markerAboveHighWatermark", lso.marker},
                    {"heldRecords", lso.held_records},
                    {"heldRecordsOfOthers", lso.held_records_of_others},
                    {"heldBytes", lso.held_bytes},
                    {"lastStableOffsetAfterMarker", lso.released_to},
                    {"facts", facts_json(loaded)},
                    {"damage", Json::array_of(damage_lines(loaded.recovery_report()))}});
  for (const auto& [name, value] : head.members())
    json.member(name, value);
  json.begin_list("openTransactions", "open");
  for (std::size_t i = 0; i < lso.open.size(); ++i)
    json.item(open_txn_json(lso.open[i], diagnoses[i], now_ms));
  json.finish();
}

void print_diagnosis(const OpenTxnDetails& txn, const TxnDiagnosis& diagnosis) {
  const std::optional<TransactionLogEntry>& entry = diagnosis.entry;
  if (entry) {
    print_line("  transactional id {}: {} at epoch {}, updated {}, timeout {}",
               entry->transactional_id, to_string(entry->state), entry->producer_epoch,
               utc_text(entry->last_update_ms),
               entry->timeout_ms == INT32_MAX ? "none" : span_text(entry->timeout_ms));
  }
  if (diagnosis.is_interrupted) {
    print_line("  interrupted: its application stopped before a commit was stored");
    return;
  }
  switch (diagnosis.status) {
    case OpenTxnStatus::kUnknown:
      print_line(
          "  status unknown: no current record of this producer in the local __transaction_state");
      break;
    case OpenTxnStatus::kPrepared:
      print_line("  prepared with token {}:{}: it waits for its application to complete it",
                 txn.producer_id, txn.producer_epoch);
      break;
    case OpenTxnStatus::kRunning:
      if (entry && entry->timeout_ms == INT32_MAX) {
        print_line("  running: the producer, its successor or `abort-txn --two-phase` will end it");
        break;
      }
      print_line(
          "  running: the producer will end it, or the coordinator will abort it at the timeout");
      break;
    case OpenTxnStatus::kCommitting:
    case OpenTxnStatus::kAborting:
      print_line("  {}: the coordinator has decided and will write the marker",
                 to_string(diagnosis.status));
      break;
    case OpenTxnStatus::kHanging:
      print_line(
          "  hanging: the coordinator has no open transaction of this producer for this partition");
      print_line("  (this assumes that the local replicas are in sync)");
      if (txn.is_late_write()) {
        print_line("  possible late write: its first records are older than the {} at offset {}",
                   marker_name(txn.marker_before->type), txn.marker_before->offset);
      }
      if (entry && entry->state == TransactionState::kCompleteCommit)
        print_line(
            "  its last transaction committed; if this one only lost its marker, do not abort it");
      break;
  }
}

void print_txn(const OpenTxnDetails& txn, const TxnDiagnosis& diagnosis, TimestampMs now_ms) {
  if (txn.batches == 0) {
    print_line("  started at offset {}; all its batches were deleted", txn.first_offset);
  } else {
    print_line("  {}: {} in {}, sequences {} to {}",
               offset_range_text(txn.first_offset, txn.last_offset),
               count_text(txn.records, "record"), count_text(txn.batches, "batch"),
               txn.first_sequence, txn.last_sequence);
  }
  const std::int64_t age = age_ms(txn, now_ms);
  print_line("  last record timestamp {}{}", utc_text(txn.last_timestamp),
             age < 0 ? std::string() : text(", {} ago", span_text(age)));
  print_diagnosis(txn, diagnosis);
}

bool is_same_directory(const std::string& one, const std::string& other) {
  std::error_code missing;
  return one == other || std::filesystem::equivalent(one, other, missing);
}

/// Absolute paths, without repetitions under any name.
std::vector<std::string> distinct_directories(const std::vector<std::string>& paths) {
  std::vector<std::string> distinct;
  for (const std::string& path : paths) {
    const std::string absolute = absolute_path(path);
    const auto is_same = [&](const std::string& seen) { return is_same_directory(seen, absolute); };
    if (std::ranges::none_of(distinct, is_same)) distinct.push_back(absolute);
  }
  return distinct;
}

/// A suggested command repeats the lookup in __transaction_state, so it needs the same directories.
std::string log_dirs_option(const PartitionDirectory& partition,
                            const std::vector<std::string>& data_dirs) {
  std::string others;
  for (const std::string& data_dir : data_dirs) {
    if (!is_same_directory(data_dir, partition.data_dir))
      others += (others.empty() ? "" : ",") + data_dir;
  }
  return others.empty() ? "" : " --log-dirs " + shell_word(others);
}

std::string abort_command(const PartitionDirectory& partition, Offset first_offset,
                          const std::vector<std::string>& data_dirs) {
  return text("oncelog abort-txn {} {}{}", shell_word(partition.path), first_offset,
              log_dirs_option(partition, data_dirs));
}

void print_release(const PartitionDirectory& partition, const LsoExplanation& lso,
                   const TxnDiagnosis& diagnosis, const std::vector<std::string>& data_dirs) {
  if (diagnosis.is_interrupted) {
    print_line("restart the application, or abort it in all its partitions:");
    print_line("  oncelog recover {}{}", shell_word(partition.data_dir),
               log_dirs_option(partition, data_dirs));
    return;
  }
  const OpenTxnStatus status = diagnosis.status;
  if (status == OpenTxnStatus::kPrepared) {
    print_line("restart the application; if that is impossible, end it in all its partitions:");
    print_line("  {} --two-phase",
               abort_command(partition, lso.open.front().first_offset, data_dirs));
    print_line("add --commit if the application's database holds the token");
  }
  if (status != OpenTxnStatus::kHanging && status != OpenTxnStatus::kUnknown) return;
  if (status == OpenTxnStatus::kUnknown)
    print_line(
        "it may still be running; before aborting it, check with the broker's other data "
        "directories (--log-dirs) or "
        "kafka-transactions.sh");
  const OpenTxnDetails& txn = lso.open.front();
  print_line("an ABORT marker with producer {}, epoch {}, coordinator epoch {} would end it;",
             txn.producer_id, txn.producer_epoch, txn.coordinator_epoch);
  print_line("the last stable offset is then {}", lso.released_to);
  print_line("  no broker running:  {}", abort_command(partition, txn.first_offset, data_dirs));
  if (partition.name) {
    print_line(
        "  in a cluster:       kafka-transactions.sh --bootstrap-server HOST:PORT abort "
        "--topic {} --partition {} --start-offset {}",
        partition.name->topic, partition.name->partition, txn.first_offset);
  }
  print_line("if a repair truncated its COMMIT marker, run abort-txn with --commit instead");
}

void print_text(const PartitionInspector& loaded, const LsoExplanation& lso,
                const std::vector<TxnDiagnosis>& diagnoses, TimestampMs now_ms,
                const std::vector<std::string>& data_dirs) {
  print_line("{}", loaded.directory().path);
  print_line("{}, high watermark {}, last stable offset {}",
             log_range_text(lso.log_start, lso.log_end), lso.high_watermark, lso.last_stable);
  switch (lso.holder) {
    case LsoExplanation::Holder::kNothing:
      print_line("not held back: the last stable offset equals the high watermark");
      break;
    case LsoExplanation::Holder::kHighWatermark:
      print_line("held by the high watermark: the transaction that begins at offset {} has ended,",
                 lso.last_stable);
      print_line("but its marker{} is not below the high watermark yet",
                 lso.marker < 0 ? std::string() : text(" at offset {}", lso.marker));
      break;
    case LsoExplanation::Holder::kOpenTransaction:
      print_line("held by an open transaction of producer {}, epoch {}",
                 lso.open.front().producer_id, lso.open.front().producer_epoch);
      print_txn(lso.open.front(), diagnoses.front(), now_ms);
      break;
  }
  if (lso.last_stable < lso.high_watermark) {
    print_line("hidden from read_committed consumers: {}, {}, {} outside open transactions",
               offset_range_text(lso.last_stable, lso.high_watermark - 1),
               count_text(lso.held_records, "record"), lso.held_records_of_others);
  }
  const std::size_t first_other = lso.holder == LsoExplanation::Holder::kOpenTransaction ? 1 : 0;
  if (first_other == 1) print_release(loaded.directory(), lso, diagnoses.front(), data_dirs);
  for (std::size_t i = first_other; i < lso.open.size() && i <= kOthersShownMax; ++i) {
    print_line("{}: producer {}, epoch {}", i == 0 ? "open transaction" : "also open",
               lso.open[i].producer_id, lso.open[i].producer_epoch);
    print_txn(lso.open[i], diagnoses[i], now_ms);
    if (i == 0) print_release(loaded.directory(), lso, diagnoses.front(), data_dirs);
  }
  if (lso.open.size() > kOthersShownMax + 1)
    print_line("and {} more", lso.open.size() - kOthersShownMax - 1);
  print_line("{}", describe_facts(loaded));
}

/// Explains partitions against one broker's __transaction_state, and adds up the results.
class LsoReport {
 public:
  LsoReport(const ReaderIo& io, const ExplainArguments& options, std::vector<std::string> data_dirs)
      : io_(io),
        options_(options),
        data_dirs_(std::move(data_dirs)),
        coordinator_(*io.files, data_dirs_, {.trusts_sealed_segments = true}) {}

  int add(const PartitionListing& listing) {
    partitions_ += listing.partitions.size();
    return for_each_partition(listing, options_.json, [&](const std::string& path) {
      return explain(path, listing.is_data_dir);
    });
  }

  void print_summary(int code) const {
    if (options_.json) {
      print_line("{}",
                 to_text(Json::object({{"ok", code == kExitFine}, {"partitions", partitions_}})));
      return;
    }
    std::string open = interrupted_ > 0 ? text("{} interrupted", interrupted_) : "";
    for (const auto& [status, total] : counts_)
      open += text("{}{} {}", open.empty() ? "" : ", ", total, to_string(status));
    print_line("{}; open transactions: {}", count_text(partitions_, "partition"),
               open.empty() ? "none" : open);
  }

 private:
  int explain(const std::string& path, bool only_if_held) {
    std::optional<Progress> progress(std::in_place, text("loading {}", path));
    const auto loaded = PartitionInspector::open(
        *io_.files, path,
        {.high_watermark = options_.high_watermark, .trusts_sealed_segments = true});
    if (!loaded.ok()) return fail(loaded.error());
    const auto lso = loaded->explain_lso();
    if (!lso.ok()) return fail(lso.error());
    const std::vector<TxnDiagnosis> diagnoses = coordinator_.diagnose(loaded->directory(), *lso);
    progress.reset();
    for (const TxnDiagnosis& diagnosis : diagnoses)
      ++(diagnosis.is_interrupted ? interrupted_ : counts_[diagnosis.status]);
    const TimestampMs now_ms = io_.io->clock().wall_ms();
    if (!only_if_held) RemotePart::read(*io_.files, *loaded).warn();
    if (options_.json) {
      print_json(*loaded, *lso, diagnoses, now_ms);
    } else if (!only_if_held || !lso->open.empty() || lso->last_stable < lso->high_watermark) {
      print_text(*loaded, *lso, diagnoses, now_ms, data_dirs_);
    }
    return std::max(report_problems(*loaded), coordinator_.exit_code());
  }

  const ReaderIo& io_;
  const ExplainArguments& options_;
  const std::vector<std::string> data_dirs_;
  CoordinatorView coordinator_;
  std::map<OpenTxnStatus, std::int64_t> counts_;
  std::int64_t interrupted_ = 0;
  std::size_t partitions_ = 0;
};

/// The data directories in which to look for __transaction_state. `own` are those of the paths.
std::vector<std::string> coordinator_dirs(const ExplainArguments& options,
                                          std::vector<std::string> own) {
  if (!options.coordinator_dir.empty()) own = {options.coordinator_dir};
  std::istringstream others(options.log_dirs);
  for (std::string other; std::getline(others, other, ',');) {
    if (!other.empty()) own.push_back(other);
  }
  return distinct_directories(own);
}

int run(const ExplainArguments& options) {
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  int code = kExitFine;
  std::vector<PartitionListing> listings;
  std::vector<std::string> data_dirs;
  for (const std::string& path : distinct_directories(options.paths)) {
    auto listing = list_partitions(*io->files, path);
    // An unreadable directory may hold the coordinator's record, so the lookup must fail on it too.
    data_dirs.push_back(listing.ok() ? listing->data_dir : path);
    if (!listing.ok()) {
      code = std::max(code, fail(listing.error()));
      continue;
    }
    if (listing->is_data_dir && options.high_watermark)
      return refuse_for_data_dir("--high-watermark", *listing);
    listings.push_back(std::move(listing).value());
  }
  if (listings.empty()) return code;
  if (listings.size() > 1 && options.high_watermark) {
    print_error(text("--high-watermark applies to one partition, not {}", listings.size()));
    return kExitTrouble;
  }
  LsoReport report(*io, options, coordinator_dirs(options, std::move(data_dirs)));
  for (const PartitionListing& listing : listings)
    code = std::max(code, report.add(listing));
  // In JSON, a single data directory already ends with its own summary.
  if (options.paths.size() > 1 || (listings.front().is_data_dir && !options.json))
    report.print_summary(code);
  return code;
}

}  // namespace

void add_explain_lso(Cli& cli) {
  const auto options = std::make_shared<ExplainArguments>();
  cli.add("explain-lso",
          "Explain what holds back the last stable offset.\n"
          "read_committed consumers stop at the last stable offset (LSO). Shows the open\n"
          "transactions and the records that they hide. Reads __transaction_state to name the\n"
          "transactional id and to distinguish running from hanging transactions. If the broker\n"
          "has several data directories, give all of them as DIR or in --log-dirs. Read-only.\n"
          "\n"
          "A transaction has one of these statuses:\n"
          "  running     Its producer will end it, or its coordinator at the timeout.\n"
          "  prepared    It waits for its application, without a timeout.\n"
          "  committing  The coordinator has decided, and will write the marker.\n"
          "  aborting    Likewise.\n"
          "  hanging     The coordinator has no such open transaction for this partition.\n"
          "  unknown     The coordinator's record is elsewhere, unreadable or outdated.\n"
          "\n"
          "A lagging replica of either log can make a transaction appear to hang. In a\n"
          "stopped store, an undecided transaction of a Producer with defer_sync is also\n"
          "shown as interrupted (\"interrupted\" in JSON), and `recover` aborts it.\n"
          "\n"
          "In a partition that Kafka wrote, only the unsynced segments and those with\n"
          "aborted transactions are scanned, so use `verify` to find corruption.\n"
          "The log is also read from an open transaction's previous marker to its end.",
          "oncelog explain-lso /var/lib/kafka/data/orders-0")
      .paths("DIR", options->paths, "partition directories or data directories of one broker")
      .text("--log-dirs", options->log_dirs,
            "other data directories with __transaction_state, separated by commas")
      .text("--coordinator-dir", options->coordinator_dir,
            "read __transaction_state from this data directory instead of DIR's")
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .flag("--json", options->json, "print a JSON object per partition")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
