// Looks into a log for others.
#include "txn/log/log_insight.h"

#include <algorithm>
#include <utility>

namespace oncelog {

LogGauges LogInsight::gauges(const LogCore& log) {
  LogGauges out;
  out.name = log.name_;
  const Marks marks = log.current_marks();
  out.log_start = marks.log_start;
  out.last_stable = marks.last_stable;
  out.high_watermark = marks.high_watermark;
  out.durable_end = marks.durable_end;
  out.log_end = marks.written_end;
  for (const std::shared_ptr<LogSegment>& segment : log.list_->segments)
    out.bytes += segment->size();
  out.segments = static_cast<std::int64_t>(log.list_->segments.size());
  out.producers = static_cast<std::int64_t>(log.producers_.producers().size());
  out.producers_evicted = log.producers_.evicted_count();
  const OngoingTxns& txns = log.producers_.txns();
  out.open_txns = static_cast<std::int64_t>(txns.open_count());
  if (const std::optional<OngoingTxn> oldest = txns.first_open()) {
    if (const auto producer = log.producers_.find(oldest->producer_id))
      out.oldest_txn_ms = producer->last_timestamp;
  }
  if (log.options_.cleanup_compact) out.compaction_debt_bytes = log.upkeep_.cleanable().dirty_bytes;
  out.is_damaged = log.read_only_;
  out.is_failed = log.state_ == LogCore::State::kFailed;
  return out;
}

std::vector<SealedSegment> LogInsight::sealed_segments(const LogCore& log) {
  std::vector<SealedSegment> out;
  const std::vector<std::shared_ptr<LogSegment>>& segments = log.list_->segments;
  out.reserve(segments.size());
  for (std::size_t i = 0; i + 1 < segments.size(); ++i)
    out.push_back({segments[i], segments[i]->facts(), segments[i]->pinned_indexes() == nullptr});
  return out;
}

FinalFiles LogInsight::final_files(LogCore& log) {
  FinalFiles out;
  out.end = log.data_end();
  const std::shared_ptr<LogSegment>& active = log.list_->segments.back();
  out.active_base = active->base_offset();
  out.indexes = active->pinned_indexes();
  out.indexes->time->maybe_append(active->facts().largest_timestamp,
                                  active->facts().largest_timestamp_offset, true);
  log.producers_.set_map_end(out.end);
  if (log.checkpoints_.wants_snapshot(out.end)) {
    out.snapshot = encode_producer_snapshot(log.producers_);
    log.checkpoints_.take_snapshot(out.end);
    log.checkpoints_.add_snapshot_file(out.end);
  }
  out.epochs = log.epochs_.encode();
  out.sidecar = encode_sidecar(log.make_sidecar());
  const Offset first = log.list_->segments.front()->base_offset();
  const bool is_known_by_files = log.log_start_ <= first && !log.upkeep_.left_deleted();
  if (!is_known_by_files) out.log_start = log.log_start_;
  if (log.embedder_moves_) out.high_watermark = log.high_watermark_;
  return out;
}

void LogInsight::save_indexes(LogCore& log, const SealedSegment& sealed,
                              std::shared_ptr<SegmentIndexes> indexes, Done done) {
  if (const Status open = log.check_open(); !open.ok()) {
    done(open);
    return;
  }
  const auto end = log.list_->segments.end() - 1;  // the active one
  const bool is_there = std::find(log.list_->segments.begin(), end, sealed.segment) != end;
  const bool is_open = log.state_ == LogCore::State::kOpen && !log.read_only_;
  if (!is_there || !is_open || log.upkeep().is_compacting()) {
    done(make_error(ErrorCode::kBusy, "the log is being changed").at(log.directory()));
    return;
  }
  log.checkpoints_.background(
      [&files = *log.env_.files, directory = log.directory(), base = sealed.facts.base_offset,
       indexes = std::move(indexes)] {
        return write_index_files(files, directory, base, *indexes);
      },
      [&log, segment = sealed.segment, done = std::move(done)](const Status& status) {
        log.env_.cache->forget(*segment);  // readers may have met the old ones
        done(status);
      });
}

}  // namespace oncelog
