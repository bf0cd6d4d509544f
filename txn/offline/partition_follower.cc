// Checks that a loaded log has only grown, and continues its load.
#include "txn/internal/partition_follower.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "recovery/analysis/analyse_names.h"
#include "recovery/analysis/appended_batches.h"
#include "recovery/analysis/log_start.h"
#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/sidecar_watch.h"
#include "storage/segment/file_names.h"
#include "txn/offline/offline_load.h"
#include "txn/offline/offline_reader.h"

namespace oncelog {
namespace {

/// As `load_appended_batches`. It does not read `written` again, and caches the new batches.
Result<bool> load_new_batches(const std::vector<WrittenBatches>& written,
                              std::span<const SegmentFiles> rolled, OfflineLog& loaded) {
  BatchCache journaled;
  for (const WrittenBatches& batches : written)
    journaled.add(batches.segment_base, batches.position, batches.bytes);
  const auto open = [&](const LoadedSegment& segment) -> Result<std::shared_ptr<File>> {
    ONCELOG_TRY_ASSIGN(
        std::shared_ptr<File> file,
        loaded.view.files().open(loaded.log.directory + '/' + segment.log_file, OpenMode::kRead));
    return with_batch_cache(std::move(file), journaled, segment.summary);
  };
  const auto cache = [&loaded](Offset base, const ScannedBatch& batch) {
    if (batch.bytes.size() >= BatchCache::kBatchBytesMin)
      loaded.appended.add(base, batch.position, batch.bytes);
  };
  loaded.previous_end = loaded.log.log_end;
  return load_appended_batches({open, cache}, loaded.view.checkpointed_state(loaded.directory),
                               rolled, loaded.log);
}

}  // namespace

Result<PartitionInspector> PartitionFollower::poll() {
  // An error has left the log half updated. If it lasts, the new load reports it.
  const Result<bool> is_current =
      loaded_.use_count() == 1 ? load_appends(*loaded_) : Result<bool>(false);
  has_reloaded_ = !is_current.ok() || !*is_current;
  if (has_reloaded_) {
    loaded_.reset();
    const std::optional<IndexedEntry> last_void = known_ ? known_->last_void : std::nullopt;
    known_ = std::make_shared<KnownEntries>();
    known_->last_void = last_void;
    sidecar_ = std::make_shared<SidecarWatch>(files_, path_);
    ONCELOG_TRY_ASSIGN(loaded_, load_offline_log(files_, path_, options_));
  }
  return PartitionInspector(loaded_->view.files(), loaded_);
}

Result<bool> PartitionFollower::has_marker_at(Offset offset) const {
  bool is_marker = false;
  OfflineReader reader(loaded_->view.files(), *loaded_, Isolation::kLogEnd);
  ONCELOG_TRY(reader.scan(offset, offset + 1, [&is_marker](const SourceBatch& batch) {
    is_marker = batch.header.is_control();
    return Result<bool>(false);
  }));
  return is_marker;
}

/// As `find_partition`, which would read the sidecar with all its index entries each time. False
/// if the log start offset has changed, or the high watermark or the recovery point has fallen.
Result<bool> PartitionFollower::update_directory(PartitionDirectory& directory) {
  directory.in_use = is_data_dir_in_use(files_, directory.data_dir);
  if (!directory.name || is_broker_directory(to_string(*directory.name))) return true;
  std::vector<std::string> notes;
  const CheckpointedState now =
      read_checkpointed_state(files_, directory.data_dir, *directory.name, notes);
  PartitionCheckpoints& known = directory.checkpoints;
  if (notes != directory.notes || now.log_start > known.log_start ||
      now.high_watermark < known.high_watermark || now.recovery_point < known.recovery_point)
    return false;
  known.high_watermark = now.high_watermark;
  known.recovery_point = now.recovery_point;
  known.clean_shutdown = now.clean;
  ONCELOG_TRY_ASSIGN(const bool may_have_new_start, sidecar_->may_have_new_start());
  if (may_have_new_start) {
    ONCELOG_TRY_ASSIGN(const auto start, read_log_start(files_, directory.path, now));
    if (start != known.log_start) return false;
  }
  ONCELOG_TRY_ASSIGN(directory.has_journal, is_next_to_journal(files_, directory.path));
  return true;
}

Result<bool> PartitionFollower::load_appends(OfflineLog& loaded) {
  PartitionDirectory& directory = loaded.directory;
  if (!loaded.log.report.damage.empty()) return false;
  const auto writer = std::pair(directory.in_use, directory.checkpoints.clean_shutdown);
  ONCELOG_TRY_ASSIGN(const bool is_same_log, update_directory(directory));
  if (!is_same_log) return false;
  const std::optional<IndexedEntry> last_void = known_->last_void;
  ONCELOG_TRY_ASSIGN(loaded.view, PartitionView::open(files_, directory, known_.get()));
  // The log was truncated, even if it now ends with the same batch as before.
  if (known_->last_void != last_void) return false;
  const PartitionView& view = loaded.view;
  ONCELOG_TRY_ASSIGN(const DirectoryPlan names, classify_directory(view.files(), directory.path));
  const std::span<const SegmentFiles> listed = names.segments;
  const std::size_t count = loaded.log.segments.size();
  if (listed.size() < count || !std::ranges::equal(listed.first(count), loaded.log.segments, {},
                                                   &SegmentFiles::log, &LoadedSegment::log_file))
    return false;
  ONCELOG_TRY(confirm_segments(loaded));
  ONCELOG_TRY_ASSIGN(const bool is_loaded, load_new_batches(std::exchange(known_->written, {}),
                                                            listed.subspan(count), loaded));
  if (!is_loaded) return false;
  // Once its writer has stopped, an invalid batch is not a write in progress.
  if (loaded.log.report.verdict != Verdict::kNone &&
      writer != std::pair(directory.in_use, directory.checkpoints.clean_shutdown))
    return false;
  loaded.log.report.clean = directory.checkpoints.clean_shutdown;
  for (const LoadedSegment& segment : std::span(loaded.log.segments).subspan(count - 1))
    ONCELOG_TRY(confirm_segment(view.files(), loaded, segment));
  apply_checkpoints(loaded, options_);
  if (!loaded.log.report.damage.empty()) return false;
  return view.has_only_grown(directory, 1);
}

}  // namespace oncelog
