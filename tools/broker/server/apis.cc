// The table of APIs, and how a handler becomes an entry of it.
#include "tools/broker/server/apis.h"

#include <algorithm>
#include <array>
#include <utility>

#include "tools/broker/authorization/group_rules.h"
#include "tools/broker/authorization/rules.h"
#include "tools/broker/authorization/transaction_rules.h"
#include "tools/broker/broker.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/no_coordinator.h"
#include "tools/broker/handlers/coordinators/transaction_apis.h"
#include "tools/broker/handlers/records/handlers.h"
#include "tools/broker/handlers/security/handlers.h"
#include "tools/broker/handlers/security/late_sasl.h"
#include "tools/broker/protocol/messages/api_versions.h"

namespace oncelog::tools::broker {
namespace {

/// Reads a handler's request, applies a rule to it and writes the response.
template <auto kHandler>
struct Served;
template <class Services, class Request, class Response,
          void (*kHandler)(Services&, const RequestContext&, Request, Reply<Response>)>
struct Served<kHandler> {
  using ItsRule = Rule<Request, Response>;

  static void call(void* services, const RequestContext& context, Request request,
                   Reply<Response> reply) {
    kHandler(*static_cast<Services*>(services), context, std::move(request), std::move(reply));
  }

  template <ItsRule kRule>
  static bool serve(Broker& broker, const RequestContext& context, Wire& in, Wire out,
                    std::function<void(Encoded)> send) {
    Request request;
    describe(in, request);
    if (!in.ok()) return false;
    Reply<Response> reply = [out = std::move(out),
                             send = std::move(send)](Response response) mutable {
      if constexpr (requires { response.has_value(); }) {
        if (!response) return send({});
        describe(out, *response);
      } else {
        describe(out, response);
      }
      send(end_frame(std::move(out).take()));
    };
    if (broker.options().security.authorizer.enabled) {
      kRule(broker.access(context), std::move(request), std::move(reply),
            {&call, static_cast<Services*>(&broker), context});
    } else {
      kHandler(broker, context, std::move(request), std::move(reply));
    }
    return true;
  }
};

/// Wraps a handler that needs the group or transaction coordinator.
template <auto kHandler>
struct Coordinated;
template <class Services, class Request, class Response,
          void (*kHandler)(Services&, const RequestContext&, Request, Reply<Response>)>
struct Coordinated<kHandler> {
  static void handle(Services& broker, const RequestContext& context, Request request,
                     Reply<Response> reply) {
    const KafkaError error = check_coordinator(broker.coordination(), request);
    if (error == KafkaError::kNone)
      return kHandler(broker, context, std::move(request), std::move(reply));
    Response response;
    refuse_without_coordinator(request, response, error);
    reply(std::move(response));
  }
};

void api_versions(Broker&, const RequestContext&, ApiVersionsRequest,
                  Reply<ApiVersionsResponse> reply);

// clang-format off
template <auto kHandler, typename Served<kHandler>::ItsRule kRule>
constexpr Api::Serve kServe = &Served<kHandler>::template serve<kRule>;
template <auto kHandler, typename Served<kHandler>::ItsRule kRule>
constexpr Api::Serve kCoordinate = kServe<&Coordinated<kHandler>::handle, kRule>;

constexpr std::array kApis{
    //  key  name                     versions, and the first flexible one; handler and rule
    Api{ 0, "Produce",                 0, 12,  9,
        kServe<&produce, &authorize_produce>},
    Api{ 1, "Fetch",                   4, 18, 12,
        kServe<&fetch, &authorize_fetch>},
    Api{ 2, "ListOffsets",             1, 11,  6,
        kServe<&list_offsets, &authorize_list_offsets>},
    Api{ 3, "Metadata",                0, 13,  9,
        kServe<&metadata, &authorize_metadata>},
    Api{ 8, "OffsetCommit",            0,  9,  8,
        kCoordinate<&offset_commit, &authorize_offset_commit>},
    Api{ 9, "OffsetFetch",             0,  9,  6,
        kServe<&offset_fetch_batch, &authorize_offset_fetch>},
    Api{10, "FindCoordinator",         0,  6,  3,
        kServe<&find_coordinator, &authorize_find_coordinator>},
    Api{11, "JoinGroup",               0,  9,  6,
        kCoordinate<&join_group, &authorize_member>},
    Api{12, "Heartbeat",               0,  4,  4,
        kCoordinate<&heartbeat, &authorize_member>},
    Api{13, "LeaveGroup",              0,  5,  4,
        kCoordinate<&leave_group, &authorize_member>},
    Api{14, "SyncGroup",               0,  5,  4,
        kCoordinate<&sync_group, &authorize_sync_group>},
    Api{15, "DescribeGroups",          0,  6,  5,
        kServe<&describe_groups, &authorize_describe_groups>},
    Api{16, "ListGroups",              0,  5,  3,
        kCoordinate<&list_groups, &authorize_list_groups>},
    Api{17, "SaslHandshake",           0,  1,  kNotFlexible,
        kServe<&late_sasl_handshake, &open_to_all>},
    Api{18, "ApiVersions",             0,  4,  3,
        kServe<&api_versions, &open_to_all>},
    Api{19, "CreateTopics",            0,  7,  5,
        kServe<&create_topics, &authorize_create_topics>},
    Api{20, "DeleteTopics",            0,  6,  4,
        kServe<&delete_topics, &authorize_delete_topics>},
    Api{21, "DeleteRecords",           0,  2,  2,
        kServe<&delete_records, &authorize_delete_records>},
    Api{22, "InitProducerId",          0,  5,  2,
        kServe<&init_producer_id, &authorize_init_producer_id>},
    Api{23, "OffsetForLeaderEpoch",    0,  4,  4,
        kServe<&offset_for_leader_epoch, &authorize_epoch_offsets>},
    Api{24, "AddPartitionsToTxn",      0,  5,  3,
        kServe<&add_partitions_batch, &authorize_add_partitions>},
    Api{25, "AddOffsetsToTxn",         0,  4,  3,
        kCoordinate<&add_offsets_to_txn, &authorize_add_offsets>},
    Api{26, "EndTxn",                  0,  5,  3,
        kCoordinate<&end_txn, &authorize_end_txn>},
    Api{27, "WriteTxnMarkers",         0,  2,  1,
        kServe<&write_txn_markers, &authorize_write_txn_markers>},
    Api{28, "TxnOffsetCommit",         0,  5,  3,
        kCoordinate<&txn_offset_commit, &authorize_txn_offset_commit>},
    Api{29, "DescribeAcls",            1,  3,  2,
        kServe<&describe_acls, &authorize_describe_acls>},
    Api{30, "CreateAcls",              1,  3,  2,
        kServe<&create_acls, &authorize_create_acls>},
    Api{31, "DeleteAcls",              1,  3,  2,
        kServe<&delete_acls, &authorize_delete_acls>},
    Api{32, "DescribeConfigs",         0,  4,  4,
        kServe<&describe_configs, &authorize_describe_configs>},
    Api{33, "AlterConfigs",            0,  2,  2,
        kServe<&alter_configs, &authorize_alter_configs>},
    Api{35, "DescribeLogDirs",         0,  4,  2,
        kServe<&describe_log_dirs, &needs_cluster<AclOperation::kDescribe>>},
    Api{36, "SaslAuthenticate",        0,  2,  2,
        kServe<&late_sasl_authenticate, &open_to_all>},
    Api{37, "CreatePartitions",        0,  3,  2,
        kServe<&create_partitions, &authorize_create_partitions>},
    Api{42, "DeleteGroups",            0,  2,  2,
        kServe<&delete_groups, &authorize_delete_groups>},
    Api{44, "IncrementalAlterConfigs", 0,  1,  1,
        kServe<&change_configs, &authorize_change_configs>},
    Api{46, "ListPartitionReassignments", 0, 0, 0,
        kServe<&list_reassignments, &needs_cluster<AclOperation::kDescribe>>},
    Api{47, "OffsetDelete",            0,  0,  kNotFlexible,
        kCoordinate<&offset_delete, &authorize_offset_delete>},
    Api{48, "DescribeClientQuotas",    0,  1,  1,
        kServe<&describe_quotas, &needs_cluster<AclOperation::kDescribeConfigs>>},
    Api{49, "AlterClientQuotas",       0,  1,  1,
        kServe<&alter_quotas, &authorize_alter_quotas>},
    Api{50, "DescribeUserScramCredentials", 0, 0, 0,
        kServe<&describe_scram, &authorize_describe_scram>},
    Api{51, "AlterUserScramCredentials", 0, 0, 0,
        kServe<&alter_scram, &authorize_alter_scram>},
    Api{60, "DescribeCluster",         0,  2,  0,
        kServe<&describe_cluster, &authorize_describe_cluster>},
    Api{61, "DescribeProducers",       0,  0,  0,
        kServe<&describe_producers, &authorize_describe_producers>},
    Api{65, "DescribeTransactions",    0,  0,  0,
        kServe<&describe_transactions, &authorize_describe_transactions>},
    Api{66, "ListTransactions",        0,  1,  0,
        kCoordinate<&list_transactions, &authorize_list_transactions>},
    Api{68, "ConsumerGroupHeartbeat",  0,  1,  0,
        kServe<&consumer_heartbeat, &authorize_consumer_heartbeat>},
    Api{69, "ConsumerGroupDescribe",   0,  1,  0,
        kServe<&consumer_describe, &authorize_consumer_describe>},
};

// A member of a cluster uses these rows in place of those with the same key.
constexpr std::array kMemberApis{
    Api{19, "CreateTopics",            2,  7,  5, kForwarded},
    Api{20, "DeleteTopics",            1,  6,  4, kForwarded},
    Api{30, "CreateAcls",              1,  3,  2, kForwarded},
    Api{31, "DeleteAcls",              1,  3,  2, kForwarded},
    Api{33, "AlterConfigs",            0,  2,  2, kForwarded},
    Api{34, "AlterReplicaLogDirs",     1,  2,  2,
        kServe<&alter_replica_log_dirs, &authorize_replica_moves>},
    Api{37, "CreatePartitions",        0,  3,  2, kForwarded},
    Api{43, "ElectLeaders",            0,  2,  2, kForwarded},
    Api{44, "IncrementalAlterConfigs", 0,  1,  1, kForwarded},
    Api{45, "AlterPartitionReassignments", 0, 1, 0, kForwarded},
    Api{46, "ListPartitionReassignments", 0, 0, 0, kForwarded},
    Api{51, "AlterUserScramCredentials", 0, 0, 0, kForwarded},
    Api{55, "DescribeQuorum",          0,  2,  0, kForwarded},
    Api{57, "UpdateFeatures",          0,  2,  0, kForwarded},
    Api{64, "UnregisterBroker",        0,  0,  0, kForwarded},
    Api{75, "DescribeTopicPartitions", 0,  0,  0,
        kServe<&describe_topic_partitions, &authorize_topic_partitions>},
    Api{78, "ShareFetch",              1,  2,  0,
        kServe<&share_fetch, &authorize_member>},
    Api{79, "ShareAcknowledge",        1,  2,  0,
        kServe<&share_acknowledge, &authorize_member>},
    Api{80, "AddRaftVoter",            0,  1,  0, kForwarded},
    Api{81, "RemoveRaftVoter",         0,  0,  0, kForwarded},
};
// clang-format on

constexpr bool keys_rise(std::span<const Api> table) {
  for (std::size_t i = 1; i < table.size(); ++i) {
    if (table[i - 1].key >= table[i].key) return false;
  }
  return true;
}
static_assert(keys_rise(kApis) && keys_rise(kMemberApis));

const Api* find_in(std::span<const Api> table, std::int16_t key) {
  const auto found = std::ranges::lower_bound(table, key, {}, &Api::key);
  return found != table.end() && found->key == key ? &*found : nullptr;
}

ApiVersionsResponse all_versions() {
  ApiVersionsResponse response;
  response.apis.reserve(kApis.size());
  for (const Api& api : kApis)
    response.apis.push_back({api.key, api.lowest, api.highest});
  return response;
}

/// A forwarded API is announced with the versions that the controller also accepts.
ApiVersionsResponse member_versions(const Forwarder& forwarder) {
  ApiVersionsResponse response = all_versions();
  std::erase_if(response.apis, [](const auto& api) { return find_in(kMemberApis, api.key); });
  for (const Api& api : kMemberApis) {
    ApiVersionsResponse::Api range{api.key, api.lowest, api.highest};
    if (api.serve == kForwarded && forwarder.knows_versions()) {
      const std::optional<ApiVersionsResponse::Api> accepted = forwarder.accepted_versions(api.key);
      if (!accepted) continue;
      range.lowest = std::max(range.lowest, accepted->lowest);
      range.highest = std::min(range.highest, accepted->highest);
    }
    if (range.lowest <= range.highest) response.apis.push_back(range);
  }
  std::ranges::sort(response.apis, {}, &ApiVersionsResponse::Api::key);
  return response;
}

// NOLINTBEGIN(performance-unnecessary-value-param): every handler has this form.
void api_versions(Broker& broker, const RequestContext& context, ApiVersionsRequest,
                  Reply<ApiVersionsResponse> reply) {
  if (ClusterMember* const member = broker.cluster()) {
    ApiVersionsResponse response = member_versions(member->forwarder());
    describe_features(broker, context.version, response);
    return reply(std::move(response));
  }
  constexpr std::int16_t kTransactionVersion = 2;  // KIP-890
  // Older Java clients fail on a supported range that starts at 0.
  constexpr std::int16_t kLevelZeroFrom = 4;
  ApiVersionsResponse response = all_versions();
  if (context.version >= kLevelZeroFrom)
    response.supported = {{"group.version", 0, 1}, {"transaction.version", 0, kTransactionVersion}};
  response.finalized = {{"group.version", 1, 1},
                        {"transaction.version", kTransactionVersion, kTransactionVersion}};
  response.finalized_epoch = 1;
  reply(std::move(response));
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace

std::span<const Api> apis() {
  return kApis;
}

const Api* find_api(std::int16_t key) {
  return find_in(kApis, key);
}

const Api* find_member_api(std::int16_t key) {
  const Api* const own = find_in(kMemberApis, key);
  return own != nullptr ? own : find_api(key);
}

Wire begin_response(const Api& api, const RequestHeader& request) {
  Wire wire = begin_response(api.format(request.version), request.correlation);
  // The client does not know yet whether the broker supports flexible versions.
  if (api.key != kApiVersionsKey) wire.tags();
  return wire;
}

Encoded refuse_api_versions(const RequestHeader& request) {
  Wire wire =
      begin_response(*find_api(kApiVersionsKey), {kApiVersionsKey, 0, request.correlation, {}});
  ApiVersionsResponse response = all_versions();
  response.error = KafkaError::kUnsupportedVersion;
  describe(wire, response);
  return end_frame(std::move(wire).take());
}

}  // namespace oncelog::tools::broker
