// Records of the transaction log and the offsets log as JSON.
#include "tools/partition/internal_records.h"

#include <string>
#include <vector>

#include "tools/common/base64.h"
#include "txn/records/group_records.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog::tools {
namespace {

void add_unknown(const std::vector<TaggedField>& fields, Json& out) {
  for (const TaggedField& field : fields) {
    out.set("tag" + std::to_string(field.tag),
            encode_base64(std::as_bytes(std::span(field.data.data(), field.data.size()))));
  }
}

Json fields_of(const std::string& transactional_id) {
  return Json::object({{"transactionalId", transactional_id}});
}

Json topics_json(const TxnLogValue& value) {
  if (!value.topics) return {};
  Json::Array topics;
  for (const TxnLogValue::Topic& topic : *value.topics) {
    Json one =
        Json::object({{"topic", topic.name}, {"partitionIds", Json::array_of(topic.partitions)}});
    add_unknown(topic.unknown_fields, one);
    topics.push_back(std::move(one));
  }
  return topics;
}

Json fields_of(const TxnLogValue& value) {
  Json out = Json::object({{"version", value.version},
                           {"producerId", value.producer_id},
                           {"producerEpoch", value.producer_epoch},
                           {"transactionTimeoutMs", value.timeout_ms},
                           {"transactionStatus", to_string(value.state)},
                           {"transactionPartitions", topics_json(value)},
                           {"transactionLastUpdateTimestampMs", value.last_update_ms},
                           {"transactionStartTimestampMs", value.start_ms}});
  if (value.version > 0) {
    out.set("previousProducerId", value.previous_producer_id);
    out.set("nextProducerId", value.next_producer_id);
    out.set("clientTransactionVersion", value.client_transaction_version);
    add_unknown(value.unknown_fields, out);
  }
  return out;
}

Json fields_of(const OffsetLogKey& key) {
  Json out = Json::object({{"version", key.version}, {"group", key.group}});
  if (key.is_offset()) {
    out.set("topic", key.partition.topic);
    out.set("partition", key.partition.partition);
  }
  return out;
}

Json fields_of(const OffsetLogValue& value) {
  Json out = Json::object({{"version", value.version}, {"offset", value.offset}});
  if (value.leader_epoch != kNoLeaderEpoch) out.set("leaderEpoch", value.leader_epoch);
  out.set("metadata", value.metadata);
  out.set("commitTimestamp", value.commit_ms);
  if (value.expire_ms != kNoTimestamp) out.set("expireTimestamp", value.expire_ms);
  if (!value.topic_id.is_zero()) out.set("topicId", to_string(value.topic_id));
  add_unknown(value.unknown_fields, out);
  return out;
}

Json text_or_null(const std::optional<std::string>& text) {
  return text ? Json(*text) : Json();
}

Json base64_of(const std::string& bytes) {
  return encode_base64(std::as_bytes(std::span(bytes.data(), bytes.size())));
}

Json fields_of(const GroupMetadata& group) {
  Json::Array members;
  for (const GroupMember& member : group.members) {
    members.push_back(Json::object({{"memberId", member.id},
                                    {"groupInstanceId", text_or_null(member.instance_id)},
                                    {"clientId", member.client_id},
                                    {"clientHost", member.client_host},
                                    {"rebalanceTimeout", member.rebalance_timeout_ms},
                                    {"sessionTimeout", member.session_timeout_ms},
                                    {"subscription", base64_of(member.subscription)},
                                    {"assignment", base64_of(member.assignment)}}));
  }
  return Json::object({{"protocolType", group.protocol_type},
                       {"generation", group.generation},
                       {"protocol", text_or_null(group.protocol)},
                       {"leader", text_or_null(group.leader)},
                       {"currentStateTimestamp", group.state_ms},
                       {"members", std::move(members)}});
}

/// Sets `name` to what `decode` makes of the bytes.
template <class Decode>
void set_decoded(std::string_view name, const OptionalBytes& bytes, Decode decode, Json& out) {
  out.set(name, Json());
  if (!bytes) return;
  const auto decoded = decode(*bytes);
  if (decoded.ok()) {
    out.set(name, fields_of(*decoded));
  } else {
    out.set("undecoded", decoded.error().message);
  }
}

}  // namespace

void add_internal_fields(std::string_view topic, const RecordView& record, Json& out) {
  if (topic == kTransactionLogTopic) {
    set_decoded("keyFields", record.key, decode_txn_log_key, out);
    set_decoded("valueFields", record.value, decode_txn_log_value, out);
  } else if (topic == kOffsetsLogTopic) {
    set_decoded("keyFields", record.key, decode_offset_log_key, out);
    const auto key = record.key ? decode_offset_log_key(*record.key) : OffsetLogKey{};
    if (!key.ok()) return;
    if (key->is_offset()) {
      set_decoded("valueFields", record.value, decode_offset_log_value, out);
    } else {
      const auto decode = [&](auto bytes) { return decode_group_value(key->group, bytes); };
      set_decoded("valueFields", record.value, decode, out);
    }
  }
}

}  // namespace oncelog::tools
