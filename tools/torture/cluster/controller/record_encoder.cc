// The fields of each metadata record, in the highest version of Kafka 4.4.
#include "tools/torture/cluster/controller/record_encoder.h"

#include <functional>
#include <iterator>
#include <utility>

namespace oncelog::tools::broker::simulation {
namespace {

enum class RecordKind : std::int8_t {
  kRegisterBroker = 0,
  kTopic = 2,
  kPartition = 3,
  kConfig = 4,
  kPartitionChange = 5,
  kRemoveTopic = 9,
  kCredential = 11,
  kFeatureLevel = 12,
  kProducerIds = 15,
  kRegistrationChange = 17,
  kAcl = 18,
  kRemoveAcl = 19,
  kNoOp = 20,
  kRemoveCredential = 22,
};

/// Writes the fields of a record. `Wire` takes non-const references, so these take copies.
class FieldWriter {
 public:
  explicit FieldWriter(Wire& wire) : wire_(wire) {}

  void operator()(bool value) { wire_.boolean(value); }
  void operator()(std::int8_t value) { wire_.int8(value); }
  void operator()(std::int16_t value) { wire_.int16(value); }
  void operator()(std::int32_t value) { wire_.int32(value); }
  void operator()(std::int64_t value) { wire_.int64(value); }
  void operator()(TopicId value) { wire_.uuid(value); }
  void operator()(std::string value) { wire_.string(value); }
  void operator()(std::optional<std::string> value) { wire_.nullable_string(value); }
  void operator()(NodeIds values) { wire_.array(values); }
  void operator()(std::vector<TopicId> values) {
    wire_.array(values, [](Wire& item, TopicId& id) { item.uuid(id); });
  }

 private:
  Wire& wire_;
};

template <class... Values>
void put_fields(Wire& wire, const Values&... values) {
  FieldWriter writer(wire);
  (writer(values), ...);
}

template <class Value>
Wire::TaggedField tagged_if(std::uint32_t tag, bool present, const Value& value) {
  return {tag, present, [value](Wire& wire) { put_fields(wire, value); }};
}

template <class Value>
Wire::TaggedField tagged_change(std::uint32_t tag, const Value& before, const Value& after) {
  return tagged_if(tag, before != after, after);
}

/// The header has three varints, each of which fits one byte.
template <class... Values>
Wire begin_record(RecordKind kind, std::int8_t version, const Values&... values) {
  constexpr std::int8_t kFrameVersion = 1;
  Wire wire({version, true});
  put_fields(wire, kFrameVersion, static_cast<std::int8_t>(kind), version, values...);
  return wire;
}

RecordValue end_record(Wire wire, std::initializer_list<Wire::TaggedField> tags = {}) {
  wire.tags(tags);
  const std::vector<std::byte> bytes = std::move(wire).take().bytes;
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::int8_t flag_byte(bool value) {
  return value ? 1 : 0;
}

}  // namespace

RecordValue feature_record(const std::string& name, std::int16_t level) {
  return end_record(begin_record(RecordKind::kFeatureLevel, 0, name, level));
}

RecordValue config_record(ConfigOwner type, const std::string& owner, const std::string& name,
                          const std::optional<std::string>& value) {
  return end_record(
      begin_record(RecordKind::kConfig, 0, static_cast<std::int8_t>(type), owner, name, value));
}

RecordValue registration_record(NodeId node, const ModelBroker& broker) {
  constexpr bool kIsMigrating = false;
  Wire wire = begin_record(RecordKind::kRegisterBroker, 4, node, kIsMigrating, broker.incarnation,
                           broker.epoch);
  std::vector<ModelBroker::Listener> listeners = broker.listeners;
  wire.array(listeners, [&](Wire& item, const ModelBroker::Listener& listener) {
    put_fields(item, listener.name, listener.host, static_cast<std::int16_t>(listener.port),
               listener.security_protocol);
    item.tags();
  });
  std::vector<FeatureRange> features = broker.features;
  wire.array(features);
  put_fields(wire, broker.rack, broker.is_fenced, broker.is_stopping);
  return end_record(std::move(wire), {tagged_if(0, true, broker.directories)});
}

RecordValue registration_change_record(NodeId node, const ModelBroker& before,
                                       const ModelBroker& after) {
  const std::int8_t fencing = after.is_fenced ? 1 : -1;
  return end_record(begin_record(RecordKind::kRegistrationChange, 3, node, after.epoch),
                    {tagged_if(0, before.is_fenced != after.is_fenced, fencing),
                     tagged_change(1, flag_byte(before.is_stopping), flag_byte(after.is_stopping)),
                     tagged_change(2, before.directories, after.directories)});
}

RecordValue topic_record(const std::string& name, const TopicId& id) {
  return end_record(begin_record(RecordKind::kTopic, 0, name, id));
}

RecordValue topic_removal_record(const TopicId& id) {
  return end_record(begin_record(RecordKind::kRemoveTopic, 0, id));
}

RecordValue partition_record(const TopicId& topic, std::int32_t index,
                             const ModelPartition& partition) {
  return end_record(
      begin_record(RecordKind::kPartition, 2, index, topic, partition.replicas, partition.isr,
                   partition.removing, partition.adding, partition.leader, partition.leader_epoch,
                   partition.partition_epoch, partition.directories),
      {tagged_if(0, partition.is_recovering, flag_byte(true)),
       tagged_change(1, NodeIds(), partition.elr),
       tagged_change(2, NodeIds(), partition.last_known_leader)});
}

RecordValue partition_change_record(const TopicId& topic, std::int32_t index,
                                    const ModelPartition& before, const ModelPartition& after) {
  return end_record(
      begin_record(RecordKind::kPartitionChange, 2, index, topic),
      {tagged_change(0, before.isr, after.isr),
       tagged_if(1, before.leader_epoch != after.leader_epoch, after.leader),
       tagged_change(2, before.replicas, after.replicas),
       tagged_change(3, before.removing, after.removing),
       tagged_change(4, before.adding, after.adding),
       tagged_change(5, flag_byte(before.is_recovering), flag_byte(after.is_recovering)),
       tagged_change(6, before.elr, after.elr),
       tagged_change(7, before.last_known_leader, after.last_known_leader),
       tagged_change(8, before.directories, after.directories)});
}

RecordValue producer_ids_record(NodeId node, std::int64_t broker_epoch, ProducerId next) {
  return end_record(begin_record(RecordKind::kProducerIds, 0, node, broker_epoch, next));
}

RecordValue acl_record(const TopicId& id, const Acl& acl) {
  return end_record(begin_record(
      RecordKind::kAcl, 0, id, static_cast<std::int8_t>(acl.resource_type), acl.resource_name,
      static_cast<std::int8_t>(acl.pattern_type), acl.principal, acl.host,
      static_cast<std::int8_t>(acl.operation), static_cast<std::int8_t>(acl.permission)));
}

RecordValue acl_removal_record(const TopicId& id) {
  return end_record(begin_record(RecordKind::kRemoveAcl, 0, id));
}

RecordValue credential_record(const ScramUser& user,
                              const std::optional<ScramCredential>& credential) {
  const auto mechanism = static_cast<std::int8_t>(user.second);
  if (!credential)
    return end_record(begin_record(RecordKind::kRemoveCredential, 0, user.first, mechanism));
  // Bytes and strings have the same compact encoding.
  return end_record(begin_record(RecordKind::kCredential, 0, user.first, mechanism,
                                 credential->salt, credential->stored_key, credential->server_key,
                                 credential->iterations));
}

RecordValue no_op_record() {
  return end_record(begin_record(RecordKind::kNoOp, 0));
}

std::vector<RecordValue> topic_records(const std::string& name, const ModelTopic& topic) {
  std::vector<RecordValue> records{topic_record(name, topic.id)};
  for (const auto& [key, value] : topic.config)
    records.push_back(config_record(ConfigOwner::kTopic, name, key, value));
  std::int32_t index = 0;
  for (const ModelPartition& partition : topic.partitions)
    records.push_back(partition_record(topic.id, index++, partition));
  return records;
}

std::vector<RecordValue> state_records(const ControllerState& state) {
  std::vector<RecordValue> records;
  for (const auto& [name, level] : state.features) {
    if (level > 0) records.push_back(feature_record(name, level));
  }
  for (const auto& [node, broker] : state.brokers)
    records.push_back(registration_record(node, broker));
  for (const auto& [name, topic] : state.topics)
    std::ranges::move(topic_records(name, topic), std::back_inserter(records));
  for (const auto& [key, value] : state.broker_defaults)
    records.push_back(config_record(ConfigOwner::kBroker, "", key, value));
  for (const auto& [acl, id] : state.acls)
    records.push_back(acl_record(id, acl));
  for (const auto& [user, credential] : state.credentials)
    records.push_back(credential_record(user, credential));
  if (state.next_producer_id > 0)
    records.push_back(producer_ids_record(kNoNode, -1, state.next_producer_id));
  return records;
}

}  // namespace oncelog::tools::broker::simulation
