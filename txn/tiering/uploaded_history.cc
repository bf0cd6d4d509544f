// Downloads bypass the cache, and hold one block at a time.
#include "txn/tiering/uploaded_history.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <span>
#include <string>
#include <utility>

#include "recovery/analysis/replay.h"
#include "txn/log/remote/block_reader.h"
#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

/// The limits on what `add_earlier_batches` downloads. Each segment costs two requests.
constexpr std::int64_t kRetriedBytesMax = 8 << 20;
constexpr std::size_t kRetriedSegmentsMax = 8;

/// Visits the batches of the blocks that hold the segment's last `tail_bytes`.
Status visit_uploaded_batches(const Bucket& bucket, const RemoteSegment& segment,
                              std::int64_t tail_bytes,
                              const std::function<void(const ScannedBatch&)>& visit) {
  ONCELOG_TRY_ASSIGN(const BlockTable table, bucket.read_table(segment));
  // The objects of a segment that was partly uploaded again continue past its end.
  const std::size_t last = table.find(segment.end_offset - 1);
  std::size_t first = last;
  for (; first > 0 && tail_bytes > table.blocks[first].bytes; --first)
    tail_bytes -= table.blocks[first].bytes;
  BlockPool pool;
  Status parsed;
  const auto on_block = [&](std::size_t index, std::vector<std::byte> bytes) {
    for (std::span<const std::byte> rest = bytes; parsed.ok() && !rest.empty();) {
      const Result<ScannedBatch> batch = take_batch(rest);
      if (batch.ok()) {
        if (batch->header.base_offset < segment.end_offset) visit(*batch);
      } else {
        parsed = make_error(ErrorCode::kRemoteCorrupt, batch.error().message)
                     .at(bucket.url_of(segment.name + std::string(kBatchesSuffix)),
                         table.blocks[index].position);
      }
    }
    pool.give(std::move(bytes));
  };
  ONCELOG_TRY(bucket.read_blocks(segment, table, first, last + 1, pool, on_block));
  return parsed;
}

Result<UploadedProducers> decode_producers_after(const Bucket& bucket, const RemoteSegment& segment,
                                                 Result<std::vector<std::byte>> snapshot) {
  ONCELOG_TRY(snapshot.status());
  Result<ProducerList> producers = decode_producer_snapshot(*snapshot, segment.end_offset);
  if (producers.ok()) return UploadedProducers{*std::move(snapshot), *std::move(producers)};
  return make_error(ErrorCode::kRemoteCorrupt, producers.error().message)
      .at(bucket.url_of(segment.name + std::string(kSnapshotSuffix)));
}

}  // namespace

/// If the last snapshot is corrupt or missing, this replays the batches after the newest intact
/// one. Without any, it replays all listed batches, and forgets only the producers that have none.
Result<UploadedProducers> read_uploaded_producers(const LogCore& log, const Bucket& bucket,
                                                  const RemoteManifest& manifest) {
  const std::vector<RemoteSegment>& segments = manifest.segments;
  const auto read_after = [&bucket](const RemoteSegment& segment) {
    return decode_producers_after(bucket, segment, bucket.read_snapshot(segment));
  };
  Result<UploadedProducers> last = read_after(segments.back());
  if (last.ok()) return last;
  ONCELOG_TRY(bucket.confirm_corruption(manifest, last.error()));

  Replay replay({producer_options_of(log.options()), 0, manifest.end});
  std::size_t first = segments.size() - 1;
  for (; first > 0; --first) {
    const Result<UploadedProducers> earlier = read_after(segments[first - 1]);
    if (!earlier.ok() && earlier.error().code == ErrorCode::kRemoteCorrupt) continue;
    ONCELOG_TRY(earlier.status());
    replay.adopt(earlier->producers, segments[first].base_offset, true);
    break;
  }
  for (const RemoteSegment& segment : std::span(segments).subspan(first)) {
    std::vector<AbortedTxn> aborted;
    const auto add = [&](const ScannedBatch& batch) { replay.add(batch, aborted); };
    ONCELOG_TRY(visit_uploaded_batches(bucket, segment, kSegmentBytesMax, add));
  }
  log.notify(StoreEvent::Kind::kWarning,
             "rebuilt the producer state from the uploaded batches of offsets " +
                 std::to_string(segments[first].base_offset) + " to " +
                 std::to_string(manifest.end - 1) + ": " + to_string(last.error()));
  return decode_producers_after(bucket, segments.back(), encode_producer_snapshot(replay.state()));
}

/// A snapshot has only the last batch of each producer, but a client may retry five. So this also
/// reads the last 8 MiB of uploaded batches, from at most eight segments. A retry of any other
/// batch is rejected as out of order.
Status add_earlier_batches(const LogCore& log, const Bucket& bucket, const RemoteManifest& manifest,
                           ProducerList& producers) {
  const std::span segments(manifest.segments);
  std::size_t count = 0;
  std::int64_t bytes = 0;
  while (count < std::min(segments.size(), kRetriedSegmentsMax) && bytes < kRetriedBytesMax)
    bytes += segments.last(++count).front().bytes;
  const auto is_recent = [from = segments.last(count).front().base_offset](const auto& producer) {
    return producer.second.batch_count > 0 && producer.second.cached().back().last_offset >= from;
  };
  if (std::ranges::none_of(producers, is_recent)) return {};

  Replay replay({producer_options_of(log.options()), 0, manifest.end});
  for (const RemoteSegment& segment : segments.last(count)) {
    std::vector<AbortedTxn> aborted;
    const auto add = [&](const ScannedBatch& batch) { replay.add(batch, aborted); };
    bytes -= segment.bytes;
    Status visited = visit_uploaded_batches(bucket, segment, kRetriedBytesMax - bytes, add);
    if (visited.ok()) continue;
    if (visited.error().code != ErrorCode::kRemoteCorrupt) return visited;
    replay.forget();
    ONCELOG_TRY_ASSIGN(const bool is_deleted, bucket.is_deleted_since(manifest, visited.error()));
    if (is_deleted) continue;
    log.notify(StoreEvent::Kind::kWarning, "a retry of a batch before offset " +
                                               std::to_string(segment.end_offset) +
                                               " may be rejected: " + to_string(visited.error()));
  }
  replay.adopt(producers, manifest.end, false);
  for (auto& [producer_id, entry] : producers)
    entry = replay.state().find(producer_id).value_or(entry);
  return {};
}

Result<std::optional<RemoteManifest>> find_confirmed_prefix(const LogCore& log,
                                                            const TierState& state,
                                                            const Bucket& bucket,
                                                            const RemoteManifest& manifest) {
  std::optional<RemoteManifest> prefix;
  const Offset committed = std::min(state.local.high_watermark, state.local.durable_end);
  const auto after =
      std::ranges::upper_bound(manifest.segments, committed, {}, &RemoteSegment::end_offset);
  if (after == manifest.segments.begin()) return prefix;
  const RemoteSegment& segment = *std::prev(after);
  if (segment.end_offset <= std::max(state.copy->end, state.local.local_start.offset))
    return prefix;

  RemoteManifest::LastBatch uploaded;
  const auto keep_last = [&uploaded](const ScannedBatch& batch) {
    uploaded = {batch.header.last_offset(), batch.header.leader_epoch, batch.header.crc};
  };
  ONCELOG_TRY(visit_uploaded_batches(bucket, segment, 1, keep_last));
  ONCELOG_TRY_ASSIGN(const RemoteManifest::LastBatch own,
                     read_last_batch(log, uploaded.last_offset));
  if (own != uploaded) return prefix;
  prefix = manifest;
  truncate_manifest(*prefix, segment.end_offset);
  prefix->last_batch = uploaded;
  // The copy with the highest serial number can replace a lost manifest, so a prefix must rank
  // below every manifest that lists more.
  prefix->serial = std::max(state.copy->serial, serial_of_object(segment.name).value_or(1) - 1);
  return prefix;
}

}  // namespace oncelog
