// A controller that returns from a snapshot assigns its leader epochs again, so equal epochs prove
// nothing. The last uploaded batch is not enough either, because a follower can have appended the
// bucket's later epochs to its own records.
#include "txn/tiering/history_probes.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

/// If the topic was compacted before it was tiered, each replica has rewritten other batches.
bool is_original_batch_at(Offset offset, const BatchHeader& header) {
  return header.base_offset <= offset && offset <= header.last_offset() &&
         header.record_count > header.last_offset_delta && !header.has_delete_horizon();
}

}  // namespace

Offset compared_end(const RemoteManifest& copy, const RemoteManifest& manifest) {
  const bool is_replaced = !copy.segments.empty() && manifest.serial > copy.serial &&
                           manifest.end <= copy.end && manifest.last_batch != copy.last_batch;
  return is_replaced ? std::min(copy.end, manifest.start) : copy.end;
}

std::set<Offset> shared_epoch_probes(const LeaderEpochCache& epochs, Offset first, Offset log_end,
                                     const RemoteManifest& manifest) {
  std::set<Offset> probes;
  const std::vector<LeaderEpochInfo>& uploaded = manifest.leader_epochs;
  for (std::size_t i = 0; i < uploaded.size(); ++i) {
    const LeaderEpoch epoch = uploaded[i].epoch;
    const Offset end = i + 1 < uploaded.size() ? uploaded[i + 1].start_offset : manifest.end;
    const Offset last = std::min(end, epochs.end_offset_for(epoch, log_end).end_offset) - 1;
    if (last >= std::max(first, manifest.start) && epochs.epoch_at(last) == epoch)
      probes.insert(last);
  }
  return probes;
}

/// Logs that have the same epoch at an offset also have the same earlier epochs, so the last common
/// offset and the last committed one are enough.
Offset find_other_epoch(const LeaderEpochCache& epochs, Offset first, Offset committed_end,
                        Offset log_end, const RemoteManifest& manifest) {
  const LeaderEpochCache uploaded = merge_epochs(manifest, {});
  const Offset common_end = std::min(log_end, manifest.end);
  for (const Offset end : {std::min(committed_end, common_end), common_end}) {
    const Offset offset = end - 1;
    const LeaderEpoch own = epochs.epoch_at(offset).value_or(kNoLeaderEpoch);
    if (offset < first || own < 0) continue;
    // If the bucket has deleted the offset, its later epochs are only an upper bound.
    const LeaderEpoch other =
        manifest.segments.empty()
            ? manifest.writer_epoch
            : uploaded.epoch_at(std::max(offset, manifest.start)).value_or(kNoLeaderEpoch);
    if (other < 0) continue;
    if (own > other || (own < other && offset >= manifest.start && offset < committed_end))
      return offset;
  }
  return kNoOffset;
}

/// The leader epoch is not compared, because no checksum covers it.
Result<bool> has_other_batch(const Bucket& bucket, const RemoteManifest& manifest, Offset offset,
                             const BatchHeader& own) {
  const RemoteSegment* const segment = find_remote_segment(manifest, offset);
  const RemoteManifest::LastBatch& last = manifest.last_batch;
  if (segment == nullptr || !is_original_batch_at(offset, own) ||
      (own.last_offset() == last.last_offset && own.crc == last.crc))
    return false;
  bool differs = false;
  const auto on_block = [&](std::size_t, const std::vector<std::byte>& block) {
    std::span<const std::byte> rest = block;
    for (auto batch = RecordBatchView::parse(rest); batch.ok();
         batch = RecordBatchView::parse(rest)) {
      if (is_original_batch_at(offset, batch->header())) differs = batch->header().crc != own.crc;
      rest = rest.subspan(batch->bytes().size());
    }
  };
  ONCELOG_TRY_ASSIGN(const BlockTable table, bucket.read_table(*segment));
  const std::size_t index = table.find(offset);
  BlockPool pool;
  ONCELOG_TRY(bucket.read_blocks(*segment, table, index, index + 1, pool, on_block));
  return differs;
}

}  // namespace oncelog
