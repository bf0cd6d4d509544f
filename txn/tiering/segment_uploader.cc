// Builds and sends the three objects of a segment.
#include "txn/tiering/segment_uploader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "index/producer_snapshot.h"
#include "recovery/analysis/rewind.h"
#include "recovery/plan/verified_reader.h"
#include "storage/base/assert.h"
#include "storage/base/crc32c.h"
#include "storage/base/xxh3.h"
#include "txn/log/remote/manifest.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// A retry gets the same id, and so leaves no further objects. Other contents get another.
std::uint64_t object_id_of(const RemoteSegment& segment, LeaderEpoch epoch,
                           const std::string& directory) {
  const std::string seed = std::to_string(segment.table_hash) + ' ' +
                           std::to_string(segment.snapshot_hash) + ' ' + std::to_string(epoch) +
                           ' ' + directory;
  return xxh3_64(std::as_bytes(std::span(seed)));
}

/// The bucket could not show a missing segment, so its readers would skip the offsets.
Status check_no_gap(const LogCore& log, const SegmentList& list, Offset from, Offset end) {
  for (const GapFinding& gap : list.gaps) {
    if (gap.last_offset < from || gap.first_offset >= end) continue;
    return make_error(ErrorCode::kOffsetGap,
                      "cannot upload past the missing offsets " + std::to_string(gap.first_offset) +
                          " to " + std::to_string(gap.last_offset) +
                          "; restore their segment or, without replicas, accept the loss")
        .at(log.directory())
        .with_offset(gap.last_offset + 1);
  }
  return {};
}

}  // namespace

SegmentUploader::SegmentUploader(RemoteServices& services, LogCore& log, const TierState& state,
                                 const Bucket& bucket, std::stop_token stop)
    : services_(services),
      log_(log),
      state_(state),
      bucket_(bucket),
      stop_(std::move(stop)),
      files_(services.io().files(), IoClass::kUpload) {}

/// A file that is wrong or missing shows corruption only if nothing has changed the log.
Error SegmentUploader::local_failure(Error error) const {
  const OffsetSnapshot now = log_.view().offsets();
  if (now.reloading || now.generation != state_.local.generation) {
    return make_error(ErrorCode::kBusy, "the log's segments changed during the upload; retry")
        .at(log_.directory());
  }
  log_.damage().on_read_error("upload", error, unconfirmed_end_);
  return error;
}

Status SegmentUploader::scan(File& file, const LogSegment& segment, Offset from,
                             Contents& contents) {
  std::vector<RemoteBlock>& blocks = contents.table.blocks;
  std::vector<std::byte> bytes;
  const auto end_block = [&] {
    blocks.back().bytes = std::ssize(bytes);
    blocks.back().hash = xxh3_64(bytes);
    contents.crc = crc32c(bytes, contents.crc);
    bytes.clear();
  };
  VerifiedReader reader(file, segment.summary(), {.chunk_bytes = 1 << 20});
  while (!stop_.stop_requested()) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (reader.fault()) unconfirmed_end_ = reader.fault()->unconfirmed_end;
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, std::move(next));
    if (!batch) {
      if (!blocks.empty()) end_block();
      return {};
    }
    const BatchHeader& header = batch->header;
    if (header.last_offset() < from || header.base_offset >= contents.end_offset) continue;
    if (blocks.empty()) contents.begin = batch->position;
    if (!bytes.empty() && std::ssize(bytes) + header.size_bytes() > services_.options().block_bytes)
      end_block();
    if (bytes.empty()) blocks.push_back({header.base_offset, batch->position - contents.begin});
    blocks.back().largest_timestamp =
        std::max(blocks.back().largest_timestamp, header.max_timestamp);
    bytes.insert(bytes.end(), batch->bytes.begin(), batch->bytes.end());
    contents.last_offset = header.last_offset();
  }
  return make_error(ErrorCode::kBusy, "the upload was stopped").at(log_.directory());
}

/// An index entry is stored with its marker, which may be in any later segment.
Result<std::vector<AbortedRange>> SegmentUploader::aborted_in(std::size_t index, Offset from,
                                                              Offset end) const {
  const SegmentList& list = *state_.list;
  std::vector<AbortedRange> aborted;
  for (std::size_t i = list.next_with_aborted(index, end); i < list.segments.size();
       i = list.next_with_aborted(i + 1, end)) {
    ONCELOG_TRY_ASSIGN(const auto indexes, list.segments[i]->indexes());
    indexes->txn->for_each_overlap(from, end, [&aborted](const AbortedTxn& txn) {
      aborted.push_back({txn.producer_id, txn.first_offset, txn.last_offset});
    });
  }
  std::ranges::sort(aborted, {}, &AbortedRange::first_offset);
  return aborted;
}

/// This is the state that a truncation would leave. It is the local snapshot if that is valid.
Result<std::vector<std::byte>> SegmentUploader::snapshot_after(std::size_t index, Offset end) {
  using Checkpoint = DerivedFileWriter::Checkpoint;
  ONCELOG_TRY_ASSIGN(Checkpoint now,
                     run_and_wait<Checkpoint>(log_.route(), [this]() -> Result<Checkpoint> {
                       ONCELOG_TRY(check_not_cancelled(log_, stop_));
                       return log_.make_checkpoint();
                     }));
  Sidecar state = with_producers(std::move(now.sidecar), now.producers);
  const Offset next_base = state_.list->segments[index + 1]->base_offset();
  state.sealed.clear();
  for (std::size_t i = 0; i <= index; ++i)
    state.sealed.push_back(state_.list->segments[i]->summary());
  state.active = {};
  state.active.segment.base_offset = state.active.offset = next_base;
  RecoverOptions options = recover_options_of(state_.options);
  options.now_ms = services_.io().clock().wall_ms();
  options.is_tiered = true;
  const OffsetIndex offsets(next_base, options.segment_index_bytes);
  const TimeIndex times(next_base, options.segment_index_bytes);
  const TxnIndex txns(next_base);
  RewindSource source{log_.directory(), state, offsets, times, txns};
  source.has_later_batches = true;
  ONCELOG_TRY_ASSIGN(const RewoundLog rewound, rewind_log(files_, source, end, options));
  return encode_producer_snapshot(restore_producers(rewound.state.producers, end));
}

Result<SegmentUploader::Contents> SegmentUploader::read(File& file, std::size_t index, Offset from,
                                                        Offset end) {
  Contents contents;
  contents.end_offset = end;
  ONCELOG_TRY(scan(file, *state_.list->segments[index], from, contents));
  if (contents.table.blocks.empty()) {
    return make_error(ErrorCode::kOffsetGap,
                      "the log has no batch to upload below offset " + std::to_string(end))
        .at(file.path())
        .with_offset(from);
  }
  ONCELOG_TRY_ASSIGN(contents.table.aborted, aborted_in(index, from, end));
  ONCELOG_TRY_ASSIGN(contents.snapshot, snapshot_after(index, end));
  ONCELOG_TRY_ASSIGN(contents.last_batch, read_last_batch(log_, contents.last_offset));
  ONCELOG_TRY(wait_for_status(
      log_.route(), [this](const Done& done) { done(check_not_cancelled(log_, stop_)); }));
  return contents;
}

Status SegmentUploader::put(const std::string& name, const ObjectSource& source) {
  if (earlier_.size_of(name) != source.size) ONCELOG_TRY(bucket_.put(name, source));
  objects_.push_back({name, source.size});
  return {};
}

Status SegmentUploader::put_batches(File& file, const RemoteSegment& segment,
                                    const Contents& contents) {
  std::vector<std::byte> bytes;
  const auto read_block = [&](const RemoteBlock& block) -> Status {
    bytes.resize(static_cast<std::size_t>(block.bytes));
    ONCELOG_TRY_ASSIGN(const std::size_t count,
                       file.read_at(contents.begin + block.position, bytes));
    if (count == bytes.size() && xxh3_64(bytes) == block.hash) return {};
    return make_error(ErrorCode::kDamaged, "two reads of the segment returned different bytes")
        .at(file.path(), contents.begin + block.position)
        .with_offset(block.first_offset);
  };
  Status local;
  const auto chunk = [&](std::size_t index) -> Result<std::span<const std::byte>> {
    if (index >= contents.table.blocks.size()) return std::span<const std::byte>();
    if (local.ok()) local = read_block(contents.table.blocks[index]);
    ONCELOG_TRY(local);
    return std::span<const std::byte>(bytes);
  };
  Status sent =
      put(segment.name + std::string(kBatchesSuffix), {segment.bytes, contents.crc, chunk});
  return local.ok() ? sent : local_failure(std::move(local).error());
}

Status SegmentUploader::find_earlier_objects(const RemoteManifest& manifest, Offset from) {
  if (log_.manifest_copy().sync()->last_result().ok()) return {};
  ONCELOG_TRY_ASSIGN(earlier_, ObjectListing::read(bucket_, manifest, from - 1));
  return {};
}

Status SegmentUploader::upload(std::size_t index, RemoteManifest& next, Offset end) {
  RemoteSegment segment;
  segment.end_offset = std::min(end, state_.list->segments[index + 1]->base_offset());
  // Another replica may have the missing records, or the operator may still restore them.
  if (!state_.is_sole || log_.damage().lost_offsets() > 0)
    ONCELOG_TRY(check_no_gap(log_, *state_.list, next.end, segment.end_offset));
  // Its own descriptor keeps the file readable if retention deletes it.
  const auto file = files_.open(state_.list->segments[index]->path(".log"), OpenMode::kRead);
  if (!file.ok()) return local_failure(file.error());
  const Result<Contents> contents = read(**file, index, next.end, segment.end_offset);
  if (!contents.ok()) return local_failure(contents.error());

  const std::vector<RemoteBlock>& blocks = contents->table.blocks;
  // Only the log start offset can be inside a batch.
  segment.base_offset = std::min(next.end, blocks.front().first_offset);
  if (segment.base_offset < next.end && !next.segments.empty()) {
    return make_error(ErrorCode::kRemoteCorrupt, "the manifest ends inside a batch of the log")
        .at(bucket_.url_of(kManifestObject))
        .with_offset(next.end);
  }
  segment.bytes = blocks.back().position + blocks.back().bytes;
  segment.largest_timestamp =
      std::ranges::max(blocks, {}, &RemoteBlock::largest_timestamp).largest_timestamp;
  segment.upload_ms = std::max<TimestampMs>(0, services_.io().clock().wall_ms());
  const std::vector<std::byte> table = encode_block_table(contents->table);
  segment.table_hash = xxh3_64(table);
  segment.snapshot_hash = xxh3_64(contents->snapshot);
  segment.name = remote_segment_name(segment.base_offset, next.serial + 1,
                                     object_id_of(segment, next.writer_epoch, log_.directory()));
  ONCELOG_TRY(put_batches(**file, segment, *contents));
  ONCELOG_TRY(put(segment.name + std::string(kBlockTableSuffix), ObjectSource::of(table)));
  ONCELOG_TRY(
      put(segment.name + std::string(kSnapshotSuffix), ObjectSource::of(contents->snapshot)));
  next.last_batch = contents->last_batch;
  extend_manifest(next, std::move(segment), state_.epochs);
  return {};
}

/// Another leader may have rolled at other offsets, so one segment can become several.
Result<RemoteManifest> SegmentUploader::replace(const RemoteManifest& manifest,
                                                const RemoteSegment& lost) {
  ONCELOG_TRY(find_earlier_objects(manifest, lost.base_offset));
  RemoteManifest front = manifest;
  truncate_manifest(front,
                    std::max({lost.base_offset, manifest.start, state_.local.local_start.offset}));
  // The old objects remain listed for the records that are not local, but their snapshot is later.
  if (!front.segments.empty() && front.end > lost.base_offset)
    front.segments.back().snapshot_hash = 0;
  while (front.end < lost.end_offset) {
    const std::optional<std::size_t> index = state_.next_upload(front.end);
    ONCELOG_ASSERT(index.has_value());
    ONCELOG_TRY(upload(*index, front, lost.end_offset));
  }
  ONCELOG_TRY(confirm());
  RemoteManifest next = manifest;
  std::erase_if(next.segments,
                [&](const RemoteSegment& one) { return one.end_offset <= front.end; });
  next.segments.insert(next.segments.begin(), front.segments.begin(), front.segments.end());
  return next;
}

Status SegmentUploader::confirm() const {
  const std::string& first = objects_.front().key;
  ONCELOG_TRY_ASSIGN(const std::vector<ObjectEntry> listed,
                     bucket_.list(first.substr(0, first.find('.'))));
  for (const ObjectEntry& object : objects_) {
    const auto found = std::ranges::lower_bound(listed, object.key, {}, &ObjectEntry::key);
    if (found != listed.end() && found->key == object.key && found->size == object.size) continue;
    return make_error(ErrorCode::kRemoteUnavailable,
                      "the bucket acknowledged the object, but does not list it with " +
                          std::to_string(object.size) + " bytes")
        .at(bucket_.url_of(object.key));
  }
  return {};
}

}  // namespace oncelog
