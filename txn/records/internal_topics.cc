// Converts records of __transaction_state and __consumer_offsets to trees of named fields.
#include "oncelog/internal_topics.h"

#include <utility>

#include "txn/records/consumer_group_records.h"
#include "txn/records/group_records.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

using FieldList = std::vector<DecodedField>;

DecodedField integer_field(std::string name, std::int64_t value) {
  return {std::move(name), DecodedField::Type::kInteger, value};
}

DecodedField string_field(std::string name, const std::optional<std::string>& value) {
  if (!value) return {std::move(name)};
  return {std::move(name), DecodedField::Type::kString, 0, *value};
}

DecodedField bytes_field(std::string name, std::string value) {
  return {std::move(name), DecodedField::Type::kBytes, 0, std::move(value)};
}

DecodedField array_field(std::string name, FieldList elements) {
  return {std::move(name), DecodedField::Type::kArray, 0, {}, std::move(elements)};
}

DecodedField struct_field(FieldList fields, const std::vector<TaggedField>& unknown = {}) {
  for (const TaggedField& field : unknown)
    fields.push_back(bytes_field("tag" + std::to_string(field.tag), field.data));
  return {{}, DecodedField::Type::kStruct, 0, {}, std::move(fields)};
}

DecodedField fields_of(const std::string& transactional_id) {
  return struct_field({string_field("transactionalId", transactional_id)});
}

DecodedField topics_field(std::string name, const TxnLogValue& value) {
  if (!value.topics) return {std::move(name)};
  FieldList topics;
  for (const TxnLogValue::Topic& topic : *value.topics) {
    FieldList ids;
    for (const std::int32_t partition : topic.partitions)
      ids.push_back(integer_field({}, partition));
    topics.push_back(struct_field(
        {string_field("topic", topic.name), array_field("partitionIds", std::move(ids))},
        topic.unknown_fields));
  }
  return array_field(std::move(name), std::move(topics));
}

DecodedField fields_of(const TxnLogValue& value) {
  FieldList out{integer_field("version", value.version),
                integer_field("producerId", value.producer_id),
                integer_field("producerEpoch", value.producer_epoch),
                integer_field("transactionTimeoutMs", value.timeout_ms),
                string_field("transactionStatus", std::string(to_string(value.state))),
                topics_field("transactionPartitions", value),
                integer_field("transactionLastUpdateTimestampMs", value.last_update_ms),
                integer_field("transactionStartTimestampMs", value.start_ms)};
  if (value.version > 0) {
    out.push_back(integer_field("previousProducerId", value.previous_producer_id));
    out.push_back(integer_field("nextProducerId", value.next_producer_id));
    out.push_back(integer_field("clientTransactionVersion", value.client_transaction_version));
  }
  return struct_field(std::move(out), value.unknown_fields);
}

DecodedField fields_of(const OffsetLogKey& key) {
  FieldList out{integer_field("version", key.version), string_field("group", key.group)};
  if (key.is_offset()) {
    out.push_back(string_field("topic", key.partition.topic));
    out.push_back(integer_field("partition", key.partition.partition));
  }
  return struct_field(std::move(out));
}

DecodedField fields_of(const OffsetLogValue& value) {
  FieldList out{integer_field("version", value.version), integer_field("offset", value.offset)};
  if (value.leader_epoch != kNoLeaderEpoch)
    out.push_back(integer_field("leaderEpoch", value.leader_epoch));
  out.push_back(string_field("metadata", value.metadata));
  out.push_back(integer_field("commitTimestamp", value.commit_ms));
  if (value.expire_ms != kNoTimestamp)
    out.push_back(integer_field("expireTimestamp", value.expire_ms));
  if (!value.topic_id.is_zero()) out.push_back(string_field("topicId", to_string(value.topic_id)));
  if (!value.fingerprint.empty()) out.push_back(bytes_field("fingerprint", value.fingerprint));
  return struct_field(std::move(out), value.unknown_fields);
}

DecodedField fields_of(const GroupMetadata& group) {
  FieldList members;
  for (const GroupMember& member : group.members) {
    members.push_back(struct_field(
        {string_field("memberId", member.id), string_field("groupInstanceId", member.instance_id),
         string_field("clientId", member.client_id), string_field("clientHost", member.client_host),
         integer_field("rebalanceTimeout", member.rebalance_timeout_ms),
         integer_field("sessionTimeout", member.session_timeout_ms),
         bytes_field("subscription", member.subscription),
         bytes_field("assignment", member.assignment)}));
  }
  return struct_field(
      {string_field("protocolType", group.protocol_type),
       integer_field("generation", group.generation), string_field("protocol", group.protocol),
       string_field("leader", group.leader), integer_field("currentStateTimestamp", group.state_ms),
       array_field("members", std::move(members))});
}

DecodedRecord decode_group_record(const GroupRecordKey& key, const OptionalBytes& value) {
  FieldList fields{integer_field("version", static_cast<int>(key.type)),
                   string_field("group", key.group)};
  if (!key.name.empty())
    fields.push_back(string_field(
        key.type == GroupRecordType::kPattern ? "regularExpression" : "memberId", key.name));
  return {struct_field(std::move(fields)),
          value ? decode_group_record_value(key.type, *value) : DecodedField{}};
}

template <class Decode>
Result<DecodedField> decode_fields(const OptionalBytes& bytes, const Decode& decode) {
  if (!bytes) return DecodedField{};
  ONCELOG_TRY_ASSIGN(const auto decoded, decode(*bytes));
  return fields_of(decoded);
}

}  // namespace

const DecodedField* DecodedField::find(std::string_view child_name) const {
  for (const DecodedField& child : children) {
    if (child.name == child_name) return &child;
  }
  return nullptr;
}

std::optional<DecodedRecord> decode_internal_record(std::string_view topic,
                                                    const RecordView& record) {
  if (topic == kTransactionLogTopic) {
    return DecodedRecord{decode_fields(record.key, decode_txn_log_key),
                         decode_fields(record.value, decode_txn_log_value)};
  }
  if (topic != kOffsetsLogTopic) return std::nullopt;
  if (const auto of_group = record.key ? decode_group_record_key(*record.key) : std::nullopt)
    return decode_group_record(*of_group, record.value);
  const auto key = record.key ? decode_offset_log_key(*record.key) : OffsetLogKey{};
  if (!key.ok()) return DecodedRecord{key.error(), std::nullopt};
  const auto decode_group = [&](auto bytes) { return decode_group_value(key->group, bytes); };
  return DecodedRecord{record.key ? fields_of(*key) : DecodedField{},
                       key->is_offset() ? decode_fields(record.value, decode_offset_log_value)
                                        : decode_fields(record.value, decode_group)};
}

}  // namespace oncelog
