// Recovers the leader epoch history.
//
// If Kafka has tiered the partition, the file also has epochs from before the first segment. A
// rebuilt epoch file takes the earlier epochs from the sidecar, or else from the old file if that
// can be parsed.
//
// Recovery and `verify` check the order of epochs only from the log start offset on, because a
// truncation can leave deleted batches with higher epochs on disk.
#include "recovery/analysis/epoch_recovery.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "recovery/analysis/text_file_load.h"
#include "storage/format/batch_header.h"

namespace oncelog {
namespace {

LeaderEpoch last_epoch_of(const SidecarSegment& segment) {
  if (segment.last_batch_position < 0) return kNoLeaderEpoch;
  const auto header = decode_header(segment.last_batch_header);
  return header.ok() ? header->leader_epoch : kNoLeaderEpoch;
}

void drop_epochs_above(LeaderEpochCache& epochs, LeaderEpoch highest) {
  while (!epochs.entries().empty() && epochs.entries().back().epoch > highest)
    epochs.truncate_from_end(epochs.entries().back().start_offset);
}

}  // namespace

void add_epoch(LeaderEpochCache& epochs, const EpochEntry& entry) {
  const std::optional<EpochEntry> latest = epochs.latest();
  if (!latest || entry.epoch > latest->epoch) epochs.assign(entry.epoch, entry.start_offset);
}

Status EpochRecovery::load(FileSystem& files) {
  ONCELOG_TRY_ASSIGN(const auto text, load_partition_text(files, plan_, kLeaderEpochFile));
  if (!text) return {};
  const Result<LeaderEpochCache> epochs = LeaderEpochCache::decode(*text);
  if (!epochs.ok()) {
    note_invalid_text(plan_, kLeaderEpochFile, epochs.error());
    corrupt_ = true;
    return {};
  }
  on_disk_ = *epochs;
  if (corrupt_) return {};
  trusted_ = true;
  plan_.epochs_on_disk = on_disk_;
  plan_.epochs = on_disk_;
  return {};
}

void EpochRecovery::compare_with_sidecar() {
  const SidecarFindings& findings = plan_.sidecar;
  if (!trusted_ || !findings.sidecar || findings.checkpoint != SidecarMatch::kEqual ||
      findings.foreign_writer)
    return;
  const Sidecar& sidecar = *findings.sidecar;
  if (sidecar.epochs.entries().empty()) return;
  const Offset start = std::max({sidecar.log_start, plan_.checkpointed.log_start.value_or(0),
                                 plan_.segments.front().open.base_offset});
  const auto covered = [&](LeaderEpochCache epochs) {
    epochs.truncate_from_start(start);
    epochs.truncate_from_end(sidecar.active.offset);
    return epochs;
  };
  if (covered(on_disk_) == covered(sidecar.epochs)) return;
  trusted_ = false;
  plan_.epochs = sidecar.epochs;
}

/// The file is saved independently of the sidecar, so it can be the older of the two. The plan then
/// has the sidecar's entries, unless that is of a version without them.
bool EpochRecovery::confirm_up_to(const Sidecar& sidecar) {
  LeaderEpoch last = last_epoch_of(sidecar.active.segment);
  for (std::size_t i = sidecar.sealed.size(); i-- > 0 && last < 0;)
    last = last_epoch_of(sidecar.sealed[i]);
  // Later entries say nothing about the covered batches, and `finish` may drop them.
  const Offset covered =
      std::max({sidecar.active.offset - 1, plan_.checkpointed.log_start.value_or(0),
                plan_.segments.front().open.base_offset});
  const bool has_last = last <= plan_.epochs.epoch_at(covered).value_or(kNoLeaderEpoch);
  if (!has_last) trusted_ = false;
  return has_last && plan_.epochs_on_disk.has_value();
}

void EpochRecovery::add(const BatchHeader& header) {
  if (header.magic != 2) return;
  if (last_epoch_ == kNoLeaderEpoch) {
    drop_epochs_above(derived_, header.leader_epoch);
    earlier_epoch_max_ = std::min(earlier_epoch_max_, header.leader_epoch);
  }
  if (header.leader_epoch < 0) return;
  if (!plan_.is_deleted(header)) last_epoch_ = header.leader_epoch;
  add_epoch(derived_, {header.leader_epoch, header.base_offset});
}

/// The CRC does not cover a batch's epoch, so the file caps it.
LeaderEpoch EpochRecovery::next_epoch_min() const {
  const std::optional<EpochEntry> latest = on_disk_.latest();
  return trusted_ && latest ? std::min(last_epoch_, latest->epoch) : last_epoch_;
}

/// No scan can rebuild these. The sidecar is preferred to a file with a wrong entry.
LeaderEpochCache EpochRecovery::epochs_before_segments() const {
  if (plan_.segments.empty()) return {};
  const SidecarFindings& findings = plan_.sidecar;
  const bool has_copy = findings.sidecar && findings.checkpoint == SidecarMatch::kEqual &&
                        !findings.sidecar->epochs.entries().empty();
  LeaderEpochCache epochs = has_copy ? findings.sidecar->epochs : on_disk_;
  epochs.truncate_from_end(plan_.segments.front().open.base_offset);
  drop_epochs_above(epochs, earlier_epoch_max_);
  return epochs;
}

void EpochRecovery::finish() {
  LeaderEpochCache& epochs = plan_.epochs;
  if (plan_.reset_to_log_start) {
    epochs.clear();
  } else {
    if (!trusted_ && epochs.entries().empty()) epochs = epochs_before_segments();
    // If all records were deleted, the last epoch's entry starts at the log end and is kept.
    const bool all_deleted = plan_.log_end > 0 && plan_.log_start == plan_.log_end;
    if (!all_deleted) {
      epochs.truncate_from_end(plan_.log_end);
    } else if (plan_.log_end < std::numeric_limits<Offset>::max()) {
      epochs.truncate_from_end(plan_.log_end + 1);
    }
    for (const EpochEntry& entry : derived_.entries())
      add_epoch(epochs, entry);
    // Not to the first segment: Kafka deletes the remote segments of epochs that the file lacks.
    epochs.truncate_from_start(plan_.checkpointed.log_start.value_or(0));
  }
  const bool differs = epochs.entries() != on_disk_.entries();
  if (!trusted_ && !epochs.entries().empty()) {
    plan_.report.rebuilt.emplace_back(kLeaderEpochFile);
  }
  plan_.write_epochs = differs || corrupt_;
}

}  // namespace oncelog
