// Applies the records of an offsets log to the table.
#include "txn/offsets/offset_table.h"

#include <utility>

#include "oncelog/control_record.h"

#include "storage/base/assert.h"
#include "txn/records/consumer_group_records.h"

namespace oncelog {
namespace {

/// The keys of Kafka's ConsumerGroupMetadata, ShareGroupMetadata and StreamsGroupMetadata records
/// hold a record type and the group id. Every such group has one.
GroupType group_type_of_key(std::int16_t record_type) {
  switch (record_type) {
    case 3:
      return GroupType::kConsumer;
    case 11:
      return GroupType::kShare;
    case 17:
      return GroupType::kStreams;
    default:
      return GroupType::kNone;
  }
}

}  // namespace

GroupOffset to_group_offset(const TopicPartition& partition, const OffsetTable::Entry& entry) {
  GroupOffset out;
  out.partition = partition;
  out.pending = entry.pending > 0;
  if (!entry.committed) return out;
  out.offset = entry.committed->offset;
  out.leader_epoch = entry.committed->leader_epoch;
  out.metadata = entry.committed->metadata;
  out.commit_ms = entry.committed->commit_ms;
  if (!entry.committed->topic_id.is_zero()) out.topic_id = to_string(entry.committed->topic_id);
  out.expire_ms = entry.committed->expire_ms;
  out.fingerprint = entry.committed->fingerprint;
  return out;
}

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
    if (key.error().code != ErrorCode::kUnsupportedFormat) return std::move(key).error();
    apply_other_group(*record.key, record.value);
    return {};
  }
  if (!key->is_offset()) {
    apply_group(key->group, record.value);
    return {};
  }
  std::optional<OffsetLogValue> value;
  if (record.value) {
    ONCELOG_TRY_ASSIGN(value, decode_offset_log_value(*record.value));
  }
  if (!value && !header.is_transactional()) {
    erase(key->group, key->partition);
    return {};
  }
  Entry& entry = groups_[key->group][key->partition];
  if (entry.first == kNoOffset) {
    entry.first = record.offset;
    groups_by_topic_[key->partition.topic].insert(key->group);
  }
  if (value && !value->fingerprint.empty()) entry.has_had_fingerprint = true;
  if (header.is_transactional()) {
    ++entry.pending;
    open_[header.producer_id].push_back(
        {std::move(key->group), std::move(key->partition), record.offset, std::move(value)});
    return {};
  }
  set(entry, record.offset, std::move(value));
  return {};
}

void OffsetTable::apply_group(const std::string& group, const OptionalBytes& value) {
  if (value) {
    group_records_[group].assign(reinterpret_cast<const char*>(value->data()), value->size());
    other_groups_.erase(group);
    consumer_records_.erase(group);
    group_keys_.add(classic_group_key(group), 0);
  } else {
    group_keys_.remove(classic_group_key(group), 0);
    group_records_.erase(group);
  }
}

/// As in Kafka, records of unknown types are skipped.
void OffsetTable::apply_other_group(std::span<const std::byte> key, const OptionalBytes& value) {
  const std::string stored(reinterpret_cast<const char*>(key.data()), key.size());
  if (value) {
    group_keys_.add(stored, 0);
  } else {
    group_keys_.remove(stored, 0);
  }
  if (const std::optional<GroupRecordKey> known = decode_group_record_key(key)) {
    auto& records = consumer_records_[known->group];
    if (value) {
      records[{known->type, known->name}].assign(reinterpret_cast<const char*>(value->data()),
                                                 value->size());
    } else {
      records.erase({known->type, known->name});
    }
    if (records.empty()) consumer_records_.erase(known->group);
  }
  MessageReader in(key, MessageForm::kPlain);
  const GroupType type = group_type_of_key(in.integer<std::int16_t>());
  if (type == GroupType::kNone) return;
  const std::string group = in.string();
  if (value) {
    other_groups_[group] = type;
    group_records_.erase(group);
  } else if (const auto found = other_groups_.find(group);
             found != other_groups_.end() && found->second == type) {
    other_groups_.erase(found);
  }
}

std::vector<ConsumerGroupRecords> OffsetTable::consumer_groups() const {
  std::vector<ConsumerGroupRecords> out;
  for (const auto& [group, records] : consumer_records_) {
    const auto type = other_groups_.find(group);
    if (type == other_groups_.end() || type->second != GroupType::kConsumer) continue;
    out.push_back({group, {}, true});
    for (const auto& [key, value] : records)
      out.back().records.push_back({key.first, key.second, value});
  }
  return out;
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
  Entry* const entry = find_entry(pending.group, pending.partition);
  if (entry == nullptr || pending.record < entry->first) return;  // cancelled by a tombstone
  ONCELOG_ASSERT(entry->pending > 0);
  --entry->pending;
  // A later record for the key that has already taken effect wins.
  if (committed && pending.record > entry->record) set(*entry, pending.record, pending.value);
  if (!entry->committed && entry->pending == 0) erase(pending.group, pending.partition);
}

void OffsetTable::set(Entry& entry, Offset record, std::optional<OffsetLogValue> value) {
  entry.record = record;
  entry.committed = std::move(value);
}

OffsetTable::Entry* OffsetTable::find_entry(const std::string& group,
                                            const TopicPartition& partition) {
  const auto entries = groups_.find(group);
  if (entries == groups_.end()) return nullptr;
  const auto entry = entries->second.find(partition);
  return entry == entries->second.end() ? nullptr : &entry->second;
}

void OffsetTable::erase(const std::string& group, const TopicPartition& partition) {
  const auto found = groups_.find(group);
  if (found == groups_.end() || found->second.erase(partition) == 0) return;
  const Entries& entries = found->second;
  const auto sibling = entries.lower_bound({partition.topic, INT32_MIN});
  if (sibling == entries.end() || sibling->first.topic != partition.topic) {
    std::set<std::string>& readers = groups_by_topic_.at(partition.topic);
    readers.erase(group);
    if (readers.empty()) groups_by_topic_.erase(partition.topic);
  }
  if (entries.empty()) groups_.erase(found);
}

std::vector<std::string> OffsetTable::groups_of(const std::string& topic) const {
  const auto found = groups_by_topic_.find(topic);
  if (found == groups_by_topic_.end()) return {};
  return {found->second.begin(), found->second.end()};
}

const OffsetTable::Entries* OffsetTable::find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace oncelog
