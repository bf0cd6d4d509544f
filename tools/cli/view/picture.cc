// One pass counts, and so says which producers get a lane; the next one draws.
#include "tools/cli/view/picture.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/cli/view/lane_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct ProducerTotals {
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  void add(const BatchHeader& header) {
    ++batches;
    records += header.is_control() ? 0 : header.record_count;
    bytes += header.size_bytes();
  }
};

std::optional<EndTxnMarker> txn_marker_in(const SegmentBatch& batch) {
  if (!batch.header.is_control()) return std::nullopt;
  const auto records = batch.records();
  if (!records.ok() || records->records.empty()) return std::nullopt;
  const auto marker = decode_end_txn_marker(records->records.front());
  return marker.ok() ? *marker : std::nullopt;
}

/// Visits each valid batch, and each range of invalid bytes other than trailing zeros.
template <class OnBatch, class OnInvalid>
Status scan_whole_segment(FileSystem& files, const PartitionFile& file, bool headers_only,
                          const OnBatch& on_batch, const OnInvalid& on_invalid) {
  ONCELOG_TRY_ASSIGN(BatchScanner scanner,
                     BatchScanner::open(files, file, {headers_only, file.size}));
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (batch) {
      on_batch(*batch);
      continue;
    }
    const auto invalid = scanner.invalid();
    if (!invalid || invalid->zero_filled) return {};
    ONCELOG_TRY_ASSIGN(const std::int64_t end, scanner.skip_invalid());
    on_invalid(invalid->position, end);
  }
}

class PictureMaker {
 public:
  PictureMaker(FileSystem& files, const PartitionInspector& loaded, const PictureOptions& options)
      : files_(files), loaded_(loaded), options_(options) {}

  Result<Picture> run() {
    ONCELOG_TRY(list_segments());
    ONCELOG_TRY(count());
    choose_lanes();
    add_marks();
    ONCELOG_TRY(draw());
    return std::move(out_);
  }

 private:
  Status list_segments();
  Status count();
  void choose_lanes();
  void add_lane(ProducerId producer_id, const ProducerTotals& totals);
  void add_mark(std::string kind, std::string name, Offset offset) {
    out_.marks.push_back({std::move(kind), std::move(name), offset, out_.bytes});
  }
  void add_marks();
  Status draw();
  Status draw_segment(std::size_t index);
  void draw_batch(const SegmentBatch& batch, std::int64_t begin);
  void follow_txn(const BatchHeader& header, const std::optional<EndTxnMarker>& marker,
                  std::int64_t begin);
  std::size_t lane_of(ProducerId producer_id) const {
    const auto lane = lane_of_.find(producer_id);
    return lane == lane_of_.end() ? out_.lanes.size() - 1 : lane->second;
  }

  FileSystem& files_;
  const PartitionInspector& loaded_;
  const PictureOptions& options_;
  Picture out_;
  PartitionLayout layout_;
  std::unordered_map<ProducerId, ProducerTotals> totals_;
  std::unordered_map<ProducerId, std::size_t> lane_of_;
  std::vector<LaneWriter> writers_;
  std::unordered_map<ProducerId, TxnSpan> open_;
  std::size_t next_mark_ = 0;
};

Status PictureMaker::list_segments() {
  ONCELOG_TRY_ASSIGN(layout_, loaded_.layout());
  for (const PartitionFile& segment : layout_.segments) {
    PictureSegment out;
    out.file = segment.name();
    out.base_offset = segment.base_offset;
    out.next_offset = segment.base_offset;
    out.begin = out_.bytes;
    out.bytes = segment.size;
    out_.bytes += segment.size;
    out_.segments.push_back(std::move(out));
  }
  return {};
}

Status PictureMaker::count() {
  const auto on_batch = [this](const SegmentBatch& batch) {
    totals_[batch.header.producer_id].add(batch.header);
    ++out_.batches;
    out_.records += batch.header.is_control() ? 0 : batch.header.record_count;
  };
  for (const PartitionFile& file : layout_.segments)
    ONCELOG_TRY(
        scan_whole_segment(files_, file, true, on_batch, [](std::int64_t, std::int64_t) {}));
  out_.producers =
      static_cast<std::int64_t>(totals_.size()) - (totals_.contains(kNoProducerId) ? 1 : 0);
  return {};
}

void PictureMaker::add_lane(ProducerId producer_id, const ProducerTotals& totals) {
  lane_of_.emplace(producer_id, out_.lanes.size());
  PictureLane lane;
  lane.name = producer_id == kNoProducerId ? "no producer id" : text("producer {}", producer_id);
  lane.producer_id = producer_id;
  lane.producers = producer_id == kNoProducerId ? 0 : 1;
  lane.batches = totals.batches;
  lane.records = totals.records;
  lane.bytes = totals.bytes;
  out_.lanes.push_back(std::move(lane));
}

/// Who has an open transaction comes first, then who wrote most; the others share a lane.
void PictureMaker::choose_lanes() {
  const std::vector<OpenTxnInfo> open = loaded_.open_transactions();
  for (const OpenTxnInfo& txn : open) {
    if (lane_of_.size() + 1 >= options_.lanes_max) break;
    if (!lane_of_.contains(txn.producer_id)) add_lane(txn.producer_id, totals_[txn.producer_id]);
  }
  std::vector<std::pair<ProducerId, ProducerTotals>> rest;
  for (const auto& [producer_id, totals] : totals_) {
    if (!lane_of_.contains(producer_id)) rest.emplace_back(producer_id, totals);
  }
  std::sort(rest.begin(), rest.end(), [](const auto& a, const auto& b) {
    return std::pair(-a.second.bytes, a.first) < std::pair(-b.second.bytes, b.first);
  });
  const bool all_fit = lane_of_.size() + rest.size() <= options_.lanes_max;
  const std::size_t own =
      all_fit ? rest.size() : std::min(rest.size(), options_.lanes_max - lane_of_.size() - 1);
  for (std::size_t i = 0; i < own; ++i)
    add_lane(rest[i].first, rest[i].second);
  if (own == rest.size()) return;
  PictureLane others;
  others.producers = static_cast<std::int64_t>(rest.size() - own);
  others.name = text("{} others", others.producers);
  for (std::size_t i = own; i < rest.size(); ++i) {
    others.batches += rest[i].second.batches;
    others.records += rest[i].second.records;
    others.bytes += rest[i].second.bytes;
  }
  out_.lanes.push_back(std::move(others));
}

void PictureMaker::add_marks() {
  const PartitionOffsets& offsets = loaded_.offsets();
  add_mark("logStart", "log start", offsets.log_start);
  add_mark("lastStable", "last stable offset", offsets.last_stable);
  add_mark("highWatermark", "high watermark", offsets.high_watermark);
  add_mark("logEnd", "log end", offsets.log_end);
  if (const auto& point = loaded_.directory().checkpoints.recovery_point)
    add_mark("recoveryPoint", "recovery point", *point);
  for (const PartitionFile& snapshot : layout_.snapshots)
    add_mark("snapshot", snapshot.name(), snapshot.base_offset);
  for (const LeaderEpochInfo& epoch : loaded_.leader_epochs())
    add_mark("epoch", text("leader epoch {}", epoch.epoch), epoch.start_offset);
  if (layout_.sidecar_offset) add_mark("sidecar", "oncelog.sidecar", *layout_.sidecar_offset);
  std::stable_sort(out_.marks.begin(), out_.marks.end(),
                   [](const PictureMark& a, const PictureMark& b) { return a.offset < b.offset; });
}

void PictureMaker::follow_txn(const BatchHeader& header, const std::optional<EndTxnMarker>& marker,
                              std::int64_t begin) {
  const std::int64_t end = begin + header.size_bytes();
  const auto open = open_.find(header.producer_id);
  if (!marker) {
    if (!header.is_transactional() || header.is_control()) return;
    TxnSpan& txn = open == open_.end() ? open_[header.producer_id] : open->second;
    if (txn.batches == 0) {
      txn.producer_id = header.producer_id;
      txn.begin = begin;
      txn.first_offset = header.base_offset;
    }
    txn.end = end;
    txn.last_offset = header.last_offset();
    txn.records += header.record_count;
    ++txn.batches;
    return;
  }
  if (open == open_.end()) return;
  TxnSpan txn = open->second;
  open_.erase(open);
  txn.end = end;
  txn.last_offset = header.last_offset();
  txn.state = marker->type == ControlType::kAbort ? TxnState::kAborted : TxnState::kCommitted;
  writers_[lane_of(header.producer_id)].add_txn(txn);
}

void PictureMaker::draw_batch(const SegmentBatch& batch, std::int64_t begin) {
  const BatchHeader& header = batch.header;
  for (; next_mark_ < out_.marks.size() && out_.marks[next_mark_].offset <= header.last_offset();
       ++next_mark_) {
    out_.marks[next_mark_].at = begin;
  }
  const std::optional<EndTxnMarker> marker = txn_marker_in(batch);
  BatchKind kind = header.is_transactional() ? BatchKind::kTransactional : BatchKind::kPlain;
  if (header.is_control()) kind = BatchKind::kControl;
  if (marker) kind = marker->type == ControlType::kAbort ? BatchKind::kAbort : BatchKind::kCommit;
  writers_[lane_of(header.producer_id)].add_batch(header, kind, begin);
  follow_txn(header, marker, begin);
}

Status PictureMaker::draw_segment(std::size_t index) {
  PictureSegment& segment = out_.segments[index];
  const auto on_batch = [&](const SegmentBatch& batch) {
    draw_batch(batch, segment.begin + batch.position);
    ++segment.batches;
    segment.records += batch.header.is_control() ? 0 : batch.header.record_count;
    segment.next_offset = batch.header.next_offset();
    segment.batch_end = batch.end();
    segment.largest_timestamp = std::max(segment.largest_timestamp, batch.header.max_timestamp);
  };
  const auto on_invalid = [&](std::int64_t begin, std::int64_t end) {
    out_.holes.push_back({index, segment.begin + begin, segment.begin + end});
    segment.batch_end = end;
  };
  return scan_whole_segment(files_, layout_.segments[index], false, on_batch, on_invalid);
}

Status PictureMaker::draw() {
  if (out_.lanes.empty()) return {};
  if (out_.batches > options_.rows_max) {
    out_.merged_bytes =
        out_.bytes * static_cast<std::int64_t>(out_.lanes.size()) / options_.rows_max;
  }
  writers_.reserve(out_.lanes.size());
  for (PictureLane& lane : out_.lanes)
    writers_.emplace_back(lane, out_.segments.front().base_offset, out_.merged_bytes);
  for (std::size_t i = 0; i < out_.segments.size(); ++i)
    ONCELOG_TRY(draw_segment(i));
  for (std::size_t i = 0; i < out_.segments.size(); ++i) {
    const PictureSegment& segment = out_.segments[i];
    if (segment.batch_end < segment.bytes)  // written ahead, or reserved by a broker
      out_.holes.push_back({i, segment.begin + segment.batch_end, segment.begin + segment.bytes});
  }
  for (; next_mark_ < out_.marks.size(); ++next_mark_)
    out_.marks[next_mark_].at = out_.segments.back().begin + out_.segments.back().batch_end;
  std::vector<TxnSpan> open;
  open.reserve(open_.size());
  for (const auto& [producer_id, txn] : open_)
    open.push_back(txn);
  std::sort(open.begin(), open.end(),
            [](const TxnSpan& a, const TxnSpan& b) { return a.begin < b.begin; });
  for (const TxnSpan& txn : open) {
    const std::size_t lane = lane_of(txn.producer_id);
    writers_[lane].add_txn(txn);
    out_.open.push_back({txn.producer_id, lane, txn.begin});
  }
  for (LaneWriter& writer : writers_)
    writer.finish();
  return {};
}

}  // namespace

Result<Picture> make_picture(FileSystem& files, const PartitionInspector& loaded,
                             const PictureOptions& options) {
  return PictureMaker(files, loaded, options).run();
}

}  // namespace oncelog::tools
