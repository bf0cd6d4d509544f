// oncelog.sidecar: a verified summary of a partition, which lets the log open without a scan.
//
// The segments take precedence: every position in the sidecar is checked against them on open
// (docs/internals/recovery.md#the-sidecar). Deleting it slows the next open, reduces the duplicate
// window, and widens what counts as a torn or holed tail. After a crash, it can also be the only
// record of the last `delete_records`. Format: docs/internals/file-formats.md#sidecar.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "index/leader_epoch_cache.h"
#include "index/producer_snapshot.h"
#include "index/recent_batches.h"
#include "index/txn_index.h"
#include "storage/base/xxh3.h"
#include "storage/internal/own_files.h"

namespace oncelog {

/// The `unsynced_bytes_max` of a log that acknowledges before it syncs.
inline constexpr std::int64_t kUnsyncedUnlimited = -1;

using BatchHeaderBytes = std::array<std::byte, kBatchHeaderBytes>;

struct SidecarSegment {
  Offset base_offset = 0;
  std::int64_t size = 0;           ///< bytes of the .log
  Offset last_offset = kNoOffset;  ///< of the last batch; -1 when empty
  TimestampMs largest_timestamp = kNoTimestamp;
  Offset largest_timestamp_offset = kNoOffset;       ///< last offset of the batch that has it
  TimestampMs first_batch_timestamp = kNoTimestamp;  ///< max timestamp of the first batch
  std::int64_t last_batch_position = -1;
  BatchHeaderBytes last_batch_header{};
  Hash128 headers_hash;             ///< XXH3-128 chained over all batch headers in order
  std::uint32_t aborted_count = 0;  ///< entries of its .txnindex
  Offset aborted_from = kNoOffset;  ///< lowest first offset of those entries; -1 if there are none
  std::uint64_t aborted_hash = 0;   ///< of those entries; 0 if there are none, or if it is unknown
  friend bool operator==(const SidecarSegment&, const SidecarSegment&) = default;
};

/// Adds the next entry of the segment's .txnindex to its summary.
void add_aborted(SidecarSegment& segment, const AbortedTxn& txn);
/// Makes the summary describe all entries of `index`.
void set_aborted(SidecarSegment& segment, const TxnIndex& index);
/// Whether `index` has exactly the entries that the summary describes.
bool matches_aborted(const SidecarSegment& segment, const TxnIndex& index);

/// The checkpoint in the active segment.
struct SidecarCheckpoint {
  SidecarSegment segment;  ///< summary of the segment up to the checkpoint
  Offset offset = 0;       ///< next offset at the checkpoint
  Offset last_stable_offset = 0;
  std::int64_t unsynced_bytes_max =
      kUnsyncedUnlimited;     ///< the window W of docs/internals/recovery.md
  Offset recovery_point = 0;  ///< as last written to the data directory's checkpoint file
  friend bool operator==(const SidecarCheckpoint&, const SidecarCheckpoint&) = default;
};

struct Sidecar {
  Offset log_start = 0;
  std::vector<SidecarSegment> sealed;  ///< ascending
  /// Segments that compaction is replacing with one of `sealed`, ascending. Each is either
  /// unchanged or deleted. Usually empty.
  std::vector<SidecarSegment> replaced;
  SidecarCheckpoint active;
  ProducerList producers;         ///< at active.offset, with all cached batches
  std::vector<Offset> snapshots;  ///< snapshot files that oncelog wrote, ascending
  LeaderEpochCache epochs;        ///< those that start below active.offset; empty if unknown
  RecentBatches recent_batches;   ///< below active.offset
  friend bool operator==(const Sidecar&, const Sidecar&) = default;
};

/// The producer state of a sidecar, in a form that is quick to take from an open log.
struct CapturedProducers {
  std::shared_ptr<const ProducerCopy> table;
  RecentBatches recent_batches;
  Offset last_stable_offset = 0;
};
/// Sorts the producers, which can take too long for a shard.
Sidecar with_producers(Sidecar sidecar, const CapturedProducers& producers);

/// A whole file without records.
std::vector<std::byte> encode_sidecar(const Sidecar& sidecar);
/// Fails with kDamaged and the byte position. Counts are checked against the size before
/// allocating.
Result<Sidecar> decode_sidecar(std::span<const std::byte> bytes);
/// The same for a sidecar that other bytes may follow. Sets `size` to that of the sidecar.
Result<Sidecar> decode_leading_sidecar(std::span<const std::byte> bytes, std::size_t& size);

/// Continues a segment's header chain: XXH3-128 of the previous hash (high, low, big-endian) and
/// the header. REQUIRES: header.size() == kBatchHeaderBytes.
Hash128 chain_header(const Hash128& previous, std::span<const std::byte> header);

}  // namespace oncelog
