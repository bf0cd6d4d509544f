// Folding an offsets log into a table.
#include "txn/offsets/offset_table.h"

#include <utility>

#include "oncelog/control_record.h"

namespace oncelog {

Status OffsetTable::apply(const RecordBatchView& batch) {
  ONCELOG_TRY_ASSIGN(RecordReader reader, RecordReader::open(batch));
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordView> record, reader.next());
    if (!record) return {};
    Status applied = batch.header().is_control() ? apply_control(batch.header(), *record)
                                                 : apply_record(batch.header(), *record);
    if (!applied.ok()) return std::move(applied).error().with_offset(record->offset);
  }
}

Status OffsetTable::apply_record(const BatchHeader& header, const RecordView& record) {
  if (!record.key) return make_error(ErrorCode::kInvalidRecord, "a committed offset has no key");
  Result<OffsetLogKey> key = decode_offset_log_key(*record.key);
  if (!key.ok()) {
    // Kafka leaves room for other kinds of keys.
    if (key.error().code == ErrorCode::kUnsupportedFormat) return {};
    return std::move(key).error();
  }
  if (!key->is_offset()) {
    apply_group(key->group, record.value);
    return {};
  }
  std::optional<OffsetLogValue> value;
  if (record.value) {
    ONCELOG_TRY_ASSIGN(value, decode_offset_log_value(*record.value));
  }
  Place& place = groups_[key->group][key->partition];
  if (header.is_transactional()) {
    ++place.pending;
    open_[header.producer_id].push_back(
        {std::move(key->group), std::move(key->partition), record.offset, std::move(value)});
    return {};
  }
  set(place, record.offset, std::move(value));
  erase_if_empty(key->group, key->partition);
  return {};
}

void OffsetTable::apply_group(const std::string& group, const OptionalBytes& value) {
  if (value) {
    group_records_[group].assign(reinterpret_cast<const char*>(value->data()), value->size());
  } else {
    group_records_.erase(group);
  }
}

Status OffsetTable::apply_control(const BatchHeader& header, const RecordView& record) {
  ONCELOG_TRY_ASSIGN(const std::optional<EndTxnMarker> marker, decode_end_txn_marker(record));
  const auto open = open_.find(header.producer_id);
  if (!marker || open == open_.end()) return {};
  for (const Pending& pending : open->second)
    settle(pending, marker->type == ControlType::kCommit);
  open_.erase(open);
  return {};
}

void OffsetTable::settle(const Pending& pending, bool committed) {
  Place& place = groups_[pending.group][pending.partition];
  --place.pending;
  // A plain commit or a removal that was made later wins.
  if (committed && pending.record > place.record) set(place, pending.record, pending.value);
  erase_if_empty(pending.group, pending.partition);
}

void OffsetTable::set(Place& place, Offset record, std::optional<OffsetLogValue> value) {
  place.record = record;
  place.committed = std::move(value);
}

void OffsetTable::erase_if_empty(const std::string& group, const TopicPartition& partition) {
  const auto places = groups_.find(group);
  const auto place = places->second.find(partition);
  // With something pending it stays, so that a removal is known to be newer.
  if (place->second.committed || place->second.pending > 0) return;
  places->second.erase(place);
  if (places->second.empty()) groups_.erase(places);
}

const OffsetTable::Places* OffsetTable::find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace oncelog
