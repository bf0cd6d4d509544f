// The state of a read-only log at its end or at an earlier offset.
#include "txn/offline/offline_state.h"

#include <algorithm>
#include <utility>

#include "oncelog/control_record.h"

#include "index/producer_snapshot.h"
#include "index/txn_index.h"
#include "recovery/plan/segment_seek.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"
#include "txn/offline/producer_history.h"

namespace oncelog {
namespace {

AbortedTxnInfo info_of(const AbortedTxn& txn) {
  return AbortedTxnInfo{txn.producer_id, txn.first_offset, txn.last_offset, txn.last_stable_offset};
}

Result<ProducerInput> producer_input(const ScannedBatch& batch) {
  ProducerInput input{batch.header, std::nullopt};
  if (!batch.header.is_control() || batch.header.record_count == 0) return input;
  ONCELOG_TRY_ASSIGN(const Records records, read_records_of(batch.bytes));
  if (records.records.empty()) return input;
  ONCELOG_TRY_ASSIGN(input.marker, decode_end_txn_marker(records.records.front()));
  return input;
}

LogState without_producers(const OfflineLog& loaded, Offset end) {
  LogState state;
  state.log_start = loaded.log.log_start;
  state.log_end = end;
  state.high_watermark = std::min(loaded.offsets.high_watermark, end);
  state.recovery_point = loaded.log.recovery_point;
  state.durable_end = loaded.log.recovery_point;
  for (const EpochEntry& epoch : loaded.log.epochs.entries()) {
    if (epoch.start_offset < end || end == loaded.log.log_end)
      state.leader_epochs.push_back(LeaderEpochInfo{epoch.epoch, epoch.start_offset});
  }
  for (const LoadedSegment& segment : loaded.log.segments)
    state.segments.push_back(SegmentInfo{segment.summary.base_offset, segment.summary.size,
                                         segment.summary.largest_timestamp});
  return state;
}

std::vector<ProducerInfo> producer_infos(const ProducerState& state) {
  std::vector<ProducerInfo> out;
  out.reserve(state.producers().size());
  for (const auto& [producer_id, entry] : state.producers())
    out.push_back(describe_producer(producer_id, entry));
  std::sort(out.begin(), out.end(), [](const ProducerInfo& a, const ProducerInfo& b) {
    return a.producer_id < b.producer_id;
  });
  return out;
}

void add_producers(LogState& state, const ProducerState& producers) {
  OngoingTxns txns = producers.txns();
  txns.on_high_watermark(state.high_watermark);
  state.producers = producer_infos(producers);
  for (const OngoingTxn& txn : txns.open())
    state.open_txns.push_back(OpenTxnInfo{txn.producer_id, txn.first_offset});
  state.last_stable_offset = txns.last_stable(state.log_start, state.high_watermark);
  state.first_unstable_offset = txns.first_unstable(state.log_start).value_or(kNoOffset);
}

/// Loads the newest valid snapshot at or below `at`, and returns the offset to replay from.
Result<Offset> restore_snapshot(FileSystem& files, const OfflineLog& loaded, Offset at,
                                ProducerState& producers) {
  const auto& snapshots = loaded.log.snapshots;
  for (std::size_t i = snapshots.size(); i-- > 0;) {
    const Offset offset = snapshots[i];
    if (offset > at) continue;
    const auto entries = load_producer_snapshot(
        files, loaded.directory.path + "/" + file_name(FileKind::kSnapshot, offset), offset);
    if (!entries.ok() && entries.error().code == ErrorCode::kDamaged) continue;
    ONCELOG_TRY(entries.status());
    for (const auto& [producer_id, entry] : *entries)
      producers.restore(producer_id, entry);
    producers.set_map_end(offset);
    return offset;
  }
  return loaded.log.log_start;
}

/// Replays the batches of one segment from `from` to `at`.
Status replay_segment(FileSystem& files, const OfflineLog& loaded, const LoadedSegment& segment,
                      Offset from, Offset at, ProducerState& producers) {
  ONCELOG_TRY_ASSIGN(const auto file,
                     files.open(loaded.directory.path + "/" + segment.log_file, OpenMode::kRead));
  ScanOptions options;
  options.segment_base = segment.summary.base_offset;
  options.begin = find_position(files, indexed_segment(*file, segment), {from});
  options.end = segment.summary.size;
  SegmentScanner scanner(*file, options);
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch || batch->header.base_offset >= at) return {};
    if (batch->header.last_offset() < from) continue;
    ONCELOG_TRY_ASSIGN(const ProducerInput input, producer_input(*batch));
    producers.replay(input);
  }
}

/// A file that a compaction or truncation has replaced would let aborted records pass as committed.
Result<std::unique_ptr<TxnIndex>> read_txn_index_of(FileSystem& files, const OfflineLog& loaded,
                                                    const LoadedSegment& segment) {
  const SidecarSegment& summary = segment.summary;
  const std::string path =
      loaded.directory.path + "/" + file_name(FileKind::kTxnIndex, summary.base_offset);
  ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(files, path, kSegmentBytesMax));
  ONCELOG_TRY(confirm_segment(files, loaded, segment));
  auto index = TxnIndex::decode(bytes, summary.base_offset);
  if (!index.ok()) {
    Error error = std::move(index).error();
    error.path = path;
    return error;
  }
  if ((*index)->size() != summary.aborted_count ||
      (*index)->entry(summary.aborted_count - 1).last_offset > summary.last_offset) {
    return make_error(ErrorCode::kNotFound, "the transaction index no longer matches its segment")
        .at(path);
  }
  return index;
}

}  // namespace

Status confirm_segment(FileSystem& files, const OfflineLog& loaded, const LoadedSegment& segment) {
  if (segment.summary.last_batch_position < 0) return {};
  const std::string path = loaded.directory.path + "/" + segment.log_file;
  ONCELOG_TRY_ASSIGN(const auto file, files.open(path, OpenMode::kRead));
  return confirm_segment(*file, segment.summary);
}

Status confirm_segment(File& file, const SidecarSegment& summary) {
  if (summary.last_batch_position < 0) return {};
  BatchHeaderBytes header{};  // an entry of magic 0 or 1 may be shorter
  const auto bytes = static_cast<std::size_t>(summary.size - summary.last_batch_position);
  ONCELOG_TRY(file.read_at(summary.last_batch_position,
                           std::span(header).first(std::min(bytes, header.size()))));
  return header == summary.last_batch_header ? Status{} : segment_changed(file.path());
}

ProducerInfo describe_producer(ProducerId producer_id, const ProducerEntry& entry) {
  ProducerInfo out;
  out.producer_id = producer_id;
  out.epoch = entry.epoch;
  out.coordinator_epoch = entry.coordinator_epoch;
  out.last_timestamp = entry.last_timestamp;
  out.txn_first_offset = entry.txn_first_offset;
  out.batches.reserve(entry.cached().size());
  for (const ProducerBatch& batch : entry.cached())
    out.batches.push_back(ProducerInfo::Batch{batch.first_sequence(), batch.last_sequence,
                                              batch.first_offset(), batch.last_offset,
                                              batch.timestamp});
  return out;
}

Result<std::vector<AbortedTxnInfo>> aborted_transactions(FileSystem& files,
                                                         const OfflineLog& loaded, Offset from) {
  std::vector<AbortedTxnInfo> out;
  for (const LoadedSegment& segment : loaded.log.segments) {
    if (segment.next_offset <= from) continue;
    std::unique_ptr<TxnIndex> decoded;
    const TxnIndex* index = segment.txn_index.get();
    if (index == nullptr) {
      if (segment.summary.aborted_count == 0) continue;
      ONCELOG_TRY_ASSIGN(decoded, read_txn_index_of(files, loaded, segment));
      index = decoded.get();
    }
    for (std::size_t i = 0; i < index->size(); ++i)
      out.push_back(info_of(index->entry(i)));
  }
  return out;
}

Result<LogState> offline_state(FileSystem& files, const OfflineLog& loaded) {
  LogState state = without_producers(loaded, loaded.log.log_end);
  add_producers(state, loaded.log.producers);
  ONCELOG_TRY(complete_cached_batches(files, loaded, state.producers));
  ONCELOG_TRY_ASSIGN(state.aborted_txns, aborted_transactions(files, loaded));
  return state;
}

Result<LogState> offline_state_at(FileSystem& files, const OfflineLog& loaded, Offset at) {
  ONCELOG_TRY(check_offset_in_log(loaded, at));
  ProducerState producers;
  ONCELOG_TRY_ASSIGN(const Offset from, restore_snapshot(files, loaded, at, producers));
  for (std::size_t i = 0; i < loaded.log.segments.size(); ++i) {
    const LoadedSegment& segment = loaded.log.segments[i];
    if (segment.next_offset <= from || segment.summary.base_offset >= at) continue;
    ONCELOG_TRY(replay_segment(files, loaded, segment, from, at, producers));
  }
  // The snapshot may have been written after a truncation.
  const auto below = std::find_if(
      loaded.log.segments.rbegin(), loaded.log.segments.rend(),
      [from](const LoadedSegment& segment) { return segment.summary.base_offset < from; });
  if (below != loaded.log.segments.rend()) ONCELOG_TRY(confirm_segment(files, loaded, *below));
  LogState state = without_producers(loaded, at);
  add_producers(state, producers);
  ONCELOG_TRY_ASSIGN(state.aborted_txns, aborted_transactions(files, loaded));
  std::erase_if(state.aborted_txns,
                [&](const AbortedTxnInfo& txn) { return txn.last_offset >= at; });
  return state;
}

Status check_offset_in_log(const OfflineLog& loaded, Offset offset) {
  if (offset >= loaded.log.log_start && offset <= loaded.log.log_end) return {};
  return make_error(ErrorCode::kOffsetOutOfRange, "offset out of range: log start offset " +
                                                      std::to_string(loaded.log.log_start) +
                                                      ", log end offset " +
                                                      std::to_string(loaded.log.log_end))
      .at(loaded.directory.path)
      .with_offset(offset);
}

}  // namespace oncelog
