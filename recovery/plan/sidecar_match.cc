// Compares the positions that the recovery checkpoint (the *sidecar*) records with the log.
//
// The sidecar proves that the log was durable up to an offset. But Kafka does not know the file,
// and leaves it unchanged when it truncates, compacts or deletes. So a mismatch has two
// explanations. Always trusting the sidecar would refuse logs that Kafka has changed legally.
// Always discarding it would let a log that has lost acknowledged records open without an error.
//
// The rule is that a writer leaves valid batches and traces of its own work, while a loss leaves
// invalid or missing bytes and nothing else. The first row that applies decides:
//
//   The checkpoint's segment                                                     Result
//   has the recorded size or more, and the recorded last batch header            kEqual
//   has that batch with a changed field outside its CRC, and neither another     kContradicted
//     writer nor a new entry in the leader epoch file explains that
//   has another valid batch at or across the recorded position                   kStale
//   is the last, ends early at a batch boundary, and has a trace of truncation   kStale
//   exists in any other state                                                    kContradicted
//   is missing, and a later segment is the first, or starts at or below the      kRetired
//     log start offset
//   is missing, and there is a trace of truncation                               kStale
//   is missing otherwise                                                         kContradicted
//
// A truncation by Kafka leaves one of two traces. It lowers the recovery point in the data
// directory's checkpoint file. Or there is a producer snapshot at the new log end, which the
// sidecar does not list and which is not at a segment boundary. For example, the sidecar records
// offset 500, and the log ends cleanly at 400. With a recovery point of 400, down from 500, Kafka
// truncated it. With a recovery point of 500 and no snapshot at 400, offsets 400 to 499 were lost.
//
// After a clean shutdown, any recovery point below the sidecar's offset counts as lowered.
//
// Separately, `detect_foreign_writer` finds out whether Kafka has opened the log at all: from a
// clean shutdown at another offset, a segment that the sidecar does not list, or preallocated
// indexes. The sidecar's segment summaries and its limit of unsynced bytes then no longer apply.
// That alone does not excuse a log that ends early. File times and inodes are no evidence, because
// copying a directory changes them.
#include "recovery/plan/sidecar_match.h"

#include <algorithm>
#include <array>
#include <utility>

#include "index/offset_index.h"
#include "index/time_index.h"
#include "recovery/plan/index_check.h"
#include "storage/base/unknown_version.h"
#include "storage/format/batch_header.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSidecarBytesMax = std::int64_t{1} << 31;

const OpenSegment* find(std::span<const OpenSegment> segments, Offset base) {
  const auto it = std::ranges::lower_bound(segments, base, {}, &OpenSegment::base_offset);
  return it == segments.end() || it->base_offset != base ? nullptr : &*it;
}

/// The header of the entry's last batch as it is now, if it still has its CRC.
Result<std::optional<BatchHeader>> find_last_batch(const SidecarSegment& entry,
                                                   const OpenSegment& segment) {
  const std::optional<BatchHeader> none;
  if (entry.last_batch_position < 0 || segment.size < entry.size) return none;
  BatchHeaderBytes bytes{};
  ONCELOG_TRY(segment.log->read_at(entry.last_batch_position, bytes));
  const Result<BatchHeader> found = decode_header(bytes);
  const Result<BatchHeader> listed = decode_header(entry.last_batch_header);
  const bool is_same = found.ok() && listed.ok() && found->magic == 2 && found->crc == listed->crc;
  return is_same ? std::optional(*found) : none;
}

bool ends_at_batch_boundary(const SegmentScanner& scanner) {
  return !scanner.invalid_batch() || scanner.invalid_batch()->kind == InvalidReason::kZeros;
}

/// Whether a segment is the one that a compaction wrote, and not the one that it replaces. Its last
/// header may be corrupt, and only the right summary reveals that.
Result<bool> is_compacted_version(const OpenSegment& segment, const SidecarSegment& compacted,
                                  const SidecarSegment& old) {
  if (segment.size != compacted.size) return false;
  if (segment.size != old.size || segment.size == 0) return true;
  if (old.last_batch_header == compacted.last_batch_header) {
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentFault> change, find_change(segment, old));
    return change.has_value();
  }
  ONCELOG_TRY_ASSIGN(const bool matches, matches_segment(compacted, segment));
  if (matches) return true;
  ONCELOG_TRY_ASSIGN(const bool matches_old, matches_segment(old, segment));
  ONCELOG_TRY_ASSIGN(const std::optional<BatchHeader> last, find_last_batch(compacted, segment));
  return !matches_old && last.has_value();
}

class SidecarComparison {
 public:
  SidecarComparison(FileSystem& files, const std::string& directory, const SidecarQuery& query,
                    SidecarFindings read)
      : files_(files), directory_(directory), query_(query), out_(std::move(read)) {}

  Result<SidecarFindings> run();

 private:
  Status resolve_interrupted_swap();
  bool detect_foreign_writer();
  Result<std::string> preallocated_index() const;
  Result<SidecarMatch> compare_checkpoint();
  Result<SidecarMatch> compare_missing_checkpoint() const;
  bool broker_lowered_recovery_point() const;
  bool broker_wrote_final_snapshot(Offset log_end) const;
  Result<bool> sealed_segments_match(std::span<const OpenSegment> segments);
  Status compare_sealed_segments();

  FileSystem& files_;
  const std::string& directory_;
  const SidecarQuery& query_;
  SidecarFindings out_;
};

bool SidecarComparison::detect_foreign_writer() {
  const Sidecar& sidecar = *out_.sidecar;
  if (query_.clean && query_.recovery_point && *query_.recovery_point != sidecar.active.offset) {
    out_.notes.emplace_back("another writer closed the log since the sidecar was written");
    return true;
  }
  // Retention stops listing a segment before it renames the file, so a failure or a crash leaves
  // unlisted segments below the log start offset.
  const Offset log_start = std::max(sidecar.log_start, query_.log_start);
  std::span<const OpenSegment> live = query_.segments;
  while (live.size() > 1 && live[1].base_offset <= log_start)
    live = live.subspan(1);
  for (const OpenSegment& segment : live) {
    if (segment.base_offset > sidecar.active.offset) break;
    // oncelog creates a new segment just before it lists it in the sidecar.
    const bool just_created = segment.base_offset == sidecar.active.offset && segment.size == 0 &&
                              &segment == &query_.segments.back();
    if (just_created) break;
    const bool listed = segment.base_offset == sidecar.active.segment.base_offset ||
                        std::ranges::binary_search(sidecar.sealed, segment.base_offset, {},
                                                   &SidecarSegment::base_offset);
    if (!listed) {
      out_.notes.push_back("segment " + std::to_string(segment.base_offset) +
                           " was created by another writer: the sidecar does not list it");
      return true;
    }
  }
  if (!out_.preallocated.empty()) {
    out_.notes.push_back("another writer had the log open: " + out_.preallocated +
                         " is preallocated");
  }
  return !out_.preallocated.empty();
}

/// The name of a preallocated index of the last segment, which shows that Kafka had it open; or
/// empty.
Result<std::string> SidecarComparison::preallocated_index() const {
  if (query_.plan->segments.empty()) return std::string();
  const SegmentFiles& active = query_.plan->segments.back();
  const std::array<std::pair<const std::string*, std::size_t>, 2> indexes{
      {{&active.offset_index, kOffsetIndexEntryBytes}, {&active.time_index, kTimeIndexEntryBytes}}};
  for (const auto& [name, entry_bytes] : indexes) {
    if (name->empty()) continue;
    ONCELOG_TRY_ASSIGN(const bool preallocated,
                       is_preallocated_index(files_, directory_ + '/' + *name, entry_bytes));
    if (preallocated) return *name;
  }
  return std::string();
}

/// One sign that a Kafka broker truncated the log below the sidecar's checkpoint.
bool SidecarComparison::broker_lowered_recovery_point() const {
  if (!query_.recovery_point) return false;
  const SidecarCheckpoint& checkpoint = out_.sidecar->active;
  return *query_.recovery_point < checkpoint.recovery_point ||
         (query_.clean && *query_.recovery_point < checkpoint.offset);
}

/// The other sign: a snapshot at the new log end that oncelog did not write.
bool SidecarComparison::broker_wrote_final_snapshot(Offset log_end) const {
  const Sidecar& sidecar = *out_.sidecar;
  // oncelog writes a snapshot after each roll, possibly later than the sidecar. A log that lost
  // whole segments ends at such a snapshot.
  const auto is_boundary = [log_end](const SidecarSegment& segment) {
    return segment.base_offset == log_end || segment.last_offset + 1 == log_end;
  };
  if (log_end == sidecar.active.segment.base_offset ||
      std::ranges::any_of(sidecar.sealed, is_boundary)) {
    return false;
  }
  return std::ranges::count(query_.plan->snapshots, log_end) > 0 &&
         std::ranges::count(sidecar.snapshots, log_end) == 0;
}

/// Retention deleted the checkpoint's segment, a broker truncated the log, or the segment is lost.
Result<SidecarMatch> SidecarComparison::compare_missing_checkpoint() const {
  const Offset base = out_.sidecar->active.segment.base_offset;
  const std::span<const OpenSegment> segments = query_.segments;
  // Retention deleted it if a later segment is now the first, or starts at or below the log start
  // offset. The second case is a power loss during the deletion, which can bring back earlier
  // segments without this one.
  const auto next = std::ranges::upper_bound(segments, base, {}, &OpenSegment::base_offset);
  if (next != segments.end() && (next == segments.begin() || next->base_offset <= query_.log_start))
    return SidecarMatch::kRetired;
  if (broker_lowered_recovery_point()) return SidecarMatch::kStale;
  // A snapshot in a later segment may be oncelog's own, written after the sidecar.
  if (segments.empty() || segments.back().base_offset > base) return SidecarMatch::kContradicted;
  ScanOptions options;
  options.segment_base = segments.back().base_offset;
  SegmentScanner scanner(*segments.back().log, options);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
  }
  const bool truncated =
      ends_at_batch_boundary(scanner) && broker_wrote_final_snapshot(scanner.next_offset());
  return truncated ? SidecarMatch::kStale : SidecarMatch::kContradicted;
}

Result<SidecarMatch> SidecarComparison::compare_checkpoint() {
  const SidecarSegment& entry = out_.sidecar->active.segment;
  const OpenSegment* const segment = find(query_.segments, entry.base_offset);
  if (segment == nullptr) return compare_missing_checkpoint();
  ONCELOG_TRY_ASSIGN(const bool equal, matches_segment(entry, *segment));
  if (equal) return SidecarMatch::kEqual;
  ONCELOG_TRY_ASSIGN(const std::optional<BatchHeader> moved, find_last_batch(entry, *segment));
  if (moved && !out_.foreign_writer) {
    // The batch is the same, but a field outside its CRC differs. That is corruption, unless a
    // follower truncated the batch and fetched it again with another leader epoch. The epoch file
    // then has that epoch, and the sidecar does not.
    const bool is_copy = moved->last_offset() == entry.last_offset &&
                         query_.epochs.epoch_at(moved->base_offset) == moved->leader_epoch &&
                         out_.sidecar->epochs.epoch_at(moved->base_offset) != moved->leader_epoch;
    if (!is_copy) return SidecarMatch::kContradicted;
  }
  ScanOptions options;
  options.segment_base = segment->base_offset;
  SegmentScanner scanner(*segment->log, options);
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    // A different valid batch is at the recorded position.
    if (batch->end() > entry.last_batch_position) return SidecarMatch::kStale;
  }
  const bool last = segment == &query_.segments.back();
  const bool truncated =
      last && ends_at_batch_boundary(scanner) &&
      (broker_lowered_recovery_point() || broker_wrote_final_snapshot(scanner.next_offset()));
  return truncated ? SidecarMatch::kStale : SidecarMatch::kContradicted;
}

Result<bool> SidecarComparison::sealed_segments_match(std::span<const OpenSegment> segments) {
  const Sidecar& sidecar = *out_.sidecar;
  const Offset end = sidecar.active.segment.base_offset;
  auto listed = sidecar.sealed.begin();
  for (const OpenSegment& segment : segments) {
    if (segment.base_offset >= end) break;
    // Retention deleted the listed segments below the first existing one.
    while (&segment == &segments.front() && listed != sidecar.sealed.end() &&
           listed->base_offset < segment.base_offset) {
      ++listed;
    }
    if (listed == sidecar.sealed.end() || listed->base_offset != segment.base_offset) return false;
    if (segment.size != listed->size) return false;
    if (out_.foreign_writer || segment.base_offset >= query_.unchanged_below) {
      ONCELOG_TRY_ASSIGN(const bool equal, matches_segment(*listed, segment));
      if (!equal) return false;
    }
    ++listed;
  }
  const bool first_is_checkpoint = !segments.empty() && segments.front().base_offset == end;
  return listed == sidecar.sealed.end() || first_is_checkpoint;
}

Status SidecarComparison::compare_sealed_segments() {
  ONCELOG_TRY_ASSIGN(out_.covers, sealed_segments_match(query_.segments));
  const Offset start = std::min(query_.log_start, out_.sidecar->active.segment.base_offset);
  std::span<const OpenSegment> live = query_.segments;
  while (live.size() > 1 && live[1].base_offset <= start)
    live = live.subspan(1);
  if (out_.foreign_writer || live.size() == query_.segments.size()) return {};
  ONCELOG_TRY_ASSIGN(const bool matches,
                     out_.covers ? Result<bool>(true) : sealed_segments_match(live));
  if (matches) out_.covers_from = live.front().base_offset;
  return {};
}

/// A crash during a compaction swap leaves either the old segments or the new one, and with the new
/// one possibly old segments past its last batch. Updates the sidecar's list to those that exist.
Status SidecarComparison::resolve_interrupted_swap() {
  Sidecar& sidecar = *out_.sidecar;
  for (const SidecarSegment& old : std::exchange(sidecar.replaced, {})) {
    const OpenSegment* const segment = find(query_.segments, old.base_offset);
    if (segment == nullptr) continue;
    const auto entry =
        std::lower_bound(sidecar.sealed.begin(), sidecar.sealed.end(), old.base_offset,
                         [](const SidecarSegment& s, Offset base) { return s.base_offset < base; });
    if (entry == sidecar.sealed.end() || entry->base_offset != old.base_offset) {
      sidecar.sealed.insert(entry, old);
      continue;
    }
    ONCELOG_TRY_ASSIGN(const bool is_new, is_compacted_version(*segment, *entry, old));
    if (!is_new) *entry = old;
  }
  return {};
}

Result<SidecarFindings> SidecarComparison::run() {
  ONCELOG_TRY_ASSIGN(out_.preallocated, preallocated_index());
  if (!out_.sidecar) return std::move(out_);
  ONCELOG_TRY(resolve_interrupted_swap());
  out_.foreign_writer = detect_foreign_writer();
  ONCELOG_TRY_ASSIGN(out_.checkpoint, compare_checkpoint());
  switch (out_.checkpoint) {
    case SidecarMatch::kEqual: {
      ONCELOG_TRY(compare_sealed_segments());
      // The other writer may have compacted away batches that the sidecar lists.
      out_.must_be_removed = out_.foreign_writer && !out_.covers;
      if (!out_.covers) {
        out_.notes.emplace_back("a sealed segment does not match the sidecar");
      }
      break;
    }
    case SidecarMatch::kRetired:
      // Only the sidecar's limit of unsynced bytes still matters, and it is wrong if another writer
      // has opened the log. Remove the sidecar now in that case, before a later close erases the
      // signs of that writer.
      out_.must_be_removed = out_.foreign_writer;
      break;
    case SidecarMatch::kStale:
      out_.notes.emplace_back(
          "the sidecar is stale and is ignored: the log was truncated or rewritten");
      out_.sidecar.reset();
      out_.must_be_removed = true;
      break;
    case SidecarMatch::kContradicted: {
      const bool empty = out_.sidecar->active.segment.last_batch_position < 0;
      out_.notes.push_back((empty ? "the empty segment at offset " : "the batch before offset ") +
                           std::to_string(out_.sidecar->active.offset) +
                           " that the sidecar covers is corrupt or missing");
      break;
    }
  }
  return std::move(out_);
}

}  // namespace

Result<bool> matches_segment(const SidecarSegment& entry, const OpenSegment& segment) {
  if (segment.size < entry.size) return false;
  if (entry.last_batch_position < 0) return entry.size == 0;
  BatchHeaderBytes header{};
  const std::int64_t room = entry.size - entry.last_batch_position;
  if (room <= 0) return false;
  const auto bytes = std::span(header).first(
      static_cast<std::size_t>(std::min<std::int64_t>(room, std::int64_t{kBatchHeaderBytes})));
  ONCELOG_TRY_ASSIGN(const std::size_t got, segment.log->read_at(entry.last_batch_position, bytes));
  return got == bytes.size() && header == entry.last_batch_header;
}

Result<bool> is_preallocated_index(FileSystem& files, const std::string& path,
                                   std::size_t entry_bytes) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  const auto entry = static_cast<std::int64_t>(entry_bytes);
  if (stat.size < 2 * entry || stat.size % entry != 0) return false;
  std::vector<std::byte> tail(2 * entry_bytes);
  ONCELOG_TRY_ASSIGN(const std::size_t got, file->read_at(stat.size - 2 * entry, tail));
  tail.resize(got);
  return slots_of(tail, entry_bytes).zero_tail;
}

Offset SidecarFindings::floor() const {
  if (!sidecar) return 0;
  Offset end = sidecar->active.offset;
  // An empty active segment may start after a gap, whose offsets were never durable.
  if (sidecar->active.segment.last_batch_position < 0 && !sidecar->sealed.empty()) {
    const SidecarSegment& last = sidecar->sealed.back();
    end = last.last_batch_position < 0 ? last.base_offset : last.last_offset + 1;
  }
  return std::max(end, sidecar->active.recovery_point);
}

std::int64_t SidecarFindings::window_bytes() const {
  if (!sidecar || foreign_writer) return kUnsyncedUnlimited;
  return sidecar->active.unsynced_bytes_max;
}

const SidecarSegment* recorded_summary(const SidecarFindings& findings, Offset base_offset) {
  if (!findings.sidecar || findings.foreign_writer) return nullptr;
  const Sidecar& sidecar = *findings.sidecar;
  const auto sealed =
      std::ranges::lower_bound(sidecar.sealed, base_offset, {}, &SidecarSegment::base_offset);
  const SidecarSegment& listed = sealed == sidecar.sealed.end() ? sidecar.active.segment : *sealed;
  return listed.base_offset == base_offset ? &listed : nullptr;
}

Result<std::optional<SegmentFault>> find_change(const OpenSegment& segment,
                                                const SidecarSegment& summary) {
  ONCELOG_TRY_ASSIGN(const std::optional<BatchHeader> last, find_last_batch(summary, segment));
  if (!last) return std::optional<SegmentFault>();
  VerifiedReader reader(*segment.log, summary);
  const Status matched = reader.finish();
  if (!reader.fault()) ONCELOG_TRY(matched);
  return reader.fault();
}

Result<SidecarFindings> read_sidecar(FileSystem& files, const std::string& directory,
                                     std::string_view name) {
  SidecarFindings out;
  const std::string path = directory + '/' + std::string(name);
  Result<std::vector<std::byte>> bytes = read_whole_file(files, path, kSidecarBytesMax);
  if (!bytes.ok()) {
    if (bytes.error().code == ErrorCode::kNotFound) return out;
    if (bytes.error().code != ErrorCode::kDamaged) return std::move(bytes).error();
    out.notes.push_back("oncelog.sidecar cannot be read and is ignored: " + bytes.error().message);
    return out;
  }
  Result<SidecarFile> file = decode_sidecar_file(*bytes);
  if (file.ok()) {
    out.sidecar = std::move(file->sidecar);
    out.stored = file->stored;
    out.was_appended_to = out.stored.state_bytes > 0 || file->has_invalid_end;
    out.entries = std::move(file->entries);
  } else if (is_unknown_version(file.error())) {
    out.has_unknown_version = true;
    out.notes.emplace_back("oncelog.sidecar has an unknown version and is ignored");
  } else {
    out.notes.push_back("oncelog.sidecar is corrupt and ignored: " + file.error().message);
  }
  return out;
}

Result<SidecarFindings> compare_sidecar(FileSystem& files, const std::string& directory,
                                        const SidecarQuery& query, SidecarFindings read) {
  return SidecarComparison(files, directory, query, std::move(read)).run();
}

}  // namespace oncelog
