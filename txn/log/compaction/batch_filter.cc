// Filtering one batch.
#include "txn/log/compaction/batch_filter.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/format/codec.h"
#include "storage/format/record.h"
#include "txn/log/compaction/stored_records.h"

namespace oncelog {
namespace {

bool by_id(const ProducerIdentity& a, const ProducerIdentity& b) {
  return a.id < b.id;
}

/// A retained record, in its stored encoding.
struct Survivor {
  std::span<const std::byte> stored;
  std::int64_t timestamp_delta = 0;
};

struct Survivors {
  std::vector<Survivor> records;
  std::size_t bytes = 0;
  bool tombstone = false;
  std::int64_t without_key = 0;
};

/// Whether compaction retains the record.
bool should_retain(const BatchHeader& header, Offset offset, const ParsedRecord& record,
                   bool keep_tombstones, const FilterRules& rules) {
  if (header.is_control()) return true;
  if (rules.is_unwanted) {
    RecordView view;
    view.key = record.key;
    view.value = record.value;
    return !rules.is_unwanted(view);
  }
  if (offset >= rules.mapped_end) return true;
  if (!record.key || offset < rules.newest->find(xxh3_128(*record.key))) return false;
  return record.value.has_value() || keep_tombstones;
}

Result<Survivors> select_records(const BatchHeader& header, std::span<const std::byte> records,
                                 const BatchFate& fate, const FilterRules& rules) {
  const bool expired = header.has_delete_horizon() && header.base_timestamp <= rules.now_ms;
  const bool keep_tombstones = !expired || fate.keep_expired_tombstones;
  Survivors out;
  const auto select = [&](Offset offset, const ParsedRecord& record,
                          std::span<const std::byte> stored) {
    if (!should_retain(header, offset, record, keep_tombstones, rules)) {
      if (!record.key) ++out.without_key;
      return;
    }
    out.records.push_back({stored, record.timestamp_delta});
    out.bytes += stored.size();
    if (!record.value) out.tombstone = true;
  };
  ONCELOG_TRY(for_each_stored_record(header, records, select));
  return out;
}

/// Builds a batch of the retained records. With `set_horizon`, the base timestamp holds the delete
/// horizon, and the timestamp deltas are rewritten so that the records keep their timestamps.
Buffer rebuild(const BatchHeader& header, const Survivors& kept, bool set_horizon,
               const FilterRules& rules) {
  ONCELOG_ASSERT(!kept.records.empty());
  const auto time_of = [&](const Survivor& record) {
    return static_cast<TimestampMs>(static_cast<std::uint64_t>(header.base_timestamp) +
                                    static_cast<std::uint64_t>(record.timestamp_delta));
  };
  BatchHeader out = header;
  const int horizon_bit = set_horizon ? batch_attribute::kDeleteHorizon : 0;
  out.attributes =
      static_cast<std::int16_t>((header.attributes & batch_attribute::kKnownMask) | horizon_bit);
  if (set_horizon) {
    out.base_timestamp =
        rules.now_ms + std::min(rules.delete_retention_ms, INT64_MAX - rules.now_ms);
  } else if (!header.has_delete_horizon()) {
    out.base_timestamp = time_of(kept.records.front());
  }
  if (header.timestamp_type() == TimestampType::kCreateTime) out.max_timestamp = kNoTimestamp;
  out.record_count = static_cast<std::int32_t>(kept.records.size());
  std::vector<std::byte> records;
  records.reserve(kept.bytes);
  for (const Survivor& record : kept.records) {
    const TimestampMs time = time_of(record);
    if (header.timestamp_type() == TimestampType::kCreateTime) {
      out.max_timestamp = std::max(out.max_timestamp, time);
    }
    if (out.base_timestamp == header.base_timestamp) {
      records.insert(records.end(), record.stored.begin(), record.stored.end());
    } else {
      append_with_timestamp(
          records, record.stored,
          static_cast<std::int64_t>(static_cast<std::uint64_t>(time) -
                                    static_cast<std::uint64_t>(out.base_timestamp)));
    }
  }
  return assemble_batch(out, records, codec_from_bits(header.codec_bits()).value_or(Codec::kNone));
}

FilteredBatch without_records(const BatchHeader& header, const BatchFate& fate,
                              FilteredBatch counted) {
  if (!fate.keep_empty) return counted;
  const bool is_empty = header.record_count == 0;
  counted.kind = is_empty ? FilteredBatch::Kind::kSame : FilteredBatch::Kind::kChanged;
  if (!is_empty) counted.bytes = make_emptied_batch(header);
  return counted;
}

}  // namespace

void LiveProducers::sort() {
  std::sort(last_offsets_.begin(), last_offsets_.end());
  std::sort(without_data_.begin(), without_data_.end(), by_id);
}

bool LiveProducers::is_last_batch(const BatchHeader& header) const {
  if (!header.has_producer()) return false;
  if (std::binary_search(last_offsets_.begin(), last_offsets_.end(), header.last_offset())) {
    return true;
  }
  if (!header.is_control()) return false;
  const ProducerIdentity wanted{header.producer_id, header.producer_epoch};
  const auto known = std::lower_bound(without_data_.begin(), without_data_.end(), wanted, by_id);
  return known != without_data_.end() && *known == wanted;
}

Result<FilteredBatch> filter_batch(const RecordBatchView& batch, const BatchFate& fate,
                                   const FilterRules& rules) {
  const BatchHeader& header = batch.header();
  FilteredBatch out;
  if (fate.discard && !fate.keep_empty) return out;
  out.records_read = header.record_count;
  if (fate.discard) return without_records(header, fate, std::move(out));
  ONCELOG_TRY_ASSIGN(const PlainRecords plain, plain_records(batch, rules.limits));
  ONCELOG_TRY_ASSIGN(const Survivors kept, select_records(header, plain.bytes, fate, rules));
  out.without_key = kept.without_key;
  if (kept.records.empty()) return without_records(header, fate, std::move(out));
  out.records_kept = static_cast<std::int64_t>(kept.records.size());
  const bool set_horizon =
      (kept.tombstone || fate.dead) && !header.has_delete_horizon() && !rules.is_unwanted;
  if (out.records_kept == header.record_count && !set_horizon) {
    out.kind = FilteredBatch::Kind::kSame;
    return out;
  }
  out.kind = FilteredBatch::Kind::kChanged;
  out.bytes = rebuild(header, kept, set_horizon, rules);
  return out;
}

}  // namespace oncelog
