// PartitionInspector: loads a partition read-only and delegates each query.
#include "oncelog/inspect.h"

#include <algorithm>
#include <utility>

#include "recovery/inspect/explain_lso.h"
#include "recovery/plan/sidecar_match.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/offline/offline_load.h"
#include "txn/offline/offline_reader.h"
#include "txn/offline/offline_state.h"

namespace oncelog {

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
  ONCELOG_TRY_ASSIGN(const auto loaded, load_offline_log(files, path, options));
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
