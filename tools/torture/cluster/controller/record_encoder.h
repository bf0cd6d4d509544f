// Encodes records of `__cluster_metadata`. It shares no layout with the broker's decoder.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/torture/cluster/controller/controller_state.h"

namespace oncelog::tools::broker::simulation {

/// The value of one record.
using RecordValue = std::string;

enum class ConfigOwner : std::int8_t { kTopic = 2, kBroker = 4 };

RecordValue feature_record(const std::string& name, std::int16_t level);
RecordValue config_record(ConfigOwner type, const std::string& owner, const std::string& name,
                          const std::optional<std::string>& value);
RecordValue registration_record(NodeId node, const ModelBroker& broker);
RecordValue registration_change_record(NodeId node, const ModelBroker& before,
                                       const ModelBroker& after);
RecordValue topic_record(const std::string& name, const TopicId& id);
RecordValue topic_removal_record(const TopicId& id);
RecordValue partition_record(const TopicId& topic, std::int32_t index,
                             const ModelPartition& partition);
RecordValue partition_change_record(const TopicId& topic, std::int32_t index,
                                    const ModelPartition& before, const ModelPartition& after);
RecordValue producer_ids_record(NodeId node, std::int64_t broker_epoch, ProducerId next);
RecordValue acl_record(const TopicId& id, const Acl& acl);
RecordValue acl_removal_record(const TopicId& id);
/// No credential removes it.
RecordValue credential_record(const ScramUser& user,
                              const std::optional<ScramCredential>& credential);
RecordValue no_op_record();

/// The records that create a topic.
std::vector<RecordValue> topic_records(const std::string& name, const ModelTopic& topic);
/// The records that recreate `state`, as in a snapshot.
std::vector<RecordValue> state_records(const ControllerState& state);

}  // namespace oncelog::tools::broker::simulation
