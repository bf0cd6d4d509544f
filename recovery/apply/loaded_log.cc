// Converts a recovery plan to a LoadedLog, or to a list of actions.
#include <utility>

#include "index/text_files.h"
#include "recovery/plan/plan.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

LoadedSegment to_loaded_segment(SegmentPlan&& plan, const RecoverOptions& options, bool active) {
  LoadedSegment out;
  out.summary = plan.summary;
  out.next_offset = plan.next_offset;
  out.log_file = plan.files.log;
  const bool rebuilt = plan.write_offset_index || plan.write_time_index || plan.write_txn_index;
  out.dirty = rebuilt || plan.needs_sync;
  if (active || plan.write_offset_index || plan.has_hole) {
    out.offset_index = std::move(plan.offset_index);
  }
  if (active || plan.write_time_index || plan.has_hole) out.time_index = std::move(plan.time_index);
  if (active || plan.write_txn_index || plan.has_hole || plan.files.is_mid_swap()) {
    out.txn_index = std::move(plan.txn_index);
  }
  if (!active) return out;
  const Offset base = plan.open.base_offset;
  if (out.offset_index == nullptr) {
    out.offset_index = std::make_unique<OffsetIndex>(base, options.segment_index_bytes);
  }
  if (out.time_index == nullptr) {
    out.time_index = std::make_unique<TimeIndex>(base, options.segment_index_bytes);
  }
  if (out.txn_index == nullptr) out.txn_index = std::make_unique<TxnIndex>(base);
  return out;
}

/// Whether the active segment starts at the sidecar's end but is not listed in it. Once it has a
/// batch, recovery would attribute it to another writer.
bool is_active_unlisted(const Sidecar& sidecar, const LoadedSegment& active) {
  return active.summary.base_offset == sidecar.active.offset &&
         active.summary.base_offset != sidecar.active.segment.base_offset;
}

std::string removal_text(const std::string& name, bool keeps_bytes) {
  return keeps_bytes ? "rename " + name + " to oncelog-damaged-*" : "remove " + name;
}

}  // namespace

LoadedLog to_loaded_log(RecoveryPlan&& plan) {
  ONCELOG_ASSERT(plan.segments_kept <= plan.segments.size());
  LoadedLog out;
  out.directory = plan.directory;
  for (std::size_t i = 0; i < plan.segments_kept; ++i) {
    out.segments.push_back(
        to_loaded_segment(std::move(plan.segments[i]), plan.options, i + 1 == plan.segments_kept));
  }
  if (out.segments.empty()) {
    SegmentPlan empty;
    empty.open.base_offset = plan.log_end;
    empty.summary.base_offset = plan.log_end;
    empty.next_offset = plan.log_end;
    out.segments.push_back(to_loaded_segment(std::move(empty), plan.options, true));
  }
  out.log_start = plan.log_start;
  out.log_end = plan.log_end;
  out.recovery_point = plan.checkpointed.clean
                           ? plan.log_end
                           : std::min(plan.checkpointed.recovery_point.value_or(0), plan.log_end);
  out.producers = std::move(plan.producers);
  out.last_stable_floor = out.producers.txns().last_stable(plan.log_start, plan.log_end);
  out.epochs = std::move(plan.epochs);
  out.topic_id = plan.topic_id;
  out.snapshots = std::move(plan.snapshots);
  out.sidecar_covers = plan.sidecar.covers && !plan.sidecar.foreign_writer &&
                       !plan.removes_sidecar &&
                       !is_active_unlisted(*plan.sidecar.sidecar, out.segments.back());
  if (out.sidecar_covers) out.unsaved_bytes = plan.report.bytes_scanned;
  out.has_unsaved_times = plan.has_unsaved_times;
  out.is_start_from_sidecar = plan.is_start_from_sidecar;
  out.stored_sidecar = plan.stored_sidecar;
  if (!out.sidecar_covers) out.stored_sidecar.bytes = 0;
  out.may_lack_unsynced_tail = plan.may_lack_unsynced_tail();
  out.unsynced_bytes_max = plan.sidecar.window_bytes();
  out.read_only = plan.read_only;
  out.undecided = std::move(plan.undecided);
  out.damaged = std::move(plan.damaged);
  out.unindexed_corruption = std::move(plan.unindexed_corruption);
  out.report = std::move(plan.report);
  return out;
}

std::vector<LogFile> files_of(const LoadedLog& log) {
  std::vector<LogFile> out;
  out.reserve(log.segments.size());
  for (const LoadedSegment& segment : log.segments) {
    if (segment.log_file.empty()) continue;  // an empty log that has no file yet
    out.push_back({segment.summary.base_offset, log.directory + '/' + segment.log_file,
                   segment.summary.size});
  }
  return out;
}

const RecoveryReport& report_of(const RecoveryPlan& plan) {
  return plan.report;
}

std::vector<std::string> actions_of(const RecoveryPlan& plan) {
  std::vector<std::string> out;
  out.reserve(plan.names.removals.size());
  for (const std::string& name : plan.names.removals)
    out.push_back(removal_text(name, plan.names.set_aside.contains(name)));
  for (const FileRename& rename : plan.names.renames)
    out.push_back("rename " + rename.from + " to " + rename.to);
  for (const SplitPlan& split : plan.splits) {
    out.push_back("split " + file_name(FileKind::kLog, split.pieces.front().base_offset) +
                  " into " + std::to_string(split.pieces.size()) + " segments");
  }
  if (plan.read_only) return out;
  if (plan.lowers_floor) {
    out.push_back("lower the checkpointed offsets to " + std::to_string(plan.log_end));
  }
  if (plan.removes_sidecar) out.push_back("remove " + std::string(kSidecarFile));
  for (const Offset offset : plan.snapshot_removals)
    out.push_back("remove " + file_name(FileKind::kSnapshot, offset));
  for (std::size_t i = plan.segments.size(); i-- > plan.segments_kept;) {
    out.push_back(removal_text(plan.segments[i].files.log, plan.sets_aside(i)));
  }
  for (std::size_t i = 0; i < plan.segments_kept; ++i) {
    const SegmentPlan& segment = plan.segments[i];
    const bool at_truncation = plan.truncation && plan.truncation->segment == i;
    const std::int64_t size = at_truncation ? plan.truncation->position : segment.summary.size;
    if ((at_truncation || segment.zero_tail_bytes > 0) && size < segment.open.size) {
      const bool keep = at_truncation && plan.truncation->keep_bytes;
      out.push_back("truncate " + segment.files.log + " from " + std::to_string(segment.open.size) +
                    " to " + std::to_string(size) +
                    (keep ? " bytes, saving the rest in oncelog-damaged-*" : " bytes"));
    }
    const auto write = [&](bool wanted, FileKind kind) {
      if (wanted) out.push_back("write " + file_name(kind, segment.open.base_offset));
    };
    write(segment.write_offset_index, FileKind::kOffsetIndex);
    write(segment.write_time_index, FileKind::kTimeIndex);
    write(segment.write_txn_index, FileKind::kTxnIndex);
  }
  if (plan.segments_kept == 0) {
    out.push_back("create " + file_name(FileKind::kLog, plan.log_end));
  }
  if (plan.write_epochs) out.push_back("write " + std::string(kLeaderEpochFile));
  for (const auto& snapshot : plan.new_snapshots)
    out.push_back("write " + file_name(FileKind::kSnapshot, snapshot.first));
  if (plan.write_topic_id) out.push_back("write " + std::string(kPartitionMetadataFile));
  return out;
}

}  // namespace oncelog
