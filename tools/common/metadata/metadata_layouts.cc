// The table of metadata record layouts.
#include "tools/common/metadata/metadata_layouts.h"

#include <algorithm>
#include <utility>

namespace oncelog::tools {
namespace {

using enum FieldKind;
using Type = MetadataType;

FieldLayout structs(std::string_view name, std::vector<FieldLayout> members) {
  return {name, kStructs, std::nullopt, 0, std::move(members)};
}

// clang-format off
std::vector<RecordLayout> log_layouts() {
  return {
      {Type::kTopic, "TOPIC_RECORD", 0, {{"name", kString}, {"topicId", kUuid}}},
      {Type::kRemoveTopic, "REMOVE_TOPIC_RECORD", 0, {{"topicId", kUuid}}},
      {Type::kPartition, "PARTITION_RECORD", 2,
       {{"partitionId", kInt32}, {"topicId", kUuid}, {"replicas", kInt32s}, {"isr", kInt32s},
        {"removingReplicas", kInt32s}, {"addingReplicas", kInt32s}, {"leader", kInt32},
        {"leaderEpoch", kInt32}, {"partitionEpoch", kInt32},
        {"directories", kUuids, std::nullopt, 1}, {"leaderRecoveryState", kInt8, 0},
        {"eligibleLeaderReplicas", kInt32s, 1}, {"lastKnownElr", kInt32s, 2}}},
      {Type::kPartitionChange, "PARTITION_CHANGE_RECORD", 2,
       {{"partitionId", kInt32}, {"topicId", kUuid}, {"isr", kInt32s, 0}, {"leader", kInt32, 1},
        {"replicas", kInt32s, 2}, {"removingReplicas", kInt32s, 3}, {"addingReplicas", kInt32s, 4},
        {"leaderRecoveryState", kInt8, 5}, {"eligibleLeaderReplicas", kInt32s, 6},
        {"lastKnownElr", kInt32s, 7}, {"directories", kUuids, 8}}},
      {Type::kConfig, "CONFIG_RECORD", 0,
       {{"resourceType", kInt8}, {"resourceName", kString}, {"name", kString}, {"value", kString}}},
      {Type::kProducerIds, "PRODUCER_IDS_RECORD", 0,
       {{"brokerId", kInt32}, {"brokerEpoch", kInt64}, {"nextProducerId", kInt64}}},
      {Type::kBeginTransaction, "BEGIN_TRANSACTION_RECORD", 0, {{"name", kString, 0}}},
      {Type::kEndTransaction, "END_TRANSACTION_RECORD"},
      {Type::kAbortTransaction, "ABORT_TRANSACTION_RECORD", 0, {{"reason", kString, 0}}},
  };
}

std::vector<RecordLayout> cluster_layouts() {
  const FieldLayout endpoints = structs("endPoints",
      {{"name", kString}, {"host", kString}, {"port", kUint16}, {"securityProtocol", kInt16}});
  const FieldLayout features = structs("features",
      {{"name", kString}, {"minSupportedVersion", kInt16}, {"maxSupportedVersion", kInt16}});
  return {
      {Type::kRegisterBroker, "REGISTER_BROKER_RECORD", 4,
       {{"brokerId", kInt32}, {"isMigratingZkBroker", kBool, std::nullopt, 2},
        {"incarnationId", kUuid}, {"brokerEpoch", kInt64}, endpoints, features, {"rack", kString},
        {"fenced", kBool}, {"inControlledShutdown", kBool, std::nullopt, 1},
        {"logDirs", kUuids, 0}, {"cordonedLogDirs", kUuids, 1}}},
      {Type::kUnregisterBroker, "UNREGISTER_BROKER_RECORD", 0,
       {{"brokerId", kInt32}, {"brokerEpoch", kInt64}}},
      {Type::kFenceBroker, "FENCE_BROKER_RECORD", 0, {{"id", kInt32}, {"epoch", kInt64}}},
      {Type::kUnfenceBroker, "UNFENCE_BROKER_RECORD", 0, {{"id", kInt32}, {"epoch", kInt64}}},
      {Type::kBrokerRegistrationChange, "BROKER_REGISTRATION_CHANGE_RECORD", 3,
       {{"brokerId", kInt32}, {"brokerEpoch", kInt64}, {"fenced", kInt8, 0},
        {"inControlledShutdown", kInt8, 1}, {"logDirs", kUuids, 2},
        {"cordonedLogDirs", kUuids, 3}}},
      {Type::kRegisterController, "REGISTER_CONTROLLER_RECORD", 0,
       {{"controllerId", kInt32}, {"incarnationId", kUuid}, {"zkMigrationReady", kBool}, endpoints,
        features}},
      {Type::kUnregisterController, "UNREGISTER_CONTROLLER_RECORD", 0, {{"controllerId", kInt32}}},
      {Type::kFeatureLevel, "FEATURE_LEVEL_RECORD", 0,
       {{"name", kString}, {"featureLevel", kInt16}}},
      {Type::kClearElr, "CLEAR_ELR_RECORD", 0, {{"topicName", kString}}},
      {Type::kNoOp, "NO_OP_RECORD"},
      {Type::kZkMigrationState, "ZK_MIGRATION_STATE_RECORD", 0, {{"zkMigrationState", kInt8}}},
  };
}

std::vector<RecordLayout> access_layouts() {
  return {
      {Type::kAccessControlEntry, "ACCESS_CONTROL_ENTRY_RECORD", 0,
       {{"id", kUuid}, {"resourceType", kInt8}, {"resourceName", kString}, {"patternType", kInt8},
        {"principal", kString}, {"host", kString}, {"operation", kInt8},
        {"permissionType", kInt8}}},
      {Type::kRemoveAccessControlEntry, "REMOVE_ACCESS_CONTROL_ENTRY_RECORD", 0, {{"id", kUuid}}},
      {Type::kDelegationToken, "DELEGATION_TOKEN_RECORD", 0,
       {{"owner", kString}, {"requester", kString}, {"renewers", kStrings},
        {"issueTimestamp", kInt64}, {"maxTimestamp", kInt64}, {"expirationTimestamp", kInt64},
        {"tokenId", kString}}},
      {Type::kRemoveDelegationToken, "REMOVE_DELEGATION_TOKEN_RECORD", 0, {{"tokenId", kString}}},
      {Type::kUserScramCredential, "USER_SCRAM_CREDENTIAL_RECORD", 0,
       {{"name", kString}, {"mechanism", kInt8}, {"salt", kSecret}, {"storedKey", kSecret},
        {"serverKey", kSecret}, {"iterations", kInt32}}},
      {Type::kRemoveUserScramCredential, "REMOVE_USER_SCRAM_CREDENTIAL_RECORD", 0,
       {{"name", kString}, {"mechanism", kInt8}}},
      {Type::kClientQuota, "CLIENT_QUOTA_RECORD", 0,
       {structs("entity", {{"entityType", kString}, {"entityName", kString}}), {"key", kString},
        {"value", kFloat64}, {"remove", kBool}}},
  };
}
// clang-format on

std::vector<RecordLayout> all_layouts() {
  std::vector<RecordLayout> all = log_layouts();
  for (RecordLayout& layout : all)
    layout.describes_logs = true;
  for (const std::vector<RecordLayout>& more : {cluster_layouts(), access_layouts()})
    all.insert(all.end(), more.begin(), more.end());
  return all;
}

}  // namespace

const RecordLayout* find_record_layout(MetadataType type) {
  static const std::vector<RecordLayout> layouts = all_layouts();
  const auto found = std::ranges::find(layouts, type, &RecordLayout::type);
  return found == layouts.end() ? nullptr : &*found;
}

}  // namespace oncelog::tools
