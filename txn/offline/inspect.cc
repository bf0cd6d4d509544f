// PartitionInspector: loads a partition read-only and delegates each query.
#include "oncelog/inspect.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/explain_lso.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/stable_read.h"
#include "recovery/plan/sidecar_match.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/log/state/recovery_options.h"
#include "txn/offline/offline_reader.h"
#include "txn/offline/offline_state.h"

namespace oncelog {
namespace {

void add_committed_losses(FileSystem& files, LoadedLog& log, Offset high_watermark) {
  ReadableLog readable{log.directory, log.log_start, log.log_end, log.sidecar_covers};
  readable.may_lack_unsynced_tail = log.may_lack_unsynced_tail;
  if (!log.segments.empty()) {
    readable.last_file = log.segments.back().log_file;
    readable.end_position = log.segments.back().summary.size;
  }
  for (DamageFinding& loss : find_committed_losses(files, readable, log.report, high_watermark))
    log.report.damage.push_back(std::move(loss));
}

Result<OfflineLog> load_offline(const PartitionView& view, const PartitionDirectory& directory,
                                const InspectOptions& options) {
  FileSystem& files = view.files();
  ONCELOG_TRY_ASSIGN(LoadedLog log,
                     load_read_only(files, directory.path, view.checkpointed_state(directory),
                                    offline_recover_options(files, directory.path)));
  PartitionOffsets offsets;
  std::optional<Offset> known = directory.checkpoints.high_watermark;
  if (known)
    add_committed_losses(files, log, std::min(*known, options.high_watermark.value_or(*known)));
  if (const Status& journal = view.journal().corruption; !journal.ok()) {
    log.report.damage.push_back({DamageFinding::Kind::kShort,
                                 {},
                                 -1,
                                 log.log_end,
                                 kNoOffset,
                                 describe_journal_corruption(journal.error())});
  }
  if (options.high_watermark) {
    known = options.high_watermark;
    offsets.high_watermark_source = HighWatermarkSource::kOption;
  } else if (known) {
    offsets.high_watermark_source = HighWatermarkSource::kCheckpoint;
  }
  offsets.log_start = offsets.local_start = log.log_start;
  offsets.log_end = log.log_end;
  offsets.high_watermark =
      std::clamp(known.value_or(log.log_end), log.log_start, std::max(log.log_start, log.log_end));
  OngoingTxns txns = log.producers.txns();
  txns.on_high_watermark(offsets.high_watermark);
  offsets.last_stable = txns.last_stable(log.log_start, offsets.high_watermark);
  return OfflineLog{directory, std::move(log), offsets, known, view};
}

}  // namespace

Result<std::optional<LogOptions>> read_stored_options(FileSystem& files,
                                                      const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> stored, read_log_settings(files, directory));
  if (!stored) return std::optional<LogOptions>();
  return std::optional(stored_options_of(*stored));
}

PartitionInspector::PartitionInspector(FileSystem& files, std::shared_ptr<const OfflineLog> loaded)
    : files_(&files), loaded_(std::move(loaded)) {}

Result<PartitionInspector> PartitionInspector::open(FileSystem& files, const std::string& path,
                                                    const InspectOptions& options) {
  std::shared_ptr<const OfflineLog> loaded;
  const auto load = [&](const PartitionDirectory& now,
                        const PartitionView& view) -> Result<FaultPlaces> {
    ONCELOG_TRY_ASSIGN(OfflineLog log, load_offline(view, now, options));
    loaded = std::make_shared<const OfflineLog>(std::move(log));
    for (const LoadedSegment& segment : loaded->log.segments) {
      const Status same = confirm_segment(view.files(), *loaded, segment);
      // The view decides whether a deleted segment matters.
      if (!same.ok() && same.error().sys_errno != ENOENT) return same.error();
    }
    FaultPlaces faults;
    for (const DamageFinding& finding : loaded->log.report.damage) {
      // A corrupt journal is reported at the log end, which moves.
      faults.emplace(finding.file, finding.position,
                     finding.file.empty() ? finding.last_offset : finding.first_offset);
    }
    return faults;
  };
  ONCELOG_TRY(read_until_stable(files, path, ReadGoal::kState, load));
  return PartitionInspector(loaded->view.files(), loaded);
}

const PartitionDirectory& PartitionInspector::directory() const {
  return loaded_->directory;
}

const PartitionOffsets& PartitionInspector::offsets() const {
  return loaded_->offsets;
}

const RecoveryReport& PartitionInspector::recovery_report() const {
  return loaded_->log.report;
}

std::vector<OpenTxnInfo> PartitionInspector::open_transactions() const {
  std::vector<OpenTxnInfo> out;
  for (const OngoingTxn& txn : loaded_->log.producers.txns().open())
    out.push_back({txn.producer_id, txn.first_offset});
  return out;
}

std::vector<LeaderEpochInfo> PartitionInspector::leader_epochs() const {
  std::vector<LeaderEpochInfo> out;
  for (const EpochEntry& entry : loaded_->log.epochs.entries())
    out.push_back({entry.epoch, entry.start_offset});
  return out;
}

Result<PartitionLayout> PartitionInspector::layout() const {
  PartitionLayout out;
  for (const LogFile& segment : files_of(loaded_->log)) {
    ONCELOG_TRY_ASSIGN(const FileStat stat, files_->stat(segment.path));
    out.segments.push_back({segment.path, segment.base_offset, stat.size});
  }
  ONCELOG_TRY_ASSIGN(out.snapshots,
                     list_partition_files(*files_, directory().path, PartitionFileKind::kSnapshot));
  const std::vector<Offset>& usable = loaded_->log.snapshots;
  std::erase_if(out.snapshots, [&](const PartitionFile& file) {
    return !std::binary_search(usable.begin(), usable.end(), file.base_offset);
  });
  ONCELOG_TRY_ASSIGN(const SidecarFindings found, read_sidecar(*files_, directory().path));
  if (found.sidecar) out.sidecar_offset = found.sidecar->active.offset;
  return out;
}

Result<LogState> PartitionInspector::state() const {
  return offline_state(*files_, *loaded_);
}

Result<LogState> PartitionInspector::state_at(Offset end) const {
  return offline_state_at(*files_, *loaded_, end);
}

Result<LsoExplanation> PartitionInspector::explain_lso() const {
  return explain_last_stable_offset(*files_, loaded_->log, offsets().high_watermark);
}

Result<std::optional<Offset>> PartitionInspector::offset_for_time(TimestampMs timestamp) const {
  return find_offset_for_time(*files_, *loaded_, timestamp);
}

Result<Offset> PartitionInspector::offset_of_last(std::int64_t count, Isolation isolation) const {
  OfflineReader reader(*files_, *loaded_, isolation);
  return find_first_selected(reader, {.last = count});
}

Status PartitionInspector::read_batches(const BatchVisitor& visit) const {
  if (!visit) return make_error(ErrorCode::kInvalidArgument, "the batch visitor is null");
  const auto parse = [&visit](const SourceBatch& batch) -> Result<bool> {
    ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch.bytes));
    ONCELOG_TRY(visit(view));
    return true;
  };
  OfflineReader reader(*files_, *loaded_, Isolation::kReadUncommitted);
  return reader.scan(reader.start(), kUnlimited, parse).status();
}

Result<Offset> PartitionInspector::read(const RecordReadOptions& options,
                                        const RecordVisitor& visit) const {
  OfflineReader reader(*files_, *loaded_, options.isolation);
  return read_selected(reader, options, visit);
}

}  // namespace oncelog
