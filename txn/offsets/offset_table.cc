// Applies the records of an offsets log to the table.
#include "txn/offsets/offset_table.h"

#include <utility>

#include "oncelog/control_record.h"

#include "storage/base/assert.h"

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
    // Kafka skips unknown key versions, which are reserved for other record types.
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
  Entry& entry = groups_[key->group][key->partition];
  if (header.is_transactional()) {
    ++entry.pending;
    open_[header.producer_id].push_back(
        {std::move(key->group), std::move(key->partition), record.offset, std::move(value)});
    return {};
  }
  set(entry, record.offset, std::move(value));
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
    resolve(pending, marker->type == ControlType::kCommit);
  open_.erase(open);
  return {};
}

void OffsetTable::resolve(const Pending& pending, bool committed) {
  Entry& entry = groups_[pending.group][pending.partition];
  ONCELOG_ASSERT(entry.pending > 0);
  --entry.pending;
  // A later record for the key that has already taken effect wins, even if it is a tombstone.
  if (committed && pending.record > entry.record) set(entry, pending.record, pending.value);
  erase_if_empty(pending.group, pending.partition);
}

void OffsetTable::set(Entry& entry, Offset record, std::optional<OffsetLogValue> value) {
  entry.record = record;
  entry.committed = std::move(value);
}

void OffsetTable::erase_if_empty(const std::string& group, const TopicPartition& partition) {
  const auto entries = groups_.find(group);
  ONCELOG_ASSERT(entries != groups_.end());
  const auto entry = entries->second.find(partition);
  ONCELOG_ASSERT(entry != entries->second.end());
  // An entry with pending commits is kept, to remember that a tombstone is newer than they are.
  if (entry->second.committed || entry->second.pending > 0) return;
  entries->second.erase(entry);
  if (entries->second.empty()) groups_.erase(entries);
}

const OffsetTable::Entries* OffsetTable::find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace oncelog
