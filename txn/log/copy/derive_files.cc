// Recovers a staged copy and turns the loaded state into its final files.
#include "txn/log/copy/derive_files.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "oncelog/log_options.h"

#include "index/producer_snapshot.h"
#include "recovery/analysis/rewind.h"
#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/recorded_loss.h"
#include "recovery/plan/plan.h"
#include "recovery/plan/verified_reader.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/segment/segment_files.h"

namespace oncelog {
namespace {

CheckpointedState checkpoints_of_copy(const SourceLog& source) {
  CheckpointedState checkpoints;
  checkpoints.clean = true;  // the segments are synced, and hard links must not be rewritten
  checkpoints.recovery_point = source.durable_end;
  checkpoints.log_start = source.stored_log_start;
  const std::vector<SourceSegment>& segments = source.files.segments;
  if (!source.is_end_certain || segments.back().bytes > 0) return checkpoints;
  // Recovery drops an empty segment after a gap. It must not then find the log below its start.
  std::size_t last = segments.size() - 1;
  while (last > 0 && segments[last].bytes == 0)
    --last;
  const SourceSegment& segment = segments[last];
  const Offset data_end = segment.summary ? end_offset_of(*segment.summary) : segment.base_offset;
  if (checkpoints.log_start > data_end) checkpoints.log_start = data_end;
  return checkpoints;
}

/// A new sidecar would hide corruption from later opens, and truncating would lose the evidence.
Status require_intact(const RecoveryPlan& plan, const SourceFiles& source) {
  if (plan.refusal) return *plan.refusal;
  if (plan.truncation) {
    return make_error(ErrorCode::kDamaged, plan.truncation->why)
        .at(plan.path_of(plan.segments.at(plan.truncation->segment).files.log),
            plan.truncation->position);
  }
  for (const SourceSegment& segment : source.segments) {
    if (!segment.summary || segment.bytes == 0) continue;
    const SegmentPlan& copied = plan.segments.at(plan.segments_up_to(segment.base_offset) - 1);
    if (copied.summary.headers_hash == segment.summary->headers_hash) continue;
    return make_error(ErrorCode::kDamaged, "the batch headers differ from those that were written")
        .at(plan.path_of(copied.files.log));
  }
  return {};
}

/// Records a loss in the copy, whose own checkpoints and sidecar would not show it.
Status require_committed_records(FileSystem& files, const RecoveryPlan& plan,
                                 const SourceLog& source) {
  const ReadableLog log{source.files.directory, source.log_start, source.log_end};
  const std::vector<DamageFinding> losses =
      find_committed_losses(*source.files.file_system, log, plan.report, source.committed_end);
  if (losses.empty()) return {};
  ONCELOG_TRY(record_losses(files, plan.directory, losses));
  return make_error(ErrorCode::kDamaged, losses.front().what)
      .at(source.files.directory)
      .with_offset(losses.front().first_offset);
}

/// Kafka takes a segment's largest timestamp from the last entry of its time index.
std::shared_ptr<SegmentIndexes> take_closed_indexes(LoadedSegment& segment) {
  auto indexes = std::make_shared<SegmentIndexes>();
  indexes->offset = std::move(segment.offset_index);
  indexes->time = std::move(segment.time_index);
  indexes->txn = std::move(segment.txn_index);
  indexes->time->maybe_append(segment.summary.largest_timestamp,
                              segment.summary.largest_timestamp_offset, true);
  return indexes;
}

/// Restores the empty segment at the source's end, which only a sidecar distinguishes from a
/// leftover.
Status roll_to_source_end(FileSystem& files, LoadedLog& log, const SourceLog& source) {
  LoadedSegment& sealed = log.segments.back();
  ONCELOG_TRY(write_index_files(files, log.directory, sealed.summary.base_offset,
                                *take_closed_indexes(sealed)));
  ONCELOG_TRY_ASSIGN(const auto file, create_segment_file(files, log.directory, source.log_end));
  ONCELOG_TRY(file->sync());
  const std::int64_t index_bytes = source.options.segment_index_bytes;
  LoadedSegment& active = log.segments.emplace_back();
  active.summary.base_offset = source.log_end;
  active.offset_index = std::make_unique<OffsetIndex>(source.log_end, index_bytes);
  active.time_index = std::make_unique<TimeIndex>(source.log_end, index_bytes);
  active.txn_index = std::make_unique<TxnIndex>(source.log_end);
  log.log_end = source.log_end;
  log.producers.set_map_end(source.log_end);
  return file->close();
}

/// The replay has found every producer in the copy's batches, including those that have expired,
/// but not the times of their appends.
void inherit_source_state(const SourceLog& source, const ProducerList& known, LoadedLog& log) {
  const auto has_not_grown = [&](ProducerId) { return source.producers_end <= source.log_end; };
  restore_deleted_producers(known, log.segments.front().summary.base_offset, log.log_end,
                            has_not_grown, log.producers);
  log.producers.inherit_expiry([&known](ProducerId id) { return find_producer(known, id); });
}

Sidecar sidecar_of_copy(const LoadedLog& log) {
  Sidecar sidecar;
  sidecar.log_start = log.log_start;
  for (std::size_t i = 0; i + 1 < log.segments.size(); ++i)
    sidecar.sealed.push_back(log.segments[i].summary);
  sidecar.active.segment = log.segments.back().summary;
  sidecar.active.offset = log.log_end;
  sidecar.active.recovery_point = log.log_end;
  // An unlimited window would excuse records that the copy lacks as an unsynced tail.
  sidecar.active.unsynced_bytes_max = LogOptions().unsynced_bytes_max;
  sidecar.snapshots = log.snapshots;
  sidecar.epochs = log.epochs;
  sidecar.epochs.truncate_from_end(log.log_end);
  return sidecar;
}

}  // namespace

Result<FinalFiles> derive_final_files(FileSystem& files, const std::string& directory,
                                      const SourceLog& source) {
  ONCELOG_ASSERT(!source.files.segments.empty() && source.log_start <= source.log_end);
  ONCELOG_TRY(record_losses(files, directory, source.known_losses));
  ONCELOG_TRY(source.known_corruption);
  RecoverOptions options = source.options;
  options.on_damage = OnDamage::kFail;
  options.hashes_batches = false;  // a backup outlives every retry
  const ProducerList known = source.producers ? list_producers(*source.producers) : ProducerList();
  options.known_open = open_transactions_of(known);
  options.are_others_ended = source.producers != nullptr;  // their markers will not reach the copy
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan,
                     analyse(files, directory, checkpoints_of_copy(source), options));
  ONCELOG_TRY(require_intact(*plan, source.files));
  ONCELOG_TRY(require_committed_records(files, *plan, source));
  plan->requires_snapshots = true;
  ONCELOG_TRY_ASSIGN(LoadedLog log, apply(files, std::move(plan)));
  if (source.is_end_certain && log.log_end < source.log_end)
    ONCELOG_TRY(roll_to_source_end(files, log, source));
  if (source.producers != nullptr) inherit_source_state(source, known, log);
  log.log_start = std::max(log.log_start, source.log_start);
  log.epochs.truncate_from_start(source.stored_log_start.value_or(0));

  FinalFiles last;
  last.end = log.log_end;
  last.active_base = log.segments.back().summary.base_offset;
  last.indexes = take_closed_indexes(log.segments.back());
  if (last.end > (log.snapshots.empty() ? 0 : log.snapshots.back())) {
    last.needs_snapshot = true;
    log.snapshots.push_back(last.end);
  }
  last.epochs = log.epochs.encode();
  last.sidecar = sidecar_of_copy(log);
  last.producers.table = std::make_shared<const ProducerCopy>(log.producers.producers());
  last.producers.last_stable_offset =
      log.producers.txns().first_unstable(log.log_start).value_or(log.log_end);
  last.log_start = log.log_start;
  return last;
}

}  // namespace oncelog
