// Explains a last stable offset. Batch headers after the first open transaction show which records
// it blocks, and earlier markers show how it began.
#include "recovery/inspect/explain_lso.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <unordered_map>
#include <utility>

#include "recovery/analysis/replay.h"
#include "recovery/plan/segment_seek.h"
#include "storage/base/assert.h"
#include "storage/segment/log_walk.h"

namespace oncelog {
namespace {

/// Reads a control batch that a header-only scan found; nothing if it is not a transaction marker.
Result<std::optional<TxnMarkerInfo>> read_marker(File& file, const LogFile& segment,
                                                 const ScannedBatch& at) {
  ScanOptions options;
  options.segment_base = segment.base_offset;
  options.expected_offset = at.header.base_offset;
  options.begin = at.position;
  options.end = at.end();
  options.chunk_bytes = static_cast<std::size_t>(at.header.size_bytes());
  SegmentScanner scanner(file, options);
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
  if (!batch) return std::optional<TxnMarkerInfo>();
  const auto marker = marker_of(*batch);
  if (!marker.ok() || !*marker) return std::optional<TxnMarkerInfo>();
  return std::optional<TxnMarkerInfo>(
      TxnMarkerInfo{at.header.base_offset, (*marker)->type, at.header.producer_epoch,
                    (*marker)->coordinator_epoch, at.header.max_timestamp});
}

class Explainer {
 public:
  Explainer(FileSystem& files, const LoadedLog& log, Offset high_watermark)
      : files_(files), log_(log) {
    out_.high_watermark = high_watermark;
  }

  Result<LsoExplanation> run();

 private:
  void take_open_transactions(const OngoingTxns& txns);
  Status scan_unstable_range();
  void add(const BatchHeader& header);
  void find_blocking_marker(const BatchHeader& header);
  Status find_markers_before();
  Status find_markers_in(const LogFile& segment);

  FileSystem& files_;
  const LoadedLog& log_;
  LsoExplanation out_;
  std::unordered_map<ProducerId, std::size_t> index_of_;    // index in out_.open
  std::unordered_map<ProducerId, std::size_t> markerless_;  // the same, until a marker is found
  ProducerId ended_ = kNoProducerId;  // producer of the completed transaction that blocks the LSO
};

void Explainer::take_open_transactions(const OngoingTxns& txns) {
  for (const OngoingTxn& txn : txns.open()) {
    OpenTxnDetails details;
    details.producer_id = txn.producer_id;
    details.first_offset = txn.first_offset;
    if (const auto entry = log_.producers.find(txn.producer_id)) {
      details.producer_epoch = entry->epoch;
      details.coordinator_epoch = std::max<CoordinatorEpoch>(entry->coordinator_epoch, 0);
      details.last_timestamp = entry->last_timestamp;
      // A producer without a coordinator epoch has no marker in the log.
      if (entry->coordinator_epoch != kNoCoordinatorEpoch)
        markerless_.emplace(txn.producer_id, out_.open.size());
    }
    index_of_.emplace(txn.producer_id, out_.open.size());
    out_.open.push_back(std::move(details));
  }
}

void Explainer::add(const BatchHeader& header) {
  const auto found = index_of_.find(header.producer_id);
  OpenTxnDetails* const txn = found == index_of_.end() ? nullptr : &out_.open[found->second];
  const bool is_data = !header.is_control();
  const bool is_of_txn = txn != nullptr && is_data && header.is_transactional() &&
                         header.last_offset() >= txn->first_offset;
  const bool is_held =
      header.last_offset() >= out_.last_stable && header.base_offset < out_.high_watermark;
  if (is_held && is_data) {
    out_.held_records += header.record_count;
    if (!is_of_txn) out_.held_records_of_others += header.record_count;
  }
  if (is_held) out_.held_bytes += header.size_bytes();
  if (out_.holder == LsoExplanation::Holder::kHighWatermark) find_blocking_marker(header);
  if (!is_of_txn) return;
  if (txn->batches == 0) {
    txn->first_sequence = header.base_sequence;
    txn->first_timestamp = header.max_timestamp;
  }
  ++txn->batches;
  txn->records += header.record_count;
  txn->bytes += header.size_bytes();
  txn->last_offset = header.last_offset();
  txn->last_sequence = header.last_sequence();
}

/// Finds the marker of the completed transaction that starts at the last stable offset.
void Explainer::find_blocking_marker(const BatchHeader& header) {
  if (ended_ == kNoProducerId && header.last_offset() >= out_.last_stable) {
    ended_ = header.producer_id;
  } else if (out_.marker == kNoOffset && header.producer_id == ended_ && header.is_control()) {
    out_.marker = header.base_offset;
  }
}

/// Scans from the last stable offset, or from the first open transaction if that is lower.
Status Explainer::scan_unstable_range() {
  LogWalk::Options options;
  options.from = out_.last_stable;
  if (!out_.open.empty()) options.from = std::min(options.from, out_.open.front().first_offset);
  options.headers_only = true;
  ONCELOG_TRY_ASSIGN(LogWalk walk, start_walk(files_, log_, options));
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, walk.next());
    if (batch) {
      add(batch->header);
    } else if (!walk.invalid_batch()) {
      return {};
    }
  }
}

Status Explainer::find_markers_in(const LogFile& segment) {
  LogWalk::Options options;
  options.headers_only = true;
  LogWalk walk(files_, {segment}, options);
  std::unordered_map<ProducerId, ScannedBatch> last;
  for (;;) {
    ONCELOG_TRY_ASSIGN(std::optional<ScannedBatch> batch, walk.next());
    if (!batch) break;
    if (!batch->header.is_control()) continue;
    const auto wanted = markerless_.find(batch->header.producer_id);
    if (wanted == markerless_.end()) continue;
    if (batch->header.base_offset >= out_.open[wanted->second].first_offset) continue;
    batch->bytes = {};  // invalidated by the next call
    last.insert_or_assign(batch->header.producer_id, *batch);
  }
  if (last.empty()) return {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(segment.path, OpenMode::kRead));
  for (const auto& [producer_id, batch] : last) {
    const auto wanted = markerless_.find(producer_id);
    ONCELOG_TRY_ASSIGN(out_.open[wanted->second].marker_before, read_marker(*file, segment, batch));
    markerless_.erase(wanted);
  }
  return {};
}

/// Searches from the newest segment backwards, until each producer's previous marker is found.
Status Explainer::find_markers_before() {
  const std::vector<LogFile> segments = files_of(log_);
  for (std::size_t i = segments.size(); i-- > 0 && !markerless_.empty();) {
    if (segments[i].base_offset <= out_.open.back().first_offset)
      ONCELOG_TRY(find_markers_in(segments[i]));
  }
  return {};
}

Result<LsoExplanation> Explainer::run() {
  OngoingTxns txns = log_.producers.txns();
  txns.on_high_watermark(out_.high_watermark);
  out_.log_start = log_.log_start;
  out_.log_end = log_.log_end;
  out_.last_stable = txns.last_stable(log_.log_start, out_.high_watermark);
  take_open_transactions(txns);
  if (out_.last_stable < out_.high_watermark) {
    const bool open = !out_.open.empty() &&
                      std::max(out_.open.front().first_offset, log_.log_start) <= out_.last_stable;
    out_.holder =
        open ? LsoExplanation::Holder::kOpenTransaction : LsoExplanation::Holder::kHighWatermark;
  }
  if (!out_.open.empty()) {
    const Offset marker = std::min(log_.log_end, std::numeric_limits<Offset>::max() - 1);
    txns.complete({out_.open.front().producer_id, out_.open.front().first_offset, marker, true});
    txns.on_high_watermark(marker + 1);
    out_.released_to = txns.last_stable(log_.log_start, marker + 1);
  }
  ONCELOG_TRY(scan_unstable_range());
  ONCELOG_TRY(find_markers_before());
  return std::move(out_);
}

}  // namespace

bool OpenTxnDetails::is_late_write() const {
  return marker_before && first_timestamp != kNoTimestamp &&
         first_timestamp < marker_before->timestamp;
}

Result<LsoExplanation> explain_last_stable_offset(FileSystem& files, const LoadedLog& log,
                                                  Offset high_watermark) {
  ONCELOG_ASSERT(high_watermark >= log.log_start &&
                 high_watermark <= std::max(log.log_start, log.log_end));
  return Explainer(files, log, high_watermark).run();
}

}  // namespace oncelog
