// Reads the index files directly, so that the checks share no code with recovery.
#include "tools/torture/kafka/stored_segments.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "oncelog/control_record.h"

#include "storage/base/endian.h"
#include "storage/segment/file_names.h"

namespace oncelog::torture::kafka {
namespace {

struct StoredAbort {
  Offset first_offset = 0;
  Offset marker_offset = 0;
};

std::span<const std::byte> contents_or_empty(const FileMap& files, const std::string& name) {
  const auto found = files.find(name);
  if (found == files.end()) return {};
  return found->second;
}

bool entries_point_to_batches(std::span<const std::byte> index, const StoredSegment& segment) {
  constexpr std::size_t kEntryBytes = 8;
  std::size_t position = 0;
  for (const RecordBatchView& batch : segment.batches) {
    if (index.size() >= kEntryBytes && load_be<std::uint32_t>(index, 4) == position &&
        segment.base_offset + load_be<std::int32_t>(index) == batch.header().last_offset()) {
      index = index.subspan(kEntryBytes);
    }
    position += batch.bytes().size();
  }
  return index.empty();
}

bool lists_abort(std::span<const std::byte> index, const StoredAbort& abort) {
  constexpr std::size_t kEntryBytes = 34;
  constexpr std::size_t kFirstOffsetAt = 10;
  constexpr std::size_t kLastOffsetAt = 18;
  for (; index.size() >= kEntryBytes; index = index.subspan(kEntryBytes)) {
    if (load_be<Offset>(index, kLastOffsetAt) == abort.marker_offset)
      return load_be<Offset>(index, kFirstOffsetAt) <= abort.first_offset;
  }
  return false;
}

bool is_abort_marker(const RecordBatchView& batch) {
  const Result<Records> records = read_records(batch);
  if (!records.ok() || records->records.empty()) return false;
  const auto decoded = decode_end_txn_marker(records->records.front());
  return decoded.ok() && decoded->has_value() && (*decoded)->type == ControlType::kAbort;
}

/// The aborts in `segment` that hide a record at or above `log_start`. `open` holds the first such
/// offset of each open transaction from one segment to the next.
std::vector<StoredAbort> aborts_in(const StoredSegment& segment, Offset log_start,
                                   std::map<ProducerId, Offset>& open) {
  std::vector<StoredAbort> aborts;
  for (const RecordBatchView& batch : segment.batches) {
    const BatchHeader& header = batch.header();
    if (!header.is_transactional() || header.record_count == 0) continue;
    if (header.last_offset() < log_start) continue;
    if (!header.is_control()) {
      open.try_emplace(header.producer_id, header.last_offset());
      continue;
    }
    const auto ended = open.extract(header.producer_id);
    if (ended && is_abort_marker(batch)) aborts.push_back({ended.mapped(), header.base_offset});
  }
  return aborts;
}

std::string wrong_file_of(const FileMap& files, const StoredSegment& segment,
                          const std::vector<StoredAbort>& aborts) {
  const std::string index = file_name(FileKind::kOffsetIndex, segment.base_offset);
  if (!files.contains(index)) return {};  // Kafka then recovers the segment
  if (segment.trailing_bytes > 0)
    return file_name(FileKind::kLog, segment.base_offset) + " ends with invalid bytes";
  if (!entries_point_to_batches(files.at(index), segment))
    return index + " has an entry that points to no batch";
  const std::string txn_index = file_name(FileKind::kTxnIndex, segment.base_offset);
  for (const StoredAbort& abort : aborts) {
    if (!lists_abort(contents_or_empty(files, txn_index), abort))
      return txn_index + " lacks the abort at offset " + std::to_string(abort.marker_offset);
  }
  return {};
}

}  // namespace

std::vector<StoredSegment> stored_segments(const FileMap& files) {
  std::vector<StoredSegment> segments;
  for (const auto& [name, bytes] : files) {
    const auto parsed = name.ends_with(".log") ? parse_file_name(name) : std::nullopt;
    if (!parsed) continue;
    StoredSegment& segment = segments.emplace_back();
    segment.base_offset = parsed->base_offset;
    std::span<const std::byte> rest = bytes;
    while (!rest.empty()) {
      const Result<RecordBatchView> batch = RecordBatchView::parse(rest);
      if (!batch.ok() || !batch->crc_matches()) break;
      segment.batches.push_back(*batch);
      rest = rest.subspan(batch->bytes().size());
    }
    segment.trailing_bytes = rest.size();
  }
  return segments;
}

bool has_torn_base_offset(const std::vector<StoredSegment>& segments) {
  for (const StoredSegment& segment : segments) {
    Offset end = segment.base_offset;
    for (const RecordBatchView& batch : segment.batches) {
      if (batch.header().base_offset < end) return true;
      end = batch.header().last_offset() + 1;
    }
  }
  return false;
}

Offset first_torn_sealed_segment(const std::vector<StoredSegment>& segments) {
  Offset torn = kNoOffset;
  for (const StoredSegment& segment : segments) {
    if (torn != kNoOffset && !segment.batches.empty()) return torn;
    if (torn == kNoOffset && segment.trailing_bytes > 0) torn = segment.base_offset;
  }
  return kNoOffset;
}

std::string wrong_trusted_file(const DirectoryImage& image,
                               const std::vector<StoredSegment>& segments) {
  // Which files remain after an interrupted swap is for Kafka's loader to decide.
  const auto is_swap = [](const auto& file) { return file.first.ends_with(".swap"); };
  if (std::any_of(image.files.begin(), image.files.end(), is_swap)) return {};
  const bool clean = image.root_files.contains(".kafka_cleanshutdown");
  const Offset flushed = checkpoint_entry(image, "recovery-point-offset-checkpoint").value_or(0);
  const Offset log_start = checkpoint_entry(image, "log-start-offset-checkpoint").value_or(0);
  std::map<ProducerId, Offset> open;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const bool sealed = i + 1 < segments.size();
    if (!clean && (!sealed || segments[i + 1].base_offset > flushed)) break;
    if (sealed && segments[i + 1].base_offset <= log_start) continue;
    std::string wrong =
        wrong_file_of(image.files, segments[i], aborts_in(segments[i], log_start, open));
    if (!wrong.empty()) return wrong;
  }
  return {};
}

}  // namespace oncelog::torture::kafka
