// Decides which of two overlapping segments is redundant, by comparing their records.
//
// Overlaps come from mixing two states of a log, as `rsync` without `--delete` does: a compacted
// segment next to those that it replaced, or segments of replicas that rolled at different offsets.
#include "tools/common/partition/overlap_advice.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "oncelog/partition_files.h"

#include "tools/common/partition/repair_advice.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct RecordDigest {
  Offset offset = 0;
  std::size_t contents = 0;  // a hash of the key and the value
};

/// The part of a segment from some offset on.
struct SegmentPart {
  std::vector<RecordDigest> records;
  Offset end = 0;                        // of the whole segment
  std::optional<std::int64_t> position;  // where it begins, unless that is inside a batch
  bool is_intact = true;

  const RecordDigest* find(Offset offset) const {
    const auto found = std::ranges::lower_bound(records, offset, {}, &RecordDigest::offset);
    return found != records.end() && found->offset == offset ? &*found : nullptr;
  }
};

std::size_t hash_of_field(const OptionalBytes& field) {
  if (!field) return 0;
  return std::hash<std::string_view>()(
      {reinterpret_cast<const char*>(field->data()), field->size()});
}

void add_digests(const SegmentBatch& batch, Offset from, SegmentPart& part) {
  const Result<Records> decoded = batch.records();
  if (!decoded.ok()) {
    part.is_intact = false;
    return;
  }
  for (const RecordView& record : decoded->records) {
    if (record.offset < from) continue;
    part.records.push_back(
        {record.offset, 31 * hash_of_field(record.key) + hash_of_field(record.value)});
  }
}

Result<SegmentPart> read_segment_part(FileSystem& files, const PartitionFile& segment,
                                      Offset from) {
  ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files, segment));
  SegmentPart part;
  part.end = segment.base_offset;
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentBatch> batch, scanner.next());
    if (!batch) break;
    if (part.end <= from && batch->header.base_offset >= from) part.position = batch->position;
    part.end = batch->header.last_offset() + 1;
    if (part.end > from) add_digests(*batch, from, part);
  }
  const std::optional<InvalidBytes> invalid = scanner.invalid();
  if (invalid && !invalid->zero_filled) part.is_intact = false;
  return part;
}

enum class Resolution : std::uint8_t { kRemoveLater, kTruncateEarlier, kUndecided };

/// `earlier` starts at the later segment's base offset.
Resolution resolve_overlap(const SegmentPart& earlier, const SegmentPart& later) {
  if (!earlier.is_intact || !later.is_intact) return Resolution::kUndecided;
  bool later_has_all = true;
  for (const RecordDigest& record : earlier.records) {
    const RecordDigest* const other = later.find(record.offset);
    if (other != nullptr && other->contents != record.contents) return Resolution::kUndecided;
    later_has_all = later_has_all && other != nullptr;
  }
  // Only compaction leaves gaps within a segment, so a record in such a gap is obsolete.
  if (later.end <= earlier.end) return Resolution::kRemoveLater;
  return later_has_all && earlier.position ? Resolution::kTruncateEarlier : Resolution::kUndecided;
}

/// An unused name that neither oncelog nor Kafka loads or deletes.
std::string kept_path(FileSystem& files, const std::string& directory,
                      const PartitionFile& segment) {
  for (int copy = 0;; ++copy) {
    const std::string path = text("{}/oncelog-damaged-{}-overlap{}.bin", directory,
                                  segment.base_offset, copy == 0 ? "" : text(".{}", copy));
    if (!files.stat(path).ok()) return as_shell_argument(path);
  }
}

class OverlapAdviser {
 public:
  OverlapAdviser(FileSystem& files, const std::string& directory)
      : files_(files), directory_(directory) {}

  /// Adds the step for two segments if they overlap. Returns whether `later` remains.
  Result<bool> compare(const PartitionFile& earlier, const PartitionFile& later) {
    ONCELOG_TRY_ASSIGN(const SegmentPart tail,
                       read_segment_part(files_, earlier, later.base_offset));
    if (tail.end <= later.base_offset) return true;
    ONCELOG_TRY_ASSIGN(const SegmentPart whole,
                       read_segment_part(files_, later, later.base_offset));
    const Resolution resolution = resolve_overlap(tail, whole);
    if (resolution == Resolution::kRemoveLater) {
      steps_.push_back(text("{} replaces {}; set the latter aside with `mv {} {}`", earlier.name(),
                            later.name(), as_shell_argument(later.path),
                            kept_path(files_, directory_, later)));
      return false;
    }
    if (resolution == Resolution::kTruncateEarlier) {
      // The file is copied because it may be hard-linked to a backup.
      steps_.push_back(
          text("{0} has all records of {1} from offset {2} on; remove the duplicates with "
               "`mv {3} {4} && cp -p {4} {3} && truncate -s {5} {3}`",
               later.name(), earlier.name(), later.base_offset, as_shell_argument(earlier.path),
               kept_path(files_, directory_, earlier), tail.position.value_or(0)));
      return true;
    }
    steps_.push_back(
        text("{} and {} differ in {}, and removing either can lose records; keep both, and restore "
             "the partition from a replica or backup",
             earlier.name(), later.name(), offset_range_text(later.base_offset, tail.end - 1)));
    return true;
  }

  std::vector<std::string> take_steps() { return std::move(steps_); }

 private:
  FileSystem& files_;
  const std::string& directory_;
  std::vector<std::string> steps_;
};

}  // namespace

Result<std::vector<std::string>> steps_for_overlaps(FileSystem& files,
                                                    const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<PartitionFile> segments,
                     list_partition_files(files, directory, PartitionFileKind::kLog));
  OverlapAdviser adviser(files, directory);
  std::size_t earlier = 0;
  for (std::size_t later = 1; later < segments.size(); ++later) {
    ONCELOG_TRY_ASSIGN(const bool remains, adviser.compare(segments[earlier], segments[later]));
    if (remains) earlier = later;
  }
  return adviser.take_steps();
}

}  // namespace oncelog::tools
