// Builds the offset map.
#include "txn/log/compaction/key_reader.h"

#include <algorithm>
#include <utility>

#include "storage/format/record.h"
#include "txn/log/compaction/stored_records.h"

namespace oncelog {

KeyReader::KeyReader(std::shared_ptr<const SegmentList> list, Offset first_dirty, Offset end,
                     std::int64_t memory_bytes_max, const DecompressLimits& limits)
    : list_(std::move(list)),
      first_dirty_(first_dirty),
      end_(end),
      limits_(limits),
      map_(memory_bytes_max, end - first_dirty),  // no more keys than offsets
      walk_(list_, std::min(list_->floor(first_dirty), list_->segments.size() - 1)),
      mapped_end_(first_dirty) {}

Result<bool> KeyReader::step(std::int64_t bytes_max) {
  for (const std::int64_t end = bytes_read_ + bytes_max; bytes_read_ < end;) {
    if (list_->segments[walk_.segment()]->base_offset() >= end_) return true;
    ONCELOG_TRY_ASSIGN(const std::optional<WalkedBatch> walked, walk_.next());
    if (!walked) {
      if (is_map_full_) return true;
      walk_.enter_next_segment();
      mapped_end_ = std::max(mapped_end_, list_->segments[walk_.segment()]->base_offset());
      continue;
    }
    bytes_read_ += walked->batch.header.size_bytes();
    is_map_full_ = is_map_full_ || !take(*walked);
    if (!is_map_full_) mapped_end_ = std::max(mapped_end_, walked->batch.header.next_offset());
  }
  return false;
}

/// Maps the keys of a batch. Returns false if the map is full; it then holds all keys below
/// `mapped_end_`, which may be inside the batch.
bool KeyReader::take(const WalkedBatch& walked) {
  const BatchHeader& header = walked.batch.header;
  if (header.is_control() || walked.aborted || header.last_offset() < first_dirty_) return true;
  const Result<RecordBatchView> batch = walk_.view(walked.batch);
  if (!batch.ok()) return true;  // the batch will be kept unchanged
  const Result<PlainRecords> plain = plain_records(*batch, limits_);
  if (!plain.ok()) return true;
  // Parse all keys before mapping any, so that an unreadable batch removes no other record.
  keys_.clear();
  const auto collect = [this](Offset offset, const ParsedRecord& record,
                              std::span<const std::byte> /*stored*/) {
    if (!record.key || offset < first_dirty_) return;
    keys_.emplace_back(xxh3_128(*record.key), offset);
    map_.prefetch(keys_.back().first);
  };
  if (!for_each_stored_record(batch->header(), plain->bytes, collect).ok()) return true;
  for (const auto& [key, offset] : keys_) {
    if (!map_.put(key, offset)) return false;
    mapped_end_ = std::max(mapped_end_, offset + 1);
  }
  return true;
}

}  // namespace oncelog
