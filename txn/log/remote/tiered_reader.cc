// Chooses the tier for each read, and starts over if records have moved between them meanwhile.
#include "txn/log/remote/tiered_reader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

/// The offset that a special timestamp names, if that depends on the tiers.
std::optional<Offset> tier_boundary(TimestampMs timestamp, const LogOffsets& offsets) {
  if (timestamp == kEarliestTimestamp) return offsets.log_start;
  if (timestamp == kEarliestLocalTimestamp) return offsets.local_start;
  if (timestamp == kLatestTieredTimestamp)
    return offsets.remote_end > offsets.log_start ? offsets.remote_end - 1 : kNoOffset;
  if (timestamp == kEarliestPendingTimestamp)
    return offsets.remote_end < offsets.local_start ? kNoOffset : offsets.remote_end;
  return std::nullopt;
}

}  // namespace

TieredReader::Tiers TieredReader::current() const {
  const OffsetSnapshot local = view_.offsets();
  Tiers tiers{
      local,
      copy_.get(),
      {local.local_start.offset, local.last_stable, local.high_watermark, local.durable_end,
       local.written_end, local.acknowledged_end, local.unsynced_end, local.local_start.offset}};
  if (tiers.copy == nullptr) return tiers;
  LogOffsets& offsets = tiers.offsets;
  offsets.log_start = std::min(tiers.copy->start, local.high_watermark);
  offsets.last_stable = std::max(offsets.log_start, local.last_stable);
  offsets.remote_end = std::min(tiers.copy->end, local.written_end);
  offsets.local_start = std::max(offsets.log_start, local.local_start.offset);
  tiers.intact_start =
      std::max(offsets.local_start, std::min(damaged_end_.load(), offsets.remote_end));
  return tiers;
}

/// Does nothing unless `offset` is uploaded.
void TieredReader::use_bucket_for(Offset offset) const {
  const ManifestCopy::Ptr copy = copy_.get();
  const RemoteSegment* const segment = copy ? find_remote_segment(*copy, offset) : nullptr;
  if (segment == nullptr) return;
  Offset known = damaged_end_;
  while (known < segment->end_offset &&
         !damaged_end_.compare_exchange_weak(known, segment->end_offset)) {
  }
}

/// The gaps of an intact log are in the bucket too.
void TieredReader::on_local_error(const Error& error, Offset offset) const {
  if (is_file_damage(error) || (error.code == ErrorCode::kOffsetGap && !damage_.integrity().ok()))
    use_bucket_for(offset);
}

LeaderEpochCache TieredReader::epochs() const {
  LeaderEpochCache epochs = metadata_.copy_epochs();
  const ManifestCopy::Ptr copy = copy_.get();
  if (copy == nullptr) return epochs;
  epochs = merge_epochs(*copy, epochs);
  epochs.truncate_from_start(copy->start);
  return epochs;
}

Result<FetchPage> TieredReader::fetch(const FetchRequest& request, FetchBuffer& buffer,
                                      DiskAccess& access) const {
  if (!copy_.is_tiered()) {
    Result<FetchPage> page = local_.fetch(request, buffer, access);
    if (!copy_.is_tiered()) return page;
  }
  for (Tiers tiers = current();;) {
    Result<FetchPage> page = fetch_tiered(tiers, request, buffer, access);
    if (access.has_missed) return page;
    const Tiers before = std::exchange(tiers, current());
    const bool is_deleted = request.offset < tiers.offsets.log_start;
    if (tiers.is_remote(request.offset) != before.is_remote(request.offset) && !page.ok()) continue;
    if (page.ok() && before.is_remote(request.offset) &&
        (is_deleted || page->next_offset > tiers.offsets.log_end))
      continue;
    if (page.ok()) {
      page->log_start = before.offsets.log_start;
      page->last_stable_offset = std::max(page->last_stable_offset, page->log_start);
    }
    return page;
  }
}

Result<FetchPage> TieredReader::fetch_tiered(const Tiers& tiers, const FetchRequest& request,
                                             FetchBuffer& buffer, DiskAccess& access) const {
  const LogOffsets& offsets = tiers.offsets;
  const Offset end = std::max(offsets.log_end, limit_of(request.isolation, tiers.local));
  // The local reader decides about offsets past the end, because the log may have grown.
  if (tiers.local.open && request.offset < offsets.log_start) {
    return make_error(ErrorCode::kOffsetOutOfRange, "offset out of range: log start offset " +
                                                        std::to_string(offsets.log_start) +
                                                        ", log end offset " + std::to_string(end))
        .at(metadata_.directory())
        .with_offset(request.offset);
  }
  const bool is_remote = tiers.is_remote(request.offset);
  if (!is_remote || request.offset >= offsets.local_start) {
    Result<FetchPage> local = local_.fetch(request, buffer, access);
    if (local.ok()) return local;
    on_local_error(local.error(), request.offset);
    if (!is_remote) return local;
    access.has_missed = false;
  }
  ONCELOG_TRY_ASSIGN(FetchPage page, remote(tiers).fetch(request, buffer, access,
                                                         limit_of(request.isolation, tiers.local)));
  page.high_watermark = offsets.high_watermark;
  page.last_stable_offset = offsets.last_stable;
  page.log_end = offsets.log_end;
  return page;
}

void TieredReader::load(Offset offset, const Done& done) const {
  const Tiers tiers = current();
  if (!tiers.local.open)
    return done(make_error(ErrorCode::kNotOpen, "the log is closed").at(metadata_.directory()));
  tiers.is_remote(offset) ? remote(tiers).load(offset, done) : done({});
}

Status TieredReader::load(Offset offset) const {
  const Tiers tiers = current();
  if (!tiers.local.open)
    return make_error(ErrorCode::kNotOpen, "the log is closed").at(metadata_.directory());
  return tiers.is_remote(offset) ? remote(tiers).load(offset) : Status();
}

Result<TimestampOffset> TieredReader::offset_for_timestamp(TimestampMs timestamp,
                                                           Isolation isolation) const {
  // A local search would not notice the records that recovery has skipped.
  if (const auto list = copy_.is_tiered() ? view_.segments() : nullptr) {
    for (const DamagedRange& range : list->damaged) {
      use_bucket_for(range.first_offset);
      use_bucket_for(range.last_offset);
    }
  }
  for (Tiers tiers = current();;) {
    Result<TimestampOffset> found = search(tiers, timestamp, isolation);
    if (tiers.copy == nullptr) return found;
    const Tiers before = std::exchange(tiers, current());
    // A record that moved to the bucket meanwhile may have been missed in both tiers.
    const bool is_final = found.ok() && found->offset >= tiers.offsets.log_start &&
                          found->offset < before.intact_start && timestamp != kMaxTimestamp;
    if (is_final || (tiers.intact_start == before.intact_start &&
                     tiers.offsets.log_start == before.offsets.log_start))
      return found;
  }
}

Result<TimestampOffset> TieredReader::search(const Tiers& tiers, TimestampMs timestamp,
                                             Isolation isolation) const {
  const LogOffsets& offsets = tiers.offsets;
  if (tiers.copy == nullptr || !tiers.local.open)
    return local_.offset_for_timestamp(timestamp, isolation);
  if (const std::optional<Offset> offset = tier_boundary(timestamp, offsets))
    return TimestampOffset{*offset, kNoTimestamp,
                           epochs().epoch_at(*offset).value_or(kNoLeaderEpoch)};
  if (timestamp == kLatestTimestamp) {
    return TimestampOffset{std::max(limit_of(isolation, tiers.local), offsets.log_start),
                           kNoTimestamp, epochs().latest().value_or(EpochEntry{}).epoch};
  }
  TimestampMs wanted = timestamp;
  if (tiers.is_remote(offsets.log_start) && (timestamp >= 0 || timestamp == kMaxTimestamp)) {
    const RemoteReader reader = remote(tiers);
    if (timestamp == kMaxTimestamp) {
      wanted = std::max<TimestampMs>(0, reader.largest_timestamp());
      const std::shared_ptr<const SegmentList> list = view_.segments();
      for (const std::shared_ptr<LogSegment>& segment : list->segments)
        wanted = std::max(wanted, segment->largest_timestamp());
    }
    const DecompressLimits limits{metadata_.copy_options().decompressed_bytes_max};
    ONCELOG_TRY_ASSIGN(const TimestampOffset found, reader.find(wanted, limits));
    if (found.offset >= limit_of(isolation, tiers.local)) return TimestampOffset{};
    if (found.offset != kNoOffset) return found;
  }
  Result<TimestampOffset> found =
      local_.offset_for_timestamp(wanted, isolation, tiers.intact_start);
  if (!found.ok()) {
    const Error& error = found.error();
    on_local_error(error, std::max(tiers.intact_start, segment_of(error).value_or(error.offset)));
  }
  return found;
}

}  // namespace oncelog
