// Turns the bytes that a controller sends, from its log or a snapshot, into a metadata image.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "tools/broker/protocol/messages/quorum.h"
#include "tools/common/metadata/metadata_replayer.h"

namespace oncelog::tools::broker {

/// Does no I/O. Errors are those of MetadataReplayer and kCorruptBatch, and are final.
class FetchedMetadata {
 public:
  const ClusterMetadata& image() const { return replayer_.image(); }
  /// The changes since the previous call, or since the empty image.
  MetadataDelta take_delta();

  /// Where the next fetch starts, and the epoch of the batch before it.
  QuorumSnapshotId log_end() const;
  /// Keeps the whole batches of `records`, and applies all that are below `high_watermark`.
  Status append(std::span<const std::byte> records, Offset high_watermark);
  /// Forgets the batches that are not known to be committed. Returns whether there were any.
  bool drop_uncommitted();

  /// The snapshot that is being received, if any.
  std::optional<QuorumSnapshotId> snapshot() const;
  /// The number of its bytes that have been received.
  std::int64_t snapshot_position() const { return download_ ? download_->position : 0; }
  Status begin_snapshot(const QuorumSnapshotId& id);
  /// Adds the next piece of a snapshot of `size` bytes. The last one replaces the image; call
  /// `take_delta` before anything else then, unless it has never been called.
  Status append_snapshot(std::span<const std::byte> piece, std::int64_t size);
  void abandon_snapshot() { download_.reset(); }

 private:
  struct Uncommitted {
    BatchHeader header;
    std::vector<std::byte> bytes;
  };
  struct Download {
    QuorumSnapshotId id;
    std::int64_t position = 0;
    std::vector<std::byte> rest = {};  // the start of a batch
    MetadataReplayer replayer{UnknownRecords::kRefuse};
    bool has_footer = false;
  };

  MetadataReplayer replayer_{UnknownRecords::kRefuse};
  LeaderEpoch applied_epoch_ = 0;
  std::deque<Uncommitted> uncommitted_;
  std::optional<Download> download_;
  bool is_published_ = false;  // take_delta has been called
  std::optional<MetadataDelta> snapshot_delta_;
};

}  // namespace oncelog::tools::broker
