// One pass counts, and so says which producers get a lane; the next one draws.
#include "tools/view/picture.h"

#include <algorithm>
#include <array>
#include <limits>
#include <unordered_map>
#include <utility>

#include "index/derived_file.h"
#include "recovery/analysis/replay.h"
#include "recovery/plan/sidecar_places.h"
#include "recovery/plan/tail_probe.h"
#include "storage/segment/log_walk.h"
#include "tools/common/text.h"
#include "tools/view/lane_writer.h"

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

class PictureMaker {
 public:
  PictureMaker(FileSystem& files, const LoadedPartition& loaded, const PictureOptions& options)
      : files_(files), loaded_(loaded), options_(options) {}

  Result<Picture> run() {
    ONCELOG_TRY(list_segments());
    ONCELOG_TRY(count());
    choose_lanes();
    ONCELOG_TRY(add_marks());
    ONCELOG_TRY(draw());
    return std::move(out_);
  }

 private:
  Status list_segments();
  Status count();
  Result<std::int64_t> step_over_bad_bytes(LogWalk& walk) const;
  void choose_lanes();
  void add_lane(ProducerId producer_id, const ProducerTotals& totals);
  void add_mark(std::string kind, std::string name, Offset offset) {
    out_.marks.push_back({std::move(kind), std::move(name), offset, out_.bytes});
  }
  Status add_marks();
  Status draw();
  void draw_batch(const ScannedBatch& batch, std::int64_t begin);
  void follow_txn(const BatchHeader& header, const std::optional<EndTxnMarker>& marker,
                  std::int64_t begin);
  std::size_t lane_of(ProducerId producer_id) const {
    const auto lane = lane_of_.find(producer_id);
    return lane == lane_of_.end() ? out_.lanes.size() - 1 : lane->second;
  }
  /// The segment that the walk is in.
  PictureSegment& segment_of(const LogWalk& walk) {
    while (out_.segments[place_].base_offset != walk.file().base_offset)
      ++place_;
    return out_.segments[place_];
  }

  FileSystem& files_;
  const LoadedPartition& loaded_;
  const PictureOptions& options_;
  Picture out_;
  std::vector<LogFile> logs_;
  std::size_t place_ = 0;
  std::unordered_map<ProducerId, ProducerTotals> totals_;
  std::unordered_map<ProducerId, std::size_t> lane_of_;
  std::vector<LaneWriter> writers_;
  std::unordered_map<ProducerId, TxnSpan> open_;
  std::size_t next_mark_ = 0;
};

Status PictureMaker::list_segments() {
  for (const LoadedSegment& segment : loaded_.log.segments) {
    if (segment.log_file.empty()) continue;
    const std::string path = loaded_.partition.directory + '/' + segment.log_file;
    ONCELOG_TRY_ASSIGN(const FileStat stat, files_.stat(path));
    PictureSegment out;
    out.file = segment.log_file;
    out.base_offset = segment.facts.base_offset;
    out.next_offset = segment.facts.base_offset;
    out.begin = out_.bytes;
    out.bytes = stat.size;
    out_.bytes += stat.size;
    out_.segments.push_back(std::move(out));
    logs_.push_back({segment.facts.base_offset, path, stat.size});
  }
  return {};
}

Status PictureMaker::count() {
  LogWalk::Options walk_options;
  walk_options.headers_only = true;
  LogWalk walk(files_, logs_, walk_options);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, walk.next());
    if (!batch && !walk.bad_spot()) break;
    if (!batch) {
      ONCELOG_TRY(step_over_bad_bytes(walk).status());
      continue;
    }
    totals_[batch->header.producer_id].add(batch->header);
    ++out_.batches;
    out_.records += batch->header.is_control() ? 0 : batch->header.record_count;
  }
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

/// Goes on where valid batches stand again behind bytes that are none. Gives the end of those.
Result<std::int64_t> PictureMaker::step_over_bad_bytes(LogWalk& walk) const {
  const BadSpot spot = *walk.bad_spot();
  const LogFile& log = walk.file();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(log.path, OpenMode::kRead));
  const std::array<OpenSegment, 1> segment{{{log.base_offset, file, log.end}}};
  ONCELOG_TRY_ASSIGN(const Behind behind, look_behind(segment, {spot, kNoLeaderEpoch, -1}));
  if (behind.resume_position <= spot.position) return log.end;
  walk.resume_at(behind.resume_position);
  return behind.resume_position;
}

/// Who has an open transaction comes first, then who wrote most; the others share a lane.
void PictureMaker::choose_lanes() {
  const std::vector<OngoingTxn> open = loaded_.log.producers.txns().open();
  for (const OngoingTxn& txn : open) {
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

Status PictureMaker::add_marks() {
  const LoadedLog& log = loaded_.log;
  OngoingTxns txns = log.producers.txns();
  txns.on_high_watermark(loaded_.high_watermark);
  add_mark("logStart", "log start", log.log_start);
  add_mark("lastStable", "last stable offset",
           txns.last_stable(log.log_start, loaded_.high_watermark));
  add_mark("highWatermark", "high watermark", loaded_.high_watermark);
  add_mark("logEnd", "log end", log.log_end);
  if (loaded_.partition.facts.recovery_point)
    add_mark("recoveryPoint", "recovery point", *loaded_.partition.facts.recovery_point);
  for (const Offset offset : log.snapshots)
    add_mark("snapshot", file_name(FileKind::kSnapshot, offset), offset);
  for (const EpochEntry& epoch : log.epochs.entries())
    add_mark("epoch", text("leader epoch {}", epoch.epoch), epoch.start_offset);
  ONCELOG_TRY_ASSIGN(const auto sidecar, read_sidecar(files_, loaded_.partition.directory));
  if (sidecar.sidecar)
    add_mark("sidecar", std::string(kSidecarFile), sidecar.sidecar->active.offset);
  std::stable_sort(out_.marks.begin(), out_.marks.end(),
                   [](const PictureMark& a, const PictureMark& b) { return a.offset < b.offset; });
  return {};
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

void PictureMaker::draw_batch(const ScannedBatch& batch, std::int64_t begin) {
  const BatchHeader& header = batch.header;
  for (; next_mark_ < out_.marks.size() && out_.marks[next_mark_].offset <= header.last_offset();
       ++next_mark_) {
    out_.marks[next_mark_].at = begin;
  }
  std::optional<EndTxnMarker> marker;
  if (header.is_control() && header.record_count > 0) {
    if (const auto read = marker_of(batch); read.ok()) marker = *read;
  }
  BatchKind kind = header.is_transactional() ? BatchKind::kTransactional : BatchKind::kPlain;
  if (header.is_control()) kind = BatchKind::kControl;
  if (marker) kind = marker->type == ControlType::kAbort ? BatchKind::kAbort : BatchKind::kCommit;
  writers_[lane_of(header.producer_id)].add_batch(header, kind, begin);
  follow_txn(header, marker, begin);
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
  LogWalk walk(files_, logs_, {});
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, walk.next());
    if (!batch && !walk.bad_spot()) break;
    PictureSegment& segment = segment_of(walk);
    if (!batch) {
      const std::int64_t bad = walk.bad_spot()->position;
      ONCELOG_TRY_ASSIGN(const std::int64_t end, step_over_bad_bytes(walk));
      out_.holes.push_back({place_, segment.begin + bad, segment.begin + end});
      segment.batch_end = end;
      continue;
    }
    draw_batch(*batch, segment.begin + batch->position);
    ++segment.batches;
    segment.records += batch->header.is_control() ? 0 : batch->header.record_count;
    segment.next_offset = batch->header.next_offset();
    segment.batch_end = batch->end();
    segment.largest_timestamp = std::max(segment.largest_timestamp, batch->header.max_timestamp);
  }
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

Result<Picture> make_picture(FileSystem& files, const LoadedPartition& loaded,
                             const PictureOptions& options) {
  return PictureMaker(files, loaded, options).run();
}

}  // namespace oncelog::tools
