// The state and gauges of a log.
#include "txn/log/log_description.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "index/ongoing_txns.h"

namespace oncelog {
namespace {

ProducerInfo describe_producer_entry(ProducerId id, const ProducerEntry& entry) {
  ProducerInfo info;
  info.producer_id = id;
  info.epoch = entry.epoch;
  info.coordinator_epoch = entry.coordinator_epoch;
  info.last_timestamp = entry.last_timestamp;
  info.txn_first_offset = entry.txn_first_offset;
  info.batches.reserve(entry.cached().size());
  for (const ProducerBatch& batch : entry.cached()) {
    info.batches.push_back({batch.first_sequence(), batch.last_sequence, batch.first_offset(),
                            batch.last_offset, batch.timestamp});
  }
  return info;
}

}  // namespace

Result<LogState> describe_log(const LogMetadata& metadata, const SegmentSet& segments,
                              const LogWriter& writer, const DerivedFileWriter& derived_files,
                              const LogStateParts& parts) {
  LogState state;
  const ProducerTable& producers = writer.producers().producers();
  if (parts.idle_producers) {
    state.producers.reserve(producers.size());
    for (const auto& [id, entry] : producers)
      state.producers.push_back(describe_producer_entry(id, entry));
  }
  for (const OngoingTxn& txn : writer.producers().txns().open()) {
    state.open_txns.push_back({txn.producer_id, txn.first_offset});
    if (parts.idle_producers) continue;
    if (const KnownProducer* const producer = producers.find(txn.producer_id))
      state.producers.push_back(describe_producer_entry(producer->id, producer->entry()));
  }
  for (const std::shared_ptr<LogSegment>& segment : segments.all()) {
    state.segments.push_back(
        {segment->base_offset(), segment->size(), segment->largest_timestamp()});
    if (!parts.aborted_txns || segment->aborted_count() == 0) continue;
    const Result<std::shared_ptr<const SegmentIndexes>> indexes = segment->indexes();
    if (!indexes.ok()) return busy_if_reloading(writer.current_offsets(), indexes.error());
    for (std::size_t i = 0; i < (*indexes)->txn->size(); ++i) {
      const AbortedTxn txn = (*indexes)->txn->entry(i);
      state.aborted_txns.push_back(
          {txn.producer_id, txn.first_offset, txn.last_offset, txn.last_stable_offset});
    }
  }
  for (const EpochEntry& entry : metadata.epochs().entries()) {
    state.leader_epochs.push_back({entry.epoch, entry.start_offset});
  }
  const OffsetSnapshot offsets = writer.current_offsets();
  state.log_start = offsets.local_start.offset;
  state.log_end = writer.ends().written_end();
  state.high_watermark = offsets.high_watermark;
  state.last_stable_offset = offsets.last_stable;
  state.first_unstable_offset =
      writer.producers().txns().first_unstable(segments.local_start().offset).value_or(kNoOffset);
  state.durable_end = offsets.durable_end;
  state.recovery_point = derived_files.recovery_point();
  return state;
}

LogGauges measure_log(const LogMetadata& metadata, const LogLifecycle& lifecycle,
                      const SegmentSet& segments, const LogWriter& writer,
                      const Compactor& compactor) {
  LogGauges out;
  out.name = metadata.name();
  const OffsetSnapshot offsets = writer.current_offsets();
  out.log_start = offsets.local_start.offset;
  out.last_stable = offsets.last_stable;
  out.high_watermark = offsets.high_watermark;
  out.durable_end = offsets.durable_end;
  out.log_end = offsets.written_end;
  for (const std::shared_ptr<LogSegment>& segment : segments.all())
    out.bytes += segment->size();
  out.segments = static_cast<std::int64_t>(segments.all().size());
  out.producers = static_cast<std::int64_t>(writer.producers().producers().size());
  out.producers_evicted = writer.producers().evicted_count();
  const OngoingTxns& txns = writer.producers().txns();
  out.open_txns = static_cast<std::int64_t>(txns.open_count());
  if (const std::optional<OngoingTxn> oldest = txns.first_open())
    out.oldest_txn_ms = oldest->since_ms;
  if (metadata.options().cleanup_compact)
    out.compaction_debt_bytes = compactor.cleanable().dirty_bytes;
  out.is_damaged = lifecycle.read_only();
  out.is_failed = lifecycle.is(LogPhase::kFailed);
  return out;
}

void measure_tiers(const ManifestCopy& copy, const SegmentSet& segments, bool uploads,
                   LogGauges& gauges) {
  const ManifestCopy::Ptr manifest = copy.get();
  gauges.local_start = std::max(gauges.log_start, manifest->start);
  gauges.log_start = manifest->start;
  gauges.remote_end = manifest->end;
  for (const RemoteSegment& segment : manifest->segments)
    gauges.remote_bytes += segment.bytes;
  for (const std::shared_ptr<LogSegment>& segment : segments.all()) {
    if (uploads && segment != segments.active() && segment->next_offset() > manifest->end)
      gauges.unuploaded_bytes += segment->size();
  }
  const Status last = copy.sync()->last_result();
  gauges.has_diverged = !last.ok() && last.error().code == ErrorCode::kRemoteCorrupt;
}

}  // namespace oncelog
