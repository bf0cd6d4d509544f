// Looks into a log for others.
#include <algorithm>
#include <utility>

#include "txn/log/log_core.h"

namespace oncelog {

LogGauges LogCore::gauges() const {
  LogGauges out;
  out.name = metadata_.name();
  const Marks marks = current_marks();
  out.log_start = marks.log_start;
  out.last_stable = marks.last_stable;
  out.high_watermark = marks.high_watermark;
  out.durable_end = marks.durable_end;
  out.log_end = marks.written_end;
  for (const std::shared_ptr<LogSegment>& segment : list_->segments)
    out.bytes += segment->size();
  out.segments = static_cast<std::int64_t>(list_->segments.size());
  out.producers = static_cast<std::int64_t>(producers_.producers().size());
  out.producers_evicted = producers_.evicted_count();
  const OngoingTxns& txns = producers_.txns();
  out.open_txns = static_cast<std::int64_t>(txns.open_count());
  if (const std::optional<OngoingTxn> oldest = txns.first_open()) {
    if (const auto producer = producers_.find(oldest->producer_id))
      out.oldest_txn_ms = producer->last_timestamp;
  }
  if (metadata_.options().cleanup_compact)
    out.compaction_debt_bytes = upkeep_.cleanable().dirty_bytes;
  out.is_damaged = read_only_;
  out.is_failed = state_ == LogCore::State::kFailed;
  return out;
}

std::vector<SealedSegment> LogCore::sealed_segments() const {
  std::vector<SealedSegment> out;
  const std::vector<std::shared_ptr<LogSegment>>& segments = list_->segments;
  out.reserve(segments.size());
  for (std::size_t i = 0; i + 1 < segments.size(); ++i)
    out.push_back({segments[i], segments[i]->facts(), segments[i]->pinned_indexes() == nullptr});
  return out;
}

FinalFiles LogCore::final_files() {
  FinalFiles out;
  out.end = data_end();
  const std::shared_ptr<LogSegment>& active = list_->segments.back();
  out.active_base = active->base_offset();
  out.indexes = active->pinned_indexes();
  out.indexes->time->maybe_append(active->facts().largest_timestamp,
                                  active->facts().largest_timestamp_offset, true);
  producers_.set_map_end(out.end);
  if (checkpoints_.wants_snapshot(out.end)) {
    out.snapshot = encode_producer_snapshot(producers_);
    checkpoints_.take_snapshot(out.end);
    checkpoints_.add_snapshot_file(out.end);
  }
  out.epochs = metadata_.epochs().encode();
  out.sidecar = encode_sidecar(make_sidecar());
  const Offset first = list_->segments.front()->base_offset();
  const bool is_known_by_files = log_start_ <= first && !upkeep_.left_deleted();
  if (!is_known_by_files) out.log_start = log_start_;
  if (embedder_moves_) out.high_watermark = high_watermark_;
  return out;
}

void LogCore::save_indexes(const SealedSegment& sealed, std::shared_ptr<SegmentIndexes> indexes,
                           Done done) {
  if (const Status open = check_open(); !open.ok()) {
    done(open);
    return;
  }
  const auto end = list_->segments.end() - 1;  // the active one
  const bool is_there = std::find(list_->segments.begin(), end, sealed.segment) != end;
  const bool is_open = state_ == LogCore::State::kOpen && !read_only_;
  if (!is_there || !is_open || upkeep_.is_compacting()) {
    done(make_error(ErrorCode::kBusy, "the log is being changed").at(directory()));
    return;
  }
  checkpoints_.background(
      [&files = *env_.files, directory = directory(), base = sealed.facts.base_offset,
       indexes = std::move(indexes)] {
        return write_index_files(files, directory, base, *indexes);
      },
      [this, segment = sealed.segment, done = std::move(done)](const Status& status) {
        env_.cache->forget(*segment);  // readers may have met the old ones
        done(status);
      });
}

}  // namespace oncelog
