// Fetch by offset: selects the segments, batches and aborted transactions.
//
// A reader takes no lock of the append path. It takes the offset snapshot, then the segment list,
// reads, and starts over if the generation has changed. Only whole batches are returned: a batch
// that extends past the isolation level's limit is withheld.
//
// `fetch_once` limits the range by isolation level, and visits its segments. In each,
// `SegmentReader::read` finds a position in the offset index, reads into the caller's buffer and
// checks the batches. File ranges, legacy batches, wrong indexes and corruption take another path,
// `SegmentReader::scan`.
//
// For `read_committed`, `collect_aborted` then lists the aborted transactions. Each segment records
// the lowest first offset of the transactions aborted in it, so a fetch loads only relevant
// `.txnindex` files.
#include "txn/log/read/log_reader.h"

#include <algorithm>
#include <utility>

#include "txn/log/read/fetch_page_builder.h"
#include "txn/log/read/segment_reader.h"
#include "txn/log/read/timestamp_search.h"

namespace oncelog {
namespace {

constexpr int kTriesMax = 1000;  // removals are rare, so this only prevents a livelock

Error out_of_range(const OffsetSnapshot& offsets, Offset offset, const std::string& directory) {
  return make_error(ErrorCode::kOffsetOutOfRange, "offset out of range: log start offset " +
                                                      std::to_string(offsets.local_start.offset) +
                                                      ", log end offset " +
                                                      std::to_string(offsets.written_end))
      .at(directory)
      .with_offset(offset);
}

/// A corrupt range or a gap, at which a fetch must stop before the log end.
struct Barrier {
  Offset first = 0;
  Offset last = 0;
  enum class Kind : std::uint8_t { kGap, kCorrupt, kUndecided };
  Kind kind = Kind::kGap;
};

std::optional<Barrier> next_barrier(const SegmentList& list,
                                    const std::vector<CorruptSegment>& corrupt,
                                    const FetchRequest& request) {
  const Offset offset = request.offset;
  std::optional<Barrier> nearest;
  const auto unconfirmed = std::ranges::find_if(corrupt, [offset](const CorruptSegment& one) {
    return one.unconfirmed_end > std::max(offset, one.base_offset);
  });
  if (unconfirmed != corrupt.end())
    nearest = Barrier{unconfirmed->base_offset, unconfirmed->unconfirmed_end - 1,
                      Barrier::Kind::kCorrupt};
  const auto take = [&](const auto& ranges, Barrier::Kind kind) {
    const auto next =
        std::partition_point(ranges.begin(), ranges.end(),
                             [offset](const auto& range) { return range.last_offset < offset; });
    if (next == ranges.end() || (nearest && nearest->first <= next->first_offset)) return;
    nearest = Barrier{next->first_offset, next->last_offset, kind};
  };
  take(list.gaps, Barrier::Kind::kGap);
  take(list.damaged, Barrier::Kind::kCorrupt);
  if (request.isolation == Isolation::kReadCommitted || request.verdicts)
    take(list.undecided, Barrier::Kind::kUndecided);
  return nearest;
}

Error barrier_error(const Barrier& barrier, Offset offset, const std::string& directory) {
  if (barrier.kind == Barrier::Kind::kUndecided) {
    return make_error(ErrorCode::kDamaged,
                      "the outcome of a transaction at offsets " + std::to_string(barrier.first) +
                          " to " + std::to_string(barrier.last) +
                          " is unknown, because the batches after them are corrupt")
        .at(directory)
        .with_offset(offset);
  }
  if (barrier.kind == Barrier::Kind::kCorrupt) {
    return make_error(ErrorCode::kDamaged, "offsets " + std::to_string(barrier.first) + " to " +
                                               std::to_string(barrier.last) + " are corrupt")
        .at(directory)
        .with_offset(offset);
  }
  return make_error(ErrorCode::kOffsetGap, "missing segment for offsets " +
                                               std::to_string(barrier.first) + " to " +
                                               std::to_string(barrier.last))
      .at(directory)
      .with_offset(barrier.last + 1);
}

/// The end of a page, and the size of a first batch that did not fit.
struct Gathered {
  Offset next_offset = 0;
  std::int64_t bytes_needed = 0;
};

/// Adds whole batches, segment by segment, until `stop` or until the page is full. `place`
/// identifies the requested offset.
Result<Gathered> gather(std::span<const std::shared_ptr<LogSegment>> segments,
                        const FetchRequest& request, Offset stop, FetchPageBuilder::Place place,
                        FetchPageBuilder& page, std::vector<SegmentFault>& faults) {
  Gathered gathered{request.offset, 0};
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const LogSegment& segment = *segments[i];
    if (segment.base_offset() >= std::min(stop, end_offset_of(request))) break;
    place.segment_base = segment.base_offset();
    const std::optional<std::int64_t> begin = i == 0 ? page.position_of(place) : 0;
    if (segment.size() > 0) {
      ONCELOG_TRY_ASSIGN(const SegmentRead read,
                         SegmentReader(segment, request, stop, page).read(begin));
      if (read.fault) faults.push_back(*read.fault);
      if (read.position >= 0) {
        gathered.next_offset = page.next_offset();
        place.position = read.position;
        place.offset = gathered.next_offset;
        page.set_end(place);
      }
      gathered.bytes_needed = read.bytes_needed;
      if (page.count() == 0) {  // skip a compaction gap that ends at a withheld batch
        gathered.next_offset = std::max(gathered.next_offset, std::min(read.withheld_from, stop));
      }
      if (read.full || read.stopped) break;
    }
    // This segment is exhausted, so the reader can continue at the next one even if the page is
    // empty.
    const bool last = i + 1 == segments.size();
    const Offset segment_end = last ? stop : std::min(segments[i + 1]->base_offset(), stop);
    gathered.next_offset = std::max(gathered.next_offset, segment_end);
  }
  return gathered;
}

/// Adds the aborted transactions that overlap the page, sorted by first offset. An index entry is
/// stored with its marker, which may be in any later segment.
Status collect_aborted(const SegmentList& list, std::size_t first_segment, Offset from,
                       FetchPageBuilder& page) {
  const Offset to = page.next_offset();
  std::vector<AbortedRange>& aborted = page.aborted();
  for (std::size_t i = list.next_with_aborted(first_segment, to); i < list.segments.size();
       i = list.next_with_aborted(i + 1, to)) {
    ONCELOG_TRY_ASSIGN(const ReadableSegmentPtr open, page.open(*list.segments[i], true));
    open->indexes->txn->for_each_overlap(from, to, [&](const AbortedTxn& txn) {
      aborted.push_back({txn.producer_id, txn.first_offset, txn.last_offset});
    });
  }
  std::sort(aborted.begin(), aborted.end(), [](const AbortedRange& a, const AbortedRange& b) {
    return a.first_offset < b.first_offset;
  });
  return {};
}

/// Where the log lists no epoch, any is accepted unless the segment is known to be corrupt.
Status verify_epochs(const LeaderEpochCache& epochs, const SegmentList& list,
                     const std::vector<CorruptSegment>& corrupt, const FetchPageBuilder& page) {
  if (page.count() == 0) return {};
  // Most pages are within one epoch, and then need no search for each batch.
  const std::optional<LeaderEpoch> first = epochs.epoch_at(page.header(0).base_offset);
  const bool has_one_epoch = first && first == epochs.epoch_at(page.next_offset() - 1);
  for (std::size_t i = 0; i < page.count(); ++i) {
    const BatchHeader& header = page.header(i);
    if (has_one_epoch && header.leader_epoch == first) continue;
    std::optional<LeaderEpoch> entry = epochs.epoch_at(header.base_offset);
    if (!entry) entry = epochs.epoch_at(header.last_offset());  // the log starts inside the batch
    const LeaderEpoch listed = entry.value_or(kNoLeaderEpoch);
    if (header.leader_epoch == listed || header.leader_epoch == kNoLeaderEpoch) continue;
    const LogSegment& segment = *list.segments.at(list.floor(header.base_offset));
    if (listed == kNoLeaderEpoch &&
        std::ranges::count(corrupt, segment.base_offset(), &CorruptSegment::base_offset) == 0)
      continue;
    return make_error(ErrorCode::kDamaged,
                      "the batch has leader epoch " + std::to_string(header.leader_epoch) +
                          ", but was appended in epoch " + std::to_string(listed))
        .at(segment.path(".log"))
        .with_offset(header.base_offset);
  }
  return {};
}

}  // namespace

/// One read of a consistent state of the log.
struct LogReader::Attempt {
  const OffsetSnapshot offsets;
  const std::shared_ptr<const SegmentList> list;
  DiskAccess& access;
  Offset end = kUnlimited;  ///< of the batches to return
  /// Corruption that did not make the read fail. A concurrent removal can cause it too.
  std::vector<SegmentFault> faults = {};
};

Error LogReader::report_failure(const char* operation, const OffsetSnapshot& offsets,
                                Error error) const {
  Error failure = busy_if_reloading(offsets, std::move(error));
  damage_.on_read_error(operation, failure);
  return failure;
}

Result<FetchPage> LogReader::fetch(const FetchRequest& request, FetchBuffer& buffer,
                                   DiskAccess& access) const {
  for (int i = 0;; ++i) {
    Attempt attempt{view_.offsets(), view_.segments(), access};
    const OffsetSnapshot& offsets = attempt.offsets;
    if (!offsets.open || !attempt.list) {
      return make_error(ErrorCode::kNotOpen, "the log is closed").at(directory());
    }
    Result<FetchPage> page = fetch_once(request, buffer, attempt);
    if (access.has_missed) return access.miss();
    if (request.isolation == Isolation::kUnsynced && page.ok() &&
        page->next_offset > std::max(offsets.acknowledged_end, request.offset))
      view_.note_exposed(page->next_offset);
    if (view_.generation() != offsets.generation && i < kTriesMax) continue;
    if (!page.ok()) return report_failure("fetch", offsets, std::move(page).error());
    bool has_learned = false;
    for (const SegmentFault& fault : attempt.faults) {
      // A finding during a reload is not remembered, but the page may have a batch that has moved.
      if (offsets.reloading && fault.unconfirmed_end > fault.error.offset)
        return report_failure("fetch", offsets, fault.error);
      if (!offsets.reloading && damage_.on_finding("fetch", fault.error, fault.unconfirmed_end))
        has_learned = true;
    }
    // The page may have batches of the corrupt segment that were not verified.
    if (!has_learned) return page;
  }
}

Result<FetchPage> LogReader::fetch_once(FetchRequest request, FetchBuffer& buffer,
                                        Attempt& attempt) const {
  const OffsetSnapshot& offsets = attempt.offsets;
  const SegmentList& list = *attempt.list;
  const Offset visible_end = limit_of(request.isolation, offsets);
  if (request.offset < offsets.local_start.offset ||
      request.offset > std::max(offsets.written_end, visible_end))
    return out_of_range(offsets, request.offset, directory());
  if (!request.file_ranges_only) request.range_check = RangeCheck::kNever;
  const bool stops = request.stop_at_file_end && request.offset < offsets.file_end;
  const Offset limit = std::min({visible_end, attempt.end, stops ? offsets.file_end : kUnlimited});
  FetchPageBuilder builder(buffer, request, attempt.access);
  Gathered gathered{request.offset, 0};
  std::size_t first = 0;
  if (request.offset < std::min(limit, end_offset_of(request))) {
    first = list.floor(request.offset);
    const bool has_segment = first < list.segments.size();
    const std::vector<CorruptSegment> corrupt =
        damage_.corrupt_segments(has_segment ? list.segments[first]->base_offset() : kUnlimited);
    const std::optional<Barrier> barrier = next_barrier(list, corrupt, request);
    if (barrier && barrier->first <= request.offset) {
      return barrier_error(*barrier, request.offset, directory());
    }
    if (!has_segment) return out_of_range(offsets, request.offset, directory());
    const Offset stop = barrier ? std::min(barrier->first, limit) : limit;
    const FetchPageBuilder::Place place{view_.id(), offsets.generation, request.offset, 0, 0};
    if (!corrupt.empty()) {
      request.verify_crc = request.verify_epochs = true;
      request.range_check = RangeCheck::kAlways;
    } else if (request.range_check == RangeCheck::kWhenInDoubt &&
               damage_.is_read_repeated(request.offset)) {
      request.range_check = RangeCheck::kAlways;
      // A later attempt would not count as repeated.
      attempt.access.may_verify_ranges = true;
    }
    ONCELOG_TRY_ASSIGN(gathered, gather(std::span(list.segments).subspan(first), request, stop,
                                        place, builder, attempt.faults));
    const Status epochs = request.verify_epochs
                              ? verify_epochs(metadata_.copy_epochs(), list, corrupt, builder)
                              : Status{};
    if (!epochs.ok()) {
      if (epochs.error().offset == builder.header(0).base_offset) return epochs.error();
      // As before any other corrupt batch, the page ends here.
      attempt.faults.push_back({InvalidReason::kHeader, epochs.error()});
      attempt.end = epochs.error().offset;
      return fetch_once(request, buffer, attempt);
    }
  }
  if (builder.count() > 0 && request.verdicts) {
    ONCELOG_TRY(add_verdicts(offsets, request.offset, builder));
  } else if (builder.count() > 0 && request.isolation == Isolation::kReadCommitted) {
    ONCELOG_TRY(collect_aborted(list, first, request.offset, builder));
  }
  if (request.isolation != Isolation::kReadCommitted) builder.aborted().clear();
  FetchPage page = builder.finish();
  page.next_offset = gathered.next_offset;
  page.bytes_needed = gathered.bytes_needed;
  page.log_start = offsets.local_start.offset;
  page.high_watermark = offsets.high_watermark;
  page.last_stable_offset = offsets.last_stable;
  page.log_end = offsets.written_end;
  return page;
}

Status LogReader::add_verdicts(const OffsetSnapshot& offsets, Offset from,
                               FetchPageBuilder& page) const {
  // Query the undecided transactions first, so that one that aborts between the two queries appears
  // in the second. Its marker may be in a segment that was created after the page was read.
  std::vector<OngoingTxn> undecided;
  if (page.next_offset() > offsets.last_stable) {
    if (!page.access().may_wait()) return page.access().miss();
    ONCELOG_TRY_ASSIGN(undecided, undecided_txns_());
  }
  const std::shared_ptr<const SegmentList> list = view_.segments();
  const std::size_t first = list ? list->floor(from) : 0;
  if (!list || first == list->segments.size())
    return make_error(ErrorCode::kBusy, "the log was truncated during the fetch; retry")
        .at(directory());
  ONCELOG_TRY(collect_aborted(*list, first, from, page));
  page.assign_verdicts(undecided);
  return {};
}

std::int64_t LogReader::file_bytes_from(Offset offset, std::int64_t limit) const {
  const std::shared_ptr<const SegmentList> list = view_.segments();
  const std::size_t first = list ? list->floor(offset) : 0;
  if (!list || first >= list->segments.size()) return limit;
  std::int64_t bytes = 0;
  for (std::size_t i = first; i < list->segments.size() && bytes < limit; ++i) {
    const LogSegment& segment = *list->segments[i];
    std::int64_t size = segment.size();
    if (const ReadableSegmentPtr open = segment.if_open(i == first)) {
      if (open->tail != nullptr) size = std::min(size, open->tail->stored_end());
      if (i == first) size -= std::min(size, open->indexes->offset->range_of(offset).begin);
    }
    bytes += size;
  }
  return std::min(bytes, limit);
}

Result<TimestampOffset> LogReader::offset_for_timestamp(TimestampMs timestamp, Isolation isolation,
                                                        Offset from) const {
  const OffsetSnapshot offsets = view_.offsets();
  const Offset start = std::max(from, offsets.local_start.offset);
  const std::shared_ptr<const SegmentList> list = view_.segments();
  if (!offsets.open || !list)
    return make_error(ErrorCode::kNotOpen, "the log is closed").at(directory());
  const Offset limit = limit_of(isolation, offsets);
  const LeaderEpochCache epochs = metadata_.copy_epochs();
  if (timestamp == kLatestTimestamp) {
    const std::optional<EpochEntry> latest = epochs.latest();
    return TimestampOffset{limit, kNoTimestamp, latest ? latest->epoch : kNoLeaderEpoch};
  }
  if (timestamp == kEarliestTimestamp || timestamp == kEarliestLocalTimestamp)
    return TimestampOffset{start, kNoTimestamp, epochs.epoch_at(start).value_or(kNoLeaderEpoch)};
  if (timestamp == kLatestTieredTimestamp || timestamp == kEarliestPendingTimestamp)
    return TimestampOffset{};
  if (timestamp < 0 && timestamp != kMaxTimestamp) {
    return make_error(ErrorCode::kInvalidArgument,
                      "unknown special timestamp: " + std::to_string(timestamp));
  }
  DecompressLimits limits;
  limits.batch_bytes_max = metadata_.copy_options().decompressed_bytes_max;
  Result<TimestampOffset> found = timestamp == kMaxTimestamp
                                      ? find_maximum(*list, start, limits)
                                      : find_at_or_after(*list, timestamp, start, limits);
  if (!found.ok()) {
    // A segment may have been removed during the read. Search the remaining ones.
    if (view_.offsets().generation != offsets.generation)
      return offset_for_timestamp(timestamp, isolation, from);
    return report_failure("timestamp lookup", offsets, std::move(found).error());
  }
  if (found->offset >= limit) return TimestampOffset{};  // not visible at this isolation level
  if (found->offset == kNoOffset) return found;
  const std::vector<CorruptSegment> corrupt =
      damage_.corrupt_segments(list->segments.front()->base_offset());
  const std::optional<Barrier> barrier =
      next_barrier(*list, corrupt, {.offset = found->offset, .isolation = Isolation::kLogEnd});
  if (barrier && barrier->first <= found->offset)
    return barrier_error(*barrier, found->offset, directory());
  // The CRC does not cover the batch's own epoch.
  if (found->leader_epoch != kNoLeaderEpoch)
    found->leader_epoch = epochs.epoch_at(found->offset).value_or(found->leader_epoch);
  return found;
}

}  // namespace oncelog
