// Replays the end of a log up to a truncation offset.
//
// A truncation needs the producers, the indexes and the summary that the log had at that offset.
// Reading whole batches from the start of the log would always give them, but a failover truncates
// thousands of logs by a few batches each. So the rewind tries three sources, cheapest first:
//
//   starts at                 reads          is used if
//   the sidecar's checkpoint  batch headers  the checkpoint is in the active segment, at or below
//                                            the offset, and the segment's header chain matches
//   a snapshot                batch headers  the header chain of each segment from there matches
//   the same snapshot         whole batches  a chain differs, so that a segment is corrupt
//
// The header chain is a hash of all batch headers of a segment, kept in memory since the appends.
// It is known only for the whole segment, so a header scan also reads the headers that will be
// removed. Markers are always read whole, because their type is in the record. The snapshot is the
// newest intact one at a base offset that has every producer known to be older. Without one, the
// replay starts at the first segment.
//
// The last source lets a truncation remove corruption. It succeeds only if the fault is in the
// removed batches: otherwise the new summary would be computed from corrupt bytes and hide them. A
// batch's CRC covers neither its base offset nor its leader epoch, so each kept batch must also
// continue the previous offset and have the epoch that the log lists. Where it cannot be confirmed
// that way, a removed batch has to explain why the chain differs.
#include "recovery/analysis/rewind.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "index/producer_snapshot.h"
#include "recovery/analysis/rebuilt_transactions.h"
#include "recovery/analysis/replay.h"
#include "recovery/analysis/segment_build.h"
#include "recovery/plan/deleted_gap.h"
#include "recovery/plan/sidecar_match.h"
#include "recovery/plan/verified_reader.h"
#include "storage/base/assert.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

constexpr std::size_t kHeaderScanChunkBytes = 4096;
/// A truncation reads at most this much of the later segments to look for markers.
constexpr std::int64_t kRemovedScanBytesMax = 1 << 20;

/// Whether the snapshot at `offset` has every producer that is known to have written below it. A
/// Kafka broker that lost its snapshots writes empty ones.
bool has_all_producers(ProducerList snapshot, Offset offset, const ProducerList& current) {
  constexpr auto kId = &ProducerList::value_type::first;
  std::ranges::sort(snapshot, {}, kId);
  return std::ranges::all_of(current, [&](const ProducerList::value_type& producer) {
    const ProducerEntry& entry = producer.second;
    const bool is_older = (entry.has_open_txn() && entry.txn_first_offset < offset) ||
                          (entry.batch_count > 0 && entry.cached().front().last_offset < offset);
    return !is_older || std::ranges::binary_search(snapshot, producer.first, {}, kId);
  });
}

/// Restores the cached batches that are older than the snapshot, which holds one per producer.
void restore_duplicate_windows(const ProducerList& current, ProducerState& replayed) {
  for (const auto& [id, before] : current) {
    const std::optional<ProducerEntry> entry = replayed.find(id);
    if (!entry || entry->epoch != before.epoch || entry->batch_count == 0) continue;
    ProducerEntry longer = *entry;
    longer.batch_count = 0;
    for (const ProducerBatch& batch : before.cached()) {
      if (batch.last_offset <= entry->cached().back().last_offset) longer.add(batch);
    }
    const bool is_longer = longer.batch_count > entry->batch_count &&
                           longer.cached().back().last_offset == entry->cached().back().last_offset;
    if (is_longer) replayed.replace_batches(id, longer);
  }
}

std::vector<SidecarSegment> summaries_up_to(const Sidecar& state, Offset offset) {
  std::vector<SidecarSegment> kept = state.sealed;
  kept.push_back(state.active.segment);
  std::erase_if(kept, [offset](const SidecarSegment& one) { return one.base_offset > offset; });
  ONCELOG_ASSERT(!kept.empty());
  return kept;
}

/// Rewinds a log to an offset in or after the last of `segments`.
class Rewinder {
 public:
  Rewinder(FileSystem& files, const RewindSource& source, std::span<const SidecarSegment> segments,
           Offset offset, const RecoverOptions& options)
      : files_(files), source_(source), segments_(segments), offset_(offset), options_(options) {}

  Result<RewoundLog> run();

 private:
  /// Continues `build_` and `replay_` through a segment. False: the result cannot be trusted.
  using Scan = Result<bool> (Rewinder::*)(const SidecarSegment&);

  void begin_replay(Offset offset, TimestampMs now_ms, bool skips_segments);
  Result<bool> replay_from_checkpoint();
  Result<bool> replay_from_snapshot(Scan scan);
  Result<bool> scan_headers(const SidecarSegment& segment);
  Result<bool> scan_batches(const SidecarSegment& segment);
  Result<bool> is_fault_removed(VerifiedReader& reader) const;
  std::optional<LeaderEpoch> listed_epoch(const BatchHeader& header) const;
  bool has_other_epoch(const BatchHeader& header) const;
  void note_offsets(const BatchHeader& header);
  void note_removed(const BatchHeader& header);
  bool has_marker_of(ProducerId id) const { return removed_markers_.contains(id); }
  bool read_other_removed();
  Status add(const ScannedBatch& batch);
  Result<std::optional<ProducerList>> load_snapshot(Offset offset) const;
  Status adopt_snapshots_up_to(Offset offset);
  using Searched = std::unordered_map<ProducerId, OngoingTxn*>;
  Status find_first_batches(std::span<OngoingTxn> txns) const;
  Status search_segment(const SidecarSegment& segment, Searched& searched) const;
  Error corrupt_kept_batch(Error fault) const;
  Result<ProducerState> finish_producers();
  Result<std::unique_ptr<TxnIndex>> stored_aborts_below(Offset end) const;
  Result<RewoundLog> finish();
  SegmentBuildOptions index_options() const {
    return {options_.index_interval_bytes, options_.segment_index_bytes};
  }
  std::string path_of(FileKind kind, Offset offset) const {
    return source_.directory + '/' + file_name(kind, offset);
  }

  FileSystem& files_;
  const RewindSource& source_;
  const std::span<const SidecarSegment> segments_;
  const Offset offset_;
  const RecoverOptions& options_;
  std::span<const Offset> snapshots_;  // those still to be adopted
  std::optional<Replay> replay_;
  Offset exact_from_ = INT64_MAX;  // a transaction that begins here or later has its first batch
  std::optional<SegmentBuild> build_;  // of the segment being scanned
  std::vector<AbortedTxn> aborted_;    // likewise
  Offset last_scanned_ = kNoOffset;    // the last segment of which all headers were read
  Offset next_read_ = 0;  // the offset after the last batch that was read, kept or removed
  bool has_gap_ = false;  // before one of those batches
  std::unordered_set<ProducerId> removed_markers_;  // their producers, by those headers
};

Result<RewoundLog> Rewinder::run() {
  ONCELOG_TRY_ASSIGN(const bool has_checkpoint, replay_from_checkpoint());
  if (has_checkpoint) return finish();
  ONCELOG_TRY_ASSIGN(const bool headers_match, replay_from_snapshot(&Rewinder::scan_headers));
  if (!headers_match) ONCELOG_TRY(replay_from_snapshot(&Rewinder::scan_batches).status());
  return finish();
}

void Rewinder::begin_replay(Offset offset, TimestampMs now_ms, bool skips_segments) {
  next_read_ = offset;
  has_gap_ = false;
  replay_.emplace(ReplayOptions{options_.producers, now_ms, offset_, skips_segments});
  replay_->set_live_base(segments_.front().base_offset);
  exact_from_ = INT64_MAX;
}

/// Possible only in the active segment, whose index entries below the checkpoint are in memory.
Result<bool> Rewinder::replay_from_checkpoint() {
  const Offset base = segments_.back().base_offset;
  if (base != source_.state.active.segment.base_offset) return false;
  ONCELOG_TRY_ASSIGN(const SidecarFindings stored, read_sidecar(files_, source_.directory));
  if (!stored.sidecar) return false;
  const SidecarCheckpoint& at = stored.sidecar->active;
  if (at.segment.base_offset != base || at.offset > offset_) return false;
  begin_replay(at.offset, 0, true);
  replay_->adopt(stored.sidecar->producers, at.offset, true);
  exact_from_ = base;
  build_.emplace(at.segment, source_.offset_index.copy_below(at.offset),
                 source_.time_index.copy_below(at.offset), index_options());
  const TxnIndex& txns = source_.txn_index;
  for (std::size_t i = 0; i < txns.size() && txns.entry(i).last_offset < at.offset; ++i)
    aborted_.push_back(txns.entry(i));
  return scan_headers(segments_.back());
}

Result<bool> Rewinder::replay_from_snapshot(Scan scan) {
  const std::vector<Offset>& all = source_.state.snapshots;
  std::size_t first = segments_.size() - 1;
  for (; first > 0; --first) {
    const Offset base = segments_[first].base_offset;
    if (!std::ranges::binary_search(all, base)) continue;
    ONCELOG_TRY_ASSIGN(auto snapshot, load_snapshot(base));
    if (snapshot && has_all_producers(std::move(*snapshot), base, source_.state.producers)) break;
  }
  snapshots_ = {std::ranges::lower_bound(all, segments_[first].base_offset), all.end()};
  begin_replay(segments_[first].base_offset, options_.now_ms, first > 0);
  for (std::size_t i = first; i < segments_.size(); ++i) {
    const Offset base = segments_[i].base_offset;
    if (i > first && is_deleted_gap(end_offset_of(segments_[i - 1]), base, source_.state.log_start))
      replay_->forget();
    build_.emplace(base, index_options());
    aborted_.clear();
    if (base == offset_) break;
    ONCELOG_TRY_ASSIGN(const bool is_trusted, (this->*scan)(segments_[i]));
    if (!is_trusted) return false;
  }
  ONCELOG_TRY(adopt_snapshots_up_to(build_->next_offset()));
  return true;
}

/// Continues past the truncation offset, because the header chain is known only for the end.
Result<bool> Rewinder::scan_headers(const SidecarSegment& segment) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files_.open(path_of(FileKind::kLog, segment.base_offset), OpenMode::kRead));
  const SidecarSegment known = build_->summary();
  VerifiedReader reader(
      *file, segment,
      {.headers_only = true, .chunk_bytes = kHeaderScanChunkBytes, .after = &known});
  while (true) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (reader.fault()) return false;
    ONCELOG_TRY_ASSIGN(const auto batch, std::move(next));
    if (!batch) {
      last_scanned_ = segment.base_offset;
      return true;
    }
    if (batch->header.last_offset() >= offset_) {
      note_removed(batch->header);
    } else if (batch->header.is_control()) {
      SegmentScanner whole(*file, {.begin = batch->position,
                                   .end = batch->end(),
                                   .segment_base = segment.base_offset,
                                   .chunk_bytes = kHeaderScanChunkBytes});
      ONCELOG_TRY_ASSIGN(const auto marker, whole.next());
      // The header chain covers the first read, not this one.
      if (!marker || marker->header.base_offset != batch->header.base_offset ||
          marker->header.leader_epoch != batch->header.leader_epoch)
        return false;
      ONCELOG_TRY(add(*marker));
    } else {
      ONCELOG_TRY(add(*batch));
    }
  }
}

/// Succeeds if the corruption is only in the batches that are removed.
Result<bool> Rewinder::scan_batches(const SidecarSegment& segment) {
  const std::string path = path_of(FileKind::kLog, segment.base_offset);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files_.open(path, OpenMode::kRead));
  VerifiedReader reader(*file, segment);
  const auto corrupt = [&](const std::string& what, std::int64_t position, Offset offset) {
    return corrupt_kept_batch(
        make_error(ErrorCode::kDamaged, what).at(path, position).with_offset(offset));
  };
  bool keeps_unconfirmed = false;  // an offset after a gap, or an epoch that the log does not list
  while (build_->next_offset() < offset_ && reader.position() < segment.size) {
    const Offset expected = build_->next_offset();
    const Result<std::optional<ScannedBatch>> next = reader.next();
    if (const std::optional<SegmentFault>& fault = reader.fault())
      return corrupt(fault->error.message, fault->error.position, fault->error.offset);
    ONCELOG_TRY_ASSIGN(const auto batch, next);
    if (!batch) break;
    const BatchHeader& header = batch->header;
    if (header.last_offset() >= offset_) {
      // The CRC does not cover the base offset, so this batch may really be below the truncation.
      if (header.base_offset == expected && has_other_epoch(header)) return true;
      if (header.base_offset == expected) break;
      return corrupt("base offset " + std::to_string(header.base_offset) + " cannot be confirmed",
                     batch->position, expected);
    }
    // The CRC does not cover the epoch, and the new header chain would hide a change of it.
    const LeaderEpoch epoch = header.leader_epoch;
    if (has_other_epoch(header)) {
      return corrupt("it was not appended in leader epoch " + std::to_string(epoch),
                     batch->position, expected);
    }
    keeps_unconfirmed = keeps_unconfirmed || header.base_offset != expected ||
                        (epoch != kNoLeaderEpoch && !listed_epoch(header));
    ONCELOG_TRY(add(*batch));
  }
  if (!keeps_unconfirmed) return true;
  ONCELOG_TRY_ASSIGN(const bool is_explained, is_fault_removed(reader));
  if (is_explained) return true;
  const Error& error = reader.fault()->error;
  return corrupt(error.message, error.position, error.offset);
}

/// Reads the batches that are removed. False if the header chain differs and none of them explains
/// that, so that a kept one may have changed.
Result<bool> Rewinder::is_fault_removed(VerifiedReader& reader) const {
  while (true) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (reader.fault()) return reader.fault()->error.position >= build_->summary().size;
    ONCELOG_TRY_ASSIGN(const auto batch, std::move(next));
    if (!batch || has_other_epoch(batch->header)) return true;
  }
}

/// The first entry moves with the log start offset, which may be inside the batch.
std::optional<LeaderEpoch> Rewinder::listed_epoch(const BatchHeader& header) const {
  const LeaderEpochCache& epochs = source_.state.epochs;
  const std::optional<LeaderEpoch> at_base = epochs.epoch_at(header.base_offset);
  return at_base ? at_base : epochs.epoch_at(header.last_offset());
}

bool Rewinder::has_other_epoch(const BatchHeader& header) const {
  const LeaderEpoch epoch = header.leader_epoch;
  return epoch != kNoLeaderEpoch && listed_epoch(header).value_or(epoch) != epoch;
}

void Rewinder::note_offsets(const BatchHeader& header) {
  has_gap_ = has_gap_ || header.base_offset > next_read_;
  next_read_ = header.next_offset();
}

void Rewinder::note_removed(const BatchHeader& header) {
  note_offsets(header);
  if (header.is_control()) removed_markers_.insert(header.producer_id);
}

/// Returns whether every removed batch has been read.
bool Rewinder::read_other_removed() {
  std::int64_t bytes_left = kRemovedScanBytesMax;
  if (source_.has_later_batches) return false;
  for (const SidecarSegment& segment : summaries_up_to(source_.state, INT64_MAX)) {
    if (segment.base_offset <= last_scanned_ || segment.last_offset < offset_) continue;
    bytes_left -= segment.size;
    if (bytes_left < 0) return false;
    const auto file = files_.open(path_of(FileKind::kLog, segment.base_offset), OpenMode::kRead);
    if (!file.ok()) return false;
    VerifiedReader reader(**file, segment,
                          {.headers_only = true, .chunk_bytes = kHeaderScanChunkBytes});
    while (true) {
      const Result<std::optional<ScannedBatch>> next = reader.next();
      if (!next.ok() || reader.fault()) return false;
      const std::optional<ScannedBatch>& batch = *next;
      if (!batch) break;
      if (batch->header.last_offset() >= offset_) note_removed(batch->header);
    }
    last_scanned_ = segment.base_offset;
  }
  return true;
}

Status Rewinder::add(const ScannedBatch& batch) {
  ONCELOG_TRY(adopt_snapshots_up_to(batch.header.base_offset));
  note_offsets(batch.header);
  build_->add(batch);
  replay_->add(batch, aborted_);
  return {};
}

/// Returns nothing if the snapshot is missing or corrupt.
Result<std::optional<ProducerList>> Rewinder::load_snapshot(Offset offset) const {
  Result<ProducerList> list =
      load_producer_snapshot(files_, path_of(FileKind::kSnapshot, offset), offset);
  if (list.ok()) return std::optional<ProducerList>(std::move(list).value());
  const ErrorCode code = list.error().code;
  if (code != ErrorCode::kDamaged && code != ErrorCode::kNotFound) return list.error();
  return std::optional<ProducerList>();
}

Status Rewinder::adopt_snapshots_up_to(Offset offset) {
  for (; !snapshots_.empty() && snapshots_.front() <= offset; snapshots_ = snapshots_.subspan(1)) {
    ONCELOG_TRY_ASSIGN(const auto snapshot, load_snapshot(snapshots_.front()));
    if (snapshot) replay_->adopt(*snapshot, snapshots_.front(), false);
  }
  return {};
}

/// The replay has skipped the batches before its checkpoint or snapshot, so they are searched here.
Status Rewinder::find_first_batches(std::span<OngoingTxn> txns) const {
  Searched searched;
  for (OngoingTxn& txn : txns) {
    if (txn.first_offset < std::max(exact_from_, replay_->live_base()))
      searched.emplace(txn.producer_id, &txn);
  }
  for (const SidecarSegment& whole : segments_) {
    // Corruption in the batches that are removed must not matter.
    const SidecarSegment segment = &whole == &segments_.back() ? build_->summary() : whole;
    const auto may_hold = [&](const Searched::value_type& one) {
      return one.second->first_offset <= segment.last_offset;
    };
    if (segment.base_offset < replay_->live_base() || std::ranges::none_of(searched, may_hold))
      continue;
    const Status read = search_segment(segment, searched);
    if (!read.ok() && read.error().code == ErrorCode::kDamaged)
      return corrupt_kept_batch(read.error());
    ONCELOG_TRY(read);
  }
  for (const auto& [id, txn] : searched)
    txn->first_offset = kNoOffset;
  return {};
}

/// Removes the transactions that it finds from `searched`. A corrupt header can hide a batch, and
/// only the end of the segment shows that. So the search ends early only if each transaction has a
/// batch at its first offset.
Status Rewinder::search_segment(const SidecarSegment& segment, Searched& searched) const {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files_.open(path_of(FileKind::kLog, segment.base_offset), OpenMode::kRead));
  VerifiedReader reader(*file, segment,
                        {.headers_only = true, .chunk_bytes = kHeaderScanChunkBytes});
  bool has_moved = false;
  while (!searched.empty()) {
    ONCELOG_TRY_ASSIGN(const auto batch, reader.next());
    if (!batch) return {};
    const BatchHeader& header = batch->header;
    if (!header.is_transactional() || header.is_control()) continue;
    const auto txn = searched.find(header.producer_id);
    if (txn == searched.end() || header.next_offset() <= txn->second->first_offset) continue;
    has_moved = has_moved || header.base_offset != txn->second->first_offset;
    txn->second->first_offset = header.base_offset;
    searched.erase(txn);
  }
  return has_moved ? reader.finish() : Status();
}

Error Rewinder::corrupt_kept_batch(Error fault) const {
  fault.message = "cannot truncate to offset " + std::to_string(offset_) +
                  ", because an earlier batch is corrupt: " + fault.message;
  return fault;
}

/// Completes the replayed producers with what the log knew before the truncation.
Result<ProducerState> Rewinder::finish_producers() {
  const bool knows_removed = read_other_removed();
  const ProducerList& known = source_.state.producers;
  const Offset first_base = segments_.front().base_offset;
  const Offset end = build_->next_offset();
  // A log that ends below its start offset restarts without these segments.
  if (const Offset start = std::min(source_.state.log_start, offset_); end < start)
    replay_->set_live_base(start);
  const std::vector<OngoingTxn> known_open = open_transactions_of(known);
  const auto keeps_markers = [&](ProducerId id) { return knows_removed && !has_marker_of(id); };
  const RebuiltLog log{
      .directory = source_.directory,
      .options = options_,
      .first_base = first_base,
      .stored_start = source_.stored_log_start,
      .end = end,
      .has_gap = has_gap_ || (knows_removed && next_read_ < source_.state.active.offset),
      .known_open = known_open,
      .is_known_ended = keeps_markers,
      .find_first_batches = [this](std::span<OngoingTxn> txns) {
        return find_first_batches(txns);
      }};
  ONCELOG_TRY(settle_transactions(files_, log, *replay_));
  ProducerState producers = replay_->take_state();
  restore_duplicate_windows(known, producers);
  restore_deleted_producers(known, first_base, end, keeps_markers, producers);
  producers.inherit_expiry([&known](ProducerId id) { return find_producer(known, id); });
  return producers;
}

/// The entries of the last segment. None if its .txnindex is missing or corrupt.
Result<std::unique_ptr<TxnIndex>> Rewinder::stored_aborts_below(Offset end) const {
  const SidecarSegment& last = segments_.back();
  const Offset base = last.base_offset;
  if (base == source_.state.active.segment.base_offset) return source_.txn_index.copy_below(end);
  if (last.aborted_hash == 0 || end == base) return std::make_unique<TxnIndex>(base);
  const auto bytes =
      read_whole_file(files_, path_of(FileKind::kTxnIndex, base),
                      static_cast<std::int64_t>(last.aborted_count * kTxnIndexEntryBytes));
  if (bytes.ok()) {
    const Result<std::unique_ptr<TxnIndex>> index = TxnIndex::decode(*bytes, base);
    if (index.ok() && matches_aborted(last, **index)) return (*index)->copy_below(end);
  } else if (bytes.error().code != ErrorCode::kNotFound &&
             bytes.error().code != ErrorCode::kDamaged) {
    return bytes.error();
  }
  return std::make_unique<TxnIndex>(base);
}

Result<RewoundLog> Rewinder::finish() {
  const Offset end = build_->next_offset();
  RewoundLog out;
  out.offset_index = build_->take_offset_index();
  out.time_index = build_->take_time_index();
  out.txn_index = std::make_unique<TxnIndex>(segments_.back().base_offset);
  for (const AbortedTxn& txn : aborted_)
    out.txn_index->append(txn);
  // The stored .txnindex can differ from the replayed one, because it can name removed records.
  // Prefer the stored entries, so that the new sidecar also matches the old file. But if there are
  // fewer of them, as after Kafka's cleaner, use the replayed ones: an active segment needs all.
  ONCELOG_TRY_ASSIGN(std::unique_ptr<TxnIndex> stored, stored_aborts_below(end));
  SidecarSegment replayed;
  set_aborted(replayed, *out.txn_index);
  if (stored->size() >= aborted_.size() && !matches_aborted(replayed, *stored))
    out.txn_index = std::move(stored);
  ONCELOG_TRY_ASSIGN(const ProducerState producers, finish_producers());

  Sidecar& state = out.state;
  state.log_start = source_.state.log_start;
  state.sealed.assign(segments_.begin(), segments_.end() - 1);
  state.active = source_.state.active;
  state.active.segment = build_->summary();
  set_aborted(state.active.segment, *out.txn_index);
  state.epochs = source_.state.epochs;
  state.epochs.truncate_from_end(end);
  state.active.offset = end;
  state.active.last_stable_offset =
      std::min(end, producers.txns().first_unstable(state.log_start).value_or(end));
  state.producers = list_producers(producers);
  state.recent_batches = source_.state.recent_batches;
  state.recent_batches.truncate(end);
  state.snapshots = source_.state.snapshots;
  std::erase_if(state.snapshots, [end](Offset snapshot) { return snapshot > end; });
  return out;
}

}  // namespace

void restore_deleted_producers(const ProducerList& known, Offset first_base, Offset end,
                               const std::function<bool(ProducerId)>& has_no_later_marker,
                               ProducerState& replayed) {
  for (const auto& [id, before] : known) {
    if (replayed.producers().find(id) != nullptr) continue;
    // An open transaction that began below `end` shows that all markers are earlier.
    const bool stays_open = before.has_open_txn() && before.txn_first_offset < end;
    if (!stays_open && before.coordinator_epoch != kNoCoordinatorEpoch && !has_no_later_marker(id))
      continue;
    ProducerEntry entry = before;
    while (entry.batch_count > 0 && entry.cached().back().last_offset >= end)
      --entry.batch_count;
    if (entry.batch_count > 0 && entry.cached().back().last_offset >= first_base) continue;
    if (entry.batch_count < before.batch_count) {
      if (entry.batch_count == 0) continue;
      entry.last_timestamp = entry.cached().back().timestamp;
    }
    if (!stays_open) entry.txn_first_offset = kNoOffset;
    replayed.restore(id, entry);
  }
}

Result<RewoundLog> rewind_to_segment(FileSystem& files, const RewindSource& source,
                                     Offset base_offset, const RecoverOptions& options) {
  const std::vector<SidecarSegment> kept = summaries_up_to(source.state, base_offset);
  return Rewinder(files, source, kept, base_offset, options).run();
}

Result<RewoundLog> rewind_log(FileSystem& files, const RewindSource& source, Offset offset,
                              const RecoverOptions& options) {
  std::vector<SidecarSegment> kept = summaries_up_to(source.state, offset);
  while (true) {
    ONCELOG_TRY_ASSIGN(RewoundLog log, Rewinder(files, source, kept, offset, options).run());
    kept.pop_back();
    // Recovery without a sidecar drops an empty segment after a gap, so the log cannot end in one.
    const SidecarSegment& last = log.state.active.segment;
    if (last.size > 0 || kept.empty() || last.base_offset <= end_offset_of(kept.back())) return log;
  }
}

}  // namespace oncelog
