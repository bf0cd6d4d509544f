// A backup and its source append in the same leader epoch, so only their batches distinguish them.
#include "txn/tiering/same_history.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/xxh3.h"
#include "txn/log/remote/manifest.h"
#include "txn/tiering/history_probes.h"
#include "txn/tiering/object_listing.h"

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

/// The last batch comes first, so that a different log usually downloads one block.
Result<bool> has_same_batches(const LogCore& log, const RemoteManifest& manifest,
                              const Bucket& bucket, Offset first, Offset end) {
  if (first >= end || end > manifest.end) return first >= end;
  for (const Offset from : {end - 1, first}) {
    ONCELOG_TRY_ASSIGN(const std::int64_t local, hash_local_batches(log, {from, end}));
    ONCELOG_TRY_ASSIGN(const std::int64_t remote,
                       hash_remote_batches(manifest, bucket, {from, end}));
    if (local != remote) return false;
  }
  return true;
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
  return make_error(ErrorCode::kRemoteCorrupt,
                    "the bucket's history starts at offset " + std::to_string(manifest.start) +
                        ", and has no record to compare with the log; both are kept, and the log's "
                        "records from offset " +
                        std::to_string(first_uncompared(state)) + " on may exist nowhere else")
      .at(bucket.url_of(kManifestObject));
}

std::string LocalOnlyRecords::describe() const {
  const std::string offsets = "offsets " + std::to_string(first) + " to " + std::to_string(end - 1);
  if (cause == Cause::kDifferent) return "the bucket and the log differ within " + offsets;
  if (cause == Cause::kUnreadable)
    return "an object or a segment is missing or corrupt within " + offsets;
  return offsets + " have expired or were deleted in the bucket";
}

Result<LocalOnlyRecords> find_records_without_objects(const TierState& state,
                                                      const RemoteManifest& manifest,
                                                      const Bucket& bucket) {
  const Offset start = std::max(state.copy->start, state.local.local_start.offset);
  const Offset end = state.local.written_end;
  if (std::max(start, manifest.start) >= end) return LocalOnlyRecords();
  ONCELOG_TRY_ASSIGN(const ObjectListing listing, ObjectListing::read(bucket, manifest, start));
  const RemoteSegment* const incomplete = listing.first_incomplete(manifest, start);
  if (incomplete == nullptr) return LocalOnlyRecords();
  ONCELOG_TRY(bucket.confirm_corruption(
      manifest, bucket.missing(incomplete->name + std::string(kBatchesSuffix))));
  return LocalOnlyRecords{std::max(start, incomplete->base_offset), end,
                          LocalOnlyRecords::Cause::kUnreadable};
}

Result<LocalOnlyRecords> find_local_only_records(const LogCore& log, const TierState& state,
                                                 const RemoteManifest& manifest,
                                                 const Bucket& bucket, bool is_replaced) {
  using Cause = LocalOnlyRecords::Cause;
  const Offset start = std::max(state.copy->start, state.local.local_start.offset);
  const Offset end = state.local.written_end;
  LocalOnlyRecords found{start, std::min(manifest.start, end)};
  if (first_uncompared(state) < found.end && (manifest.segments.empty() || found.end == end))
    found.cause = Cause::kUncomparable;
  if (!is_replaced || std::max(start, manifest.start) >= end) return found;

  const auto add_from = [&](Offset first, Cause cause) {
    found = {found.first < found.end ? std::min(found.first, first) : first, end, cause};
  };
  ONCELOG_TRY_ASSIGN(const LocalOnlyRecords unlisted,
                     find_records_without_objects(state, manifest, bucket));
  if (unlisted.first < unlisted.end) add_from(unlisted.first, unlisted.cause);
  const Offset first = std::max(
      {compared_end(*state.copy, manifest), state.local.local_start.offset, manifest.start});
  const Result<bool> is_same = has_same_batches(log, manifest, bucket, first, end);
  constexpr std::array kLocalDamage{ErrorCode::kDamaged, ErrorCode::kOffsetGap};
  if (!is_same.ok() && std::ranges::count(kLocalDamage, is_same.error().code) == 0)
    ONCELOG_TRY(bucket.confirm_corruption(manifest, is_same.error()));
  if (!is_same.ok() || !*is_same)
    add_from(first, is_same.ok() ? Cause::kDifferent : Cause::kUnreadable);
  return found;
}

}  // namespace oncelog
