// Scans past the corruption for the markers of transactions that are open at the new log end.
#include "txn/offline/truncation_survey.h"

#include <algorithm>
#include <map>
#include <utility>

#include "oncelog/partition_files.h"

#include "recovery/plan/plan.h"

namespace oncelog {
namespace {

std::optional<ControlType> end_marker_of(const SegmentBatch& batch) {
  if (!batch.header.is_control()) return std::nullopt;
  const Result<Records> decoded = batch.records();
  if (!decoded.ok() || decoded->records.empty()) return std::nullopt;
  const auto marker = decode_end_txn_marker(decoded->records.front());
  if (!marker.ok() || !marker->has_value()) return std::nullopt;
  return (*marker)->type;
}

class TruncationSurvey {
 public:
  explicit TruncationSurvey(const RecoveryPlan& plan) {
    result_.log_end = plan.log_end;
    result_.previous_end = std::max(plan.log_end, plan.report.durable_floor);
    for (const OngoingTxn& txn : plan.producers.txns().open()) {
      undecided_[txn.producer_id] = result_.open_transactions.size();
      result_.open_transactions.push_back({txn.producer_id, txn.first_offset});
    }
  }

  Status scan(FileSystem& files, const PartitionFile& segment) {
    ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files, segment));
    for (;;) {
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (batch) {
        add(*batch);
        continue;
      }
      if (!scanner.invalid()) return {};
      ONCELOG_TRY(scanner.skip_invalid());
    }
  }

  RepairTruncation finish() && { return std::move(result_); }

 private:
  void add(const SegmentBatch& batch) {
    const BatchHeader& header = batch.header;
    if (header.base_offset < result_.log_end) return;
    result_.previous_end = std::max(result_.previous_end, header.last_offset() + 1);
    const std::optional<ControlType> marker = end_marker_of(batch);
    if (!marker) return;
    ++result_.markers_removed;
    const auto open = undecided_.extract(header.producer_id);
    if (open.empty()) return;
    TruncatedTxn& txn = result_.open_transactions.at(open.mapped());
    txn.marker = marker;
    txn.marker_offset = header.base_offset;
  }

  RepairTruncation result_;
  std::map<ProducerId, std::size_t> undecided_;  // index in `open_transactions`
};

}  // namespace

Result<std::optional<RepairTruncation>> survey_truncation(FileSystem& files,
                                                          const RecoveryPlan& plan) {
  if (!plan.truncation && !plan.lowers_floor) return std::optional<RepairTruncation>();
  TruncationSurvey survey(plan);
  for (std::size_t i = plan.truncation ? plan.truncation->segment : plan.segments.size();
       i < plan.segments.size(); ++i) {
    const SegmentPlan& segment = plan.segments[i];
    const std::string& name = segment.split_from.empty() ? segment.files.log : segment.split_from;
    ONCELOG_TRY(survey.scan(files, {plan.path_of(name), segment.open.base_offset, 0}));
  }
  return std::optional(std::move(survey).finish());
}

}  // namespace oncelog
