// Publishes a log's offsets, and serves flushes and long polls.
#include "txn/log/append/log_writer.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "txn/log/state/recovery_options.h"

namespace oncelog {
namespace {

/// Keeps a producer's older cached batches across a reload that restored the same last batch. A
/// snapshot holds only one batch per producer.
void keep_cached_batches(const ProducerState& before, ProducerState& loaded) {
  std::vector<std::pair<ProducerId, ProducerEntry>> restored;
  for (const auto& [id, entry] : loaded.producers()) {
    const std::optional<ProducerEntry> old = before.find(id);
    if (!old || old->epoch != entry.epoch || entry.batch_count == 0) continue;
    ProducerEntry merged = entry;
    merged.batch_count = 0;
    for (const ProducerBatch& batch : old->cached()) {
      if (batch.last_offset <= entry.cached().back().last_offset) merged.add(batch);
    }
    const bool same_end =
        merged.batch_count > entry.batch_count && merged.cached().back() == entry.cached().back();
    if (same_end) restored.emplace_back(id, merged);
  }
  for (const auto& [id, entry] : restored)
    loaded.replace_batches(id, entry);
}

}  // namespace

LogWriter::LogWriter(const LogContext& log)
    : hot_(log.hot),
      segments_(log.segments),
      polls_(log.env, log.tasks),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      gate_(log.gate) {}

void LogWriter::continue_with(ProducerState producers, bool is_reload) {
  ONCELOG_ASSERT(!segments_.all().empty());
  if (is_reload) {
    keep_cached_batches(producers_, producers);
    producers.inherit_guards(producers_);
    producers.txns().inherit_completed(producers_.txns(), ends().accepted_end());
  }
  producers_ = std::move(producers);
  // The options may have changed during the load.
  producers_.set_options(producer_options_of(metadata_.options()));
  producers_.txns().on_high_watermark(segments_.high_watermark());
  acks_.restart(ends().accepted_end());
  acknowledged_end_ = ends().accepted_end();
  segments_.set_unsynced_end(acknowledged_end_);
}

/// A deferred append that was only staged when the journal failed is lost, which its caller
/// detects.
Offset LogWriter::retained_end() const {
  const Offset acked_end =
      std::min(acks_.due_end(segment_writer_->appends(), ends()), ends().written_end());
  return std::max({acked_end, acknowledged_end_, segments_.high_watermark(), ends().durable_end()});
}

OffsetSnapshot LogWriter::current_offsets() const {
  OffsetSnapshot offsets = segments_.offsets(ends(), producers_.txns());
  offsets.acknowledged_end = std::min(acknowledged_end_, offsets.written_end);
  offsets.unsynced_end = std::max(offsets.acknowledged_end, segments_.unsynced_end());
  offsets.open = offsets.open && hot_.phase != LogPhase::kClosed;
  offsets.reloading = hot_.phase == LogPhase::kReloading;
  return offsets;
}

void LogWriter::publish_generation() {
  segments_.next_generation();
  publish();
}

std::int64_t LogWriter::state_bytes() const {
  constexpr std::size_t kPerProducer = 256;
  constexpr std::size_t kPerSegment = 160;
  std::size_t bytes = producers_.producers().size() * kPerProducer +
                      segments_.all().size() * kPerSegment +
                      producers_.recent_batches().all().size() * sizeof(RecentBatch);
  if (const std::shared_ptr<SegmentIndexes>& indexes = segments_.active()->pinned_indexes()) {
    bytes += indexes->offset->size() * kOffsetIndexEntryBytes +
             indexes->time->size() * kTimeIndexEntryBytes +
             indexes->txn->size() * kTxnIndexEntryBytes;
  }
  return static_cast<std::int64_t>(bytes);
}

bool LogWriter::drain() {
  segment_writer_->want_frames();
  return segment_writer_->failed() ? segment_writer_->quiet() : segment_writer_->idle();
}

void LogWriter::start_sync() {
  segment_writer_->request_sync();
  segment_writer_->pump();
}

void LogWriter::publish() {
  // A durable log also retains deferred appends, but a power loss would not.
  acknowledged_end_ =
      std::max(acknowledged_end_, hot_.is_durable ? ends().durable_end() : retained_end());
  const OffsetSnapshot offsets = current_offsets();
  segments_.publish(offsets);
  acks_.advance(segment_writer_->appends(), ends(), offsets);
  polls_.advance(offsets);
}

/// Nothing else is published until the frame is durable, which only followers would notice.
void LogWriter::on_readable(Offset end, bool is_staged) {
  if (segments_.withholds_unsynced()) return;
  segments_.set_unsynced_end(end);
  if (!is_staged || !segments_.embedder_sets_high_watermark()) return;
  const OffsetSnapshot offsets = current_offsets();
  segments_.publish(offsets);
  polls_.advance(offsets);
}

/// The generation advances before and after the change, so readers of the old list detect it.
void LogWriter::publish_list(const std::shared_ptr<SegmentList>& list) {
  publish_generation();
  segments_.replace(list);
  publish_generation();
}

void LogWriter::update_high_watermark() {
  if (segments_.embedder_sets_high_watermark()) return;
  const Watermarks& watermarks = ends();
  const Offset end = hot_.shows_only_durable ? watermarks.durable_end() : watermarks.written_end();
  if (end <= segments_.high_watermark() || hot_.phase == LogPhase::kReloading) return;
  segments_.set_high_watermark(end);
  producers_.txns().on_high_watermark(end);
}

Result<Offset> LogWriter::set_high_watermark(Offset offset) {
  ONCELOG_TRY(lifecycle_.check_open());
  segments_.enable_embedder_high_watermark();
  // Never lowered, because readers may have seen the offsets below it.
  segments_.set_high_watermark(
      std::max(segments_.high_watermark(), std::min(offset, current_offsets().written_end)));
  producers_.txns().on_high_watermark(segments_.high_watermark());
  publish();
  return segments_.high_watermark();
}

void LogWriter::flush(Done done, FlushKind kind) {
  gate_.pass(LogOperation::kFlush,
             [this, kind, then = std::move(done)] { start_flush(then, kind); });
}

void LogWriter::flush_as_step(Done done) {
  gate_.resume([this, then = std::move(done)] { start_flush(then, FlushKind::kDurable); });
}

void LogWriter::start_flush(Done done, FlushKind kind) {
  if (const Status open = lifecycle_.check_open(); !open.ok()) return done(open);
  ONCELOG_ASSERT(lifecycle_.is_open());
  acks_.add_flush(ends().accepted_end(), std::move(done), kind);
  segment_writer_->request_durable();
  if (kind == FlushKind::kSegments) segment_writer_->request_sync();
  publish();
  segment_writer_->pump();
}

void LogWriter::when_settled(Offset end, const Done& done) {
  if (acknowledged_end_ >= std::min(end, ends().accepted_end())) return done({});
  if (const Status open = lifecycle_.check_open(); !open.ok()) return done(open);
  // A failed flush has started a reload or taken the log offline.
  flush_as_step([this, end, done](const Status& status) {
    status.ok() ? done({}) : when_settled(end, done);
  });
}

void LogWriter::when_acknowledged(Offset end, const Done& done) {
  if (hot_.is_durable) return when_settled(end, done);  // it acknowledges deferred appends early
  acks_.when_acknowledged(end, [this, end, done](const Status& status) {
    status.ok() ? done({}) : when_settled(end, done);
  });
}

void LogWriter::when(LongPoll poll) {
  if (const Status open = lifecycle_.check_open(); !open.ok()) {
    poll.done(open.error());
    return;
  }
  polls_.add(std::move(poll));
  publish();
}

CapturedProducers LogWriter::capture_producers() const {
  CapturedProducers out;
  out.table = std::make_shared<const ProducerCopy>(producers_.producers());
  out.recent_batches = producers_.recent_batches();
  out.last_stable_offset = producers_.txns()
                               .first_unstable(segments_.local_start().offset)
                               .value_or(ends().accepted_end());
  return out;
}

}  // namespace oncelog
