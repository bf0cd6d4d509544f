// Repeats a read-only recovery until it has seen one state of the log, and derives the offsets.
#include "txn/offline/offline_load.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <utility>

#include "recovery/analysis/trusted_segments.h"
#include "recovery/inspect/committed_loss.h"
#include "recovery/inspect/stable_read.h"
#include "txn/log/state/recovery_options.h"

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

Result<OfflineLog> load_through(const PartitionView& view, const PartitionDirectory& directory,
                                const InspectOptions& options, ExpiredProducers expired) {
  FileSystem& files = view.files();
  RecoverOptions recover = inspection_options(files, directory.path, expired);
  recover.trusts_sealed_segments = options.trusts_sealed_segments;
  for (;; recover.trusts_sealed_segments = false) {
    ONCELOG_TRY_ASSIGN(LoadedLog log, load_read_only(files, directory.path,
                                                     view.checkpointed_state(directory), recover));
    OfflineLog loaded{directory, std::move(log), {}, std::nullopt, view};
    apply_checkpoints(loaded, options);
    if (!needs_full_scan(loaded.log)) return loaded;
  }
}

}  // namespace

RecoverOptions inspection_options(FileSystem& files, const std::string& path,
                                  ExpiredProducers expired) {
  RecoverOptions recover = offline_recover_options(files, path);
  if (expired == ExpiredProducers::kKept) return recover;
  // Every producer is then old enough for a snapshot to have omitted it, and no other one expires.
  recover.now_ms = std::numeric_limits<TimestampMs>::max();
  recover.purpose = LoadPurpose::kMaintenance;
  return recover;
}

void apply_checkpoints(OfflineLog& loaded, const InspectOptions& options) {
  LoadedLog& log = loaded.log;
  std::optional<Offset> known = loaded.directory.checkpoints.high_watermark;
  if (known) {
    add_committed_losses(loaded.view.files(), log,
                         std::min(*known, options.high_watermark.value_or(*known)));
  }
  if (const Status& journal = loaded.view.journal().corruption; !journal.ok()) {
    log.report.damage.push_back({DamageFinding::Kind::kShort,
                                 {},
                                 -1,
                                 log.log_end,
                                 kNoOffset,
                                 describe_journal_corruption(journal.error())});
  }
  PartitionOffsets offsets;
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
  loaded.offsets = offsets;
  loaded.known_high_watermark = known;
}

Status confirm_segments(const OfflineLog& loaded) {
  for (const LoadedSegment& segment : loaded.log.segments) {
    Status same = confirm_segment(loaded.view.files(), loaded, segment);
    // The view decides whether a deleted segment matters.
    if (!same.ok() && same.error().sys_errno != ENOENT) return same;
  }
  return {};
}

Result<std::shared_ptr<OfflineLog>> load_offline_log(FileSystem& files, const std::string& path,
                                                     const InspectOptions& options,
                                                     ExpiredProducers expired) {
  std::shared_ptr<OfflineLog> loaded;
  const auto load = [&](const PartitionDirectory& now,
                        const PartitionView& view) -> Result<FaultPlaces> {
    ONCELOG_TRY_ASSIGN(OfflineLog log, load_through(view, now, options, expired));
    loaded = std::make_shared<OfflineLog>(std::move(log));
    ONCELOG_TRY(confirm_segments(*loaded));
    FaultPlaces faults;
    for (const DamageFinding& finding : loaded->log.report.damage) {
      // A corrupt journal is reported at the log end, which moves.
      faults.emplace(finding.file, finding.position,
                     finding.file.empty() ? finding.last_offset : finding.first_offset);
    }
    return faults;
  };
  ONCELOG_TRY(read_until_stable(files, path, ReadGoal::kState, load));
  return loaded;
}

}  // namespace oncelog
