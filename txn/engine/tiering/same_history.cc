// A backup and its source append in the same leader epoch, so only their batches distinguish them.
#include "txn/engine/tiering/same_history.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/xxh3.h"
#include "txn/engine/remote/manifest.h"
#include "txn/engine/tiering/object_listing.h"

namespace oncelog {
namespace {

/// A hash of the batches that overlap a range of offsets.
struct RangeDigest {
  void add(const BatchHeader& header) {
    if (header.last_offset() < from || header.base_offset >= end) return;
    const std::array<std::int64_t, 4> words{hash, header.base_offset, header.leader_epoch,
                                            header.crc};
    hash = static_cast<std::int64_t>(xxh3_64(std::as_bytes(std::span(words))));
  }
  void add_block(std::span<const std::byte> bytes) {
    for (auto batch = RecordBatchView::parse(bytes); batch.ok();
         batch = RecordBatchView::parse(bytes)) {
      add(batch->header());
      bytes = bytes.subspan(batch->bytes().size());
    }
  }

  Offset from = 0;
  Offset end = 0;
  std::int64_t hash = 0;
};

Result<std::int64_t> hash_local_batches(const LogCore& log, RangeDigest digest) {
  FetchBuffer buffer;
  for (Offset offset = digest.from; offset < digest.end;) {
    ONCELOG_TRY_ASSIGN(
        const FetchPage page,
        log.fetch_local({.offset = offset, .isolation = Isolation::kLogEnd}, buffer));
    for (const RecordBatchView& batch : page.batches())
      digest.add(batch.header());
    if (page.next_offset <= offset) break;
    offset = page.next_offset;
  }
  return digest.hash;
}

Result<std::int64_t> hash_remote_batches(const RemoteManifest& manifest, const Bucket& bucket,
                                         RangeDigest digest) {
  BlockPool pool;
  const auto on_block = [&](std::size_t, std::vector<std::byte> bytes) {
    digest.add_block(bytes);
    pool.give(std::move(bytes));
  };
  for (const RemoteSegment& segment : manifest.segments) {
    if (segment.end_offset <= digest.from || segment.base_offset >= digest.end) continue;
    ONCELOG_TRY_ASSIGN(const BlockTable table, bucket.read_table(segment));
    ONCELOG_TRY(bucket.read_blocks(segment, table, table.find(digest.from),
                                   table.find(digest.end - 1) + 1, pool, on_block));
  }
  return digest.hash;
}

Offset first_uncompared(const TierState& state) {
  return std::max(state.copy->end, state.local.local_start.offset);
}

Error unproven_history(const TierState& state, const Bucket& bucket, const std::string& cause) {
  return make_error(ErrorCode::kRemoteCorrupt,
                    cause + "; both are kept, and the log's records from offset " +
                        std::to_string(first_uncompared(state)) + " on may exist nowhere else")
      .at(bucket.url_of(kManifestObject));
}

std::string describe_deleted_history(const RemoteManifest& manifest) {
  return "the bucket's history starts at offset " + std::to_string(manifest.start) +
         ", and has no record to compare with the log";
}

}  // namespace

Status check_start_applies(const TierState& state, const RemoteManifest& manifest,
                           const Bucket& bucket) {
  // With segments, the agreement on the last batch is the evidence.
  if (!manifest.segments.empty() || manifest.start <= first_uncompared(state)) return {};
  // A leader raises the start of its copy first, so this is the start of another replica. That one
  // had the committed records of its own and earlier epochs.
  if (!state.is_sole && state.leader_epoch != manifest.writer_epoch &&
      state.epochs.epoch_at(manifest.start - 1) <= manifest.writer_epoch)
    return {};
  return unproven_history(state, bucket, describe_deleted_history(manifest));
}

Status check_bucket_has_log(const LogCore& log, const TierState& state,
                            const RemoteManifest& manifest, const Bucket& bucket) {
  const Offset end = state.local.written_end;
  const auto differs = [&] {
    return unproven_history(state, bucket,
                            "the bucket and the log have different records at the same offsets");
  };
  if (end > manifest.end) return differs();
  if (end == state.local.local_start.offset) return {};
  if (first_uncompared(state) < end) {
    if (end <= manifest.start)
      return unproven_history(state, bucket, describe_deleted_history(manifest));
    // The last batch comes first, so that a diverged log downloads one block for each attempt.
    for (const Offset from : {end - 1, std::max(first_uncompared(state), manifest.start)}) {
      ONCELOG_TRY_ASSIGN(const std::int64_t local, hash_local_batches(log, {from, end}));
      ONCELOG_TRY_ASSIGN(const std::int64_t remote,
                         hash_remote_batches(manifest, bucket, {from, end}));
      if (local != remote) return differs();
    }
  }
  const Offset local_start = state.local.local_start.offset;
  ONCELOG_TRY_ASSIGN(const ObjectListing listing,
                     ObjectListing::read(bucket, manifest, local_start));
  const RemoteSegment* const incomplete = listing.first_incomplete(manifest, local_start);
  if (incomplete == nullptr || incomplete->base_offset >= end) return {};
  return make_error(ErrorCode::kRemoteCorrupt,
                    "the log is older than the bucket, but is kept because an object of this "
                    "segment is missing")
      .at(bucket.url_of(incomplete->name))
      .with_offset(incomplete->base_offset);
}

}  // namespace oncelog
