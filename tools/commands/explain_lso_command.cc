// `oncelog explain-lso`: what holds back read-committed readers, and the marker that frees them.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/inspect.h"

#include "tools/commands/commands.h"
#include "tools/common/json.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/common/times.h"
#include "tools/partition/lso_json.h"
#include "tools/partition/partition.h"

namespace oncelog::tools {
namespace {

/// transaction.max.timeout.ms of a broker, and what it adds before it calls a transaction late.
constexpr std::int64_t kTxnAgeMaxMs = 900'000 + 300'000;
constexpr std::size_t kOthersShownMax = 20;

struct ExplainArguments {
  std::string directory;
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

Json explanation_json(const PartitionInspector& loaded, const LsoExplanation& lso,
                      TimestampMs now_ms) {
  Json::Array open;
  for (const OpenTxnDetails& txn : lso.open)
    open.push_back(open_txn_json(txn, now_ms));
  return Json::object({{"directory", loaded.directory().path},
                       {"heldBy", name_of(lso.holder)},
                       {"logStartOffset", lso.log_start},
                       {"lastStableOffset", lso.last_stable},
                       {"highWatermark", lso.high_watermark},
                       {"logEndOffset", lso.log_end},
                       {"openTransactions", std::move(open)},
                       {"markerAboveHighWatermark", lso.marker},
                       {"heldRecords", lso.held_records},
                       {"heldRecordsOfOthers", lso.held_records_of_others},
                       {"heldBytes", lso.held_bytes},
                       {"lastStableOffsetAfterMarker", lso.released_to},
                       {"facts", facts_json(loaded)},
                       {"damage", Json::array_of(damage_lines(loaded.recovery_report()))}});
}

void print_txn(const OpenTxnDetails& txn, TimestampMs now_ms) {
  if (txn.batches == 0) {
    print_line("  started at offset {}; all its batches were deleted", txn.first_offset);
  } else {
    print_line("  offsets {} to {}: {} records in {} batches, sequences {} to {}", txn.first_offset,
               txn.last_offset, txn.records, txn.batches, txn.first_sequence, txn.last_sequence);
  }
  const std::int64_t age = age_ms(txn, now_ms);
  print_line("  last write {}{}", utc_text(txn.last_timestamp),
             age < 0 ? std::string() : ", " + span_text(age) + " ago");
  if (txn.is_late_write()) {
    print_line("  possible late write: its first records are older than the {} at offset {};",
               marker_name(txn.marker_before->type), txn.marker_before->offset);
    print_line("  the coordinator never ends a transaction that a late write opened");
  } else if (age > kTxnAgeMaxMs) {
    print_line("  older than the default transaction.max.timeout.ms");
  }
}

void print_release(const PartitionDirectory& partition, const LsoExplanation& lso) {
  const OpenTxnDetails& txn = lso.open.front();
  print_line("an ABORT marker with producer {}, epoch {}, coordinator epoch {} would end it;",
             txn.producer_id, txn.producer_epoch, txn.coordinator_epoch);
  print_line("the last stable offset is then {}", lso.released_to);
  print_line("  no broker running:  oncelog abort-txn {} {}", partition.path, txn.first_offset);
  if (partition.name) {
    print_line(
        "  in a cluster:       kafka-transactions.sh --bootstrap-server HOST:PORT abort "
        "--topic {} --partition {} --start-offset {}",
        partition.name->topic, partition.name->partition, txn.first_offset);
  }
}

void print_text(const PartitionInspector& loaded, const LsoExplanation& lso, TimestampMs now_ms) {
  print_line("{}", loaded.directory().path);
  print_line("offsets {} to {}, high watermark {}, last stable offset {}", lso.log_start,
             lso.log_end, lso.high_watermark, lso.last_stable);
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
      print_txn(lso.open.front(), now_ms);
      break;
  }
  if (lso.last_stable < lso.high_watermark) {
    print_line(
        "hidden from read_committed consumers: offsets {} to {}, {} records, {} of them "
        "outside open transactions",
        lso.last_stable, lso.high_watermark - 1, lso.held_records, lso.held_records_of_others);
  }
  if (!lso.open.empty()) print_release(loaded.directory(), lso);
  for (std::size_t i = 1; i < lso.open.size() && i <= kOthersShownMax; ++i) {
    print_line("also open: producer {}, epoch {}", lso.open[i].producer_id,
               lso.open[i].producer_epoch);
    print_txn(lso.open[i], now_ms);
  }
  if (lso.open.size() > kOthersShownMax + 1)
    print_line("and {} more", lso.open.size() - kOthersShownMax - 1);
  print_line("{}", describe_facts(loaded));
}

int run(const ExplainArguments& options) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto loaded =
      PartitionInspector::open((*io)->files(), options.directory, {options.high_watermark});
  if (!loaded.ok()) return fail(loaded.error());
  const auto lso = loaded->explain_lso();
  if (!lso.ok()) return fail(lso.error());
  const TimestampMs now_ms = (*io)->clock().wall_ms();
  if (options.json) {
    print_line("{}", to_text(explanation_json(*loaded, *lso, now_ms)));
  } else {
    print_text(*loaded, *lso, now_ms);
  }
  return report_problems(*loaded);
}

}  // namespace

void add_explain_lso(Cli& cli) {
  const auto options = std::make_shared<ExplainArguments>();
  cli.add("explain-lso",
          "Explain what holds back the last stable offset.\n"
          "read_committed consumers stop at the last stable offset (LSO). Shows the open\n"
          "transaction, its producer and age, the records that it hides, and the marker\n"
          "that would release them. Read-only.",
          "oncelog explain-lso /var/lib/kafka/data/orders-0")
      .path("DIR", options->directory, "partition directory")
      .number("--high-watermark", options->high_watermark,
              "override the checkpointed high watermark", 0)
      .flag("--json", options->json, "print a JSON object")
      .action([options] { return run(*options); });
}

}  // namespace oncelog::tools
