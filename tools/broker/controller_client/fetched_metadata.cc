// Splitting fetched bytes into batches, and applying the committed ones.
#include "tools/broker/controller_client/fetched_metadata.h"

#include <algorithm>
#include <utility>

#include "tools/common/byte_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Removes the first batch from `bytes`. Returns nothing if only a part of it is there.
Result<std::optional<RecordBatchView>> take_batch(std::span<const std::byte>& bytes) {
  ByteReader in(bytes);
  in.bytes(sizeof(Offset));
  const auto length = in.big_endian<std::int32_t>();
  if (!in.ok() || length > std::ssize(in.rest())) return std::optional<RecordBatchView>();
  ONCELOG_TRY_ASSIGN(const RecordBatchView batch, RecordBatchView::parse(bytes));
  if (!batch.crc_matches()) {
    return make_error(ErrorCode::kCorruptBatch, "a metadata batch has a wrong CRC")
        .with_offset(batch.header().base_offset);
  }
  bytes = bytes.subspan(batch.bytes().size());
  return std::optional(batch);
}

Result<bool> replay(const RecordBatchView& batch, Offset from, MetadataReplayer& replayer) {
  ONCELOG_TRY_ASSIGN(const Records records, read_records(batch));
  return replayer.replay(batch.header(), records, from);
}

}  // namespace

MetadataDelta FetchedMetadata::take_delta() {
  MetadataDelta replayed = replayer_.take_delta();
  std::optional<MetadataDelta> replaced = std::exchange(snapshot_delta_, std::nullopt);
  if (!std::exchange(is_published_, true)) {
    // The deletions since the snapshot prove that a log on disk is obsolete.
    MetadataDelta everything = compare_images({}, image());
    everything.deleted_topics = std::move(replayed.deleted_topics);
    return everything;
  }
  return replaced ? std::move(*replaced) : std::move(replayed);
}

QuorumSnapshotId FetchedMetadata::log_end() const {
  if (uncommitted_.empty()) return {image().log_end, applied_epoch_};
  return {uncommitted_.back().header.next_offset(), uncommitted_.back().header.leader_epoch};
}

Status FetchedMetadata::append(std::span<const std::byte> records, Offset high_watermark) {
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordBatchView> batch, take_batch(records));
    if (!batch) break;
    const BatchHeader& header = batch->header();
    const Offset end = log_end().end;
    if (header.next_offset() <= end) continue;
    if (header.base_offset > end)
      return corrupt_metadata(text("offsets {}..{} are missing", end, header.base_offset - 1));
    uncommitted_.push_back({header, {batch->bytes().begin(), batch->bytes().end()}});
  }
  while (!uncommitted_.empty() && uncommitted_.front().header.next_offset() <= high_watermark) {
    ONCELOG_TRY_ASSIGN(const RecordBatchView batch,
                       RecordBatchView::parse(uncommitted_.front().bytes));
    ONCELOG_TRY(replay(batch, image().log_end, replayer_));
    replayer_.set_log_end(batch.header().next_offset());
    applied_epoch_ = std::max<LeaderEpoch>(batch.header().leader_epoch, 0);
    uncommitted_.pop_front();
  }
  return {};
}

bool FetchedMetadata::drop_uncommitted() {
  return !std::exchange(uncommitted_, {}).empty();
}

std::optional<QuorumSnapshotId> FetchedMetadata::snapshot() const {
  return download_ ? std::optional(download_->id) : std::nullopt;
}

Status FetchedMetadata::begin_snapshot(const QuorumSnapshotId& id) {
  if (id.end < image().log_end) {
    return corrupt_metadata(
        text("the controller offers a snapshot that ends at offset {}, but offsets up to {} were "
             "committed",
             id.end, image().log_end));
  }
  drop_uncommitted();
  download_ = Download{id};
  return {};
}

Status FetchedMetadata::append_snapshot(std::span<const std::byte> piece, std::int64_t size) {
  if (!download_) return make_error(ErrorCode::kInvalidArgument, "no snapshot is being received");
  Download& download = *download_;
  download.position += std::ssize(piece);
  download.rest.insert(download.rest.end(), piece.begin(), piece.end());
  std::span<const std::byte> rest = download.rest;
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordBatchView> batch, take_batch(rest));
    if (!batch) break;
    ONCELOG_TRY_ASSIGN(download.has_footer, replay(*batch, 0, download.replayer));
  }
  download.rest.erase(download.rest.begin(), download.rest.end() - std::ssize(rest));
  if (download.position < size) return {};
  if (!download.has_footer || !download.rest.empty())
    return corrupt_metadata(text("the snapshot at offset {} has no footer", download.id.end));
  if (is_published_) snapshot_delta_ = compare_images(image(), download.replayer.image());
  replayer_ = std::move(download.replayer);
  replayer_.set_log_end(download.id.end);
  applied_epoch_ = download.id.epoch;
  download_.reset();
  return {};
}

}  // namespace oncelog::tools::broker
