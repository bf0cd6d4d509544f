// Decides which indexes of a segment are kept and which are rebuilt.
//
// The transaction index is the hard case. An entry has a producer id, the first offset of an
// aborted transaction, the offset of its marker, and the last stable offset (LSO) after it. The
// file has no checksum, and a missing entry shows aborted records to `read_committed` consumers, so
// it cannot be trusted. But it cannot be required to equal the index that a replay rebuilds either.
// It was written when the log had other batches, so `verify` would call intact logs corrupt.
//
// `explains` therefore accepts these differences. An offset is *removed* if no batch contains it,
// and a file is *confirmed* if it matches the segment's summary in the recovery checkpoint
// (sidecar).
//
//   The stored file             Legal if                              Cause
//   lacks an entry              the transaction has no record left,   Kafka's cleaner drops the
//                               and see below                         entry before the marker
//   has an additional entry     its abort marker exists, and its      compaction or retention
//                               first offset is removed               removed all the records
//   has a lower first offset    the stored offset is removed          they removed the first
//     or LSO                                                          batches of a transaction
//   has a higher first offset   the rebuilt offset is removed from    replay began at a snapshot
//     or LSO                    inside the log, and no record of the  with an open transaction,
//                               transaction precedes the stored one   since compacted away
//   lacks an entry, or has a    as above, with the batches below the  the file has a rebuilt
//     higher first offset       log start offset counted as removed;  transaction without its
//     or LSO                    only for inspection                   deleted batches
//   has a higher first offset   it is the first remaining batch of    a compacted log has rebuilt
//     or LSO, where the         that transaction or, for the LSO, of  the transaction without its
//     rebuilt one is below the  any; or the LSO is marker + 1; for    deleted segments
//     first segment             inspection, also if it is below the
//                               log start offset
//   differs from a rebuilt      the file is confirmed                 replay began at a snapshot
//     entry whose first offset                                        with an open transaction,
//     or LSO is below the                                             whose first segment has
//     first segment                                                   since been deleted
//   has a higher LSO where      it is the start of a later            a Kafka follower opens all
//     replay has marker + 1     transaction in the segment, or is     transactions of a fetch
//                               removed                               before it ends any
//
// Recovery accepts a lacking entry only in a sealed segment, and only if the log has no sidecar or
// the file is confirmed. Inspection accepts it if any one of those three holds. Finally, a file
// that differs from the rebuilt index must not contradict its summary. Any other difference is
// corruption, and the rebuilt index replaces the file. A repair that removes the sidecar also
// replaces each file whose entries are legal only because it is confirmed.
//
// For example, a transaction has batches at offsets 10 and 20, and is aborted at 30. If retention
// has deleted the segment with offset 10, a replay without a snapshot finds the first offset 20.
// The stored 10 is legal, because no batch contains it. A stored 25 would expose the batch at 20.
#include "recovery/analysis/index_recovery.h"

#include <algorithm>
#include <array>

#include "index/sidecar_file.h"
#include "recovery/analysis/replay.h"
#include "recovery/plan/verified_reader.h"
#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

SegmentBuildOptions build_options(const RecoverOptions& options) {
  return {options.index_interval_bytes, options.segment_index_bytes};
}

std::unique_ptr<TxnIndex> make_txn_index(Offset base, const std::vector<AbortedTxn>& entries) {
  auto index = std::make_unique<TxnIndex>(base);
  for (const AbortedTxn& entry : entries)
    index->append(entry);
  return index;
}

/// The leading entries that agree with the checkpoint's largest timestamp, from which the index
/// continues. Neither an index file nor a batch header is protected by a CRC when it is read.
std::unique_ptr<TimeIndex> make_time_index(const SidecarSegment& checkpoint,
                                           const std::vector<TimeIndexEntry>& entries,
                                           const RecoverOptions& options) {
  auto index = std::make_unique<TimeIndex>(checkpoint.base_offset, options.segment_index_bytes);
  for (const TimeIndexEntry& entry : entries) {
    if (entry.timestamp < 0 || entry.timestamp > checkpoint.largest_timestamp) break;
    if (entry.offset > checkpoint.largest_timestamp_offset) break;
    index->maybe_append(entry.timestamp, entry.offset, true);
  }
  return index;
}

/// Continues at `checkpoint` with the entries below it. Nothing if an index is invalid.
std::optional<SegmentBuild> build_from_entries(const SidecarSegment& checkpoint,
                                               const OffsetIndexCheck& offsets,
                                               const TimeIndexCheck& times,
                                               const RecoverOptions& options) {
  if (offsets.fault() || times.fault()) return std::nullopt;
  auto index = std::make_unique<OffsetIndex>(checkpoint.base_offset, options.segment_index_bytes);
  for (const OffsetIndexEntry& entry : offsets.entries()) {
    if (entry.position >= checkpoint.size || entry.offset > checkpoint.last_offset) break;
    if (!index->is_full()) index->append(entry.offset, entry.position);
  }
  return SegmentBuild(checkpoint, std::move(index),
                      make_time_index(checkpoint, times.entries(), options),
                      build_options(options));
}

/// Whether the summary `recorded` still describes the scanned segment or its beginning, and `file`
/// has other entries for that part than the summary recorded.
bool contradicts_summary(const TxnIndex& file, const SidecarSegment* recorded,
                         const SidecarSegment& scanned) {
  if (recorded == nullptr) return false;
  const bool is_prefix =
      recorded->headers_hash == scanned.headers_hash ||
      (recorded->size < scanned.size && recorded->last_offset < scanned.last_offset);
  return is_prefix && !matches_aborted(*recorded, *file.copy_below(end_offset_of(*recorded)));
}

/// Returns the number of batches. If `reader` has a fault afterwards, discard `build`.
Result<std::int64_t> add_batches(VerifiedReader& reader, SegmentBuild& build) {
  for (std::int64_t count = 0;; ++count) {
    Result<std::optional<ScannedBatch>> next = reader.next();
    if (reader.fault()) return count;
    ONCELOG_TRY_ASSIGN(const auto batch, std::move(next));
    if (!batch) return count;
    build.add(*batch);
  }
}

/// False if `index` ends before `position`.
bool continue_index(std::vector<std::byte>& index, std::size_t position,
                    const std::vector<std::byte>& entries) {
  if (index.size() < position) return false;
  index.resize(position);
  index.insert(index.end(), entries.begin(), entries.end());
  return true;
}

/// Whether the entry's LSO is one that the batches in the segments can give without a snapshot.
bool is_stable_after_remaining_batches(const AbortedTxn& entry, const SegmentPass& pass) {
  return entry.last_stable_offset == entry.last_offset + 1 ||
         (entry.last_stable_offset < entry.last_offset &&
          std::ranges::binary_search(pass.txn_starts, entry.last_stable_offset));
}

}  // namespace

void SegmentPass::add(const ScannedBatch& batch) {
  build.add(batch);
  if (offset_check) offset_check->add(batch);
  if (time_check) time_check->add(batch);
  const BatchHeader& header = batch.header;
  if (!header.has_producer() || header.record_count == 0) return;
  if (!header.is_control()) {
    if (header.is_transactional() && header.last_offset() >= log_start &&
        open_records.try_emplace(header.producer_id, header.base_offset).second) {
      txn_starts.push_back(header.base_offset);
    }
    return;
  }
  const auto marker = marker_of(batch);
  if (!marker.ok() || !*marker) return;
  if ((*marker)->type == ControlType::kAbort) {
    abort_markers.emplace_back(header.base_offset, header.producer_id);
    const auto first = open_records.find(header.producer_id);
    if (first != open_records.end()) aborted_records.emplace(header.base_offset, first->second);
  }
  open_records.erase(header.producer_id);
}

Result<std::vector<std::byte>> IndexRecovery::read_derived(const std::string& name) const {
  return read_whole_file(files_, plan_.path_of(name), kDerivedFileBytesMax);
}

/// Leaves out most of the zeros of an index that Kafka has preallocated, by default with 10 MiB.
/// Recovery uses nothing that follows them.
Result<std::vector<std::byte>> IndexRecovery::read_index(const std::string& name) const {
  const bool checks_zeros =
      mode_ == AnalysisMode::kInspect && !plan_.options.trusts_sealed_segments;
  if (checks_zeros || plan_.sidecar.preallocated.empty()) return read_derived(name);
  constexpr std::size_t kWholeEntries = 2 * kTimeIndexEntryBytes;  // of both kinds
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files_.open(plan_.path_of(name), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  std::vector<std::byte> bytes;
  for (std::size_t size = 128 * kWholeEntries;
       std::cmp_less(size, stat.size) && stat.size <= kDerivedFileBytesMax; size *= 2) {
    const std::size_t done = bytes.size();
    bytes.resize(size);
    ONCELOG_TRY_ASSIGN(const std::size_t got, file->read_at(static_cast<std::int64_t>(done),
                                                            std::span(bytes).subspan(done)));
    if (done + got < size) break;
    if (slots_of(std::span(bytes).last(kWholeEntries), kTimeIndexEntryBytes).count == 0)
      return bytes;
  }
  return read_whole_file(*file, kDerivedFileBytesMax);
}

/// Reads an index and sets up its `check`. That stays empty if the file is missing, which an empty
/// `name` means. An oversized file gets a check that has already failed.
template <class Check>
Result<std::vector<std::byte>> IndexRecovery::start_check(const std::string& name, Offset base,
                                                          std::optional<Check>& check) const {
  if (name.empty()) return std::vector<std::byte>();
  Result<std::vector<std::byte>> bytes = read_index(name);
  if (bytes.ok()) check.emplace(*bytes, base);
  if (bytes.ok() || bytes.error().code != ErrorCode::kDamaged) return bytes;
  check.emplace(IndexFault{bytes.error().position, bytes.error().message});
  return std::vector<std::byte>();
}

Result<SegmentPass> IndexRecovery::begin_pass(std::size_t i) {
  const SegmentPlan& segment = plan_.segments[i];
  SegmentPass pass(SegmentBuild(segment.open.base_offset, build_options(plan_.options)));
  const Offset base = segment.open.base_offset;
  ONCELOG_TRY(start_check(segment.files.offset_index, base, pass.offset_check));
  ONCELOG_TRY(start_check(segment.files.time_index, base, pass.time_check));
  if (mode_ == AnalysisMode::kInspect) pass.log_start = plan_.checkpointed.log_start.value_or(0);
  pass.open_records.swap(open_records_);
  for (const auto& [producer_id, first] : pass.open_records)
    pass.txn_starts.push_back(first);
  std::ranges::sort(pass.txn_starts);
  // Indexes in the older Kafka form are accepted only when inspecting a log that oncelog has never
  // opened, which has no sidecar. Recovery rewrites them in the current form.
  const bool foreign_log = mode_ == AnalysisMode::kInspect && !plan_.sidecar.sidecar;
  if (foreign_log && pass.offset_check) pass.offset_check->accept_older_form();
  if (foreign_log && pass.time_check) pass.time_check->accept_older_form();
  return pass;
}

/// Takes the entries below the checkpoint from the index files and, if those are older, from the
/// sidecar. Nothing if some are missing or invalid.
Result<std::optional<SegmentBuild>> IndexRecovery::load_indexes_at_checkpoint(
    SegmentPlan& segment) {
  const SidecarSegment& summary = plan_.sidecar.sidecar->active.segment;
  const Offset base = summary.base_offset;
  std::optional<OffsetIndexCheck> offset_file;
  std::optional<TimeIndexCheck> time_file;
  IndexBytes bytes;
  ONCELOG_TRY_ASSIGN(bytes.offsets, start_check(segment.files.offset_index, base, offset_file));
  ONCELOG_TRY_ASSIGN(bytes.times, start_check(segment.files.time_index, base, time_file));
  segment.write_offset_index = offset_file && offset_file->fault();
  segment.write_time_index = time_file && time_file->fault();

  std::optional<SegmentBuild> build;
  if (offset_file && time_file)
    build = build_from_entries(summary, *offset_file, *time_file, plan_.options);
  const auto is_older = [&](const OffsetIndex& index) {
    return !index.is_full() && index.bytes_since_last_entry(summary.last_batch_position) >
                                   plan_.options.index_interval_bytes;
  };
  StoredSidecar stored = plan_.sidecar.stored;
  const bool files_suffice = build && !is_older(build->offset_index());
  if (!files_suffice) {
    const IndexBytes& later = plan_.sidecar.entries;
    const EntryCounts& first = stored.in_index_files;
    if (!continue_index(bytes.offsets, first.offsets * kOffsetIndexEntryBytes, later.offsets) ||
        !continue_index(bytes.times, first.times * kTimeIndexEntryBytes, later.times))
      return std::optional<SegmentBuild>();
    build = build_from_entries(summary, {bytes.offsets, base}, {bytes.times, base}, plan_.options);
    if (!build || is_older(build->offset_index())) return std::optional<SegmentBuild>();
  }
  const EntryCounts loaded{build->offset_index().size(), build->time_index().size()};
  if (files_suffice) {
    stored.in_index_files = stored.entries = loaded;
  } else if (loaded != stored.entries) {
    stored = {};
  }
  plan_.stored_sidecar = stored;
  return build;
}

/// Starts from the stored entries below the checkpoint; later entries are derived again. Without
/// them, the entries are rebuilt from the batch headers, or left out if those are corrupt.
Result<SegmentPass> IndexRecovery::begin_pass_at_checkpoint(std::size_t i) {
  SegmentPlan& segment = plan_.segments[i];
  const Offset base = segment.open.base_offset;
  ONCELOG_ASSERT(holds_checkpoint(base));
  ONCELOG_TRY_ASSIGN(std::optional<SegmentBuild> build, load_indexes_at_checkpoint(segment));
  if (!build) {
    const SidecarSegment& summary = plan_.sidecar.sidecar->active.segment;
    SegmentBuild rebuilt(base, build_options(plan_.options));
    VerifiedReader reader(*segment.open.log, summary, {.headers_only = true, .chunk_bytes = 4096});
    ONCELOG_TRY(add_batches(reader, rebuilt));
    plan_.unindexed_corruption = reader.fault();
    if (reader.fault()) rebuilt = SegmentBuild(base, build_options(plan_.options));
    std::vector<TimeIndexEntry> times;
    times.reserve(rebuilt.time_index().size());
    for (std::size_t k = 0; k < rebuilt.time_index().size(); ++k)
      times.push_back(rebuilt.time_index().entry(k));
    build.emplace(summary, rebuilt.take_offset_index(),
                  make_time_index(summary, times, plan_.options), build_options(plan_.options));
  }
  SegmentPass pass(*std::move(build));
  pass.from_beginning = false;
  skipped_batches_ = true;
  return pass;
}

void IndexRecovery::skip_segments() {
  open_records_.clear();
  skipped_batches_ = true;
}

Status IndexRecovery::finish_pass(std::size_t i, SegmentPass& pass, bool sealed) {
  SegmentPlan& segment = plan_.segments[i];
  const auto name = [&](FileKind kind) { return file_name(kind, segment.open.base_offset); };
  const bool empty = segment.summary.last_batch_position < 0;
  open_records_.swap(pass.open_records);
  skipped_batches_ |= segment.has_hole;
  if (sealed) pass.build.close_time_index();
  if (segment.has_hole) {
    // The files are not changed. The in-memory indexes let readers skip the corrupt range.
  } else if (pass.from_beginning) {
    const auto decide = [&](auto& check, std::size_t rebuilt_size, FileKind kind) {
      if (!check) {
        if (sealed && !empty) plan_.report.rebuilt.push_back(name(kind));
        return sealed && !empty;
      }
      const bool lost = sealed && check->entries().empty() && rebuilt_size > 0;
      if (check->fault() || lost) plan_.report.rebuilt.push_back(name(kind));
      return check->fault().has_value() || lost || check->zero_tail();
    };
    // A recovery that starts at the checkpoint rebuilds these indexes. A full scan must produce the
    // same files, or each would undo the other's work.
    const bool rolled_since = sealed && !empty && holds_checkpoint(segment.open.base_offset);
    if (pass.offset_check) pass.offset_check->finish();
    if (pass.time_check) pass.time_check->finish(sealed);
    segment.write_offset_index =
        decide(pass.offset_check, pass.build.offset_index().size(), FileKind::kOffsetIndex) ||
        rolled_since;
    segment.write_time_index =
        decide(pass.time_check, pass.build.time_index().size(), FileKind::kTimeIndex) ||
        rolled_since;
  } else {
    const auto report = [&](bool rebuilt, FileKind kind) {
      if (rebuilt) plan_.report.rebuilt.push_back(name(kind));
    };
    report(segment.write_offset_index, FileKind::kOffsetIndex);
    report(segment.write_time_index, FileKind::kTimeIndex);
    // The segment was rolled since the checkpoint, so its files need the entries of both parts.
    // Indexes that stayed preallocated would make each later recovery suspect another writer.
    const bool rewrites = sealed || !plan_.sidecar.preallocated.empty();
    segment.write_offset_index |= rewrites;
    segment.write_time_index |= rewrites;
  }
  segment.offset_index = pass.build.take_offset_index();
  segment.time_index = pass.build.take_time_index();
  ONCELOG_TRY(finish_txn_index(i, pass));
  set_aborted(segment.summary, *segment.txn_index);
  if (!segment.split_from.empty()) {  // the split deletes the original's indexes
    segment.write_offset_index = true;
    segment.write_time_index = true;
    segment.write_txn_index = !segment.txn_index->empty();
  }
  return {};
}

/// Whether the sidecar's checkpoint is in the segment with this base offset.
bool IndexRecovery::holds_checkpoint(Offset base) const {
  const std::optional<Sidecar>& sidecar = plan_.sidecar.sidecar;
  return sidecar && sidecar->active.segment.base_offset == base;
}

/// The active segment's indexes stay in memory, and a sealed segment's only if they must be
/// written. The last non-empty segment may still become the active one.
void IndexRecovery::release_indexes_below(std::size_t i) {
  for (std::size_t j = i; j-- > 0;) {
    SegmentPlan& segment = plan_.segments[j];
    if (segment.released) return;
    segment.released = true;
    if (segment.has_hole) continue;
    if (!segment.write_offset_index) segment.offset_index.reset();
    if (!segment.write_time_index) segment.time_index.reset();
    if (!segment.write_txn_index && !segment.files.is_mid_swap()) segment.txn_index.reset();
  }
}

Result<std::unique_ptr<TxnIndex>> IndexRecovery::read_txn_index(const std::string& name,
                                                                Offset base) const {
  ONCELOG_TRY_ASSIGN(const auto bytes, read_derived(name));
  return TxnIndex::decode(bytes, base);
}

Status IndexRecovery::finish_txn_index(std::size_t i, SegmentPass& pass) {
  SegmentPlan& segment = plan_.segments[i];
  const Offset base = segment.open.base_offset;
  std::unique_ptr<TxnIndex> file;
  if (!segment.files.txn_index.empty()) {
    Result<std::unique_ptr<TxnIndex>> decoded = read_txn_index(segment.files.txn_index, base);
    if (!decoded.ok() && decoded.error().code != ErrorCode::kDamaged) {
      return std::move(decoded).error();
    }
    if (decoded.ok()) {
      file = std::move(decoded).value();
    } else {
      pass.txn_fault = decoded.error().message;
      pass.txn_fault_position = decoded.error().position;
    }
  }
  if (!pass.from_beginning && file != nullptr) {
    // The file supplies the entries below the checkpoint; the scan derived those above it.
    std::vector<AbortedTxn> all;
    for (std::size_t k = 0; k < file->size(); ++k) {
      if (file->entry(k).last_offset < plan_.sidecar.sidecar->active.offset) {
        all.push_back(file->entry(k));
      }
    }
    all.insert(all.end(), pass.aborted.begin(), pass.aborted.end());
    pass.aborted = std::move(all);
  }
  std::unique_ptr<TxnIndex> rebuilt = make_txn_index(base, pass.aborted);
  if (segment.files.txn_index.empty()) file = std::make_unique<TxnIndex>(base);
  bool keep = false;
  if (file != nullptr) {
    ONCELOG_TRY_ASSIGN(keep, explains(*file, *rebuilt, pass));
  }
  // Corruption can change an offset to one that happens to be removed, which `explains` accepts.
  // Only the hash in the summary reveals that.
  if (keep && contradicts_summary(*file, recorded_summary(plan_.sidecar, base), segment.summary) &&
      file->encode() != rebuilt->encode()) {
    keep = false;
    pass.txn_fault = "entries changed after they were written";
  }
  if (!keep) {
    replace_txn_index(segment, std::move(rebuilt));
    return {};
  }
  segment.txn_index = std::move(file);
  if (pass.needs_summary) without_sidecar_.emplace_back(i, std::move(rebuilt));
  return {};
}

void IndexRecovery::replace_txn_index(SegmentPlan& segment, std::unique_ptr<TxnIndex> rebuilt) {
  segment.txn_index = std::move(rebuilt);
  segment.write_txn_index = true;
  plan_.report.rebuilt.push_back(file_name(FileKind::kTxnIndex, segment.open.base_offset));
}

void IndexRecovery::rebuild_indexes_that_need_sidecar() {
  for (auto& [i, rebuilt] : std::exchange(without_sidecar_, {})) {
    if (i >= plan_.segments_kept) break;
    set_aborted(plan_.segments[i].summary, *rebuilt);
    replace_txn_index(plan_.segments[i], std::move(rebuilt));
  }
}

/// Whether `offset` is inside the segments, but in no batch or below the log start offset. A
/// snapshot or a deleted batch may still name it.
Result<bool> IndexRecovery::was_removed(Offset offset) const {
  if (skipped_batches_ || offset < plan_.segments.front().open.base_offset) return false;
  if (mode_ == AnalysisMode::kInspect && offset < plan_.checkpointed.log_start.value_or(0))
    return true;
  ONCELOG_TRY_ASSIGN(const bool covered, plan_.is_covered_by_a_batch(offset));
  return !covered;
}

/// Whether two entries for the same marker differ only legally. In general, the lower of two
/// offsets must be one that no batch contains; the table at the top of this file has the cases.
Result<bool> IndexRecovery::explains_entry(const AbortedTxn& entry, const AbortedTxn& replayed,
                                           const SegmentPass& pass) const {
  const auto began_in_deleted_segment = [this](Offset derived) {
    return !skipped_batches_ && derived < plan_.segments.front().open.base_offset;
  };
  // A tiered log starts below its first local segment.
  const Offset log_start =
      plan_.checkpointed.log_start.value_or(plan_.segments.front().open.base_offset);
  const auto agree = [&](Offset stored, Offset derived) -> Result<bool> {
    if (stored == derived) return true;
    // The stored offset may have been that of the first remaining batch when it was written.
    if (mode_ == AnalysisMode::kInspect && began_in_deleted_segment(derived) && derived < stored &&
        stored < log_start)
      return true;
    if (stored > derived) return was_removed(derived);
    ONCELOG_TRY_ASSIGN(const bool covered, plan_.is_covered_by_a_batch(stored));
    return !covered;
  };
  if (entry.producer_id != replayed.producer_id) return false;
  const auto found = pass.aborted_records.find(entry.last_offset);
  const Offset first = found == pass.aborted_records.end() ? kNoOffset : found->second;
  if (first != kNoOffset && entry.first_offset > std::max(first, replayed.first_offset))
    return false;
  if (entry.first_offset != first || !began_in_deleted_segment(replayed.first_offset)) {
    ONCELOG_TRY_ASSIGN(const bool starts_agree, agree(entry.first_offset, replayed.first_offset));
    if (!starts_agree) return false;
  }
  if (began_in_deleted_segment(replayed.last_stable_offset) &&
      is_stable_after_remaining_batches(entry, pass))
    return true;
  // A Kafka follower opens all transactions of a fetch response before it completes any.
  if (replayed.last_stable_offset == entry.last_offset + 1 &&
      entry.last_stable_offset > replayed.last_stable_offset &&
      entry.last_stable_offset <= pass.build.summary().last_offset) {
    if (std::ranges::binary_search(pass.txn_starts, entry.last_stable_offset)) return true;
    ONCELOG_TRY_ASSIGN(const bool is_removed, was_removed(entry.last_stable_offset));
    if (is_removed) return true;
  }
  return agree(entry.last_stable_offset, replayed.last_stable_offset);
}

/// Whether the file matches the rebuilt index, allowing for compaction: an entry keeps the first
/// offset of removed records, and remains as long as its marker. Kafka's cleaner drops it earlier,
/// once the transaction has no records left.
Result<bool> IndexRecovery::explains(const TxnIndex& file, const TxnIndex& rebuilt,
                                     SegmentPass& pass) {
  // A cleaner drops entries only in sealed segments. But a repair can make a cleaned segment the
  // active one, and it removes the sidecar, so inspection accepts lacking entries there too.
  // Recovery is stricter, because it can restore them.
  const bool is_sealed = pass.build.summary().base_offset < plan_.segments.back().open.base_offset;
  const bool has_sidecar = plan_.sidecar.sidecar.has_value();
  // If the summary confirms the file, oncelog wrote it like this: in a compaction, or in a
  // truncation that had no snapshot to start from.
  const SidecarSegment& scanned = pass.build.summary();
  const SidecarSegment* const recorded = recorded_summary(plan_.sidecar, scanned.base_offset);
  const bool is_confirmed = recorded != nullptr && recorded->headers_hash == scanned.headers_hash &&
                            matches_aborted(*recorded, file);
  const bool may_omit_entries = mode_ == AnalysisMode::kInspect
                                    ? is_sealed || !has_sidecar || is_confirmed
                                    : is_sealed && (!has_sidecar || is_confirmed);
  for (std::size_t i = 0; i < rebuilt.size(); ++i) {
    const AbortedTxn entry = rebuilt.entry(i);
    const std::optional<AbortedTxn> saved = file.find(entry.last_offset);
    if (saved && saved->producer_id == entry.producer_id) continue;
    const bool has_records = skipped_batches_ || pass.aborted_records.contains(entry.last_offset);
    if (!saved && !has_records && may_omit_entries) continue;
    pass.txn_fault = "no entry for the abort at offset " + std::to_string(entry.last_offset);
    return false;
  }
  for (std::size_t i = 0; i < file.size(); ++i) {
    const AbortedTxn entry = file.entry(i);
    const std::optional<AbortedTxn> same = rebuilt.find(entry.last_offset);
    if (same && entry == *same) continue;
    pass.txn_fault = "entry " + std::to_string(i);
    pass.txn_fault_position = static_cast<std::int64_t>(i * kTxnIndexEntryBytes);
    if (!same) {  // then it is in the scanned range, or past the log end
      const std::pair<Offset, ProducerId> marker{entry.last_offset, entry.producer_id};
      if (!std::ranges::binary_search(pass.abort_markers, marker)) return false;
    }
    if (same) {
      // A snapshot can open a transaction of a deleted segment, whose marker was compacted away.
      const bool names_deleted = std::min(same->first_offset, same->last_stable_offset) <
                                 plan_.segments.front().open.base_offset;
      ONCELOG_TRY_ASSIGN(const bool explained, explains_entry(entry, *same, pass));
      if (explained) continue;
      if (!names_deleted || !is_confirmed || recorded->aborted_hash == 0) return false;
      pass.needs_summary = true;
    } else {
      ONCELOG_TRY_ASSIGN(const bool covered, plan_.is_covered_by_a_batch(entry.first_offset));
      if (covered) return false;
    }
  }
  pass.txn_fault.clear();
  pass.txn_fault_position = -1;
  return true;
}

/// Entries below the checkpoint cannot be derived from a scan that starts there, so the file must
/// have them. A crash during close can persist the sidecar without the index written with it.
Result<bool> IndexRecovery::check_aborted_at_checkpoint(std::size_t i) {
  const SidecarCheckpoint& checkpoint = plan_.sidecar.sidecar->active;
  const SegmentPlan& segment = plan_.segments[i];
  ONCELOG_ASSERT(holds_checkpoint(segment.open.base_offset));
  return check_aborted(segment, checkpoint.segment, checkpoint.offset);
}

/// Whether the entries of the file whose markers are below `end` are those of `listed`.
Result<bool> IndexRecovery::check_aborted(const SegmentPlan& segment, const SidecarSegment& listed,
                                          Offset end) {
  auto found = std::make_unique<TxnIndex>(listed.base_offset);
  if (!segment.files.txn_index.empty()) {
    const auto file = read_txn_index(segment.files.txn_index, listed.base_offset);
    if (!file.ok() && file.error().code != ErrorCode::kDamaged) return file.error();
    if (file.ok()) found = (*file)->copy_below(end);
  }
  if (matches_aborted(listed, *found)) return true;
  plan_.report.notes.push_back(file_name(FileKind::kTxnIndex, listed.base_offset) +
                               ": entries do not match the sidecar; scanning the whole log");
  return false;
}

/// The timestamp of a time index's last entry, which is its largest; nothing if the index is empty.
Result<std::optional<TimestampMs>> IndexRecovery::last_timestamp_in(const std::string& name) const {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files_.open(plan_.path_of(name), OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  std::array<std::byte, kTimeIndexEntryBytes> entry{};
  const auto entry_bytes = static_cast<std::int64_t>(entry.size());
  if (stat.size < entry_bytes) return std::optional<TimestampMs>();
  ONCELOG_TRY_ASSIGN(const std::size_t got, file->read_at(stat.size - entry_bytes, entry));
  if (got < entry.size()) return std::optional<TimestampMs>();
  return std::optional<TimestampMs>(load_be<TimestampMs>(entry));
}

/// Checks that the indexes exist and have plausible sizes. An offset or time index that fails is
/// rebuilt from this segment alone; a transaction index needs a scan of the whole log.
Result<bool> IndexRecovery::check_covered_indexes(std::size_t i, bool is_unchanged) {
  SegmentPlan& segment = plan_.segments[i];
  // A read-only load does not finish the swap, so it needs the transaction index in memory.
  if (mode_ == AnalysisMode::kInspect && segment.files.is_mid_swap()) return false;
  const auto size_of = [&](const std::string& name) -> Result<std::int64_t> {
    constexpr std::int64_t kMissing = -1;
    if (name.empty()) return kMissing;
    const Result<FileStat> stat = files_.stat(plan_.path_of(name));
    if (stat.ok()) return stat->size;
    if (stat.error().code == ErrorCode::kNotFound) return kMissing;
    return stat.error();
  };
  ONCELOG_TRY_ASSIGN(const std::int64_t txn_bytes, size_of(segment.files.txn_index));
  if (std::max<std::int64_t>(txn_bytes, 0) != std::int64_t{segment.summary.aborted_count} *
                                                  static_cast<std::int64_t>(kTxnIndexEntryBytes)) {
    plan_.report.notes.push_back(file_name(FileKind::kTxnIndex, segment.open.base_offset) +
                                 ": size does not match the sidecar; scanning the whole log");
    return false;
  }
  if (txn_bytes > 0) {
    ONCELOG_TRY_ASSIGN(const bool matches, check_aborted(segment, segment.summary, INT64_MAX));
    if (!matches) return false;
  }
  ONCELOG_TRY_ASSIGN(const std::int64_t offset_bytes, size_of(segment.files.offset_index));
  ONCELOG_TRY_ASSIGN(const std::int64_t time_bytes, size_of(segment.files.time_index));
  const auto fits = [&](std::int64_t bytes, std::size_t entry_bytes) {
    if (bytes < 0) return segment.summary.last_batch_position < 0;  // an empty segment needs none
    return bytes <= kDerivedFileBytesMax && bytes % static_cast<std::int64_t>(entry_bytes) == 0;
  };
  const bool offsets_fit = fits(offset_bytes, kOffsetIndexEntryBytes);
  bool times_fit = fits(time_bytes, kTimeIndexEntryBytes);
  const bool reads_times = time_bytes == 0 || (time_bytes > 0 && !is_unchanged);
  if (times_fit && reads_times && segment.summary.largest_timestamp >= 0) {
    ONCELOG_TRY_ASSIGN(const auto last, last_timestamp_in(segment.files.time_index));
    times_fit = last == segment.summary.largest_timestamp;
  }
  if (offsets_fit && times_fit) return true;
  SegmentBuild build(segment.open.base_offset, build_options(plan_.options));
  VerifiedReader reader(*segment.open.log, segment.summary);
  ONCELOG_TRY_ASSIGN(const std::int64_t batches, add_batches(reader, build));
  plan_.report.batches_scanned += batches;
  plan_.report.bytes_scanned += reader.position();
  segment.bytes_scanned += reader.position();
  if (reader.fault()) return false;
  build.close_time_index();
  const auto rebuild = [&](FileKind kind) {
    plan_.report.rebuilt.push_back(file_name(kind, segment.open.base_offset));
    return true;
  };
  segment.write_offset_index = !offsets_fit && rebuild(FileKind::kOffsetIndex);
  segment.write_time_index = !times_fit && rebuild(FileKind::kTimeIndex);
  if (!offsets_fit) segment.offset_index = build.take_offset_index();
  if (!times_fit) segment.time_index = build.take_time_index();
  return true;
}

}  // namespace oncelog
