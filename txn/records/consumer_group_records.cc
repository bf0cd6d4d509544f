// The schemas of the records of KIP-848 groups, and a decoder that follows them.
#include "txn/records/consumer_group_records.h"

#include <algorithm>
#include <map>
#include <vector>

#include "storage/format/message.h"
#include "txn/records/name_partition.h"
#include "txn/records/offset_records.h"

namespace oncelog {

namespace {

constexpr std::size_t kGroupStringBytesMax = 32'767;

struct GroupField {
  enum Kind : std::uint8_t {
    kInt8,
    kInt32,
    kInt64,
    kUuid,
    kString,
    kStringOrNull,
    kBytes,
    kStruct,
    kStructOrNull
  };

  const char* name = "";
  Kind kind = kStruct;
  bool is_array = false;
  std::vector<GroupField> fields = {};
  bool is_tagged = false;  ///< every tagged field has tag 0
};

GroupField as_tagged(GroupField field) {
  field.is_tagged = true;
  return field;
}

std::map<GroupRecordType, std::vector<GroupField>> make_group_schemas() {
  using F = GroupField;
  const F id{"topicId", F::kUuid};
  const F numbers{"partitions", F::kInt32, true};
  const std::vector<F> held{id, numbers, as_tagged({"assignmentEpochs", F::kInt32, true})};
  const F racks{"partitionMetadata",
                F::kStruct,
                true,
                {{"partition", F::kInt32}, {"racks", F::kString, true}}};
  const F protocols{
      "supportedProtocols", F::kStruct, true, {{"name", F::kString}, {"metadata", F::kBytes}}};
  const F classic{"classicMemberMetadata",
                  F::kStructOrNull,
                  false,
                  {{"sessionTimeoutMs", F::kInt32}, protocols}};
  return {
      {GroupRecordType::kGroup, {{"epoch", F::kInt32}, as_tagged({"metadataHash", F::kInt64})}},
      {GroupRecordType::kTopics,
       {{"topics",
         F::kStruct,
         true,
         {id, {"topicName", F::kString}, {"numPartitions", F::kInt32}, racks}}}},
      {GroupRecordType::kMember,
       {{"instanceId", F::kStringOrNull},
        {"rackId", F::kStringOrNull},
        {"clientId", F::kString},
        {"clientHost", F::kString},
        {"subscribedTopicNames", F::kString, true},
        {"subscribedTopicRegex", F::kStringOrNull},
        {"rebalanceTimeoutMs", F::kInt32},
        {"serverAssignor", F::kStringOrNull},
        as_tagged(classic)}},
      {GroupRecordType::kTarget,
       {{"assignmentEpoch", F::kInt32}, as_tagged({"assignmentTimestamp", F::kInt64})}},
      {GroupRecordType::kMemberTarget, {{"topicPartitions", F::kStruct, true, {id, numbers}}}},
      {GroupRecordType::kMemberAssignment,
       {{"memberEpoch", F::kInt32},
        {"previousMemberEpoch", F::kInt32},
        {"state", F::kInt8},
        {"assignedPartitions", F::kStruct, true, held},
        {"partitionsPendingRevocation", F::kStruct, true, held}}},
      {GroupRecordType::kPattern,
       {{"topics", F::kString, true}, {"version", F::kInt64}, {"timestamp", F::kInt64}}},
  };
}

const std::vector<GroupField>* find_group_schema(GroupRecordType type) {
  static const auto schemas = make_group_schemas();
  const auto found = schemas.find(type);
  return found == schemas.end() ? nullptr : &found->second;
}

bool has_name_in_key(GroupRecordType type) {
  return type != GroupRecordType::kGroup && type != GroupRecordType::kTopics &&
         type != GroupRecordType::kTarget;
}

DecodedField read_group_struct(MessageReader& in, const std::vector<GroupField>& fields);

DecodedField read_group_element(MessageReader& in, const GroupField& field) {
  using Type = DecodedField::Type;
  switch (field.kind) {
    case GroupField::kInt8:
      return {{}, Type::kInteger, in.integer<std::int8_t>()};
    case GroupField::kInt32:
      return {{}, Type::kInteger, in.integer<std::int32_t>()};
    case GroupField::kInt64:
      return {{}, Type::kInteger, in.integer<std::int64_t>()};
    case GroupField::kBytes:
      return {{}, Type::kBytes, 0, in.bytes()};
    case GroupField::kUuid: {
      Uuid id;
      for (std::uint8_t& byte : id.bytes)
        byte = in.integer<std::uint8_t>();
      return {{}, Type::kString, 0, to_string(id)};
    }
    case GroupField::kString:
    case GroupField::kStringOrNull: {
      const std::optional<std::string> value =
          field.kind == GroupField::kString ? in.string() : in.nullable_string();
      if (!value) return {};
      if (value->size() > kGroupStringBytesMax) in.fail("string exceeds 32767 bytes");
      return {{}, Type::kString, 0, *value};
    }
    case GroupField::kStructOrNull:
      if (in.integer<std::int8_t>() <= 0) return {};
      break;
    case GroupField::kStruct:
      break;
  }
  return read_group_struct(in, field.fields);
}

DecodedField read_group_field(MessageReader& in, const GroupField& field) {
  DecodedField out;
  if (!field.is_array) {
    out = read_group_element(in, field);
  } else if (const std::optional<std::size_t> count = in.array_count()) {
    out.type = DecodedField::Type::kArray;
    while (out.children.size() < *count && !in.failed())
      out.children.push_back(read_group_element(in, field));
  } else if (!field.is_tagged) {
    in.fail("null array");
  }
  out.name = field.name;
  return out;
}

DecodedField read_group_struct(MessageReader& in, const std::vector<GroupField>& fields) {
  DecodedField out{{}, DecodedField::Type::kStruct};
  for (const GroupField& field : fields) {
    if (!field.is_tagged) out.children.push_back(read_group_field(in, field));
  }
  for (const TaggedField& tagged : in.tagged_fields()) {
    if (tagged.tag != 0 || !fields.back().is_tagged) {
      out.children.push_back(
          {"tag" + std::to_string(tagged.tag), DecodedField::Type::kBytes, 0, tagged.data});
      continue;
    }
    MessageReader value(std::as_bytes(std::span(tagged.data)), MessageForm::kFlexible);
    out.children.push_back(read_group_field(value, fields.back()));
    if (value.failed() || value.remaining() > 0) in.fail("malformed tagged field");
  }
  return out;
}

/// Empty if the record is valid.
std::string fault_of_group_record(const GroupRecord& record) {
  if (find_group_schema(record.type) == nullptr) return "unknown type";
  if (!has_name_in_key(record.type) && !record.name.empty()) return "this type has no name";
  if (record.name.size() > kGroupStringBytesMax || !partition_of_name(record.name, 1))
    return "the name must be at most 32767 bytes of valid UTF-8";
  if (!record.value) return {};
  const Result<DecodedField> value =
      decode_group_record_value(record.type, std::as_bytes(std::span(*record.value)));
  return value.ok() ? std::string() : value.error().message;
}

}  // namespace

std::string encode_group_record_key(const GroupRecordKey& key) {
  MessageWriter out(MessageForm::kPlain);
  out.integer(static_cast<std::int16_t>(key.type));
  out.string(key.group);
  if (has_name_in_key(key.type)) out.string(key.name);
  return std::move(out).take();
}

std::optional<GroupRecordKey> decode_group_record_key(std::span<const std::byte> bytes) {
  MessageReader in(bytes, MessageForm::kPlain);
  if (in.integer<std::uint8_t>() != 0) return std::nullopt;
  GroupRecordKey key{static_cast<GroupRecordType>(in.integer<std::uint8_t>()), in.string()};
  if (has_name_in_key(key.type)) key.name = in.string();
  if (find_group_schema(key.type) == nullptr || in.failed() || in.remaining() > 0)
    return std::nullopt;
  return key;
}

Result<DecodedField> decode_group_record_value(GroupRecordType type,
                                               std::span<const std::byte> bytes) {
  MessageReader in(bytes, MessageForm::kFlexible);
  const std::vector<GroupField>* const schema = find_group_schema(type);
  if (const auto version = in.integer<std::int16_t>(); version != 0 || schema == nullptr) {
    return make_error(ErrorCode::kUnsupportedFormat, "version " + std::to_string(version) +
                                                         " of record type " +
                                                         std::to_string(static_cast<int>(type)) +
                                                         " in __consumer_offsets is not supported");
  }
  DecodedField value = read_group_struct(in, *schema);
  ONCELOG_TRY(in.finish("__consumer_offsets consumer group record"));
  return value;
}

Status check_group_records(const ConsumerGroupRecords& change) {
  const auto refuse = [&](const std::string& why) {
    return make_error(ErrorCode::kInvalidArgument,
                      "cannot store group \"" + change.group + "\": " + why);
  };
  if (change.records.empty()) return refuse("there is no record");
  bool has_epoch = false;
  for (std::size_t i = 0; i < change.records.size(); ++i) {
    const GroupRecord& record = change.records[i];
    if (const std::string fault = fault_of_group_record(record); !fault.empty())
      return refuse("record " + std::to_string(i) + " of type " +
                    std::to_string(static_cast<int>(record.type)) + ": " + fault);
    if (record.type == GroupRecordType::kGroup) has_epoch = record.value.has_value();
  }
  if (change.is_complete && !has_epoch) return refuse("a complete group needs a record of type 3");
  return {};
}

}  // namespace oncelog
